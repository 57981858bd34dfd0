{{- include "raftogram.prepareValues" . }}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- $secrets := include "raftogram.secrets" . | fromYaml }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and .spec.replicas (ne (int .spec.replicas) (int $.Values.replicas)) }}
{{- fail (printf "%s was founded by %d nodes: leave replicas as it was" $.Release.Name (int .spec.replicas)) }}
{{- end }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-replica" .Release.Name) }}
{{- if and .spec.replicas (not ($.Values.readReplicas | default dict).enabled) }}
{{- fail "the read replicas would stay members: first upgrade with readReplicas.count=0, and wait for its job" }}
{{- end }}
{{- end }}
{{- $groups := include "raftogram.groups" . | fromJsonArray }}
{{- range $group := $groups }}
{{- with $ }}
{{- $backupSize := and (not $group.isReplica) $choices.backupSize }}
{{- include "raftogram.keepClaims" (list . $group.name $backupSize) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $group.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
spec:
  serviceName: {{ $group.name }}-nodes
  replicas: {{ int $group.count }}
  {{- if $group.isReplica }}
  # The data of a removed member is refused, so a replica that returns must start empty.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
  {{- end }}
  # All start at once: the cluster forms when all have been seen. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- $group.labels | nindent 6 }}
  template:
    metadata:
      labels: {{- $group.labels | nindent 8 }}
      annotations:
        # A change of the configuration restarts the nodes, one after the other.
        checksum/config: {{ $group.config | sha256sum }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      # A node that is told to stop hands leadership over and exits. It stays a member: there is no
      # preStop hook, and nothing may remove it.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $group.labels | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $group.labels | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $group.labels | nindent 14 }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: raftogram
          image: {{ .Values.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          env:
            - name: RAFTOGRAM_CLUSTER__NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if and .Values.calls.relayDomain (not $group.isReplica) }}
            - {name: RAFTOGRAM_CALLS__RELAY_BIND_ADDR, value: "0.0.0.0:3478"}
            - name: RAFTOGRAM_CALLS__RELAY_ADVERTISE_ADDR
              value: "$(RAFTOGRAM_CLUSTER__NODE_ID).{{ .Values.calls.relayDomain }}:3478"
            {{- end }}
            # For raftogramctl. Its login lasts as long as the pod.
            - {name: XDG_CONFIG_HOME, value: /run/login}
            {{- if .Values.tls.secret }}
            {{- $hasCa := lookup "v1" "Secret" .Release.Namespace .Values.tls.secret | dig "data" "ca.crt" "" }}
            - {name: RAFTOGRAM_CA, value: {{ ternary "system" "/run/secrets/tls/ca.crt" (empty $hasCa) }}}
            - {name: RAFTOGRAM_TLS_NAME, value: {{ include "raftogram.tlsName" . | quote }}}
            {{- end }}
          ports:
            - {name: raft, containerPort: 7000}
            - {name: grpc, containerPort: 9000}
            - {name: http, containerPort: 8080}
            - {name: probes, containerPort: 8090}
            {{- with include "raftogram.ircPort" . }}
            - {name: irc, containerPort: {{ . }}}
            {{- end }}
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap 'exit 0' TERM; sleep infinity & wait"]
          {{- else }}
          startupProbe:
            httpGet: {path: /livez, port: probes}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /livez, port: probes}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: probes}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1
          {{- end }}
          {{- with $group.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/raftogram, readOnly: true}
            - {name: data, mountPath: /var/lib/raftogram}
            - {name: login, mountPath: /run/login}
            {{- if $backupSize }}
            - {name: backup-data, mountPath: /var/lib/raftogram-backups}
            {{- end }}
            {{- range $volume, $secret := $secrets }}
            - {name: {{ $volume }}, mountPath: /run/secrets/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- if .Values.maintenance }}
            - {name: tmp, mountPath: /tmp}
            {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ $group.name }}}
        - {name: login, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        {{- range $volume, $secret := $secrets }}
        - name: {{ $volume }}
          secret: {secretName: {{ $secret }}, defaultMode: 0440}
        {{- end }}
        {{- if .Values.maintenance }}
        - {name: tmp, emptyDir: {}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage.size }}}}
    {{- if $backupSize }}
    - metadata: {name: backup-data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with dig "storage" "className" "" (.Values.backups | default dict) }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $backupSize }}}}
    {{- end }}
{{- end }}
{{- end }}
