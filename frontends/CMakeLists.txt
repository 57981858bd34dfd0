# A frontend uses only dispatch, the connection layer and the generated messages, and is optional at
# build time.
if(RAFTOGRAM_FRONTEND_GRPC)
  add_subdirectory(grpc)
  target_link_libraries(raftogram PRIVATE raftogram_frontend_grpc)
  target_compile_definitions(raftogram PRIVATE RAFTOGRAM_FRONTEND_GRPC)
endif()
if(RAFTOGRAM_FRONTEND_HTTP)
  add_subdirectory(common)
  add_subdirectory(ws)
  add_subdirectory(http)
  target_link_libraries(raftogram PRIVATE raftogram_frontend_http)
  target_compile_definitions(raftogram PRIVATE RAFTOGRAM_FRONTEND_HTTP)
endif()
