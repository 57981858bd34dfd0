/* The ending of an English noun that follows a number. */
#ifndef RAFTOGRAM_CTL_PLURAL_H
#define RAFTOGRAM_CTL_PLURAL_H

#include <stdint.h>

static inline const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

#endif
