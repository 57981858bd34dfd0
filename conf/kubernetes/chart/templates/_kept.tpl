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

{{- /* They lack `backend`, which reads every private channel: a JWT may claim that name for another reason. */ -}}
{{- define "raftogram.standardRoles" -}}
{{- omit (.Files.Get "roles.yaml" | fromYaml) "backend" | toYaml }}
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
{{- $standard := include "raftogram.standardRoles" . | fromYaml }}
{{- $lost := list }}
{{- range include "raftogram.groups" . | fromJsonArray }}
{{- $present := lookup "v1" "ConfigMap" $.Release.Namespace .name | dig "data" "config.yaml" "" | fromYaml }}
{{- $next := fromYaml .config }}
{{- /* The standard roles are no loss. They fill in for forgotten ones, though, and may have all their keys. */}}
{{- $presentRoles := dig "auth" "roles" dict $present }}
{{- if or (deepEqual $standard $presentRoles) (deepEqual (omit $standard "sender") $presentRoles) }}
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

{{- /* A size in bytes. Kubernetes stores its own spelling, such as 1536Mi for 1.5Gi. */ -}}
{{- define "raftogram.bytes" -}}
{{- $unit := regexFind "[kKMGTP]i?$" . }}
{{- $bytes := trimSuffix $unit . | float64 }}
{{- range until (get (dict "K" 1 "M" 2 "G" 3 "T" 4 "P" 5) (trunc 1 $unit | upper) | int) }}
{{- $bytes = mulf $bytes (ternary 1024 1000 (hasSuffix "i" $unit)) }}
{{- end }}
{{- ceil $bytes }}
{{- end }}

{{- /* Fails if a StatefulSet's volumes would change. Kubernetes refuses that only after Helm has changed the other
objects. Takes the root, the StatefulSet's name, and the size of its volume for backups. */ -}}
{{- define "raftogram.keepClaims" -}}
{{- $root := first . }}
{{- $name := index . 1 }}
{{- $backups := dict "value" "backups.storage" "size" (last .) "class" (dig "storage" "className" "" ($root.Values.backups | default dict)) }}
{{- $claims := dict "data" (dict "value" "storage" "size" $root.Values.storage.size "class" $root.Values.storage.className) "backup-data" $backups }}
{{- range lookup "apps/v1" "StatefulSet" $root.Release.Namespace $name | dig "spec" "volumeClaimTemplates" list }}
{{- $next := get $claims .metadata.name }}
{{- $size := toString .spec.resources.requests.storage }}
{{- $class := .spec.storageClassName | default "" }}
{{- if or (ne (include "raftogram.bytes" $size) (include "raftogram.bytes" $next.size)) (ne $class ($next.class | default "")) }}
{{- fail (printf "nothing was changed, because Kubernetes cannot change a StatefulSet's volumes: keep %s.size=%s and %s.className=%s. To change them for new volumes, first run this, which leaves the pods running: kubectl -n %s delete statefulset %s --cascade=orphan" $next.value $size $next.value $class $root.Release.Namespace $name) }}
{{- end }}
{{- end }}
{{- end }}
