# The base with TLS on every connection and with tokens.
# See docs/operating/containers.md for its secrets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# The names of the members and their certificate contain it.
namespace: pygmy
resources: [../kubernetes]
patches:
  - path: nodes.yaml
  - path: facade.yaml
