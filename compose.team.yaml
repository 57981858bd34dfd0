# Switches accounts and TLS on for the nodes of compose.yaml, with data of their own:
#
#   podman compose -f compose.yaml -f compose.team.yaml up      (or docker compose)
#   podman compose cp node1:/var/lib/raftogram/cluster/browser-ca.pem .
#
# Import that file into your browser, and open the link that the service "init" prints. TLS is needed because a
# published port does not reach the node over loopback. The nodes share one volume, which also holds the keys of
# the CAs. IRC stays on the ports 6667 to 6669, and speaks TLS there.
x-node: &node
  depends_on: {init: {condition: service_completed_successfully}}
  volumes: ["team:/var/lib/raftogram"]
  entrypoint: [sh, -c, 'cd "/var/lib/raftogram/cluster/$$RAFTOGRAM_CLUSTER__NODE_ID" && exec raftogram -config raftogram.yaml']
  environment:
    RAFTOGRAM_AUTH__MODE: required
    RAFTOGRAM_PEER_TLS__MODE: required
    RAFTOGRAM_HTTP__PROBE_BIND_ADDR: "127.0.0.1:8090"
    # Backups go where compose.yaml says. For a bucket, also set RAFTOGRAM_BACKUPS__DIR: "" here.
    # For mail (docs/admin/mail.md), mount a file with USER:PASSWORD, and set:
    #   RAFTOGRAM_HTTP__PUBLIC_URL: https://chat.example.com/
    #   RAFTOGRAM_MAIL__URL: smtp://smtp.example.com:587
    #   RAFTOGRAM_MAIL__FROM: Chat <chat@example.com>
    #   RAFTOGRAM_MAIL__CREDENTIALS_FILE: /run/secrets/mail
  healthcheck: # the probe port needs neither TLS nor a token
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/8090 && printf "GET /livez HTTP/1.0\r\n\r\n" >&3 && grep -qm 1 "^HTTP/1.. 200" <&3']

services:
  init:
    build: {context: ., dockerfile: Containerfile}
    image: raftogram
    read_only: true
    volumes: ["team:/var/lib/raftogram"]
    healthcheck: {disable: true}
    entrypoint:
      - sh
      - -ec
      - |
        cd /var/lib/raftogram
        test -d cluster || raftogramctl init cluster -in-place node1=node1 node2=node2 node3=node3 >/dev/null
        echo "This link creates the first admin, once: https://127.0.0.1:8080/#invite=$$(cat cluster/node1/setup-code)"
  node1: *node
  node2: *node
  node3: *node
  # These do not start, because Prometheus would need a token: see docs/reference/metrics.md.
  prometheus: {profiles: [monitoring]}
  alerts-hook: {profiles: [monitoring]}
  alertmanager: {profiles: [monitoring]}
  grafana: {profiles: [monitoring]}

volumes: {team: }
