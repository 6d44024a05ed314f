# The facades, at http://pygmy:8080. config/cluster/facade.toml describes the keys.
apiVersion: v1
kind: ConfigMap
metadata:
  name: pygmy-facade
data:
  facade.toml: |
    [facade]
    listen = "0.0.0.0:8080"
    insecure = true
    allowed_hosts = ["pygmy"]
    seeds = ["pygmy-0.pygmy-nodes:8080", "pygmy-1.pygmy-nodes:8080", "pygmy-2.pygmy-nodes:8080"]
---
apiVersion: v1
kind: Service
metadata:
  name: pygmy
spec:
  selector: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
  ports:
    - { name: api, port: 8080 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pygmy-facade
spec:
  replicas: 2
  selector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
  template:
    metadata:
      labels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
      containers:
        - name: facade
          image: localhost/pygmy
          args: [facade, --config, /etc/pygmy/facade.toml]
          env:
            - name: PYGMY_FACADE_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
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
          resources:
            requests: { cpu: 250m, memory: 256Mi }
          volumeMounts:
            - { name: config, mountPath: /etc/pygmy, readOnly: true }
      volumes:
        - { name: config, configMap: { name: pygmy-facade } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pygmy-facade
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: pygmy, app.kubernetes.io/component: facade }
