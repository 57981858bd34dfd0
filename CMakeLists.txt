cmake_minimum_required(VERSION 4.4)
project(raftogram VERSION 0.5.0 LANGUAGES C)

if(NOT (CMAKE_C_COMPILER_ID STREQUAL "GNU" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 16) AND
   NOT (CMAKE_C_COMPILER_ID STREQUAL "Clang" AND CMAKE_C_COMPILER_VERSION VERSION_GREATER_EQUAL 22))
  message(FATAL_ERROR "raftogram needs GCC 16 or later, or clang 22 for the sanitizers, but ${CMAKE_C_COMPILER} is "
                      "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}. Run ./do build with CC unset, which "
                      "fetches GCC 16, or name another compiler: CC=gcc-16 cmake --fresh ...")
endif()

# Store files are in LMDB's native layout, and snapshots and backups carry them between machines.
if(NOT CMAKE_SIZEOF_VOID_P EQUAL 8 OR NOT CMAKE_C_BYTE_ORDER STREQUAL "LITTLE_ENDIAN")
  math(EXPR pointer_bits "8 * ${CMAKE_SIZEOF_VOID_P}")
  message(FATAL_ERROR "raftogram needs a 64-bit little-endian target, such as amd64 or arm64: its "
                      "store is a memory-mapped file in that layout. This compiler's target is "
                      "${pointer_bits}-bit ${CMAKE_C_BYTE_ORDER}.")
endif()

option(RAFTOGRAM_WERROR "treat warnings as errors" ON)
option(RAFTOGRAM_TESTS "build the tests" ON)
option(RAFTOGRAM_FRONTEND_GRPC "build the gRPC frontend" ON)
option(RAFTOGRAM_FRONTEND_HTTP "build the HTTP and WebSocket frontend" ON)
option(RAFTOGRAM_FRONTEND_IRC "build the IRC frontend" ON)
option(RAFTOGRAM_FRONTEND_MCP "build the MCP frontend, if HTTP is built" ON)
option(RAFTOGRAM_FRONTEND_RELAY "build the relay of calls, if HTTP is built" ON)
option(RAFTOGRAM_FRONTEND_SCIM "build the SCIM frontend, if HTTP is built" ON)
option(RAFTOGRAM_FRONTEND_SLACK "build the frontend for Slack's API, if HTTP is built" ON)
option(RAFTOGRAM_BENCH "build the load generator raftogram-bench" ON)
set(RAFTOGRAM_SANITIZE "" CACHE STRING "sanitizers, such as address,undefined or thread")

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(dependencies)
include(hardening)
include(modules)
include(commit)

if(RAFTOGRAM_TESTS)
  enable_testing()
endif()

add_subdirectory(proto)
add_subdirectory(node)
add_subdirectory(frontends)
add_subdirectory(ctl)
add_subdirectory(man)
if(RAFTOGRAM_BENCH)
  add_subdirectory(bench)
endif()
if(RAFTOGRAM_TESTS)
  add_subdirectory(tests)
endif()

include(install)
