{{- if .Values.invitation }}
{{- $name := printf "%s-founding" .Release.Name -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
data:
  invitation: {{ b64enc .Values.invitation }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: { app.kubernetes.io/name: {{ $name }} }
  ports:
    - { name: relay, port: 7400 }
---
apiVersion: apps/v1
# The founder, the other people and the pods all call this relay, so none of them has to reach another.
kind: Deployment
metadata:
  name: {{ $name }}
spec:
  # All must meet in one process.
  replicas: 1
  strategy: { type: Recreate }
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }} }
    spec:
      {{- include "countersign.pod" . | nindent 6 }}
      containers:
        - name: relay
          {{- include "countersign.container" . | nindent 10 }}
          command: [node, dist/cluster/pod/relay.js, /founding/invitation, 0.0.0.0, '7400']
          ports:
            - { name: relay, containerPort: 7400 }
          # GKE's ingress copies this probe for its own check. Without one over HTTP, it would ask for /.
          readinessProbe:
            httpGet: { path: /healthz, port: relay }
            periodSeconds: 2
          {{- include "countersign.smallResources" . | nindent 10 }}
          volumeMounts:
            - { name: founding, mountPath: /founding, readOnly: true }
      volumes:
        - name: founding
          secret: { secretName: {{ $name }} }
{{- end }}
