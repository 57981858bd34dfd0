# The load generator. A module like the others for its tests' sake; only its own programs link it.
pkg_check_modules(OPENSSL_BENCH REQUIRED IMPORTED_TARGET openssl>=3.0)
file(GLOB SOURCES CONFIGURE_DEPENDS load/*.c)
list(FILTER SOURCES EXCLUDE REGEX "main\\.c$")
raftogram_module(bench
  SOURCES ${SOURCES}
  DEPS rpc proto base
  LIBS PkgConfig::JANSSON PkgConfig::OPENSSL_BENCH PkgConfig::NGHTTP2)
target_include_directories(raftogram_bench PUBLIC ${CMAKE_SOURCE_DIR})

add_executable(raftogram-bench load/main.c)
raftogram_target(raftogram-bench)
target_link_libraries(raftogram-bench PRIVATE raftogram_bench)

add_executable(raftogram-clients load/clients_main.c)
raftogram_target(raftogram-clients)
target_link_libraries(raftogram-clients PRIVATE raftogram_bench)

add_executable(raftogram-irc-clients load/irc_clients_main.c)
raftogram_target(raftogram-irc-clients)
target_link_libraries(raftogram-irc-clients PRIVATE raftogram_bench)

add_executable(raftogram-turn-clients load/turn_clients_main.c)
raftogram_target(raftogram-turn-clients)
target_link_libraries(raftogram-turn-clients PRIVATE raftogram_bench)

# bench/run needs all of them.
add_dependencies(raftogram-bench raftogram-clients raftogram-irc-clients raftogram-turn-clients)
