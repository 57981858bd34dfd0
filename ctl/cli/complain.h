/* How the program reports a failure: the line on stderr and the exit code. */
#ifndef RAFTOGRAM_CTL_COMPLAIN_H
#define RAFTOGRAM_CTL_COMPLAIN_H

enum {
    EXIT_DONE = 0,
    EXIT_REFUSED = 1, /* failed or not found */
    EXIT_USAGE = 2,
    EXIT_UNAVAILABLE = 3, /* the cluster gave no answer, or has no quorum */
    EXIT_INCOMPLETE = 4,  /* a backup or an export was written without some of its data */
};

/* Prints one line to stderr: "raftogramctl: …". Control characters in it are escaped. */
void complain(const char *format, ...) __attribute__((format(printf, 1, 2)));
[[noreturn]] void complain_out_of_memory(void);

/* Unless `has_memory`, complains and exits with EXIT_REFUSED. It is for memory whose size the
 * arguments or a bounded response decide, where no file or terminal needs to be cleaned up. */
static inline void require_memory(bool has_memory)
{
    if (!has_memory) {
        complain_out_of_memory();
    }
}

#endif
