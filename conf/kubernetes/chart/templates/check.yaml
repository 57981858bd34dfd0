{{- /* A wrong value must fail before anything changes: pods that restart would crash with it. Unknown keys fail here.
For all else, a pod runs -check-config before an upgrade, with the new image, configuration and secrets. */}}
{{- include "raftogram.prepareValues" . }}
{{- range $value, $config := dict "config" .Values.config "readReplicas.config" (.Values.readReplicas | default dict).config }}
{{- include "raftogram.checkKeys" (dict "config" $config "keys" ($.Files.Get "keys.txt" | replace "\r" "") "value" $value "prefix" "") }}
{{- end }}
{{- if .Release.IsUpgrade }}
{{- $choices := include "raftogram.choices" . | fromJson }}
{{- $secrets := include "raftogram.secrets" . | fromYaml }}
{{- range $volume, $isOwn := dict "setup-code" $choices.hasOwnCode "peer-tls" $choices.hasOwnCertificate }}
{{- if and $isOwn (not (include "raftogram.generated" (list $ $volume) | fromJson)) }}
{{- $_ := set $secrets $volume (printf "%s-check" (get $secrets $volume)) }}
---
# Stands in for a secret that this upgrade creates. It is no copy, because Helm neither hides nor uninstalls hooks.
apiVersion: v1
kind: Secret
metadata:
  name: {{ get $secrets $volume }}
  namespace: {{ $.Release.Namespace }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "raftogram.newSecret" (list $ $volume) | fromJson | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- range $group := include "raftogram.groups" . | fromJsonArray }}
{{- with $ }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $group.name }}-check
  namespace: {{ .Release.Namespace }}
  labels:
    sidecar.istio.io/inject: "false" # with a sidecar, the pod would never end
  annotations:
    linkerd.io/inject: disabled
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    config.yaml: |
      {{- $group.config | nindent 6 }}
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 240 # it waits for an image or a secret that does not exist
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  {{- with .Values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: check
      image: {{ .Values.image }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      command: [/usr/bin/raftogram, -check-config]
      env:
        - {name: RAFTOGRAM_CLUSTER__NODE_ID, value: {{ $group.name }}-0}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 256Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: config, mountPath: /etc/raftogram, readOnly: true}
        - {name: data, mountPath: /var/lib/raftogram}
        - {name: backup-data, mountPath: /var/lib/raftogram-backups}
        {{- range $volume, $secret := $secrets }}
        - {name: {{ $volume }}, mountPath: /run/secrets/{{ $volume }}, readOnly: true}
        {{- end }}
  volumes:
    - name: config
      downwardAPI:
        items: [{path: config.yaml, fieldRef: {fieldPath: "metadata.annotations['config.yaml']"}}]
    - {name: data, emptyDir: {}}
    - {name: backup-data, emptyDir: {}}
    {{- range $volume, $secret := $secrets }}
    - name: {{ $volume }}
      secret: {secretName: {{ $secret }}, defaultMode: 0440}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
