raftogram_module(frontend_irc DEPS frontend_common dispatch net proto base LIBS crypto PkgConfig::UTF8PROC)
