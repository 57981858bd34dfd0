# Preloaded into the daemon by tests/chaos/run.mjs. A sanitizer's runtime wants to come first, so
# that there the disk keeps its promises.
if(NOT RAFTOGRAM_SANITIZE)
  add_library(raftogram_faulty_disk MODULE disk/faulty_disk.c)
  raftogram_target(raftogram_faulty_disk)
  target_link_libraries(raftogram_faulty_disk PRIVATE Threads::Threads ${CMAKE_DL_LIBS})
  add_library(raftogram_wrong_clock MODULE wrong_clock.c)
  raftogram_target(raftogram_wrong_clock)
  target_link_libraries(raftogram_wrong_clock PRIVATE ${CMAKE_DL_LIBS})
  set_target_properties(raftogram_faulty_disk raftogram_wrong_clock PROPERTIES
                        LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
  add_executable(raftogram-disk-script disk/disk_script.c)
  raftogram_target(raftogram-disk-script)
endif()
