raftogram_module(dispatch DEPS auth driver fetch presence provider search chat json base proto LIBS PkgConfig::UTF8PROC)
