{{- /* Two people in a call meet only at the same relay, so each voter gets an address of its own. */}}
{{- include "raftogram.prepareValues" . }}
{{- if .Values.calls.relayDomain }}
{{- range $i := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name $i }}
{{- with $ }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-relay
  namespace: {{ .Release.Namespace }}
  labels: {{- include "raftogram.labels" . | nindent 4 }}
  {{- $name := dict "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod .Values.calls.relayDomain) }}
  annotations: {{- merge dict (.Values.calls.annotations | default dict) $name | toYaml | nindent 4 }}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # the relay limits the rate of each client's address
  publishNotReadyAddresses: true # a call goes on during an election
  selector:
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    - {name: turn-tcp, port: 3478, protocol: TCP}
    - {name: turn-udp, port: 3478, protocol: UDP}
{{- end }}
{{- end }}
{{- end }}
