/* A reader's inbox, newest first. Any thread.
 *
 * It merges the reader's own index with those that many readers share: the mentions of everyone in
 * each joined channel, and the replies of each crowded thread. An index only offers a message.
 * Whether that is an item, and why, is decided as it is read. So a change of access, a join or a
 * setting rewrites nothing. */
#ifndef RAFTOGRAM_CHAT_INBOX_H
#define RAFTOGRAM_CHAT_INBOX_H

#include "chat/attention/attention_queries.h"

/* Limits the visible messages that a walk looks at, and the hidden ones in each of its slices. */
#define INBOX_SCANNED_MAX 5000
/* Anybody can mention a reader in a public channel that the reader's roles forbid, and no sweep
 * removes that. A walk ends after so many, with the last one's millisecond. */
#define INBOX_FORBIDDEN_MAX 20000

enum inbox_reason { INBOX_NO_ITEM, INBOX_MENTION, INBOX_EVERYONE, INBOX_REPLY };

struct inbox_item {
    const struct channel_info *channel;
    struct inbox_position position;
    enum inbox_reason reason;
    bool is_read;
    bool is_streamed; /* it became an item at its end, later than its position says */
};

enum inbox_scope {
    INBOX_ALL,
    INBOX_UNREAD,
    INBOX_SOME_UNREAD, /* at least ATTENTION_UNREAD_MAX of them, if there are so many */
};

struct inbox_walk {
    struct chat *chat;
    const struct chat_reader *reader;
    const uint8_t *subject; /* the reader's key, if its private channels count; else NULL */
    enum inbox_scope scope;
    /* Unless `only_life` is 0, only that channel's items after the sequence `only_after` are
     * wanted. Others may be left out. */
    uint64_t only_life;
    uint64_t only_after;
    bool skips_everyone; /* mentions of everyone may be left out */
    /* Finds a channel as the reader sees it. Errors: ERR_NOT_FOUND (it may not be read). */
    int (*find)(const struct inbox_walk *walk, struct bytes stored_id, struct channel_info *out);
    const void *finder; /* for `find` */
    /* Takes an item. ERR_FULL: it is not taken, and the walk ends. */
    int (*take)(void *context, const struct inbox_item *item);
    /* Is told of each joined public channel, and of each in which the reader follows a crowded
     * thread. May be NULL. */
    void (*note_channel)(void *context, struct bytes stored_id, bool is_crowded);
    void *context;
    /* The walk begins behind it, or at the newest if its life is 0. It ends where the next
     * one begins. Neither that nor `has_more` depends on messages that the reader cannot see, up to
     * INBOX_FORBIDDEN_MAX of them in public channels. */
    struct inbox_position position;
    bool has_more;
    bool is_paused; /* the slice has ended before the walk; `has_more` is not known yet */
    /* Private, and zero at first. */
    struct inbox_position cursor; /* may be that of a hidden message */
    size_t visible_count;
    size_t forbidden_count;
    uint64_t forbidden_ms; /* the time of the last one */
};

/* Runs one slice. Call it again to continue a paused walk.
 * Errors: those of the store, and of the functions. */
[[nodiscard]] int inbox_walk(struct inbox_walk *walk);

#endif
