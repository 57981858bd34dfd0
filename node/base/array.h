/* Arrays on the heap that double when they are full. */
#ifndef RAFTOGRAM_BASE_ARRAY_H
#define RAFTOGRAM_BASE_ARRAY_H

#include "base/errors.h"

#include <stdlib.h>
#include <string.h>

#define ARRAY_CAPACITY_MIN 16

/* Makes room for one more element after `count`. `*array` may be NULL with a capacity of 0, and may
 * move. Errors: ERR_NOMEM (nothing has changed). */
#define ARRAY_RESERVE(array, count, capacity) \
    array_reserve((void *)(array), (count), (capacity), sizeof(**(array)))

[[nodiscard]] static inline int array_reserve(void *array, size_t count, size_t *capacity,
                                              size_t element_size)
{
    if (count < *capacity) {
        return 0;
    }
    size_t grown = *capacity != 0 ? *capacity * 2 : ARRAY_CAPACITY_MIN;
    void *elements;
    memcpy((void *)&elements, array, sizeof(elements)); /* a pointer of any type */
    void *moved = realloc(elements, grown * element_size);
    if (moved == NULL) {
        return ERR_NOMEM;
    }
    memcpy(array, (const void *)&moved, sizeof(moved));
    *capacity = grown;
    return 0;
}

#endif
