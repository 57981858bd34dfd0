{{- /* Fails if `config` has a key that nodes do not know. keys.txt lists them; what is below a listed key is left to
check.yaml. `value` names the value for the error, and `prefix` is the section, with its dot. */ -}}
{{- define "raftogram.checkKeys" -}}
{{- range $key, $below := .config }}
{{- $path := print $.prefix $key }}
{{- if contains (printf "\n%s\n" $path) $.keys }}
{{- else if not (contains (printf "\n%s." $path) $.keys) }}
{{- fail (printf "nothing was changed, because %s.%s is not a key of the configuration: see docs/reference/configuration.md" $.value $path) }}
{{- else if kindIs "map" $below }}
{{- include "raftogram.checkKeys" (dict "config" $below "keys" $.keys "value" $.value "prefix" (print $path ".")) }}
{{- else }}
{{- fail (printf "nothing was changed, because %s.%s is a section: set one of its keys" $.value $path) }}
{{- end }}
{{- end }}
{{- end }}
