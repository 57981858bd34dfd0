add_subdirectory(import/read)

file(GLOB_RECURSE CTL_SOURCES CONFIGURE_DEPENDS *.c)
list(FILTER CTL_SOURCES EXCLUDE REGEX "/ctl/import/read/")

add_executable(raftogramctl ${CTL_SOURCES})
raftogram_target(raftogramctl)
target_include_directories(raftogramctl PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(raftogramctl PRIVATE raftogram_auth raftogram_backup raftogram_chat raftogram_rpc raftogram_json raftogram_proto raftogram_base)
target_link_libraries(raftogramctl PRIVATE raftogram_backups raftogram_config raftogram_manifest raftogram_import_read raftogram_fetch raftogram_commit)

# The same text as `raftogramctl completion SHELL`, for `cmake --install`.
set(COMPLETIONS "")
foreach(shell bash zsh fish)
  set(file ${CMAKE_CURRENT_BINARY_DIR}/raftogramctl.${shell})
  add_custom_command(
    OUTPUT ${file}
    COMMAND raftogramctl completion ${shell} > ${file}
    DEPENDS raftogramctl
    VERBATIM)
  list(APPEND COMPLETIONS ${file})
endforeach()
add_custom_target(completions ALL DEPENDS ${COMPLETIONS})
