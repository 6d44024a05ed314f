# The members pygmy-0 to pygmy-2. config/cluster/node1.toml describes the keys.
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
    insecure = true
    allowed_hosts = ["pygmy-nodes"]

    [peer]
    listen = "0.0.0.0:9100"
    insecure = true

    [cluster]
    name = "pygmy"
    secret_file = "/run/pygmy/secret"

    [[cluster.members]]
    name = "pygmy-0"
    id = 1
    api = "pygmy-0.pygmy-nodes:8080"
    peer = "pygmy-0.pygmy-nodes:9100"
    roles = ["catalog", "order"]

    [[cluster.members]]
    name = "pygmy-1"
    id = 2
    api = "pygmy-1.pygmy-nodes:8080"
    peer = "pygmy-1.pygmy-nodes:9100"
    roles = ["catalog", "order"]

    [[cluster.members]]
    name = "pygmy-2"
    id = 3
    api = "pygmy-2.pygmy-nodes:8080"
    peer = "pygmy-2.pygmy-nodes:9100"
    roles = ["catalog", "order"]
---
apiVersion: v1
kind: Service
metadata:
  name: pygmy-nodes
spec:
  clusterIP: None
  # Members must reach each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
  ports:
    - { name: api, port: 8080 }
    - { name: peer, port: 9100 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pygmy
spec:
  serviceName: pygmy-nodes
  # Must match cluster.members.
  replicas: 3
  # The bootstrap needs all members. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Time for DNS caches to expire and for the member to catch up, before the next one is updated.
  minReadySeconds: 45
  selector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
  template:
    metadata:
      labels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
      containers:
        - name: node
          image: localhost/pygmy
          args: [serve, --config, /etc/pygmy/node.toml]
          env:
            - name: PYGMY_NODE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
          # For the archive and for backups.
          envFrom:
            - secretRef: { name: pygmy-s3, optional: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          livenessProbe:
            httpGet: { path: /livez, port: api }
            timeoutSeconds: 5
            failureThreshold: 6
          # Fails twice within shutdown_delay_ms.
          readinessProbe:
            httpGet: { path: /readyz, port: api }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          ports:
            - { name: api, containerPort: 8080 }
            - { name: peer, containerPort: 9100 }
          # No CPU limit: a throttled leader misses its heartbeats.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/pygmy }
            - { name: config, mountPath: /etc/pygmy, readOnly: true }
            - { name: secret, mountPath: /run/pygmy, readOnly: true }
            - { name: public-ca, mountPath: /etc/ssl/certs, readOnly: true }
      volumes:
        - { name: config, configMap: { name: pygmy-nodes } }
        - { name: secret, secret: { secretName: pygmy } }
        - { name: public-ca, secret: { secretName: pygmy-public-ca, optional: true } }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pygmy-nodes
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: node }
