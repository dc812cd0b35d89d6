{{- if and .Values.ingress.enabled (hasPrefix "https:" .Values.url) }}
{{- $host := (urlParse .Values.url).hostname -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  {{- with .Values.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    {{- if .Values.ingress.tlsSecret }}
    - hosts: [{{ quote $host }}]
      secretName: {{ quote .Values.ingress.tlsSecret }}
    {{- else if .Capabilities.APIVersions.Has "route.openshift.io/v1" }}
    # OpenShift makes no route for a host without a Secret. An empty entry asks for its default certificate.
    - {}
    {{- else }}
    - hosts: [{{ quote $host }}]
    {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          {{- if .Values.invitation }}
          - path: /founding/
            pathType: Prefix
            backend:
              service: { name: {{ .Release.Name }}-founding, port: { name: relay } }
          {{- end }}
          - path: /
            pathType: Prefix
            backend:
              service: { name: {{ .Release.Name }}-client, port: { name: page } }
{{- end }}
