apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-hub
spec:
  containers:
    - name: hub
      image: {{ .Values.hub.image.name }}:{{ required "hub.image.tag is required" .Values.hub.image.tag }}
      resources: {{ toJson .Values.hub.resources }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-proxy
spec:
  type: {{ .Values.proxy.service.type }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-settings
data:
  values.yaml: {{ toYaml .Values | b64enc }}
