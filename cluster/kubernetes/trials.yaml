# A pod that tries the proposed changes of the service "shop", whose own pods may not run bubblewrap.
# Replace "shop" and the command with yours. How to install it: docs/guides/trials.md#run-trials-in-kubernetes.
apiVersion: v1
kind: Namespace
metadata:
  name: countersign-trials
  labels:
    # The stricter levels forbid the settings that bubblewrap needs. So only cluster administrators should be able to
    # create pods here. Keep no Secret here but trial keys.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: networking.k8s.io/v1
# This needs a network plugin that enforces policies.
kind: NetworkPolicy
metadata:
  name: countersign-trials
  namespace: countersign-trials
spec:
  podSelector: {}
  # Without an ingress rule, no other pod can connect to these.
  policyTypes: [Ingress, Egress]
  egress:
    # The nodes of Countersign. If they run outside of Kubernetes, use an ipBlock.
    - ports: [{ port: 7200 }]
      to:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: countersign }
          podSelector:
            matchLabels: { app.kubernetes.io/name: countersign }
    # Remove this rule if cluster.json names the nodes by IP address.
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
      to:
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: kube-system }
          podSelector:
            matchLabels: { k8s-app: kube-dns }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-trials
  namespace: countersign-trials
spec:
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: shop-trials }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shop-trials }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The pod gets a user namespace of its own. Kubernetes allows `procMount: Unmasked` only with that.
      # It needs containerd 2.0 and runc 1.2, or newer ones.
      hostUsers: false
      # The pause container is then process 1, and collects the processes that a cancelled trial leaves.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
      initContainers:
        # Copies Countersign, with its own Node.js and bubblewrap. The copy works only at /countersign.
        - name: countersign
          image: ${COUNTERSIGN_IMAGE}
          command: [cp, -R, /countersign/., /mnt]
          resources:
            requests: { cpu: 100m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: countersign, mountPath: /mnt }
      containers:
        - name: trials
          # The image that the service runs.
          image: ${IMAGE}
          command: [/countersign/bin/countersign]
          # With the file agent: [agent, /plan/plan.yaml, --check, --dir=/cluster]
          args:
            - exec
            - --check
            - --dir=/cluster
            - --health=http://127.0.0.1:8080/health
            - --
            - ./server
          resources:
            # A trial gets at most half of the memory and the processor time that are free here.
            requests: { cpu: 100m, memory: 512Mi }
            limits: { cpu: '2', memory: 2Gi, ephemeral-storage: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
            # bubblewrap creates namespaces, mounts file systems in them, and needs a /proc without masks.
            seccompProfile: { type: Unconfined }
            # Ubuntu 24.04 and later need a profile of yours instead: docs/reference/trials.md#what-the-pod-is-allowed.
            appArmorProfile: { type: Unconfined }
            procMount: Unmasked
          volumeMounts:
            - { name: countersign, mountPath: /countersign, readOnly: true }
            - { name: cluster, mountPath: /cluster, readOnly: true }
            # bubblewrap needs this folder, and some images lack it.
            - { name: tmp, mountPath: /tmp, readOnly: true }
      volumes:
        - { name: tmp, emptyDir: {} }
        - { name: countersign, emptyDir: {} }
        - name: cluster
          secret:
            secretName: shop-trials
            # Only the trial key is private.
            items:
              - { key: cluster.json, path: cluster.json }
              - { key: genesis.json, path: genesis.json }
              - { key: ca.pem, path: ca.pem }
              - { key: shop.json, path: services/shop.json }
              - { key: shop.key.pem, path: trial-keys/shop.key.pem }
