{{- /* YAML reads a section without keys, such as `http:`, as null. This changes the values in place, so that it counts
as absent. Helm has already dropped the chart's defaults for it. Every template begins with this. */ -}}
{{- define "raftogram.prepareValues" -}}
{{- include "raftogram.dropNulls" .Values }}
{{- $_ := merge .Values (dict "config" dict "auth" dict "tls" dict "peerTls" dict "calls" dict "allowedHosts" list
      "service" (dict "type" "ClusterIP") "storage" (dict "size" "20Gi" "className" "")) }}
{{- end }}

{{- define "raftogram.dropNulls" -}}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}
{{- $_ := unset $ $key }}
{{- else if and (kindIs "map" $value) (ne $key "roles") }}{{/* a role may have no permission */}}
{{- include "raftogram.dropNulls" $value }}
{{- end }}
{{- end }}
{{- end }}
