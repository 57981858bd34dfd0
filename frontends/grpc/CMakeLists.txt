raftogram_module(frontend_grpc DEPS frontend_common dispatch h2 json proto base)

add_dependencies(raftogram_frontend_grpc raftogram_descriptors)
set_source_files_properties(descriptor_set.c PROPERTIES COMPILE_DEFINITIONS
                            DESCRIPTORS_FILE="${CMAKE_BINARY_DIR}/proto/gen/descriptors.bin")
target_include_directories(raftogram_frontend_grpc PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
