# One program per *_fuzz.c, linked with every module that opens no socket (body_fuzz.c also with the one
# that reads calls, wire_fuzz.c with HTTP and the WebSocket). As a CTest each one runs over its seeds in
# corpus/<name>/.
#
# With RAFTOGRAM_FUZZ they are libFuzzer's, and the code under test is instrumented, for clang:
#   cmake -S . -B build/fuzz -G Ninja -DCMAKE_C_COMPILER=clang -DRAFTOGRAM_FUZZ=ON \
#         -DRAFTOGRAM_SANITIZE=address,undefined
#   build/fuzz/json_fuzz -max_total_time=60 build/fuzz/corpus_json tests/fuzz/corpus/json
# Without it replay.c stands in for libFuzzer, so that each build tries the seeds.
option(RAFTOGRAM_FUZZ "build the fuzz targets for libFuzzer (clang only)" OFF)
if(RAFTOGRAM_FUZZ AND NOT CMAKE_C_COMPILER_ID MATCHES "Clang")
  message(FATAL_ERROR "RAFTOGRAM_FUZZ needs -DCMAKE_C_COMPILER=clang")
endif()

set(FUZZ_MODULES)
foreach(module base auth tls raft storage store backup chat json config dispatch http1 frontend_ws)
  # Linking is left alone: only the fuzz targets have libFuzzer's main.
  if(RAFTOGRAM_FUZZ)
    target_compile_options(raftogram_${module} PRIVATE -fsanitize=fuzzer-no-link)
  endif()
  if(NOT module MATCHES "^(dispatch|http1|frontend_ws)$")
    list(APPEND FUZZ_MODULES raftogram_${module})
  endif()
endforeach()

file(GLOB files CONFIGURE_DEPENDS *_fuzz.c)
set(targets)
foreach(file ${files})
  get_filename_component(name ${file} NAME_WE)
  string(REGEX REPLACE "_fuzz$" "" corpus ${name})
  add_executable(${name} ${file})
  raftogram_target(${name})
  if(RAFTOGRAM_FUZZ)
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set(replay -runs=0)
  else()
    target_sources(${name} PRIVATE replay.c)
    set(replay)
  endif()
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/tests ${CMAKE_SOURCE_DIR}/node)
  target_link_libraries(${name} PRIVATE raftogram_testlib ${FUZZ_MODULES} raftogram_proto)
  if(name STREQUAL "body_fuzz")
    target_link_libraries(${name} PRIVATE raftogram_dispatch)
  endif()
  if(name STREQUAL "hook_post_fuzz")
    file(GLOB conversion CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/frontends/http/hooks/*.c)
    list(FILTER conversion EXCLUDE REGEX "/hooks\\.c$")
    target_sources(${name} PRIVATE ${conversion})
    target_link_libraries(${name} PRIVATE raftogram_http1)
  endif()
  if(name STREQUAL "wire_fuzz")
    target_link_libraries(${name} PRIVATE raftogram_frontend_ws)
  endif()
  add_test(NAME ${name} COMMAND ${name} ${replay} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${corpus})
  set_tests_properties(${name} PROPERTIES TIMEOUT 120 LABELS fuzz)
  list(APPEND targets ${name})
endforeach()
add_custom_target(fuzz_targets DEPENDS ${targets})
