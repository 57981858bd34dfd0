raftogram_module(peer DEPS base raft rpc h2 json proto tls)
