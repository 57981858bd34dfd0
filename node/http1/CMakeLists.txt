raftogram_module(http1 DEPS base net)
