# The load generator. A module like the others for its tests' sake; only its own programs link it.
pkg_check_modules(OPENSSL_BENCH REQUIRED IMPORTED_TARGET openssl>=3.0)
raftogram_module(bench
  SOURCES centrifugo_target.c clients.c dialect.c dialogue.c fanout.c grpc_client.c grpc_target.c
          histogram.c irc_clients.c load.c nats_target.c operation.c options.c publish_target.c
          report.c requests.c websocket.c websocket_target.c
  DEPS rpc proto base
  LIBS PkgConfig::JANSSON PkgConfig::OPENSSL_BENCH)
target_include_directories(raftogram_bench PUBLIC ${CMAKE_SOURCE_DIR})

add_executable(raftogram-bench main.c)
raftogram_target(raftogram-bench)
target_link_libraries(raftogram-bench PRIVATE raftogram_bench)

add_executable(raftogram-clients clients_main.c)
raftogram_target(raftogram-clients)
target_link_libraries(raftogram-clients PRIVATE raftogram_bench)

add_executable(raftogram-irc-clients irc_clients_main.c)
raftogram_target(raftogram-irc-clients)
target_link_libraries(raftogram-irc-clients PRIVATE raftogram_bench)

add_dependencies(raftogram-bench raftogram-clients raftogram-irc-clients) # bench/run needs all
