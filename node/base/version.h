/* The version of this build. */
#ifndef RAFTOGRAM_BASE_VERSION_H
#define RAFTOGRAM_BASE_VERSION_H

/* `./do release VERSION` sets this. CMake checks that it is the project's version. */
#define RAFTOGRAM_VERSION "0.5.0"

/* The commit that the program was built from, as release/commit prints it: "93d0cf57a",
 * "93d0cf57a.changed" or "unknown". */
extern const char version_commit[];

#endif
