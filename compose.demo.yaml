# Three nodes without logins on this machine, with Prometheus, Alertmanager and Grafana:
#
#   docker compose -f compose.demo.yaml up      (or podman-compose)
#
# Chat at http://127.0.0.1:8080/ (8081, 8082: the other nodes), Grafana at http://127.0.0.1:3000/.
# IRC clients connect to 127.0.0.1:6667 (6668, 6669).
# Clients are told the published ports, so raftogramctl and gRPC clients on this machine find the leader.
# The cluster's own alerts go to the channel "alerts".
name: raftogram-demo # so that it never replaces the containers of compose.yaml
x-node: &node
  build: {context: ., dockerfile: Containerfile}
  image: raftogram
  read_only: true
  restart: on-failure
  stop_grace_period: 30s
  networks: {default: {aliases: [nodes]}} # one name for all, so that an alert about a node arrives through another
  healthcheck: # the image's own, which images in OCI's format lose
    test: [CMD-SHELL, "raftogramctl status -timeout 4s >/dev/null || [ $$? -eq 3 ]"]
    interval: 10s
    timeout: 5s
    start_period: 30s
x-peers: &peers
  RAFTOGRAM_CLUSTER__PEERS: >-
    [{node_id: node1, raft_addr: "node1:7000", grpc_addr: "127.0.0.1:9000", http_addr: "127.0.0.1:8080"},
     {node_id: node2, raft_addr: "node2:7000", grpc_addr: "127.0.0.1:9001", http_addr: "127.0.0.1:8081"},
     {node_id: node3, raft_addr: "node3:7000", grpc_addr: "127.0.0.1:9002", http_addr: "127.0.0.1:8082"}]
  RAFTOGRAM_AUTH__MODE: "off" # so the ports are published on 127.0.0.1 only
  RAFTOGRAM_PEER_TLS__MODE: "off"
  RAFTOGRAM_HTTP__ALLOWED_HOSTS: "[node1, node2, node3, nodes]" # for Prometheus and Alertmanager
  RAFTOGRAM_IRC__BIND_ADDR: "0.0.0.0:6667"
  RAFTOGRAM_BACKUPS__DIR: /var/lib/raftogram-backups

services:
  node1:
    <<: *node
    environment: {<<: *peers, RAFTOGRAM_CLUSTER__NODE_ID: node1}
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8080:8080/udp", "127.0.0.1:9000:9000", "127.0.0.1:6667:6667"]
    volumes: ["node1:/var/lib/raftogram", "backups1:/var/lib/raftogram-backups"]
  node2:
    <<: *node
    environment: {<<: *peers, RAFTOGRAM_CLUSTER__NODE_ID: node2}
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:8081:8080/udp", "127.0.0.1:9001:9000", "127.0.0.1:6668:6667"]
    volumes: ["node2:/var/lib/raftogram", "backups2:/var/lib/raftogram-backups"]
  node3:
    <<: *node
    environment: {<<: *peers, RAFTOGRAM_CLUSTER__NODE_ID: node3}
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:8082:8080/udp", "127.0.0.1:9002:9000", "127.0.0.1:6669:6667"]
    volumes: ["node3:/var/lib/raftogram", "backups3:/var/lib/raftogram-backups"]
  prometheus:
    image: docker.io/prom/prometheus
    volumes:
      - ./conf/container/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./conf/prometheus-alerts.yml:/etc/prometheus/alerts.yml:ro
    ports: ["127.0.0.1:9090:9090"]
  alerts-hook: # runs to its end
    build: {context: ., dockerfile: Containerfile}
    image: raftogram
    read_only: true
    restart: on-failure
    depends_on: [node1, node2, node3]
    healthcheck: {disable: true}
    environment: {RAFTOGRAM_ADDR: "node1:9000,node2:9000,node3:9000"}
    entrypoint: [sh, /alerts-hook.sh, "http://nodes:8080", /var/lib/raftogram/alertmanager.yml]
    volumes:
      - ./conf/container/alerts-hook.sh:/alerts-hook.sh:ro
      - hook:/var/lib/raftogram
  alertmanager:
    image: docker.io/prom/alertmanager
    user: "10001" # the owner of the volume, which is mounted first by alerts-hook
    command: [--config.file=/hook/alertmanager.yml, --storage.path=/hook/data, --cluster.listen-address=]
    depends_on: {alerts-hook: {condition: service_completed_successfully}}
    volumes: ["hook:/hook"]
    ports: ["127.0.0.1:9093:9093"]
  grafana:
    image: docker.io/grafana/grafana
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true", GF_AUTH_ANONYMOUS_ORG_ROLE: Admin}
    volumes:
      - ./conf/container/grafana.yml:/etc/grafana/provisioning/datasources/prometheus.yaml:ro
      - ./conf/container/dashboards.yml:/etc/grafana/provisioning/dashboards/raftogram.yaml:ro
      - ./conf/grafana-dashboard.json:/var/lib/grafana/dashboards/raftogram.json:ro
    ports: ["127.0.0.1:3000:3000"]

volumes: {node1: , node2: , node3: , backups1: , backups2: , backups3: , hook: }
