raftogram_module(frontend_grpc DEPS frontend_common dispatch h2 json proto base)

# Server reflection answers from the descriptors of proto/, which are built into the program.
set(DESCRIPTORS ${CMAKE_BINARY_DIR}/proto/gen/descriptors.bin)
set(DESCRIPTOR_SET ${CMAKE_CURRENT_BINARY_DIR}/descriptor_set.c)
add_custom_command(
  OUTPUT ${DESCRIPTOR_SET}
  COMMAND ${CMAKE_COMMAND} -D INPUT=${DESCRIPTORS} -D OUTPUT=${DESCRIPTOR_SET}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS raftogram_descriptors ${DESCRIPTORS} embed.cmake
          ${CMAKE_SOURCE_DIR}/cmake/embed_bytes.cmake
  VERBATIM)
target_sources(raftogram_frontend_grpc PRIVATE ${DESCRIPTOR_SET})
target_include_directories(raftogram_frontend_grpc PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
