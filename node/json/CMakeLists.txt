# libm is for trunc(), which only an optimizing compiler inlines.
raftogram_module(json DEPS base proto LIBS PkgConfig::JANSSON m)
