raftogram_module(languages DEPS base)
