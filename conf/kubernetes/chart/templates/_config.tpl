{{- define "raftogram.labels" -}}
app.kubernetes.io/name: raftogram
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The read replicas match no selector of the voters, so they are in neither their service nor their budget. */ -}}
{{- define "raftogram.replicaLabels" -}}
app.kubernetes.io/name: raftogram-replica
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The groups of nodes: the voters, and perhaps the read replicas. Each gets its own objects of every kind. */ -}}
{{- define "raftogram.groups" -}}
{{- $groups := list (dict "name" .Release.Name "count" .Values.replicas "labels" (include "raftogram.labels" .)
      "config" (include "raftogram.config" .) "resources" .Values.resources) }}
{{- with .Values.readReplicas }}
{{- if .enabled }}
{{- $groups = append $groups (dict "name" (printf "%s-replica" $.Release.Name) "isReplica" true
      "count" (ternary 0 .count $.Values.maintenance) "labels" (include "raftogram.replicaLabels" $)
      "config" (include "raftogram.replicaConfig" $) "resources" (.resources | default $.Values.resources)) }}
{{- end }}
{{- end }}
{{- toJson $groups }}
{{- end }}

{{- /* A read replica finds the cluster through the voters. */ -}}
{{- define "raftogram.replicaConfig" -}}
{{- $config := include "raftogram.config" . | fromYaml }}
{{- $join := list }}
{{- range $config.cluster.peers }}
{{- $join = append $join .raft_addr }}
{{- end }}
{{- $_ := set (unset $config.cluster "peers") "join" $join }}
{{- /* Only the voters have the volume for backups. The other keys must agree on all nodes. */}}
{{- if dig "backups" "dir" "" $config }}
{{- $_ := unset $config.backups "dir" }}
{{- if not $config.backups }}
{{- $_ := unset $config "backups" }}
{{- end }}
{{- end }}
{{- $name := printf "%s-replica" .Release.Name }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) }}
{{- $_ := set $config.http "allowed_hosts" (concat $hosts $config.http.allowed_hosts) }}
{{- toYaml (mustMergeOverwrite $config (deepCopy (.Values.readReplicas.config | default dict))) }}
{{- end }}

{{- /* config.yaml: the same for all voters. node_id, a pod's name, comes from its environment. */ -}}
{{- define "raftogram.config" -}}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $peers := list }}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $name $i }}
{{- $host := printf "%s.%s-nodes.%s.svc" $pod $name $namespace }}
{{- $peers = append $peers (dict "node_id" $pod "raft_addr" (printf "%s:7000" $host) "grpc_addr" (printf "%s:9000" $host)) }}
{{- end }}
{{- $service := printf "%s.%s" $name $namespace }}
{{- $hosts := concat (list $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service)) .Values.allowedHosts }}
{{- $config := dict
      "cluster" (dict
        "raft_bind_addr" "0.0.0.0:7000"
        "grpc_bind_addr" "0.0.0.0:9000"
        "health_bind_addr" "0.0.0.0:8080"
        "data_dir" "/var/lib/raftogram"
        "peers" $peers)
      "http" (dict "allowed_hosts" $hosts "probe_bind_addr" "0.0.0.0:8090") }}
{{- if .Values.tls.secret }}
{{- $_ := set $config "tls" (dict "cert_file" "/run/secrets/tls/tls.crt" "key_file" "/run/secrets/tls/tls.key") }}
{{- end }}
{{- if $choices.peerSecret }}
{{- $_ := set $config "peer_tls" (dict "cert_file" "/run/secrets/peer-tls/tls.crt" "key_file" "/run/secrets/peer-tls/tls.key" "ca_file" "/run/secrets/peer-tls/ca.crt") }}
{{- end }}
{{- $auth := dict }}
{{- if .Values.auth.keysSecret }}
{{- $_ := set $auth "jwt" (dict "keys_dir" "/run/secrets/keys") }}
{{- end }}
{{- if .Values.auth.usersSecret }}
{{- $_ := set $auth "users_file" "/run/secrets/users/users" }}
{{- end }}
{{- if $choices.hasAccounts }}
{{- $_ := set $auth "accounts" (dict "enabled" true) }}
{{- if $choices.setupCodeSecret }}
{{- $_ := set $auth.accounts "setup_code_file" "/run/secrets/setup-code/setup-code" }}
{{- end }}
{{- /* Never merged with the given roles, which would gain permissions. */}}
{{- if not (dig "auth" "roles" dict .Values.config) }}
{{- $_ := set $auth "roles" (include "raftogram.standardRoles" . | fromYaml) }}
{{- end }}
{{- else if $choices.setupCodeSecret }}
{{- fail "auth.accounts.setupCodeSecret is set, but accounts are off: set auth.accounts.enabled=true" }}
{{- end }}
{{- $_ := set $config "auth" $auth }}
{{- $s3 := .Values.s3 | default dict }}
{{- if $s3.credentialsSecret }}
{{- $_ := set $config "files" (dict "s3" (dict "credentials_file" "/run/secrets/s3/credentials")) }}
{{- if $s3.caSecret }}
{{- $_ := set $config.files.s3 "ca_file" "/run/secrets/s3-ca/ca.crt" }}
{{- end }}
{{- else if dig "files" "s3" "endpoint" "" .Values.config }}
{{- fail "config.files.s3.endpoint is set, but there are no credentials: set s3.credentialsSecret" }}
{{- end }}
{{- $backups := .Values.backups | default dict }}
{{- if and $backups.credentialsSecret (dig "storage" "size" "" $backups) }}
{{- fail "backups have one destination: set either backups.credentialsSecret or backups.storage.size" }}
{{- else if $backups.credentialsSecret }}
{{- if not (dig "backups" "s3" "endpoint" "" .Values.config) }}
{{- fail "backups.credentialsSecret is set, but there is no bucket: set config.backups.s3.endpoint and bucket" }}
{{- end }}
{{- if not (or $backups.keySecret (dig "backups" "key_file" "" .Values.config) (dig "backups" "unencrypted" false .Values.config)) }}
{{- fail "whoever can read the bucket of backups could read all messages: set backups.keySecret, or config.backups.unencrypted=true" }}
{{- end }}
{{- $_ := set $config "backups" (dict "s3" (dict "credentials_file" "/run/secrets/backups/credentials")) }}
{{- if $backups.caSecret }}
{{- $_ := set $config.backups.s3 "ca_file" "/run/secrets/backups-ca/ca.crt" }}
{{- end }}
{{- else if dig "backups" "s3" "endpoint" "" .Values.config }}
{{- fail "config.backups.s3.endpoint is set, but there are no credentials: set backups.credentialsSecret" }}
{{- else if $choices.backupSize }}
{{- $_ := set $config "backups" (dict "dir" "/var/lib/raftogram-backups") }}
{{- end }}
{{- if $backups.keySecret }}
{{- $_ := set $config "backups" (set ($config.backups | default dict) "key_file" "/run/secrets/backups-key/backup.key") }}
{{- end }}
{{- $mail := dict }}
{{- with dig "credentialsSecret" "" (.Values.mail | default dict) }}
{{- $_ := set $mail "credentials_file" "/run/secrets/mail/credentials" }}
{{- end }}
{{- with dig "caSecret" "" (.Values.mail | default dict) }}
{{- $_ := set $mail "ca_file" "/run/secrets/mail-ca/ca.crt" }}
{{- end }}
{{- if $mail }}
{{- $_ := set $config "mail" $mail }}
{{- end }}
{{- $turnUrls := dig "calls" "turn" "urls" list .Values.config }}
{{- if and .Values.calls.relayDomain $turnUrls }}
{{- fail "an outside TURN server replaces the nodes' relays: set either calls.relayDomain or config.calls.turn.urls" }}
{{- else if ne (empty .Values.calls.turnSecret) (empty $turnUrls) }}
{{- fail "an outside TURN server needs both calls.turnSecret and config.calls.turn.urls" }}
{{- else if $turnUrls }}
{{- $_ := set $config "calls" (dict "turn" (dict "secret_file" "/run/secrets/turn/secret")) }}
{{- end }}
{{- $modes := dict "auth" (dict "mode" $choices.authMode) "peer_tls" (dict "mode" $choices.peerMode) }}
{{- toYaml (mustMergeOverwrite $config (deepCopy .Values.config) $modes) }}
{{- end }}

{{- /* The port of config.irc.bind_addr, or "" without IRC. */ -}}
{{- define "raftogram.ircPort" -}}
{{- dig "irc" "bind_addr" "" .Values.config | splitList ":" | last }}
{{- end }}

{{- /* A name in the certificate of tls.secret, which usually lacks those of the pods. */ -}}
{{- define "raftogram.tlsName" -}}
{{- $public := (dig "http" "public_url" "" .Values.config | urlParse).hostname }}
{{- coalesce .Values.tls.name $public (first .Values.allowedHosts) (printf "%s.%s.svc" .Release.Name .Release.Namespace) }}
{{- end }}

{{- /* Where each secret is mounted, by its volume's name. */ -}}
{{- define "raftogram.secrets" -}}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- $secrets := dict "tls" .Values.tls.secret "peer-tls" $choices.peerSecret "keys" .Values.auth.keysSecret "users" .Values.auth.usersSecret "setup-code" $choices.setupCodeSecret }}
{{- $_ := set $secrets "backups-key" (dig "keySecret" "" (.Values.backups | default dict)) }}
{{- $_ := set $secrets "turn" .Values.calls.turnSecret }}
{{- range $name := list "s3" "backups" "mail" }}
{{- with get $.Values $name }}
{{- $_ := set $secrets $name .credentialsSecret }}
{{- $_ := set $secrets (printf "%s-ca" $name) .caSecret }}
{{- end }}
{{- end }}
{{- range $volume, $secret := $secrets }}
{{- if not $secret }}
{{- $_ := unset $secrets $volume }}
{{- end }}
{{- end }}
{{- toYaml $secrets }}
{{- end }}
