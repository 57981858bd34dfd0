raftogram_module(fetch DEPS base LIBS PkgConfig::LIBCURL PkgConfig::LIBIDN2 Threads::Threads)
