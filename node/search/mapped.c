/* Large arrays are mappings of their own, and small ones come from malloc. */
#include "search/mapped.h"

#include "base/array.h"

#include <sys/mman.h>

#define MAPPED_BYTES_MIN (128u << 10)

void *mapped_allocate(size_t bytes)
{
    if (bytes < MAPPED_BYTES_MIN) {
        return calloc(1, bytes + 1);
    }
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return memory != MAP_FAILED ? memory : NULL;
}

void mapped_free(void *memory, size_t bytes)
{
    if (bytes < MAPPED_BYTES_MIN) {
        free(memory);
    } else if (memory != NULL) {
        (void)munmap(memory, bytes);
    }
}

int mapped_grow(void *array, size_t *capacity, size_t element_size)
{
    const size_t grown = *capacity != 0 ? 2 * *capacity : ARRAY_CAPACITY_MIN;
    void *moved = mapped_allocate(grown * element_size);
    if (moved == NULL) {
        return ERR_NOMEM;
    }
    void *elements;
    memcpy((void *)&elements, array, sizeof(elements)); /* a pointer of any type */
    if (*capacity != 0) {
        memcpy(moved, elements, *capacity * element_size);
    }
    mapped_free(elements, *capacity * element_size);
    memcpy(array, (const void *)&moved, sizeof(moved));
    *capacity = grown;
    return 0;
}

int mapped_ensure(struct mapped_space *space, size_t bytes)
{
    if (bytes <= space->bytes) {
        return 0;
    }
    mapped_finish(space);
    space->data = mapped_allocate(2 * bytes);
    space->bytes = space->data != NULL ? 2 * bytes : 0;
    return space->data != NULL ? 0 : ERR_NOMEM;
}

void mapped_finish(struct mapped_space *space)
{
    mapped_free(space->data, space->bytes);
    *space = (struct mapped_space){0};
}
