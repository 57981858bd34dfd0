raftogram_module(dispatch DEPS auth driver presence provider search chat json base proto LIBS PkgConfig::UTF8PROC)
