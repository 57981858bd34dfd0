raftogram_module(h2 DEPS base net tls LIBS PkgConfig::NGHTTP2 Threads::Threads)
