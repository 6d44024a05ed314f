# All members share one certificate for *.pygmy-nodes.pygmy.svc.
apiVersion: v1
kind: ConfigMap
metadata:
  name: pygmy-nodes
data:
  node.toml: |
    [node]
    data_dir = "/var/lib/pygmy/data"

    [api]
    listen = "0.0.0.0:8080"
    tls_cert_file = "/run/pygmy-tls/tls.crt"
    tls_key_file = "/run/pygmy-tls/tls.key"
    require_token = true

    [peer]
    listen = "0.0.0.0:9100"
    tls_cert_file = "/run/pygmy-tls/tls.crt"
    tls_key_file = "/run/pygmy-tls/tls.key"
    tls_ca_file = "/run/pygmy-tls/ca.crt"

    [cluster]
    name = "pygmy"
    secret_file = "/run/pygmy/secret"

    [[cluster.members]]
    name = "pygmy-0"
    id = 1
    api = "pygmy-0.pygmy-nodes.pygmy.svc:8080"
    peer = "pygmy-0.pygmy-nodes.pygmy.svc:9100"
    roles = ["catalog", "order"]

    [[cluster.members]]
    name = "pygmy-1"
    id = 2
    api = "pygmy-1.pygmy-nodes.pygmy.svc:8080"
    peer = "pygmy-1.pygmy-nodes.pygmy.svc:9100"
    roles = ["catalog", "order"]

    [[cluster.members]]
    name = "pygmy-2"
    id = 3
    api = "pygmy-2.pygmy-nodes.pygmy.svc:8080"
    peer = "pygmy-2.pygmy-nodes.pygmy.svc:9100"
    roles = ["catalog", "order"]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pygmy
spec:
  template:
    spec:
      containers:
        - name: node
          livenessProbe:
            httpGet: { scheme: HTTPS }
          readinessProbe:
            httpGet: { scheme: HTTPS }
          volumeMounts:
            - { name: tls, mountPath: /run/pygmy-tls, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: pygmy-nodes-tls } }
