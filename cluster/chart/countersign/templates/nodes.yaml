{{- $name := include "countersign.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: {{ $name }}, app.kubernetes.io/component: nodes }
spec:
  # Gives each pod a name that resolves in every namespace: {{ $name }}-0.{{ $name }}.NAMESPACE.svc.
  clusterIP: None
  # Nodes have to find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: peer, port: 7100 }
    - { name: client, port: 7200 }
    - { name: status, port: 7300 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-client
  labels: { app.kubernetes.io/name: {{ $name }} }
spec:
  # Routes only to nodes that know a leader and have caught up.
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: client, port: 7200 }
    - { name: status, port: 7300 }
    {{- if .Values.url }}
    - { name: page, port: 8080 }
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
spec:
  # A majority must keep running, and not every pod need be a voter.
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  policyTypes: [Ingress]
  ingress:
    # Only nodes may reach the peer port. It also requires a certificate from the cluster's CA.
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: {{ $name }} }
      ports: [{ port: peer }]
    # Pods of all namespaces, a load balancer and the nodes themselves use these.
    - ports: [{ port: client }, { port: status }]
    {{- if .Values.url }}
    - ports: [{ port: page }]
      {{- with .Values.networkPolicy.pageFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: { app.kubernetes.io/name: {{ $name }} }
spec:
  serviceName: {{ $name }}
  replicas: {{ int .Values.replicas }}
  # A node is ready only once it knows a leader, which takes a majority of them.
  podManagementPolicy: Parallel
  # A version that fails right after its start must not reach the next node.
  minReadySeconds: 10
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }} }
      annotations:
        {{- merge (dict "kubectl.kubernetes.io/default-container" "node") .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "countersign.pod" . | nindent 6 }}
      # A clean stop hands leadership over and syncs the stores.
      terminationGracePeriodSeconds: 25
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: {{ .Values.whenUnsatisfiable }}
          # A tainted machine would count as an empty one, and keep a pod pending.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app.kubernetes.io/name: {{ $name }} }
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: {{ $name }} }
      initContainers:
        # A node that started by itself on an empty disk could vote twice. So the pod waits until its new keys have been
        # accepted, or you have copied in a folder from `countersign init`. It also waits after the disk was lost.
        - name: place
          {{- include "countersign.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - trap 'exit 1' TERM; place-node found & until [ -e /node/current/node.json ]; do sleep 1; done
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: POD_HOST, value: '$(POD_NAME).{{ $name }}.$(NAMESPACE).svc' }
            - { name: RELAY, value: '{{ $name }}-founding:7400' }
          {{- include "countersign.smallResources" . | nindent 10 }}
          volumeMounts:
            - { name: node, mountPath: /node }
            - { name: founding, mountPath: /founding, readOnly: true }
      containers:
        - name: node
          {{- include "countersign.container" . | nindent 10 }}
          args: [node, --config, /node/current/node.json]
          env:
            # A laptop that reaches one node reaches the others through it, with --via.
            - { name: COUNTERSIGN_TUNNEL, value: 'true' }
            {{- with .Values.url }}
            - { name: COUNTERSIGN_LISTEN_PAGE, value: '0.0.0.0:8080' }
            - { name: COUNTERSIGN_ADVERTISE_PAGE, value: '{{ trimSuffix "/" . }}/' }
            {{- end }}
            {{- if .Values.loginSecret }}
            - { name: COUNTERSIGN_ACCESS_LOGIN_SECRET_FILE, value: /login/clientSecret }
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - { name: peer, containerPort: 7100 }
            - { name: client, containerPort: 7200 }
            - { name: status, containerPort: 7300 }
            {{- if .Values.url }}
            - { name: page, containerPort: 8080 }
            {{- end }}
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
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: node, mountPath: /node }
            {{- if .Values.loginSecret }}
            - { name: login, mountPath: /login, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        # It is optional, so that the pods stay as they are when the invitation is taken out.
        - name: founding
          secret: { secretName: {{ $name }}-founding, optional: true }
        {{- with .Values.loginSecret }}
        - name: login
          secret: { secretName: {{ quote . }}, defaultMode: 288 }
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: node
      spec:
        accessModes: [ReadWriteOncePod]
        {{- include "countersign.storage" .Values.storage | nindent 8 }}
