# One node for the support desk.
cluster:
  node_id: node1
  raft_bind_addr: 127.0.0.1:7010
  grpc_bind_addr: 127.0.0.1:9010
  health_bind_addr: 127.0.0.1:8090
  data_dir: ./data
  peers:
    - {node_id: node1, raft_addr: 127.0.0.1:7010, grpc_addr: 127.0.0.1:9010, http_addr: 127.0.0.1:8090}
http:
  allowed_origins: ["http://127.0.0.1:3000"]
files: {quota: 5GiB}
search: {enabled: true}
auth:
  mode: required
  jwt: {keys_dir: ./jwt.d}
  accounts: {enabled: true, setup_code_file: ./setup-code}
  roles:
    admin: {channels: {"*": [read, send, create, manage]}, cluster: [status, users], conversations: [create, manage]}
    member: {channels: {"*": [read, send, create]}, conversations: [create]}
    backend: {conversations: [create, access]}
