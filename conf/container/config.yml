# /etc/raftogram/config.yaml of the container image. What is missing here, cluster.node_id and cluster.peers, comes from
# the environment (RAFTOGRAM_CLUSTER__NODE_ID, RAFTOGRAM_CLUSTER__PEERS), or mount a file of your own in place of this.
# The ports are open to the network, so the node starts only once auth.mode and peer_tls.mode are set too.
cluster:
  raft_bind_addr: 0.0.0.0:7000
  grpc_bind_addr: 0.0.0.0:9000
  health_bind_addr: 0.0.0.0:8080
  data_dir: /var/lib/raftogram
limits:
  per_client: {channels_per_day: 200, bytes_per_day: 512MiB} # with logins
files:
  quota: 5GiB    # of all uploads together; every node stores all of them
  quota_per_user: 1GiB
webhooks:
  max_incoming_per_user: 500
  max_outgoing_per_user: 100
search:
  enabled: true
