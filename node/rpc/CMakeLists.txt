# zlib: gRPC's own decompression has no bound (message.c).
find_package(ZLIB REQUIRED)
raftogram_module(rpc DEPS base tls h2 LIBS grpc_core ZLIB::ZLIB)
