# Node 2 of three on three hosts, as /etc/raftogram/raftogram.yaml with conf/raftogram.service.
# Put your hosts' addresses or names in `peers`, the same list on every node. conf/config.yaml.dist explains every key.
# The certificates and the setup code come from `raftogramctl init`, which also writes a file like this one.
cluster:
  node_id: node2
  raft_bind_addr: 0.0.0.0:7000    # reachable from the other two nodes, and from nobody else
  grpc_bind_addr: 0.0.0.0:9000
  health_bind_addr: 0.0.0.0:8080  # HTTP; calls also use this port over UDP
  data_dir: /var/lib/raftogram
  peers:
    - {node_id: node1, raft_addr: 10.0.0.1:7000, grpc_addr: 10.0.0.1:9000, http_addr: 10.0.0.1:8080}
    - {node_id: node2, raft_addr: 10.0.0.2:7000, grpc_addr: 10.0.0.2:9000, http_addr: 10.0.0.2:8080}
    - {node_id: node3, raft_addr: 10.0.0.3:7000, grpc_addr: 10.0.0.3:9000, http_addr: 10.0.0.3:8080}
limits:
  per_client: {channels_per_day: 200, bytes_per_day: 512MiB}
files:
  quota: 5GiB    # of all uploads together; every node stores all of them
  quota_per_user: 1GiB
webhooks:
  max_incoming_per_user: 500
  max_outgoing_per_user: 100
mcp:
  enabled: true
search:
  enabled: true
backups:
  dir: /var/lib/raftogram-backups # lost with the data, unless it is on another disk
tls:
  cert_file: /etc/raftogram/tls/server.pem
  key_file: /etc/raftogram/tls/server.key
peer_tls:
  mode: required
  cert_file: /etc/raftogram/tls/node.pem
  key_file: /etc/raftogram/tls/node.key
  ca_file: /etc/raftogram/tls/nodes-ca.pem
auth:
  mode: required
  accounts: {enabled: true, setup_code_file: /etc/raftogram/setup-code}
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
