# Prints the hashes in the store of a stopped node, for replay.test.mjs.
add_executable(raftogram-store-hashes store_hashes.c)
raftogram_target(raftogram-store-hashes)
target_include_directories(raftogram-store-hashes PRIVATE ${CMAKE_SOURCE_DIR}/node)
target_link_libraries(raftogram-store-hashes PRIVATE raftogram_store)
