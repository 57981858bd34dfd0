{{- include "raftogram.prepareValues" . }}
{{- $replicas := .Values.readReplicas | default dict }}
{{- if and $replicas.enabled $replicas.job.enabled (not .Values.maintenance) }}
{{- $job := $replicas.job }}
{{- $config := include "raftogram.config" . | fromYaml }}
{{- $hasTls := or $job.address $job.caSecret (dig "tls" "cert_file" "" $config) }}
{{- if and (eq (dig "auth" "mode" "" $config) "required") (not (and $job.tokenSecret $hasTls)) }}
{{- fail "with logins, the job that adds read replicas needs readReplicas.job.tokenSecret, and TLS: tls.secret or readReplicas.job.address. To add them by hand, set readReplicas.job.enabled=false" }}
{{- end }}
{{- $flags := list "-forward" "-timeout" "30s" "-addr" ($job.address | default (printf "%s.%s.svc:9000" .Release.Name .Release.Namespace)) }}
{{- if $hasTls }}
{{- $flags = concat $flags (list "-ca" (ternary "system" "/run/secrets/ca/ca.crt" (empty $job.caSecret))) }}
{{- end }}
{{- if $job.tokenSecret }}
{{- $flags = concat $flags (list "-token-file" "/run/secrets/token/token") }}
{{- end }}
{{- $secrets := dict "ca" $job.caSecret "token" $job.tokenSecret }}
# Makes the membership agree with readReplicas.count. It is not a hook: with --wait, a hook would wait for the pods,
# which are ready only as members. A job cannot change, so its name depends on all values.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name | trunc 46 | trimSuffix "-" }}-members-{{ list .Values .Chart.Version | toJson | sha256sum | trunc 8 }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "raftogram.labels" . | nindent 4 }}
spec:
  backoffLimit: 20
  template:
    spec:
      restartPolicy: OnFailure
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
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: members
          image: {{ .Values.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          command:
            - sh
            - -euc
            - |
              {{- .Files.Get "members.sh" | nindent 14 }}
            - members
            - {{ .Release.Name }}-replica
            - {{ .Release.Name }}-replica-nodes.{{ .Release.Namespace }}.svc
            - {{ int $replicas.count | quote }}
            {{- range $flags }}
            - {{ quote . }}
            {{- end }}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          {{- if or $job.caSecret $job.tokenSecret }}
          volumeMounts:
            {{- range $volume, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $volume }}, mountPath: /run/secrets/{{ $volume }}, readOnly: true}
            {{- end }}
            {{- end }}
      volumes:
        {{- range $volume, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $volume }}
          secret: {secretName: {{ $secret }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
          {{- end }}
{{- end }}
