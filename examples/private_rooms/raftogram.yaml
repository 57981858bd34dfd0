# One node for this example. server.mjs creates the key.
cluster:
  node_id: node1
  raft_bind_addr: 127.0.0.1:7010
  grpc_bind_addr: 127.0.0.1:9010
  health_bind_addr: 127.0.0.1:8090
  data_dir: ./data/private_rooms/node1
  peers:
    - {node_id: node1, raft_addr: 127.0.0.1:7010, grpc_addr: 127.0.0.1:9010, http_addr: 127.0.0.1:8090}
http:
  allowed_origins: ["http://127.0.0.1:3000"]
auth:
  mode: required
  jwt: {keys_dir: ./data/private_rooms/jwt.d}
  roles:
    backend: {conversations: [create, access]}
    user: {} # membership alone lets a user read and send
