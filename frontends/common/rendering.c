/* Keeps the renderings of a page in its memo. */
#include "common/rendering.h"

#include "base/memory.h"

#include <stdlib.h>

struct renderings {
    struct rendering *variants[RENDERING_VARIANTS];
};

static void free_renderings(void *memo)
{
    struct renderings *renderings = memo;
    for (size_t i = 0; i < RENDERING_VARIANTS; i++) {
        if (renderings->variants[i] != NULL) {
            buf_finish(&renderings->variants[i]->text);
            free(renderings->variants[i]);
        }
    }
    free(renderings);
}

static struct rendering *render(const struct dispatch_rows *rows, rendering_writer *write,
                                const void *context)
{
    struct rendering *page = calloc(1, sizeof(*page) + (rows->count + 1) * sizeof(page->begin[0]));
    if (page == NULL) {
        return NULL;
    }
    buf_init(&page->text, RENDERING_BYTES_MAX);
    while (page->count < rows->count) {
        write(context, rows->list[page->count], &page->text);
        if (buf_failed(&page->text)) {
            break;
        }
        page->begin[++page->count] = (uint32_t)page->text.size;
    }
    return page;
}

const struct rendering *rendering_share(struct feed *feed, unsigned variant,
                                        rendering_writer *write, const void *context)
{
    struct dispatch_rows *rows = dispatch_page_rows(feed->page);
    if (rows->memo == NULL) {
        rows->memo = NEW(struct renderings);
        rows->free_memo = free_renderings;
    }
    struct rendering **page = &((struct renderings *)rows->memo)->variants[variant];
    *page = *page != NULL ? *page : render(rows, write, context);
    feed_charge(feed, *page != NULL ? (*page)->text.size : 0);
    return *page;
}
