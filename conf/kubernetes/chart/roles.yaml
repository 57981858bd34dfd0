# The value of auth.roles that `raftogramctl init`, `./do run --team` and the Helm chart (without `backend`) write.
admin:
  channels: {"*": [read, send, create, send_as, moderate, manage]}
  kv: {"*": [read, write]}
  cluster: [status, operate, backup, users]
  conversations: [create, manage]
member: {channels: {"*": [read, send, create]}, conversations: [create]}
bot: {channels: {"*": [read, send]}}
sender: {channels: {"*": [send]}}
backend: {conversations: [create, access]}
monitor: {cluster: [status]}
backup: {cluster: [backup]}
