raftogram_module(manifest DEPS base json chat LIBS PkgConfig::YAML)
