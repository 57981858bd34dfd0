raftogram_module(mail DEPS languages base auth fetch
                 LIBS PkgConfig::LIBCURL PkgConfig::LIBIDN2 PkgConfig::UTF8PROC Threads::Threads)
