{{- if .Values.courier.enabled }}
{{- $name := printf "%s-courier" .Release.Name -}}
{{- if not .Values.courier.follows }}
{{- fail "Set courier.follows.NAME to the courier's id in the cluster NAME." }}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
spec:
  # It keeps no state, and a second one during an update proposes nothing twice.
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: {{ $name }} }
    spec:
      {{- include "countersign.pod" . | nindent 6 }}
      containers:
        - name: courier
          {{- include "countersign.container" . | nindent 10 }}
          args:
            - federate
            {{- range $source, $_ := .Values.courier.follows }}
            - {{ $source }}=/followed/{{ $source }}
            {{- end }}
            - --dir=/cluster
            - --as={{ .Values.courier.as }}
            - --key=/cluster/{{ .Values.courier.as }}.key.pem
            - --yes
          env:
            # The addresses of new nodes are kept here.
            - { name: XDG_CONFIG_HOME, value: /config }
          resources: {{- toYaml .Values.courier.resources | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /config }
            - { name: cluster, mountPath: /cluster, readOnly: true }
            {{- range $source, $_ := .Values.courier.follows }}
            - { name: followed-{{ $source }}, mountPath: /followed/{{ $source }}, readOnly: true }
            {{- end }}
      volumes:
        - name: config
          emptyDir: { sizeLimit: 16Mi }
        - name: cluster
          # This is 0440. A key that everybody may read is refused.
          secret: { secretName: {{ $name }}, defaultMode: 288 }
        {{- range $source, $id := .Values.courier.follows }}
        - name: followed-{{ $source }}
          secret:
            secretName: {{ $name }}-{{ $source }}
            defaultMode: 288
            items:
              - { key: cluster.json, path: cluster.json }
              - { key: genesis.json, path: genesis.json }
              - { key: ca.pem, path: ca.pem }
              {{- with $id }}
              - { key: {{ . }}.key.pem, path: people/{{ . }}.key.pem }
              {{- end }}
        {{- end }}
{{- end }}
