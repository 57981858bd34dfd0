raftogram_module(previews DEPS base)
target_link_libraries(raftogram_previews PRIVATE PkgConfig::LIBJPEG PkgConfig::LIBPNG PkgConfig::LIBWEBP PkgConfig::LCMS
                      PkgConfig::GUMBO)
# The decoder has the same limit on CPU time in every build.
set_source_files_properties(picture.c PROPERTIES COMPILE_OPTIONS -O2)
