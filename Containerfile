# An image of one raftogram node, for podman, buildah and docker:
#
#   podman build --format docker -t raftogram .        (OCI's format would lose the HEALTHCHECK)
#   podman run --read-only -p 127.0.0.1:9000:9000 -p 127.0.0.1:8080:8080 -p 127.0.0.1:8080:8080/udp \
#     -v raftogram:/var/lib/raftogram -e RAFTOGRAM_AUTH__MODE=off -e RAFTOGRAM_PEER_TLS__MODE=off \
#     -e RAFTOGRAM_CLUSTER__NODE_ID=node1 -e RAFTOGRAM_CLUSTER__PEERS='[{node_id: node1, raft_addr: "127.0.0.1:7000",
#     grpc_addr: "127.0.0.1:9000", http_addr: "127.0.0.1:8080"}]' raftogram
#
# Every key of the configuration can come from the environment so. Or mount a file at /etc/raftogram/config.yaml.
# The node writes only to /var/lib/raftogram and /var/lib/raftogram-backups.
# For IRC, add -p 127.0.0.1:6667:6667 -e RAFTOGRAM_IRC__BIND_ADDR=0.0.0.0:6667.
# That node has no logins, so its ports are published on 127.0.0.1 only. compose.yaml has three with accounts.
ARG BASE=docker.io/library/debian:bookworm-slim

FROM ${BASE} AS build
COPY debian/control /dependencies/debian/control
RUN apt-get update && apt-get build-dep -y --no-install-recommends /dependencies \
    && apt-get install -y --no-install-recommends curl ca-certificates unzip zstd
COPY scripts/toolchain scripts/toolchain.txt /dependencies/
RUN /dependencies/toolchain /toolchain gcc cmake
ENV PATH=/toolchain/bin:$PATH
COPY . /src
# The build's context has no .git: --build-arg COMMIT=$(release/commit) tells the programs their commit.
ARG COMMIT=
RUN { [ -z "$COMMIT" ] || echo "$COMMIT" >/src/release/archived_commit; } && /src/debian/build

# The same packages as on a host.
FROM ${BASE}
COPY --from=build /raftogram_*.deb /raftogramctl_*.deb /tmp/
RUN useradd --system --uid 10001 --home-dir /var/lib/raftogram --shell /usr/sbin/nologin raftogram \
    && apt-get update \
    && apt-get install -y --no-install-recommends systemd-standalone-sysusers ca-certificates /tmp/*.deb \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/archives/*.deb /tmp/*.deb /etc/raftogram/raftogram.yaml \
    && install -d -o raftogram -g raftogram -m 700 /var/lib/raftogram /var/lib/raftogram-backups
COPY conf/container/config.yml /etc/raftogram/config.yaml
USER 10001
VOLUME /var/lib/raftogram
# Node to node; gRPC; HTTP, WebSocket and the page; calls, which fall back to the HTTP port.
EXPOSE 7000 9000 8080 8080/udp
# Exit code 3: no quorum. The node itself is alive then, and restarting it would not help. With TLS or logins the check
# needs RAFTOGRAM_ADDR, RAFTOGRAM_CA and RAFTOGRAM_TOKEN_FILE, as every raftogramctl does.
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s \
    CMD raftogramctl status -timeout 4s >/dev/null || [ $? -eq 3 ]
STOPSIGNAL SIGTERM
WORKDIR /etc/raftogram
ENTRYPOINT ["/usr/bin/raftogram"]
