# Keeps the listeners with `insecure = true` private, if the network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: pygmy-nodes
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: pygmy }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: pygmy-facade
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
  ingress:
    - from:
        - podSelector:
            matchLabels: { pygmy-client: "true" }
