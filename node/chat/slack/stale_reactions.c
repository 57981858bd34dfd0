#include "chat/slack/stale_reactions.h"

#include "base/errors.h"
#include "chat/make_private/move_queries.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_type.h"
#include "chat/slack/members.h"
#include "chat/slack/slack.h"

/* The minute is for a node whose idea of the time is behind the leader's. */
#ifndef SLACK_REACTION_KEPT_MS
#define SLACK_REACTION_KEPT_MS (SLACK_EVENT_MS + 60000)
#endif

struct search {
    struct chat *chat;
    uint64_t now_ms;
    struct record_key last;
    struct buf keys;
};

static int look(void *context, struct bytes key, struct bytes value)
{
    struct search *search = context;
    struct slack_removed_reaction removed;
    struct channel_info channel;
    int rc = record_key_copy(key, &search->last);
    rc = rc == 0 ? RECORD_DECODE(slack_removed_reaction_record, value, &removed) : rc;
    rc = rc == 0 ? chat_find_recorded_channel(search->chat, removed.stored_id, &channel) : rc;
    if (rc == 0 && (removed.time_ms + SLACK_REACTION_KEPT_MS < search->now_ms ||
                    removed.target < channel.first_sequence)) {
        command_trim_add(&search->keys, key);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc; /* those of a deleted channel go with it */
}

static int finish_search(struct search *search, int rc, struct buf *command)
{
    if (buf_failed(&search->keys)) {
        rc = ERR_NOMEM;
    } else if (search->keys.size > 0) {
        command_encode(&(struct command){.kind = COMMAND_TRIM_CHANNELS,
                                         .record_keys = buf_bytes(&search->keys)},
                       command);
    }
    buf_finish(&search->keys);
    return rc;
}

int slack_find_stale_reactions(struct chat *chat, uint64_t now_ms, struct record_key *after,
                               struct buf *command)
{
    struct search search = {.chat = chat, .now_ms = now_ms};
    const int rc = chat_walk_records(chat, after, RECORD_PREFIX(slack_removed_reaction_record),
                                     COMMAND_RECORDS_MAX, look, &search);
    *after = search.last;
    return finish_search(&search, rc, command);
}

static int look_at_change(void *context, struct bytes key, struct bytes value)
{
    struct search *search = context;
    struct slack_member_change change;
    const int rc = RECORD_DECODE(slack_member_change_record, value, &change);
    if (rc == 0 && change.time_ms + SLACK_REACTION_KEPT_MS < search->now_ms) {
        command_trim_add(&search->keys, key);
    }
    return rc;
}

int slack_find_stale_changes(struct chat *chat, uint64_t now_ms, struct buf *command)
{
    struct search search = {.chat = chat, .now_ms = now_ms};
    const int rc = chat_walk_records(chat, NULL, RECORD_PREFIX(slack_member_change_record),
                                     COMMAND_RECORDS_MAX, look_at_change, &search);
    return finish_search(&search, rc, command);
}
