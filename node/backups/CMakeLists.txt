raftogram_module(backups DEPS base auth storage store backup chat s3 LIBS PkgConfig::LIBZSTD PkgConfig::LIBCRYPTO)
