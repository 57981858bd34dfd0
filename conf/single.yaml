# One node alone on 127.0.0.1, to try raftogram or for a small machine: it serves at once, and nobody else reaches it.
# docs/start/install.md says how to run three, which survive the loss of one. conf/config.yaml.dist explains every key.
cluster:
  node_id: node1
  raft_bind_addr: 127.0.0.1:7000
  grpc_bind_addr: 127.0.0.1:9000
  health_bind_addr: 127.0.0.1:8080    # http://127.0.0.1:8080/ is the chat page
  data_dir: /var/lib/raftogram
  peers:
    - {node_id: node1, raft_addr: 127.0.0.1:7000, grpc_addr: 127.0.0.1:9000, http_addr: 127.0.0.1:8080}
irc:
  bind_addr: ""    # 127.0.0.1:6667 lets IRC clients in
limits:
  per_client: {channels_per_day: 200, bytes_per_day: 512MiB} # with logins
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
