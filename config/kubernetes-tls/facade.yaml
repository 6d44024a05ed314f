# The facades, at https://pygmy.pygmy.svc:8080. They start when the secret with their token exists.
apiVersion: v1
kind: ConfigMap
metadata:
  name: pygmy-facade
data:
  facade.toml: |
    [facade]
    listen = "0.0.0.0:8080"
    tls_cert_file = "/run/pygmy-tls/tls.crt"
    tls_key_file = "/run/pygmy-tls/tls.key"
    nodes_ca_file = "/run/pygmy-tls/ca.crt"
    token_file = "/run/pygmy-token/token"
    seeds = [
      "pygmy-0.pygmy-nodes.pygmy.svc:8080",
      "pygmy-1.pygmy-nodes.pygmy.svc:8080",
      "pygmy-2.pygmy-nodes.pygmy.svc:8080",
    ]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pygmy-facade
spec:
  template:
    spec:
      containers:
        - name: facade
          livenessProbe:
            httpGet: { scheme: HTTPS }
          readinessProbe:
            httpGet: { scheme: HTTPS }
          volumeMounts:
            - { name: tls, mountPath: /run/pygmy-tls, readOnly: true }
            - { name: token, mountPath: /run/pygmy-token, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: pygmy-facade-tls } }
        - { name: token, secret: { secretName: pygmy-facade-token } }
