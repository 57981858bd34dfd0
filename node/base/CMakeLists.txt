# zlib: gzip.c.
find_package(ZLIB REQUIRED)
raftogram_module(base LIBS PkgConfig::PROTOBUF_C PkgConfig::XXHASH ZLIB::ZLIB Threads::Threads)

# The version is in a header, not in the flags, so that a release recompiles only the files that use it.
file(STRINGS version.h version_line REGEX "^#define RAFTOGRAM_VERSION ")
if(NOT version_line STREQUAL "#define RAFTOGRAM_VERSION \"${PROJECT_VERSION}\"")
  message(FATAL_ERROR "node/base/version.h must define the version of CMakeLists.txt, ${PROJECT_VERSION}")
endif()
