raftogram_module(rpc DEPS base tls h2 LIBS grpc_core)
