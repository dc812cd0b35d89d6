{{/*
Renders the caller's workload, lets the template `.add` edit it, and prints it with what both recipes need.
`.add` gets the caller's context as `root`, the value `countersign` as `values`, and `workload`, `pod` and `container`.
*/}}
{{- define "countersign.workload" -}}
{{- $values := required "Set the value countersign, with image and service." .root.Values.countersign -}}
{{- $image := required "Set countersign.image to Countersign's image." $values.image -}}
{{- $service := required "Set countersign.service to the name under which the service has joined, such as shop-staging." $values.service | toString -}}
{{- range $name, $_ := $values -}}
  {{- if not (has $name (concat (list "image" "service" "container" "args") $.options)) -}}
    {{- fail (printf "countersign.%s is not a value of %s." $name $.recipe) -}}
  {{- end -}}
{{- end -}}
{{- $text := include .template .root | trim | trimPrefix "---" -}}
{{- /* fromYaml would drop all objects but the first. */ -}}
{{- if regexMatch "(?m)^---" $text -}}
  {{- fail (printf "The template %s must have only one object. Move the others out of it." .template) -}}
{{- end -}}
{{- $workload := fromYaml $text -}}
{{- if $workload.Error -}}
  {{- fail (printf "The template %s is not YAML: %s" .template $workload.Error) -}}
{{- end -}}
{{- if not (has $workload.kind (list "Deployment" "StatefulSet" "DaemonSet")) -}}
  {{- fail (printf "The template %s must be a Deployment, a StatefulSet or a DaemonSet." .template) -}}
{{- end -}}

{{- $pod := $workload.spec.template.spec -}}
{{- $container := dict -}}
{{- range $pod.containers -}}
  {{- if or (eq .name ($values.container | default "")) (and (not $values.container) (eq (len $pod.containers) 1)) -}}
    {{- $container = . -}}
  {{- end -}}
{{- end -}}
{{- if not $container -}}
  {{- fail "Set countersign.container to the name of the container that gets the settings." -}}
{{- end -}}
{{- if not (hasKey ($container.lifecycle | default dict) "preStop") -}}
  {{- /* Requests still arrive for a moment after a pod is deleted. */ -}}
  {{- $_ := set $container "lifecycle" (set ($container.lifecycle | default dict) "preStop" (dict "sleep" (dict "seconds" 5))) -}}
{{- end -}}

{{- $parts := dict "image" $image "service" $service "pod" $pod "container" $container -}}
{{- $_ := set $parts "assignsIds" (.root.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
{{- $shared := include "countersign.shared" $parts | fromYaml -}}
{{- $_ := set $pod "initContainers" (append ($pod.initContainers | default list) $shared.copy) -}}
{{- $_ = set $pod "volumes" (concat ($pod.volumes | default list) $shared.volumes) -}}
{{- include .add (dict "root" .root "values" $values "workload" $workload "pod" $pod "container" $container "shared" $shared) }}
---
{{ toYaml $workload }}
{{- end -}}

{{- define "countersign.shared" -}}
{{- $ofPod := .pod.securityContext | default dict -}}
{{- $inherited := pick (.container.securityContext | default dict) "runAsNonRoot" "runAsUser" "runAsGroup" "seccompProfile" -}}
# Copies Countersign, with a Node.js and a C library of its own. The copy works only at /countersign.
copy:
  name: countersign
  image: {{ toJson .image }}
  command: [cp, -R, /countersign/., /mnt]
  resources:
    requests: { cpu: 100m, memory: 64Mi }
    limits: { memory: 256Mi }
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: { drop: [ALL] }
    {{- range $name, $value := $inherited }}
    {{ $name }}: {{ toJson $value }}
    {{- end }}
    {{- if not (or (hasKey $ofPod "runAsUser") (hasKey $inherited "runAsUser") .assignsIds) }}
    # Kubernetes can verify runAsNonRoot only for a user that is a number. OpenShift assigns one, and refuses ours.
    runAsUser: 1000
    {{- end }}
  volumeMounts:
    - { name: countersign, mountPath: /mnt }
env:
  - { name: COUNTERSIGN_POD, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
  - { name: COUNTERSIGN_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
  - { name: COUNTERSIGN_ARTIFACT, value: {{ toJson .container.image }} }
replica: --replica=$(COUNTERSIGN_POD).$(COUNTERSIGN_NAMESPACE)
volumeMounts:
  - { name: countersign, mountPath: /countersign, readOnly: true }
  - { name: countersign-cluster, mountPath: /cluster, readOnly: true }
  - { name: countersign-cache, mountPath: /var/cache/countersign }
volumes:
  - { name: countersign, emptyDir: {} }
  - name: countersign-cluster
    secret:
      secretName: {{ printf "%s-countersign" .service | toJson }}
      {{- if hasKey $ofPod "fsGroup" }}
      # This is 0440. Without fsGroup, only root could then read the files.
      defaultMode: 288
      {{- end }}
      items:
        - { key: cluster.json, path: cluster.json }
        - { key: genesis.json, path: genesis.json }
        - { key: ca.pem, path: ca.pem }
        {{- range list (list "services" "json") (list "people" "key.pem") (list "sealed" "identity") }}
        {{- $file := printf "%s.%s" $.service (last .) }}
        - { key: {{ toJson $file }}, path: {{ printf "%s/%s" (first .) $file | toJson }} }
        {{- end }}
{{- end -}}
