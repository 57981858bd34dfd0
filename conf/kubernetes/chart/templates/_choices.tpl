{{- /* The data of a secret that the chart has generated for this release, as JSON. Takes the root and a suffix. */ -}}
{{- define "raftogram.generated" -}}
{{- $root := first . }}
{{- $secret := lookup "v1" "Secret" $root.Release.Namespace (printf "%s-%s" $root.Release.Name (last .)) }}
{{- $isOurs := eq (dig "metadata" "labels" "app.kubernetes.io/component" "" $secret) "generated" }}
{{- toJson (ternary (dig "data" dict $secret) dict $isOurs) }}
{{- end }}

{{- /* A mode as a word. YAML reads a bare off as false. */ -}}
{{- define "raftogram.mode" -}}
{{- if kindIs "bool" . }}{{ ternary "required" "off" . }}{{ else }}{{ . | default "" }}{{ end }}
{{- end }}

{{- /* Logins, TLS between nodes and backups, as JSON. Where the values choose nothing, a new release gets the chart's own,
and keeps them. Any other upgrade fails: to switch one on or off unasked would lock clients out, split the cluster or
expose it. */ -}}
{{- define "raftogram.choices" -}}
{{- $name := .Release.Name }}
{{- $isNew := not .Release.IsUpgrade }}
{{- $config := .Values.config }}
{{- $missing := list }}

{{- $auth := .Values.auth }}
{{- $accounts := $auth.accounts | default dict }}
{{- $hasSource := or $auth.keysSecret $auth.usersSecret $accounts.enabled }}
{{- $asked := include "raftogram.mode" $auth.mode }}
{{- $written := include "raftogram.mode" (dig "auth" "mode" "" $config) }}
{{- if and (eq $asked "off") $hasSource }}
{{- fail "auth.mode is off, but auth has a source of logins: remove one of them" }}
{{- end }}
{{- $authMode := $written | default $asked | default "required" }}
{{- $hasOwnAccounts := false }}
{{- if and (eq $authMode "required") (not (kindIs "bool" $accounts.enabled)) }}
{{- $hadThem := include "raftogram.generated" (list . "setup-code") | fromJson }}
{{- $hasOwnAccounts = or (not (empty $hadThem)) (and (not $hasSource) (not $written) (or $isNew (eq $asked "required"))) }}
{{- end }}
{{- if not (or $hasOwnAccounts $hasSource $written (eq $asked "off")) }}
{{- $missing = append $missing "logins: set auth.accounts.enabled=true, auth.keysSecret or auth.usersSecret; or auth.mode=off" }}
{{- end }}

{{- /* peerTls.mode=required is no choice: it is the default, also of charts that then had no TLS. */}}
{{- $peers := .Values.peerTls }}
{{- $written = include "raftogram.mode" (dig "peer_tls" "mode" "" $config) }}
{{- $peerMode := $written | default (include "raftogram.mode" $peers.mode) | default "required" }}
{{- $hasOwnCertificate := false }}
{{- if not (or $peers.secret (dig "peer_tls" "cert_file" "" $config) (eq $peerMode "off")) }}
{{- $hadIt := include "raftogram.generated" (list . "peer-tls") | fromJson }}
{{- $hasOwnCertificate = or $isNew (not (empty $hadIt)) (eq $peerMode "permissive") }}
{{- if not $hasOwnCertificate }}
{{- $missing = append $missing "TLS between nodes: set peerTls.mode=permissive, and required in the next upgrade, or peerTls.secret if the release has one; or peerTls.mode=off" }}
{{- end }}
{{- end }}

{{- $backups := .Values.backups | default dict }}
{{- $size := dig "storage" "size" "" $backups }}
{{- $hasDestination := or $size $backups.credentialsSecret (dig "backups" "dir" "" $config) (dig "backups" "s3" "endpoint" "" $config) }}
{{- $isOff := eq (include "raftogram.mode" $backups.mode) "off" }}
{{- $voters := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $claimed := "" }}
{{- range dig "spec" "volumeClaimTemplates" list $voters }}
{{- if eq .metadata.name "backup-data" }}
{{- $claimed = .spec.resources.requests.storage }}
{{- end }}
{{- end }}
{{- if and $isOff $hasDestination }}
{{- fail "backups.mode is off, but backups have a destination: remove one of them" }}
{{- else if not (or $isOff $hasDestination) }}
{{- $size = ternary .Values.storage.size $claimed $isNew }}
{{- if not $size }}
{{- $missing = append $missing "backups: set backups.credentialsSecret with config.backups.s3, or backups.storage.size; or backups.mode=off" }}
{{- end }}
{{- end }}

{{- if $missing }}
{{- fail (printf "nothing was changed, because the values must choose:\n- %s\nTo keep the release's other values, add --reset-then-reuse-values." (join "\n- " $missing)) }}
{{- end }}
{{- if and $voters (ne (empty $size) (empty $claimed)) }}
{{- fail (printf "Kubernetes cannot add or remove the volume for backups. First run this, which leaves the pods running: kubectl -n %s delete statefulset %s --cascade=orphan" .Release.Namespace $name) }}
{{- end }}
{{- $hasOwnCode := and $hasOwnAccounts (not $accounts.setupCodeSecret) }}
{{- toJson (dict
      "authMode" $authMode
      "hasAccounts" (or $hasOwnAccounts $accounts.enabled)
      "hasOwnCode" $hasOwnCode
      "setupCodeSecret" (ternary (printf "%s-setup-code" $name) $accounts.setupCodeSecret $hasOwnCode)
      "peerMode" $peerMode
      "hasOwnCertificate" $hasOwnCertificate
      "peerSecret" (ternary (printf "%s-peer-tls" $name) $peers.secret $hasOwnCertificate)
      "backupSize" $size) }}
{{- end }}
