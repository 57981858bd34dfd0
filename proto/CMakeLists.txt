# protobuf-c code and one descriptor set (for server reflection) from the .proto files.
set(PROTO_FILES
    raftogram/v1/messaging.proto
    raftogram/v1/cluster.proto
    raftogram/v1/accounts.proto
    raftogram/v1/hooks.proto
    raftogram/v1/push.proto
    raftogram/v1/calls.proto
    raftogram/v1/apps.proto
    raftogram/v1/import.proto
    phalanx/kv.proto
    phalanx/consensus.proto
    google/rpc/status.proto
    google/rpc/error_details.proto
    grpc/health/v1/health.proto
    grpc/reflection/v1/reflection.proto
    grpc/reflection/v1alpha/reflection.proto)

pkg_get_variable(PROTOBUF_C_INCLUDE libprotobuf-c includedir)
find_path(PROTOBUF_PROTO_DIR google/protobuf/any.proto REQUIRED)
set(OUT ${CMAKE_CURRENT_BINARY_DIR}/gen)
file(MAKE_DIRECTORY ${OUT})

set(GENERATED ${OUT}/google/protobuf/any.pb-c.c)
set(SOURCES google/protobuf/any.proto)
foreach(file ${PROTO_FILES})
  string(REGEX REPLACE "\\.proto$" ".pb-c.c" c ${file})
  list(APPEND GENERATED ${OUT}/${c})
  list(APPEND SOURCES ${file})
endforeach()

# Unless the headers are outputs too, what includes them is recompiled one build too late.
list(TRANSFORM GENERATED REPLACE "\\.c$" ".h" OUTPUT_VARIABLE HEADERS)

add_custom_command(
  OUTPUT ${GENERATED} ${HEADERS} ${OUT}/descriptors.bin ${OUT}/commented.bin
  COMMAND ${PROTOC_C} -I ${CMAKE_CURRENT_SOURCE_DIR} -I ${PROTOBUF_PROTO_DIR} --c_out=${OUT} ${SOURCES}
  # protoc-c names a struct member after each method, and `register` is a keyword.
  COMMAND sed -i "s/[*]register)/*register_)/" ${OUT}/raftogram/v1/accounts.pb-c.h
  COMMAND ${PROTOC} -I ${CMAKE_CURRENT_SOURCE_DIR} -I ${PROTOBUF_PROTO_DIR} --include_imports
          --descriptor_set_out=${OUT}/descriptors.bin ${SOURCES}
  # With comments, for /openapi.json.
  COMMAND ${PROTOC} -I ${CMAKE_CURRENT_SOURCE_DIR} -I ${PROTOBUF_PROTO_DIR} --include_source_info
          --include_imports --descriptor_set_out=${OUT}/commented.bin ${SOURCES}
  DEPENDS ${PROTO_FILES}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  VERBATIM)
add_custom_target(raftogram_descriptors DEPENDS ${OUT}/descriptors.bin ${OUT}/commented.bin)

add_library(raftogram_proto STATIC ${GENERATED})
# Both own the command above, and make would run it for each of them at once.
add_dependencies(raftogram_proto raftogram_descriptors)
target_include_directories(raftogram_proto SYSTEM PUBLIC ${OUT})
target_link_libraries(raftogram_proto PUBLIC PkgConfig::PROTOBUF_C PRIVATE raftogram_hardening)
target_compile_options(raftogram_proto PRIVATE ${RAFTOGRAM_SANITIZE_FLAGS})
