raftogram_module(preview DEPS base)
target_link_libraries(raftogram_preview PRIVATE PkgConfig::LIBJPEG PkgConfig::LIBPNG PkgConfig::LIBWEBP PkgConfig::LCMS)
# The decoder has the same limit on CPU time in every build.
set_source_files_properties(picture.c PROPERTIES COMPILE_OPTIONS -O2)
