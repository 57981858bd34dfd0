# cmake -D ROOT=web -D MORE=openapi.json -D GZIP=libdeflate-gzip -D ESBUILD=esbuild
#       -D OUTPUT=embedded_files.c -P embed.cmake
# The files of a folder, their bundle, and one more file, as arrays of bytes: as they are, and
# compressed where that makes them smaller. Hidden files, tests, notes and the English catalog stay out.
include(${CMAKE_CURRENT_LIST_DIR}/bundle.cmake)

get_filename_component(BUNDLE ${OUTPUT}/../bundle ABSOLUTE)
bundle(${ROOT} ${BUNDLE} script_hash)
string(REGEX REPLACE "(..)" "0x\\1," script_hash ${script_hash})

file(GLOB_RECURSE files RELATIVE ${ROOT} ${ROOT}/*)
file(GLOB_RECURSE bundled RELATIVE ${BUNDLE} ${BUNDLE}/*)
get_filename_component(more ${MORE} NAME)
list(APPEND files ${bundled} ${more})
list(REMOVE_DUPLICATES files)
list(SORT files)
file(WRITE ${OUTPUT} "/* Generated: the files of web/, and the OpenAPI document. */
#include \"static_files.h\"

")
set(rows "")
set(number 0)
get_filename_component(PACKED ${OUTPUT}/../packed ABSOLUTE)
file(MAKE_DIRECTORY ${PACKED})
file(GLOB unused ${PACKED}/*) # an earlier build has compressed the files that have not changed
foreach(path IN LISTS files)
  if(path MATCHES "(^|/)[.]|^languages/en[.]json$" OR NOT path MATCHES
     "[.](html|js|mjs|css|svg|png|ico|json|webmanifest|woff2|txt)$")
    continue()
  endif()
  set(file ${ROOT}/${path})
  if(path STREQUAL more)
    set(file ${MORE})
  elseif(path IN_LIST bundled)
    set(file ${BUNDLE}/${path})
  endif()
  # The bundle has copies of data, such as the catalogs.
  file(SHA256 ${file} digest)
  if(DEFINED row_${digest})
    string(APPEND rows "    {\"/${path}\", ${row_${digest}}},\n")
    continue()
  endif()
  set(packed ${PACKED}/${digest}.gz)
  list(REMOVE_ITEM unused ${packed})
  if(NOT EXISTS ${packed})
    # It stores no name and time, so that each build makes the same.
    execute_process(COMMAND ${GZIP} -12 -c ${file} OUTPUT_FILE ${packed}.part COMMAND_ERROR_IS_FATAL ANY)
    file(RENAME ${packed}.part ${packed})
  endif()
  file(SIZE ${file} size)
  file(SIZE ${packed} packed_size)
  if(NOT packed_size LESS size)
    set(packed_size 0)
  endif()
  file(APPEND ${OUTPUT} "static const unsigned char file_${number}[] = {
#embed \"${file}\" suffix(,)
0};
static const unsigned char packed_${number}[] = {
#embed \"${packed}\" limit(${packed_size}) suffix(,)
0};
")
  set(row_${digest} "file_${number}, ${size}, packed_${number}, ${packed_size}")
  string(APPEND rows "    {\"/${path}\", ${row_${digest}}},\n")
  math(EXPR number "${number} + 1")
endforeach()
if(unused)
  file(REMOVE ${unused})
endif()
file(APPEND ${OUTPUT} "
const unsigned char embedded_script_hash[STATIC_HASH_BYTES] = {${script_hash}};

const struct static_file embedded_files[] = {
${rows}    {NULL, NULL, 0, NULL, 0},
};
")
