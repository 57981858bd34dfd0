# A module is a folder with one static library, raftogram_<name>. It may include only the modules in
# its DEPS; tests/structure/check_layers.py checks that.
include(CheckCCompilerFlag)
include(CheckLinkerFlag)

include(CheckCCompilerFlag)

set(RAFTOGRAM_WARNINGS -Wall -Wextra -Wpedantic -Wshadow -Wstrict-prototypes -Wmissing-prototypes
    -Wpointer-arith -Wundef -Wvla -Wwrite-strings -Wformat=2 -Wno-unused-parameter)
if(RAFTOGRAM_WERROR)
  list(APPEND RAFTOGRAM_WARNINGS -Werror)
endif()

set(RAFTOGRAM_SANITIZE_FLAGS "")
if(RAFTOGRAM_SANITIZE)
  set(RAFTOGRAM_SANITIZE_FLAGS -fsanitize=${RAFTOGRAM_SANITIZE} -fno-omit-frame-pointer
      -fno-sanitize-recover=all)
  # Each test links the sanitizer's runtime, which lld does several times as fast.
  check_linker_flag(C -fuse-ld=lld HAS_LLD)
  if(HAS_LLD)
    add_link_options(-fuse-ld=lld)
  endif()
endif()

# gcc for x86-64 clears and copies structs with `rep` instructions, which are slow to start.
check_c_compiler_flag(-mstringop-strategy=libcall HAS_STRINGOP_STRATEGY)

set(RAFTOGRAM_TUNING_FLAGS "")
if(NOT RAFTOGRAM_SANITIZE)
  # Symbols are bound at the start (hardening.cmake), so a call to a library needs no stub.
  list(APPEND RAFTOGRAM_TUNING_FLAGS -fno-plt)
  # Intel's cores from Skylake to Comet Lake decode a jump anew each time if it crosses a 32-byte boundary.
  check_c_compiler_flag(-Wa,-mbranches-within-32B-boundaries HAS_BRANCH_ALIGNMENT)
  if(HAS_BRANCH_ALIGNMENT)
    list(APPEND RAFTOGRAM_TUNING_FLAGS -Wa,-mbranches-within-32B-boundaries)
  endif()
endif()

# Flags that every target of ours shares.
function(raftogram_target target)
  target_compile_options(${target} PRIVATE ${RAFTOGRAM_WARNINGS} ${RAFTOGRAM_SANITIZE_FLAGS})
  target_link_options(${target} PRIVATE ${RAFTOGRAM_SANITIZE_FLAGS})
  # Under a sanitizer, optimizing doubles the time to compile. It pays only where tests spend theirs.
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(RAFTOGRAM_SANITIZE AND NOT RAFTOGRAM_FUZZ AND
     folder MATCHES "^(ctl|frontends|bench|node/(services|dispatch|daemon|config)|tests/fuzz)")
    target_compile_options(${target} PRIVATE -O0)
  endif()
  target_link_libraries(${target} PRIVATE raftogram_hardening)
  # Nothing replaces our functions at run time, so calls within a file may be inlined despite -fPIC.
  target_compile_options(${target} PRIVATE -fno-semantic-interposition)
  target_compile_options(${target} PRIVATE ${RAFTOGRAM_TUNING_FLAGS})
  if(HAS_STRINGOP_STRATEGY)
    target_compile_options(${target} PRIVATE -mstringop-strategy=libcall)
  endif()
  # CHECK prints __FILE__: a path inside the repository, not one of the machine that built it.
  target_compile_options(${target} PRIVATE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
  target_compile_definitions(${target} PRIVATE _GNU_SOURCE)
endfunction()

# raftogram_module(NAME [SOURCES …] [DEPS module…] [LIBS target…]): without SOURCES, every .c file of
# the folder and its subfolders.
function(raftogram_module name)
  cmake_parse_arguments(MODULE "" "" "SOURCES;DEPS;LIBS" ${ARGN})
  if(NOT MODULE_SOURCES)
    file(GLOB_RECURSE MODULE_SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.c)
  endif()
  add_library(raftogram_${name} STATIC ${MODULE_SOURCES})
  raftogram_target(raftogram_${name})
  target_include_directories(raftogram_${name} PUBLIC ${CMAKE_SOURCE_DIR}/node)
  foreach(dep ${MODULE_DEPS})
    target_link_libraries(raftogram_${name} PUBLIC raftogram_${dep})
  endforeach()
  target_link_libraries(raftogram_${name} PUBLIC ${MODULE_LIBS})
endfunction()
