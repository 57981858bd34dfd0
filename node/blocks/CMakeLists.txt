raftogram_module(blocks DEPS base json markup)
