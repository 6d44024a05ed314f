# Restores into a new claim of pygmy-0. No kustomization has this file; see
# docs/operating/containers.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-pygmy-0
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: pygmy-restore
spec:
  # A refusal needs an operator.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
        fsGroup: 65532
      containers:
        - name: restore
          image: registry.example.com/pygmy:0.8.0
          # Optional: --time 2026-12-24T14:02:00Z, --identity /run/pygmy-restore/age.key
          args: [restore, --config, /etc/pygmy/node.toml, "s3://BUCKET/FOLDER"]
          env:
            - { name: PYGMY_NODE_NAME, value: pygmy-0 }
            - { name: SSL_CERT_FILE, value: /run/pygmy-restore/ca-certificates.crt }
          envFrom:
            - secretRef: { name: pygmy-s3 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          volumeMounts:
            - { name: data, mountPath: /var/lib/pygmy }
            - { name: config, mountPath: /etc/pygmy, readOnly: true }
            - { name: secret, mountPath: /run/pygmy, readOnly: true }
            - { name: tls, mountPath: /run/pygmy-tls, readOnly: true }
            - { name: restore, mountPath: /run/pygmy-restore, readOnly: true }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - { name: data, persistentVolumeClaim: { claimName: data-pygmy-0 } }
        - { name: config, configMap: { name: pygmy-nodes } }
        - { name: secret, secret: { secretName: pygmy } }
        - { name: tls, secret: { secretName: pygmy-nodes-tls, optional: true } }
        - { name: restore, secret: { secretName: pygmy-restore } }
        - { name: temporary, emptyDir: {} }
