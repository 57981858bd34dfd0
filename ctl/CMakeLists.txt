add_subdirectory(import/read)

file(GLOB_RECURSE CTL_SOURCES CONFIGURE_DEPENDS *.c)
list(FILTER CTL_SOURCES EXCLUDE REGEX "/ctl/import/read/")
file(GLOB COMPLETION_TEMPLATES CONFIGURE_DEPENDS completion/raftogramctl.*)

set(COMPLETION_SCRIPTS ${CMAKE_CURRENT_BINARY_DIR}/completion_scripts.c)
add_custom_command(
  OUTPUT ${COMPLETION_SCRIPTS}
  COMMAND ${CMAKE_COMMAND} -D FOLDER=${CMAKE_CURRENT_SOURCE_DIR}/completion
          -D OUTPUT=${COMPLETION_SCRIPTS} -P ${CMAKE_CURRENT_SOURCE_DIR}/completion/embed.cmake
  DEPENDS ${COMPLETION_TEMPLATES} completion/embed.cmake
          ${CMAKE_SOURCE_DIR}/cmake/embed_bytes.cmake
  VERBATIM)

include(init/init_roles.cmake)

add_executable(raftogramctl ${CTL_SOURCES} ${COMPLETION_SCRIPTS} ${INIT_ROLES})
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
