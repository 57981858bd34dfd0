#include "backups/outline.h"

#include "base/array.h"
#include "base/memory.h"

int outline_add(struct backups_outline *outline, struct span span, struct bytes place)
{
    span.place_at = (uint32_t)outline->places.size;
    span.place_size = (uint16_t)place.size;
    buf_append(&outline->places, place.data, place.size);
    const int rc = buf_failed(&outline->places)
                       ? ERR_NOMEM
                       : ARRAY_RESERVE(&outline->spans, outline->count, &outline->capacity);
    if (rc == 0) {
        outline->spans[outline->count++] = span;
    }
    return rc;
}

int outline_create_blank(struct backups_outline **out)
{
    *out = NEW(struct backups_outline);
    int rc = 0;
    for (uint8_t part = STORE_DUMP_CHANNEL; rc == 0 && part <= STORE_DUMP_SPARES; part++) {
        rc = outline_add(*out, (struct span){0}, (struct bytes){&part, 1});
    }
    return rc;
}

struct bytes outline_place(const struct backups_outline *outline, size_t number)
{
    const struct span *span = &outline->spans[number];
    return (struct bytes){outline->places.data + span->place_at, span->place_size};
}

/* The first row of a span also decides where the chunk before it ends. */
void outline_mark_stale(struct backups_outline *outline, struct bytes first, struct bytes last)
{
    size_t low = 0;
    for (size_t high = outline->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (bytes_compare(outline_place(outline, middle), first) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (size_t i = low > 0 ? low - 1 : 0;
         i < outline->count && bytes_compare(outline_place(outline, i), last) <= 0; i++) {
        outline->spans[i].is_stale = true;
    }
}

void backups_outline_destroy(struct backups_outline *outline)
{
    if (outline != NULL) {
        free(outline->spans);
        buf_finish(&outline->places);
        store_dump_mark_finish(&outline->mark);
        free(outline);
    }
}
