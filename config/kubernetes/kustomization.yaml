# Three nodes and two facades. Create the secret `pygmy` first; see docs/operating/containers.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [nodes.yaml, facade.yaml, network.yaml]
images:
  - name: localhost/pygmy
    newName: registry.example.com/pygmy
    # Never a moving tag: an evicted pod would upgrade itself.
    newTag: 0.8.0
