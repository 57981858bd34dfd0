{{- /* The paths that are set in `present` but not in `next`, one a line, except those in or under `allowed`. */ -}}
{{- define "raftogram.lost" -}}
{{- range $key, $was := .present }}
{{- $path := print $.prefix $key }}
{{- $next := index $.next $key }}
{{- if or (has $path $.allowed) (kindIs "invalid" $was) }}
{{- else if kindIs "invalid" $next }}
{{- println $path }}
{{- else if and (kindIs "map" $was) (kindIs "map" $next) }}
{{- include "raftogram.lost" (dict "present" $was "next" $next "allowed" $.allowed "prefix" (print $path ".")) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Fails if a setting of the nodes' present configuration would vanish unasked. Helm forgets a release's values at
an upgrade that gives any, and what is forgotten may protect or hold data. */ -}}
{{- define "raftogram.keepSettings" -}}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- $allowed := .Values.removeSettings | default list }}
{{- $backupMode := include "raftogram.mode" (.Values.backups | default dict).mode }}
{{- range $section, $mode := dict "auth" $choices.authMode "peer_tls" $choices.peerMode "backups" $backupMode }}
{{- if eq $mode "off" }}
{{- $allowed = append $allowed $section }}
{{- end }}
{{- end }}
{{- $standard := .Files.Get "roles.yaml" | fromYaml }}
{{- $lost := list }}
{{- range include "raftogram.groups" . | fromJsonArray }}
{{- $present := lookup "v1" "ConfigMap" $.Release.Namespace .name | dig "data" "config.yaml" "" | fromYaml }}
{{- $next := fromYaml .config }}
{{- /* The standard roles are no loss. They fill in for forgotten ones, though, and may have all their keys. */}}
{{- if deepEqual $standard (dig "auth" "roles" dict $present) }}
{{- $_ := unset $present.auth "roles" }}
{{- else if and (deepEqual $standard (dig "auth" "roles" dict $next)) (not (dig "auth" "roles" dict $.Values.config)) }}
{{- $_ := unset $next.auth "roles" }}
{{- end }}
{{- $paths := include "raftogram.lost" (dict "present" $present "next" $next "allowed" $allowed "prefix" "") }}
{{- $lost = concat $lost (splitList "\n" $paths) }}
{{- end }}
{{- with $lost | compact | uniq | sortAlpha }}
{{- fail (printf "nothing was changed, because the nodes would lose these settings:\n- %s\nTo keep the release's values, add --reset-then-reuse-values.\nTo remove the settings on purpose, add --set 'removeSettings={%s}'." (join "\n- " .) (join "," .)) }}
{{- end }}
{{- end }}
