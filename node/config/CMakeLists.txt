# It also reads auth/settings.h, which is plain data: nothing of auth is linked.
raftogram_module(config DEPS base languages LIBS PkgConfig::YAML ${STEMMER_LIBRARY})
