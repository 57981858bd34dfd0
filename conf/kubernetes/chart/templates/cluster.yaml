{{- include "raftogram.prepareValues" . }}
{{- include "raftogram.keepSettings" . }}
{{- $groups := include "raftogram.groups" . | fromJsonArray }}
{{- range $group := $groups }}
{{- with $ }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $group.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
data:
  config.yaml: |
    {{- $group.config | nindent 4 }}
---
# The name of each pod. Nodes look for each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $group.name }}-nodes
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $group.labels | nindent 4 }}
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: grpc, port: 9000, targetPort: grpc}
    - {name: http, port: 8080, targetPort: http}
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $group.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  selector: {{- $group.labels | nindent 4 }}
  ports:
    - {name: grpc, port: 9000, targetPort: grpc}
    - {name: http, port: 8080, targetPort: http}
    {{- with include "raftogram.ircPort" . }}
    - {name: irc, port: {{ . }}, targetPort: irc}
    {{- end }}
---
# Only nodes reach the port where nodes talk.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $group.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- $group.labels | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: grpc}, {port: http}, {port: probes}{{ if include "raftogram.ircPort" . }}, {port: irc}{{ end }}]
    - from:
        {{- range $groups }}
        - podSelector:
            matchLabels: {{- .labels | nindent 14 }}
        {{- end }}
      ports: [{port: raft}]
    {{- if and .Values.calls.relayDomain (not $group.isReplica) }}
    - ports: [{port: 3478, protocol: TCP}, {port: 3478, protocol: UDP}]
    {{- end }}
---
# Machines are drained one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $group.name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $group.labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $group.labels | nindent 6 }}
{{- end }}
{{- end }}
