raftogram_module(search DEPS chat base LIBS PkgConfig::SQLITE PkgConfig::UTF8PROC Threads::Threads)
