# Three nodes on Kubernetes. How to create the cluster: docs/operating/kubernetes-nodes.md#without-helm.
# Made from cluster/chart/countersign/templates/nodes.yaml by scripts/docs/manifests.js.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: countersign
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: countersign }
  policyTypes: [Ingress]
  ingress:
    # Only nodes may reach the peer port. It also requires a certificate from the cluster's CA.
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: countersign }
      ports: [{ port: peer }]
    # Pods of all namespaces, a load balancer and the nodes themselves use these.
    - ports: [{ port: client }, { port: status }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: countersign
spec:
  # A majority must keep running, and not every pod need be a voter.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: countersign }
---
apiVersion: v1
kind: Service
metadata:
  name: countersign
  labels: { app.kubernetes.io/name: countersign, app.kubernetes.io/component: nodes }
spec:
  # Gives each pod a name that resolves in every namespace: countersign-0.countersign.NAMESPACE.svc.
  clusterIP: None
  # Nodes have to find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: countersign }
  ports:
    - { name: peer, port: 7100 }
    - { name: client, port: 7200 }
    - { name: status, port: 7300 }
---
apiVersion: v1
kind: Service
metadata:
  name: countersign-client
  labels: { app.kubernetes.io/name: countersign }
spec:
  # Routes only to nodes that know a leader and have caught up.
  selector: { app.kubernetes.io/name: countersign }
  ports:
    - { name: client, port: 7200 }
    - { name: status, port: 7300 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: countersign
  labels: { app.kubernetes.io/name: countersign }
spec:
  serviceName: countersign
  replicas: 3
  # A node is ready only once it knows a leader, which takes a majority of them.
  podManagementPolicy: Parallel
  # A version that fails right after its start must not reach the next node.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app.kubernetes.io/name: countersign }
  template:
    metadata:
      labels: { app.kubernetes.io/name: countersign }
      annotations:
        kubectl.kubernetes.io/default-container: node
    spec:
      automountServiceAccountToken: false
      # Services of the namespace would become variables such as COUNTERSIGN_PORT, which look like node settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # A clean stop hands leadership over and syncs the stores.
      terminationGracePeriodSeconds: 25
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # A tainted machine would count as an empty one, and keep a pod pending.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app.kubernetes.io/name: countersign }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: countersign }
      initContainers:
        # A node that started by itself on an empty disk could vote twice. So the pod waits until its new keys have been
        # accepted, or you have copied in a folder from `countersign init`. It also waits after the disk was lost.
        - name: place
          image: countersign
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          command:
            - sh
            - -c
            - trap 'exit 1' TERM; place-node found & until [ -e /node/current/node.json ]; do sleep 1; done
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: POD_HOST, value: '$(POD_NAME).countersign.$(NAMESPACE).svc' }
            - { name: RELAY, value: 'countersign-founding:7400' }
          resources:
            requests: { cpu: 10m, memory: 64Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: node, mountPath: /node }
            - { name: founding, mountPath: /founding, readOnly: true }
      containers:
        - name: node
          image: countersign
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          args: [node, --config, /node/current/node.json]
          env:
            # A laptop that reaches one node reaches the others through it, with --via.
            - { name: COUNTERSIGN_TUNNEL, value: 'true' }
          ports:
            - { name: peer, containerPort: 7100 }
            - { name: client, containerPort: 7200 }
            - { name: status, containerPort: 7300 }
          # A node may check or rebuild its store before the ports open. That gets up to an hour.
          startupProbe:
            httpGet: { path: /healthz, port: status }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
          # A node that repairs itself or catches up is alive for as long as that takes.
          livenessProbe:
            httpGet: { path: /healthz, port: status }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: status }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # An ingress keeps sending requests for a moment after the pod has left the Service.
            preStop:
              sleep: { seconds: 5 }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - { name: node, mountPath: /node }
      volumes:
        # It is optional, so that the pods stay as they are when the invitation is taken out.
        - name: founding
          secret: { secretName: countersign-founding, optional: true }
  volumeClaimTemplates:
    - metadata:
        name: node
      spec:
        accessModes: [ReadWriteOncePod]
        resources:
          requests: { storage: 20Gi }
