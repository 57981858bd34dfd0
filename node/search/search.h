/* Full-text search over the chat's messages.
 *
 * Each node builds its own index, on a low-priority thread that follows the state machine and takes
 * no part in apply. The index only points to messages: every hit is read from the chat. So a stale
 * entry is harmless, but a missing one would go unnoticed, which is why damage must be detected
 * (database.h, checkpoints.h). An index that is damaged, or that the volume has no space for, is
 * discarded and rebuilt. */
#ifndef RAFTOGRAM_SEARCH_SEARCH_H
#define RAFTOGRAM_SEARCH_SEARCH_H

#include "base/metric.h"
#include "chat/messages/content.h"

#include <stdatomic.h>

#define SEARCH_QUERY_BYTES_MAX 1024
#define SEARCH_FILE_TYPE_BYTES_MAX 32
#define SEARCH_FORMS_BYTES_MAX 4096 /* of a result's `forms`, plus one word */
#define SEARCH_COUNT_MAX 501
/* The budget of one search: messages, and their bytes, that are read from the chat. */
#define SEARCH_READS_MAX 20000
#define SEARCH_READ_BYTES_MAX (32u << 20)
/* Indexing pauses below SEARCH_PAUSE_BYTES of spare disk space, and the index is discarded below
 * SEARCH_DISCARD_BYTES. The gap leaves space to merge a shard, which briefly needs twice its
 * size. */
#define SEARCH_PAUSE_BYTES (96u << 20)
#define SEARCH_DISCARD_BYTES (8u << 20)

struct search;

struct search_options {
    struct chat *chat;
    const char *dir;
    /* The public channels to index: an id, or its beginning and `*`. Each ends with a NUL. */
    struct bytes patterns;
    /* Up to 8 languages whose inflected forms can be matched, by their Snowball names. Each ends
     * with a NUL. */
    struct bytes languages;
    /* Returns the bytes of the volume that nothing else needs. Called on any thread. */
    uint64_t (*spare_bytes)(void *context);
    void *context;
    uint32_t shard_documents; /* for tests; 0: the default */
    bool reorders_at_once;    /* for tests: it does not wait for an import to end */
};

/* Loads the index and starts its thread. Nothing may be applied to the chat meanwhile. The options
 * are copied. A problem with the index is no error. Errors: ERR_NOMEM. */
[[nodiscard]] int search_open(const struct search_options *options, struct search **out);
/* Ends the thread. Returns false if the disk hangs: the thread then
 * still uses the chat, and the search must not be destroyed. Accepts NULL. */
bool search_stop(struct search *search);
/* Accepts NULL. */
void search_destroy(struct search *search);
/* Removes the index of a node that no longer has search. Errors: ERR_IO. */
[[nodiscard]] int search_remove(const char *dir);

/* Discards the index, so that no file has text that was deleted before the call. Waits for that,
 * but not for the rebuild. Errors: ERR_IO, ERR_CLOSED. */
[[nodiscard]] int search_erase(struct search *search);
/* True while the indexer works on a backlog, as after search_erase(). Any thread. */
bool search_is_catching_up(const struct search *search);
struct metric_source *search_metrics(struct search *search);

/* The order of hits, which is the same on all nodes: by these fields, descending. */
struct search_place {
    int64_t timestamp_ms;
    uint64_t channel_number;
    uint64_t sequence;
};

struct search_request {
    struct bytes query;    /* empty: all messages that the author or the next filters select */
    struct bytes excluded; /* like a query, but none of its parts may occur */
    bool matches_forms;
    bool has_file;
    bool has_link;
    bool in_thread; /* this and with_user_id: see threads.h */
    bool wants_count;
    struct bytes with_user_id; /* empty: anybody */
    struct bytes file_type;    /* see filters.h; empty: any, or none */
    struct bytes channel_id;   /* as it is stored; empty: all channels */
    struct bytes author_id;    /* empty: anybody */
    int64_t before_ms;         /* both are exclusive; 0: no limit */
    int64_t after_ms;
    const struct search_place *after; /* where the last page ended; may be NULL */
    size_t limit;
    uint64_t wait_until_ns; /* for the index to cover what the chat has applied; monotonic */
    uint64_t deadline_ns;
    const atomic_bool *is_abandoned; /* once true, the deadline counts as passed; may be NULL */
    const void *client;              /* under load, clients take turns by this key; may be NULL */
    /* Finds a channel as the caller sees it. Errors: ERR_NOT_FOUND (it may not read it), those of
     * the store. */
    int (*find_channel)(void *context, struct bytes stored_id, struct channel_info *out);
    /* Appends the plain ids of up to `limit` private channels that the caller may read, each with a
     * NUL. If it appends fewer, find_channel() must find no other. NULL: they are not known.
     * Errors: those of the store. */
    int (*list_private)(void *context, size_t limit, struct buf *out);
    void *context;
};

struct search_hit {
    const char *channel_id; /* as it is stored; valid as long as the search */
    struct content content;
};

struct search_result {
    struct search_hit *hits; /* at most `limit` and about PAGE_BYTES_MAX */
    size_t count;
    size_t total; /* with wants_count: also those of later pages, up to SEARCH_COUNT_MAX */
    bool has_more;
    struct search_place end; /* with has_more: the next request's `after` */
    bool is_partial;         /* the index is behind, or the budget has ended */
    struct buf forms;        /* the hits' inflections of the query's words, each between spaces */
    uint64_t skipped_count;  /* documents of unreadable channels that the index returned */
    uint64_t named_count;    /* channels that were looked up in a segment, in all of them */
};

/* Searches on the calling thread, which may wait. Finish the result in every case.
 * Errors: ERR_TIMEOUT (the deadline has passed), ERR_NOMEM, those of the store, ERR_IO. */
[[nodiscard]] int search_find(struct search *search, const struct search_request *request,
                              struct search_result *out);
void search_result_finish(struct search_result *result);

#endif
