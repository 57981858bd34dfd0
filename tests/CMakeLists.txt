# There are hundreds of test programs, and lld links them several times as fast.
check_linker_flag(C -fuse-ld=lld HAS_LLD)
if(HAS_LLD AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES "-fuse-ld")
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-fuse-ld=lld>)
endif()

# One cmocka program per tests/unit/<module>/[<feature>/]<name>_test.c, linked against that module
# and its deps.
file(GLOB TEST_LIB_SOURCES CONFIGURE_DEPENDS lib/*.c)
add_library(raftogram_testlib STATIC ${TEST_LIB_SOURCES})
raftogram_target(raftogram_testlib)
target_include_directories(raftogram_testlib PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(raftogram_testlib PUBLIC raftogram_base PkgConfig::CMOCKA)

set(modules base auth tls raft storage store backup backups chat peer json net http1 rpc h2 config driver presence
          fetch mail s3 provider search dispatch services frontend_common frontend_grpc frontend_ws frontend_http
          frontend_irc acme languages manifest markup blocks import_read previews)
if(TARGET raftogram_frontend_mcp)
  list(APPEND modules frontend_mcp)
endif()
if(TARGET raftogram_frontend_relay)
  list(APPEND modules frontend_relay)
endif()
if(TARGET raftogram_frontend_slack)
  list(APPEND modules frontend_slack)
endif()
if(RAFTOGRAM_BENCH)
  list(APPEND modules bench)
endif()
# Optimizing a test takes longer than running it. The code under test is still optimized.
set(unit_flags -Og)
set(unit_timeout 120) # seconds, until a test is taken to hang
if(RAFTOGRAM_SANITIZE)
  set(unit_timeout 400)
  set(unit_flags -O0)
endif()
foreach(module ${modules})
  file(GLOB_RECURSE files CONFIGURE_DEPENDS unit/${module}/*_test.c)
  foreach(file ${files})
    get_filename_component(name ${file} NAME_WE)
    if(TARGET ${name})
      set(name ${module}_${name})
    endif()
    add_executable(${name} ${file})
    raftogram_target(${name})
    target_compile_options(${name} PRIVATE ${unit_flags})
    target_include_directories(${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/node
                               ${CMAKE_SOURCE_DIR}/frontends)
    # Only where it is used: a compiler cache takes each directory for another program.
    file(STRINGS ${file} needs_tests_dir REGEX "TESTS_DIR")
    if(needs_tests_dir)
      target_compile_definitions(${name} PRIVATE TESTS_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
    endif()
    # Before the module, so that the linker finds there what a fake in the test library calls; the
    # library itself depends on no module, so that a test builds without the others.
    target_link_libraries(${name} PRIVATE raftogram_testlib raftogram_${module} PkgConfig::CMOCKA
                          PkgConfig::JANSSON)
    if(module MATCHES "^(frontend_grpc|h2)$") # the client of their tests
      target_link_libraries(${name} PRIVATE raftogram_rpc)
    elseif(module STREQUAL "rpc" OR name STREQUAL "publish_target_test") # the server of their tests
      target_link_libraries(${name} PRIVATE raftogram_peer)
    endif()
    add_test(NAME ${name} COMMAND ${name})
    # `./do test NAME` runs the tests below each folder of that name.
    file(RELATIVE_PATH path ${CMAKE_CURRENT_SOURCE_DIR}/unit ${file})
    get_filename_component(folders ${path} DIRECTORY)
    string(REPLACE "/" ";unit/" labels "unit/${folders}")
    list(APPEND labels unit)
    # The tests with threads, their own or their module's, are those that `./do test tsan` runs.
    file(STRINGS ${file} threads REGEX "pthread_create")
    if(threads OR module MATCHES "^(auth|fetch|s3|provider|tls|net|rpc|h2|peer|search|dispatch|services|bench|frontend_.*)$")
      list(APPEND labels threads)
      set_property(GLOBAL APPEND PROPERTY RAFTOGRAM_THREAD_TESTS ${name})
    endif()
    # These never wait, and would near their time limits if they shared a CPU with several others.
    if(name MATCHES "^(backups_changes|search_index)_test$")
      set_tests_properties(${name} PROPERTIES PROCESSORS 2)
    endif()
    # gRPC is not instrumented: without this every access of its own would be a report.
    set_tests_properties(${name} PROPERTIES TIMEOUT ${unit_timeout} LABELS "${labels}"
                         ENVIRONMENT "TSAN_OPTIONS=ignore_noninstrumented_modules=1")
  endforeach()
endforeach()

# The method table brings in all of dispatch. The functions of fake_dispatch.h come first, and win.
foreach(name grpc_stream_test grpc_unary_test)
  target_link_options(${name} PRIVATE LINKER:--allow-multiple-definition)
endforeach()
target_link_options(ws_engine_test PRIVATE LINKER:--wrap=ws_engine_recv,--wrap=sysconf)

get_property(thread_tests GLOBAL PROPERTY RAFTOGRAM_THREAD_TESTS)
add_custom_target(thread_tests DEPENDS ${thread_tests})

if(RAFTOGRAM_SANITIZE MATCHES "thread")
  target_sources(raftogram PRIVATE integration/tsan_join.c)
endif()

# Damages the store of a node that is down, for tests/integration/cluster/backup.test.mjs.
add_executable(raftogram-alter-store integration/alter_store.c)
raftogram_target(raftogram-alter-store)
target_include_directories(raftogram-alter-store PRIVATE ${CMAKE_SOURCE_DIR}/node)
target_link_libraries(raftogram-alter-store PRIVATE raftogram_store)

# For tests/integration/backups/.
add_executable(raftogram-age integration/age.c)
raftogram_target(raftogram-age)
target_link_libraries(raftogram-age PRIVATE raftogram_backups)
if(NOT RAFTOGRAM_SANITIZE)
  add_library(raftogram-share MODULE integration/share.c)
  raftogram_target(raftogram-share)
  set_target_properties(raftogram-share PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
endif()

add_test(NAME check_layers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_layers.py
                                   ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_test(NAME check_layers_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_layers_test.py)
add_test(NAME check_circles COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_circles.py
                                    ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_test(NAME check_isolation COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_isolation.py
                                      ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
add_test(NAME check_web COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_web.py ${CMAKE_SOURCE_DIR})
add_test(NAME check_methods COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_methods.py ${CMAKE_SOURCE_DIR})
set_tests_properties(check_layers check_layers_test check_circles check_isolation check_web check_methods
                     PROPERTIES LABELS layers)

# What people run has its protections; a sanitizer's build has others.
if(NOT RAFTOGRAM_SANITIZE)
  add_test(NAME check_hardening
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_hardening.py
                   $<IF:$<CONFIG:Release,RelWithDebInfo,MinSizeRel>,--optimised,--debug>
                   $<TARGET_FILE:raftogram> $<TARGET_FILE:raftogramctl>)
  add_test(NAME check_exports
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/structure/check_exports.py $<TARGET_FILE:raftogram>
                   ${CMAKE_BINARY_DIR}/frontends/ws/libwebsockets_engine.a)
  set_tests_properties(check_hardening check_exports PROPERTIES LABELS unit)
endif()

add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(chaos)
add_subdirectory(compat)
