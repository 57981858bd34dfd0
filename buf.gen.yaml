# `buf generate` writes the Go stubs in clients/go. It needs the two plugins on PATH; `./do setup` installs them and buf
# into build-tools/bin. `./do generate` runs it, and also writes the Python stubs.
version: v2
inputs:
  - directory: .
    paths:
      - proto/raftogram
      - proto/phalanx/kv.proto
plugins:
  - local: protoc-gen-go
    out: clients/go
    opt: module=example.com/raftogram/clients/go
  - local: protoc-gen-go-grpc
    out: clients/go
    opt: module=example.com/raftogram/clients/go
