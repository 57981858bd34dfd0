/* The inside of struct chat, shared by chat.c, apply.c, flush.c and query.c.
 *
 * There is one lock. Apply holds it for one entry at a time, and never while it reads the store
 * or creates a message. A reader holds it to take references. The store thread holds it for a
 * freeze, and briefly to drop references. Changes of a batch are invisible until its end
 * publishes them all under one hold of the lock. Store reads and commits run without the lock. */
#ifndef RAFTOGRAM_CHAT_CHAT_INTERNAL_H
#define RAFTOGRAM_CHAT_CHAT_INTERNAL_H

#include "chat/accounts/account_changes.h"
#include "chat/channels/channel_news.h"
#include "chat/channels/private_log.h"
#include "chat/chat.h"
#include "chat/holds/hold_cache.h"
#include "chat/messages/known_ids.h"
#include "chat/meter.h"
#include "chat/overlay.h"
#include "chat/pages.h"
#include "chat/record_index.h"

#include <pthread.h>

/* From so many records on, a command is worth the shortcuts that take memory. */
#define LARGE_COMMAND_RECORDS 64

#define CHAT_CHANGE_SLOTS 65521 /* a prime, since the numbers of channels may have a stride */

/* A channel that the open batch changed. */
struct touched_channel {
    struct overlay_channel *channel;
    uint64_t number;
    uint64_t last_sequence;
    bool is_deleted;
};

/* A message of a SEND_MESSAGES. */
struct batch_item {
    struct overlay_channel *channel; /* pinned until the command is applied */
    bool is_stored;
    bool is_private;
    bool is_owner;
    uint64_t floor;
    bool has_before; /* no: that of the item before, which is of the same channel */
    struct store_channel_state before;
    struct client_id_digest client_id; /* if the message has one */
};

/* A store and its readers. The chat uses the newest. An older one is closed, with its overlay,
 * by its last reader. */
struct chat_backing {
    struct store *store;
    size_t users; /* under the lock; the chat itself is one */
    bool has_overlay;
    struct overlay overlay;
};

/* A read transaction, and what keeps its store open. */
struct chat_read {
    struct store_read *read;
    struct chat_backing *backing;
};

/* The membership that was last looked up. It is forgotten when a record changes or the store is
 * replaced. */
struct known_member {
    bool is_known;
    bool is_member;
    uint64_t life;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    uint64_t floor;
    uint64_t bytes_before;
};

/* The node thread's own. */
struct applier {
    struct store_meta working;
    const struct command *command; /* while it is being applied */
    struct touched_channel *touched;
    size_t touched_count;
    size_t touched_capacity;
    /* One read transaction serves a batch. It is reopened after a flush has dropped entries from
     * the overlay that the transaction does not see. */
    struct store_read *read;
    struct chat_backing *read_backing; /* holds the read's store */
    uint64_t read_epoch;
    struct buf scratch;
    struct meter meter;
    struct known_member member;
    struct hold_cache holds;
    /* The latest time at which a global hook began, as of this value of hooks_index. */
    uint64_t hooks_begin_ms;
    uint64_t hooks_begin_index;
    /* What the command changes beside its messages (apply_kinds.c). */
    struct list changes; /* of overlay_change */
    struct list lookups; /* of overlay_change: records that a large command has only read */
    struct record_index latest_records; /* of both lists */
    struct list erased;                 /* of erased_message */
    struct ordered erased_by_key;       /* the same ones */
    size_t item_count;                  /* of inboxes, that it adds or removes */
    bool has_first_conversation;        /* it writes the marker of conversations */
    bool has_migrated_joins;            /* caches struct adoption */
    /* Of the SEND_MESSAGES that is being applied: COMMAND_MESSAGES_MAX each, made by the first. */
    struct batch_item *items;
    uint8_t *results;
    struct buf result; /* the items of a result about an account or a conversation */
    char id[COMMAND_ID_BYTES_MAX];
    char name[COMMAND_NAME_BYTES_MAX];
    void (*flush_wanted)(void *context);
    void *flush_wanted_context;
};

struct chat {
    const struct store_ops *ops; /* of every store that it ever has */
    struct hub *hub;
    struct applier applier;
    atomic_bool is_store_ours;      /* the first store was replaced */
    struct chat_follower *follower; /* under flush_lock; may be NULL */
    bool is_replacing;              /* under flush_lock: another file takes the store's place */

    /* Held for a whole flush and while the store is replaced. Lock order: flush_lock, then lock. */
    pthread_mutex_t flush_lock;
    pthread_mutex_t lock;
    /* Under the lock: */
    struct chat_backing *backing; /* changed with both locks */
    pthread_cond_t frozen;        /* is_freeze_wanted became false */
    bool is_batch_open;
    bool is_freeze_wanted; /* the end of the batch is to freeze, with `spare` */
    struct generation *spare;
    struct overlay overlay;
    struct pages pages;
    struct erased_log erased_log;
    struct private_log private_log;
    struct channel_news news;
    struct channel_news changes;
    struct channel_news arrivals;
    struct channel_news activity;
    struct channel_news traffic;
    struct store_meta published;
    struct store_meta durable;
    bool has_retry; /* the last commit of the frozen generation failed, with: */
    int retry_error;
    uint64_t retry_ns;
    uint64_t rest_until_ns;     /* no generation is due by size before, unless it is very large */
    uint64_t cut_index;         /* where chat_cut() has ended a generation; 0: nowhere */
    struct known_ids known_ids; /* filled under flush_lock */

    struct account_changes account_changes;
    atomic_uint command_format; /* the newest that was applied */
    atomic_bool has_conversations;
    atomic_bool has_migrated_joins; /* the readers' cache of struct adoption */
    atomic_bool has_files;
    atomic_bool has_hooks;
    atomic_uint_fast64_t hooks_index;
    atomic_uint_fast64_t imported_count;    /* import/import_count.h */
    atomic_uint_fast64_t removal_index;     /* no member was removed after it */
    atomic_uint_fast64_t private_index;     /* no channel became private after it */
    atomic_uint_fast64_t erasure_index;     /* no message was erased without a DELETE after it */
    atomic_uint_fast64_t restriction_index; /* restrictions/restrictions.h */
    atomic_uint_fast64_t calls_index;       /* no call has changed after it */
    atomic_uint_fast64_t no_calls_index;    /* the readers' cache: no call ran at it */
    atomic_bool is_damaged;
    atomic_uint_fast64_t applied;
    atomic_uint_fast64_t durable_applied;
    atomic_uint_fast64_t generations_flushed;
    atomic_uint_fast64_t dedupe_hits;
    atomic_uint_fast64_t messages_applied;
    atomic_uint_fast64_t tail_hits;
    atomic_uint_fast64_t tail_misses;
    /* No private channel whose number falls into a slot has changed after the log index there. */
    atomic_uint_fast64_t change_indexes[CHAT_CHANGE_SLOTS];
};

/* Begin a read of the newest store: without the lock held, and with it. */
int chat_read_begin(struct chat *chat, struct chat_read *out);
int chat_read_begin_locked(struct chat *chat, struct chat_read *out);
/* Without the lock. Entries in memory may be gone afterwards, pinned or not. */
void chat_read_end(struct chat *chat, struct chat_read *read);
/* Returns `rc`. Records ERR_CORRUPT as damage of the store. */
int chat_note_damage(struct chat *chat, int rc);
/* Finds a channel's published state, also that of a deleted one. Errors: as chat_find_channel(). */
int chat_find_channel_state(struct chat *chat, struct bytes id, struct store_channel_state *out);

static inline void chat_count(atomic_uint_fast64_t *counter)
{
    atomic_fetch_add_explicit(counter, 1, memory_order_relaxed);
}

/* Under the lock: how pressing the size of the active generation is. */
enum chat_urgency { CHAT_SMALL, CHAT_DUE, CHAT_OVERDUE };
enum chat_urgency chat_urgency(const struct chat *chat);
/* Under the lock, between batches. Takes over `spare`. */
void chat_freeze(struct chat *chat, struct generation *spare);

#endif
