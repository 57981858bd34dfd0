# Three nodes in the namespace "raftogram":
#
#   kubectl apply -f conf/kubernetes/raftogram.yaml
#   sh conf/kubernetes/secrets.sh | kubectl create -f -
#
# Put your image's name below first; the repository's Containerfile makes it. chart/ makes the same with
# values of your own, and docs/start/install.md explains both. The nodes have accounts, TLS between them, and hourly
# backups on a second volume. Logins work through kubectl port-forward, or an Ingress in http.trusted_proxies.
# Calls pass through neither an Ingress nor the service, so they fail with guests and between networks. Name a TURN
# server in calls.turn, or use the chart's calls.relayDomain: see docs/operate/calls.md.
apiVersion: v1
kind: Namespace
metadata:
  name: raftogram
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: raftogram
  namespace: raftogram
  labels: {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
data:
  # The same for all pods. node_id, a pod's name, comes from its environment.
  config.yaml: |
    cluster:
      raft_bind_addr: 0.0.0.0:7000
      grpc_bind_addr: 0.0.0.0:9000
      health_bind_addr: 0.0.0.0:8080
      data_dir: /var/lib/raftogram
      peers:
        - node_id: raftogram-0
          raft_addr: raftogram-0.raftogram-nodes.raftogram.svc:7000
          grpc_addr: raftogram-0.raftogram-nodes.raftogram.svc:9000
        - node_id: raftogram-1
          raft_addr: raftogram-1.raftogram-nodes.raftogram.svc:7000
          grpc_addr: raftogram-1.raftogram-nodes.raftogram.svc:9000
        - node_id: raftogram-2
          raft_addr: raftogram-2.raftogram-nodes.raftogram.svc:7000
          grpc_addr: raftogram-2.raftogram-nodes.raftogram.svc:9000
    http:
      # Add the names under which an Ingress or a Gateway is asked.
      allowed_hosts:
        - raftogram
        - raftogram.raftogram
        - raftogram.raftogram.svc
        - raftogram.raftogram.svc.cluster.local
      probe_bind_addr: 0.0.0.0:8090
    limits:
      per_client: {channels_per_day: 200, bytes_per_day: 512MiB}
    files:
      quota: 5GiB # a quarter of the volume: backups and snapshots copy the store
      quota_per_user: 1GiB
    webhooks:
      max_incoming_per_user: 500
      max_outgoing_per_user: 100
    search:
      enabled: true
    slack:
      enabled: true
    backups:
      dir: /var/lib/raftogram-backups
    peer_tls:
      mode: required
      cert_file: /run/secrets/peer-tls/tls.crt
      key_file: /run/secrets/peer-tls/tls.key
      ca_file: /run/secrets/peer-tls/ca.crt
    auth:
      mode: required
      accounts: {enabled: true, setup_code_file: /run/secrets/setup-code/setup-code}
      roles:
        admin:
          channels: {"*": [read, send, create, send_as, moderate, manage]}
          kv: {"*": [read, write]}
          cluster: [status, operate, backup, users]
          conversations: [create, manage]
        member: {channels: {"*": [read, send, create]}, conversations: [create]}
        bot: {channels: {"*": [read, send]}}
        sender: {channels: {"*": [send]}}
        monitor: {cluster: [status]}
        backup: {cluster: [backup]}
---
# The name of each pod. Nodes look for each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: raftogram-nodes
  namespace: raftogram
  labels: &labels {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - {name: raft, port: 7000, targetPort: raft}
    - {name: grpc, port: 9000, targetPort: grpc}
    - {name: http, port: 8080, targetPort: http}
---
# For clients: the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: raftogram
  namespace: raftogram
  labels: &labels {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
spec:
  selector: *labels
  ports:
    - {name: grpc, port: 9000, targetPort: grpc}
    - {name: http, port: 8080, targetPort: http}
---
# Only nodes reach the port where nodes talk.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: raftogram
  namespace: raftogram
  labels: &labels {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
spec:
  podSelector: {matchLabels: *labels}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: grpc}, {port: http}, {port: probes}]
    - from: [{podSelector: {matchLabels: *labels}}]
      ports: [{port: raft}]
---
# Machines are drained one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftogram
  namespace: raftogram
  labels: &labels {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
spec:
  maxUnavailable: 1
  selector: {matchLabels: *labels}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftogram
  namespace: raftogram
  labels: &labels {app.kubernetes.io/name: raftogram, app.kubernetes.io/instance: raftogram}
spec:
  serviceName: raftogram-nodes
  replicas: 3
  # All start at once: the cluster forms when all have been seen. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: *labels}
  template:
    metadata:
      labels: *labels
    spec:
      # A node that is told to stop hands leadership over and exits. It stays a member: there is no
      # preStop hook, and nothing may remove it.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # Each on a machine of its own. To try it on a single machine, take this out.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: *labels}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: *labels}
      containers:
        - name: raftogram
          image: raftogram
          imagePullPolicy: IfNotPresent
          env:
            - name: RAFTOGRAM_CLUSTER__NODE_ID
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For raftogramctl. Its login lasts as long as the pod.
            - {name: XDG_CONFIG_HOME, value: /run/login}
          ports:
            - {name: raft, containerPort: 7000}
            - {name: grpc, containerPort: 9000}
            - {name: http, containerPort: 8080}
            - {name: probes, containerPort: 8090}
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
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 2Gi} # at least 1 GiB more than limits.memory, and 512 MiB for previews
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/raftogram, readOnly: true}
            - {name: data, mountPath: /var/lib/raftogram}
            - {name: login, mountPath: /run/login}
            - {name: backup-data, mountPath: /var/lib/raftogram-backups}
            - {name: peer-tls, mountPath: /run/secrets/peer-tls, readOnly: true}
            - {name: setup-code, mountPath: /run/secrets/setup-code, readOnly: true}
      volumes:
        - name: config
          configMap: {name: raftogram}
        - {name: login, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - name: peer-tls
          secret: {secretName: raftogram-peer-tls, defaultMode: 0440}
        - name: setup-code
          secret: {secretName: raftogram-setup-code, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
    - metadata: {name: backup-data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
