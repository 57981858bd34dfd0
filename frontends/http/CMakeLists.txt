file(GLOB SOURCES CONFIGURE_DEPENDS *.c connect/*.c events/*.c hooks/*.c)
raftogram_module(frontend_http SOURCES ${SOURCES} DEPS frontend_ws frontend_common http1 dispatch json languages markup proto)

# A program of the build reads the descriptors of proto/. It writes /openapi.json, and a table of the
# methods without side effects.
set(GENERATED ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${GENERATED})
add_custom_command(
  OUTPUT ${GENERATED}/google/protobuf/descriptor.pb-c.c
  COMMAND ${PROTOC_C} -I ${PROTOBUF_PROTO_DIR} --c_out=${GENERATED} google/protobuf/descriptor.proto
  VERBATIM)
file(GLOB GENERATOR_SOURCES CONFIGURE_DEPENDS openapi/*.c)
add_executable(raftogram_generate ${GENERATOR_SOURCES}
                                  ${GENERATED}/google/protobuf/descriptor.pb-c.c)
raftogram_target(raftogram_generate)
set_target_properties(raftogram_generate PROPERTIES
                      RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
target_include_directories(raftogram_generate PRIVATE ${CMAKE_SOURCE_DIR}/node)
target_include_directories(raftogram_generate SYSTEM PRIVATE ${GENERATED})
target_link_libraries(raftogram_generate PRIVATE PkgConfig::PROTOBUF_C PkgConfig::JANSSON)
set(COMMENTED ${CMAKE_BINARY_DIR}/proto/gen/commented.bin)
set(OPENAPI ${CMAKE_BINARY_DIR}/openapi.json)
set(OPENAPI_BASE ${CMAKE_CURRENT_SOURCE_DIR}/openapi/base.json)
add_custom_command(
  OUTPUT ${OPENAPI} ${GENERATED}/read_only.c
  # It frees nothing before it ends.
  COMMAND ${CMAKE_COMMAND} -E env ASAN_OPTIONS=detect_leaks=0 $<TARGET_FILE:raftogram_generate>
          ${COMMENTED} ${OPENAPI_BASE} ${OPENAPI} ${GENERATED}/read_only.c
  DEPENDS raftogram_descriptors ${COMMENTED} ${OPENAPI_BASE} raftogram_generate
  VERBATIM)
target_sources(raftogram_frontend_http PRIVATE ${GENERATED}/read_only.c)

# The page is part of the program, bundled and compressed as well; so is the document.
find_program(LIBDEFLATE_GZIP libdeflate-gzip)
if(NOT LIBDEFLATE_GZIP)
  message(FATAL_ERROR "libdeflate-gzip is missing; install it: apt-get install libdeflate-tools, or ./do setup")
endif()
find_program(ESBUILD esbuild)
if(NOT ESBUILD)
  message(FATAL_ERROR "esbuild is missing; install it: apt-get install esbuild, or ./do setup")
endif()
set(WEB ${CMAKE_SOURCE_DIR}/web)
set(EMBEDDED_FILES ${CMAKE_CURRENT_BINARY_DIR}/embedded_files.c)
file(GLOB_RECURSE WEB_FILES CONFIGURE_DEPENDS ${WEB}/*)
add_custom_command(
  OUTPUT ${EMBEDDED_FILES}
  COMMAND ${CMAKE_COMMAND} -D ROOT=${WEB} -D MORE=${OPENAPI} -D GZIP=${LIBDEFLATE_GZIP}
          -D ESBUILD=${ESBUILD} -D OUTPUT=${EMBEDDED_FILES}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${WEB_FILES} ${OPENAPI} embed.cmake bundle.cmake chat_element.cmake
  VERBATIM)
target_sources(raftogram_frontend_http PRIVATE ${EMBEDDED_FILES})
target_include_directories(raftogram_frontend_http PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
