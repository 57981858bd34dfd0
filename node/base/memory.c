/* Allocates memory or aborts. */
#include "base/memory.h"

#include "base/check.h"
#include "base/log.h"

#include <stdlib.h>

void *memory_new(size_t size)
{
    static const char text[] = "raftogram: out of memory. Give the process more, or lower "
                               "limits.memory.\n";
    CHECK(size <= MEMORY_SMALL_BYTES_MAX);
    void *memory = calloc(1, size > 0 ? size : 1);
    if (memory == NULL) {
        log_last_words(text, sizeof(text) - 1);
        abort();
    }
    return memory;
}
