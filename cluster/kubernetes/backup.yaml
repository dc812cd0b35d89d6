# A verified backup every hour. How to make its key, and how to restore: docs/operating/backup.md#kubernetes.
#
#   kubectl apply -n countersign -f cluster/kubernetes/backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: countersign-backup
spec:
  # Set storageClassName to storage that does not fail together with the nodes' volumes.
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: countersign-backup
spec:
  schedule: '17 * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A job that hangs would keep all later ones from starting.
      activeDeadlineSeconds: 7200
      template:
        metadata:
          labels: { app.kubernetes.io/name: countersign-backup }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000
            runAsGroup: 1000
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: countersign
              args:
                - backup
                - /volume/backup
                - --max-age=3h
                - --dir=/cluster
                - --as=backup
                - --key=/cluster/backup.key.pem
              env:
                # The addresses of new nodes are kept here, so the Secret may grow old.
                - { name: XDG_CONFIG_HOME, value: /volume/config }
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 2Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backup, mountPath: /volume }
                - { name: cluster, mountPath: /cluster, readOnly: true }
          volumes:
            - name: backup
              persistentVolumeClaim: { claimName: countersign-backup }
            - name: cluster
              # A key that everybody may read is refused.
              secret: { secretName: countersign-backup, defaultMode: 0440 }
---
# The pod of a finished job cannot be entered. Scale this up to copy the backup out of its volume.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: countersign-backup-reader
spec:
  replicas: 0
  selector:
    matchLabels: { app.kubernetes.io/name: countersign-backup-reader }
  template:
    metadata:
      labels: { app.kubernetes.io/name: countersign-backup-reader }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: reader
          image: countersign
          command: [sleep, infinity]
          resources:
            requests: { cpu: 10m, memory: 16Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: backup, mountPath: /volume, readOnly: true }
      volumes:
        - name: backup
          persistentVolumeClaim: { claimName: countersign-backup }
