raftogram_module(dispatch DEPS auth driver provider chat json base proto LIBS PkgConfig::UTF8PROC ${ZXCVBN_LIBRARY})
