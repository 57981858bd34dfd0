# Three nodes with accounts and TLS on this machine. docs/start/install.md explains how to run, change and restore them.
#
#   docker compose up -d      (or podman-compose)
#
# Chat at https://127.0.0.1:8080/ (8081, 8082: the other nodes), and IRC on 6667 to 6669. TLS is needed because a
# published port does not reach the node over loopback. The nodes share one volume, which also holds the keys of the CAs.
# Calls use each node's http_addr, over TCP and UDP. Behind a reverse proxy, see docs/operate/calls.md.
x-settings: &settings
  RAFTOGRAM_CLUSTER__PEERS: >-
    [{node_id: node1, raft_addr: "node1:7000", grpc_addr: "127.0.0.1:9000", http_addr: "127.0.0.1:8080"},
     {node_id: node2, raft_addr: "node2:7000", grpc_addr: "127.0.0.1:9001", http_addr: "127.0.0.1:8081"},
     {node_id: node3, raft_addr: "node3:7000", grpc_addr: "127.0.0.1:9002", http_addr: "127.0.0.1:8082"}]
  RAFTOGRAM_AUTH__MODE: required
  RAFTOGRAM_PEER_TLS__MODE: required
  RAFTOGRAM_HTTP__ALLOWED_HOSTS: "[node1, node2, node3]"
  RAFTOGRAM_HTTP__PROBE_BIND_ADDR: "127.0.0.1:8090"
  RAFTOGRAM_IRC__BIND_ADDR: "0.0.0.0:6667"
  # Hourly backups, each node's in a volume of its own, which is lost with this machine's disk. For a bucket, mount its
  # credentials and a key, set this to "", and add (docs/operate/backup.md):
  #   RAFTOGRAM_BACKUPS__S3__ENDPOINT: https://s3.example.com
  #   RAFTOGRAM_BACKUPS__S3__BUCKET: chat-backups
  #   RAFTOGRAM_BACKUPS__S3__CREDENTIALS_FILE: /run/secrets/backups
  #   RAFTOGRAM_BACKUPS__KEY_FILE: /run/secrets/backup.key
  RAFTOGRAM_BACKUPS__DIR: /var/lib/raftogram-backups
  # For mail (docs/admin/mail.md), mount a file with USER:PASSWORD, and add:
  #   RAFTOGRAM_HTTP__PUBLIC_URL: https://chat.example.com/
  #   RAFTOGRAM_MAIL__URL: smtp://smtp.example.com:587
  #   RAFTOGRAM_MAIL__FROM: Chat <chat@example.com>
  #   RAFTOGRAM_MAIL__CREDENTIALS_FILE: /run/secrets/mail

  # For raftogramctl in a container, where the published ports above lead nowhere, or to the wrong node.
  RAFTOGRAM_ADDR: node1:9000,node2:9000,node3:9000
  RAFTOGRAM_CA: /var/lib/raftogram/cluster/ca.pem

x-node: &node
  image: raftogram
  build: {context: ., dockerfile: Containerfile}
  read_only: true
  restart: always # no other policy survives a reboot under both Docker and Podman
  stop_grace_period: 30s
  depends_on: {init: {condition: service_completed_successfully}}
  entrypoint: [sh, -c, 'cd "/var/lib/raftogram/cluster/$$RAFTOGRAM_CLUSTER__NODE_ID" && exec raftogram -config raftogram.yaml "$$@"', raftogram]
  healthcheck: # the probe port needs neither TLS nor a token
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/8090 && printf "GET /livez HTTP/1.0\r\n\r\n" >&3 && grep -qm 1 "^HTTP/1.. 200" <&3']
    interval: 10s
    timeout: 5s
    start_period: 30s

services:
  init:
    image: raftogram
    build: {context: ., dockerfile: Containerfile}
    read_only: true
    volumes: ["team:/var/lib/raftogram", "node1:/mnt:ro"]
    healthcheck: {disable: true}
    entrypoint:
      - sh
      - -ec
      - |
        cd /var/lib/raftogram
        if [ ! -d cluster ] && [ -n "$$(ls /mnt)" ]; then
          echo "This project has the data of a cluster without logins. To go on with it, run" >&2
          echo "docker compose -p PROJECT -f compose.demo.yaml up -d. To delete it, and keep all backups, run" >&2
          echo "docker compose down && docker volume rm PROJECT_node1. PROJECT is the name of this folder." >&2
          exit 1
        fi
        test -d cluster || raftogramctl init cluster -in-place node1=node1 node2=node2 node3=node3 >/dev/null
        echo "This link creates the first admin, once: https://127.0.0.1:8080/#invite=$$(cat cluster/node1/setup-code)"
  node1:
    <<: *node
    environment: {<<: *settings, RAFTOGRAM_CLUSTER__NODE_ID: node1}
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8080:8080/udp", "127.0.0.1:9000:9000", "127.0.0.1:6667:6667"]
    volumes: ["team:/var/lib/raftogram", "backups1:/var/lib/raftogram-backups"]
  node2:
    <<: *node
    environment: {<<: *settings, RAFTOGRAM_CLUSTER__NODE_ID: node2}
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:8081:8080/udp", "127.0.0.1:9001:9000", "127.0.0.1:6668:6667"]
    volumes: ["team:/var/lib/raftogram", "backups2:/var/lib/raftogram-backups"]
  node3:
    <<: *node
    environment: {<<: *settings, RAFTOGRAM_CLUSTER__NODE_ID: node3}
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:8082:8080/udp", "127.0.0.1:9002:9000", "127.0.0.1:6669:6667"]
    volumes: ["team:/var/lib/raftogram", "backups3:/var/lib/raftogram-backups"]

volumes: {team: , backups1: , backups2: , backups3: , node1: } # node1 is only read, by init
