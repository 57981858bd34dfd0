raftogram_module(rpc DEPS base tls LIBS grpc_core)
