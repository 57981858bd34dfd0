{{- /* The secrets that the values do not name. Each is generated once, and an upgrade keeps it. */}}
{{- include "raftogram.prepareValues" . }}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- range $suffix, $isOwn := dict "setup-code" $choices.hasOwnCode "peer-tls" $choices.hasOwnCertificate }}
{{- if $isOwn }}
{{- $data := include "raftogram.generated" (list $ $suffix) | fromJson }}
{{- if not $data }}
{{- $data = include "raftogram.newSecret" (list $ $suffix) | fromJson }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Release.Name }}-{{ $suffix }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "raftogram.labels" $ | nindent 4 }}
    app.kubernetes.io/component: generated
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
