# Prints the hashes in the store of a stopped node, for the samples.
add_executable(raftogram-store-hashes store_hashes.c)
raftogram_target(raftogram-store-hashes)
target_include_directories(raftogram-store-hashes PRIVATE ${CMAKE_SOURCE_DIR}/node)
target_link_libraries(raftogram-store-hashes PRIVATE raftogram_store)

# recorded/run compiles it against a release. Built here too, so that it is ready for the next one.
file(GLOB recorder_sources CONFIGURE_DEPENDS recorded/*.c)
add_executable(raftogram-record-log ${recorder_sources})
raftogram_target(raftogram-record-log)
target_compile_options(raftogram-record-log PRIVATE -O0)
target_include_directories(raftogram-record-log PRIVATE ${CMAKE_SOURCE_DIR}/node)
target_link_libraries(raftogram-record-log PRIVATE raftogram_chat)
