/* The channels as the caller of one search sees them, each looked up when it is first needed. */
#ifndef RAFTOGRAM_SEARCH_CHANNEL_VIEWS_H
#define RAFTOGRAM_SEARCH_CHANNEL_VIEWS_H

#include "base/arena.h"
#include "search/channels.h"
#include "search/documents.h"
#include "search/search.h"

/* A channel that the caller may read. */
struct view {
    struct view *next;
    uint64_t ordinal;
    uint64_t first_sequence;
    struct time_span span; /* of its messages; empty if it has none */
    struct channel_key key;
    bool is_own_direct; /* the caller is one of its people */
};

static inline bool view_shows(const struct view *view, uint64_t sequence)
{
    return sequence >= view->first_sequence && (view->key.end == 0 || sequence < view->key.end);
}

#define VIEWS_PER_PAGE 64

/* A search meets few of the channels, so it allocates only their pages. */
struct view_page {
    const struct view *views[VIEWS_PER_PAGE]; /* NULL: not looked up */
};

struct channel_views {
    struct channels *channels;
    const struct search_request *request;
    struct view_page **pages; /* by ordinal */
    size_t count;             /* of the channels, when the search began */
    const struct indexed_channel *last_public;
    struct view *readable; /* a list of those found so far */
    size_t readable_count;
    struct arena memory;
};

/* Errors: ERR_NOMEM. Finish them in every case. */
[[nodiscard]] int channel_views_init(struct channel_views *views, struct channels *channels,
                                     const struct search_request *request);
void channel_views_finish(struct channel_views *views);
/* Errors: ERR_NOT_FOUND (it is not readable, or newer than the search), ERR_NOMEM, those of the
 * store. */
[[nodiscard]] int channel_views_find(struct channel_views *views, uint64_t ordinal,
                                     const struct view **out);
/* Adds all private channels to `readable`. Errors: those of channel_views_find_all(). */
[[nodiscard]] int channel_views_find_private(struct channel_views *views, size_t count_max);
/* Completes `readable`. It looks up none of the private channels of others.
 * Errors: ERR_FULL (there may be more than `count_max`), ERR_NOMEM, those of the store. */
[[nodiscard]] int channel_views_find_all(struct channel_views *views, size_t count_max);

#endif
