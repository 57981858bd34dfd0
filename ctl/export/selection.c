/* Applies the flags to the backup's channels. */
#include "export/selection.h"

#include "base/array.h"
#include "base/check.h"
#include "base/progress.h"
#include "chat/channels/conversation.h"
#include "chat/holds/hold_queries.h"
#include "chat/messages/records.h"

struct selector {
    struct export_source *source;
    struct buf named_lives;
    struct hold_scope *hold;    /* NULL: none */
    struct participants people; /* of -user */
    /* Without logins, or with tokens from elsewhere, people write without an account. These are the
     * ids of -user that have none, and no conversation so far. */
    const char *unknown_ids[PARTICIPANTS_MAX];
    size_t unknown_count;
    struct participants one; /* scratch memory */
};

/* Returns the life of a channel that -channel names, or 0 after a failure. An id from before the
 * channel was made private finds it too: its tombstone is named by the new one. */
static uint64_t find_named(struct export_source *source, const char *wanted)
{
    const struct store_ops *ops = source->store->ops;
    struct bytes id = bytes_of_text(wanted);
    struct store_channel channel;
    if (id.size <= STORE_ID_BYTES_MAX && bytes_is_utf8(id) &&
        export_source_ok(source, ops->get_channel(source->read, id, &channel))) {
        if (!channel.state.is_deleted) {
            return channel_life(channel.number, channel.state.created_index);
        }
        id = channel.name.size > 0 ? channel.name : id;
    }
    struct private_id memory;
    if (!conversation_may_be_private(id) ||
        !export_source_ok(
            source, ops->get_channel(source->read, conversation_mark_id(id, &memory), &channel)) ||
        channel.state.is_deleted) {
        export_source_fail(source, "the backup has no channel with the id %s", wanted);
        return 0;
    }
    if (!source->selection.has_private) {
        export_source_fail(source, "%s is a private conversation: add -private to export it",
                           wanted);
        return 0;
    }
    return channel_life(channel.number, channel.state.created_index);
}

static bool has_life(const struct buf *lives, uint64_t life)
{
    for (size_t at = 0; at < lives->size; at += sizeof(life)) {
        if (load_u64(lives->data + at) == life) {
            return true;
        }
    }
    return false;
}

static bool takes_part(struct export_source *source, struct participants *people,
                       const struct channel_info *channel)
{
    bool is_found = false;
    export_source_check_stop(source);
    return !source->has_failed &&
           export_source_ok(source,
                            participation_check(source->chat, people, channel, &is_found)) &&
           is_found;
}

static void find_unknown_people(struct selector *selector, const struct channel_info *channel)
{
    for (size_t i = selector->unknown_count; i > 0; i--) {
        selector->one.entry_count = 0;
        (void)participants_add(&selector->one, bytes_of_text(selector->unknown_ids[i - 1]));
        if (takes_part(selector->source, &selector->one, channel)) {
            selector->unknown_ids[i - 1] = selector->unknown_ids[--selector->unknown_count];
        }
    }
}

/* An incomplete hold covers every conversation for the time being. An export of them all would
 * disclose too much, so it applies the rule by which the hold searches. */
static bool is_covered(struct selector *selector, const struct channel_info *channel)
{
    struct export_source *source = selector->source;
    struct hold_scope *hold = selector->hold;
    struct hold_coverage coverage = {0};
    (void)export_source_ok(
        source, hold_scope_check(source->chat, hold, channel_info_life(channel), &coverage));
    return coverage.is_covered ||
           (!hold->is_complete && takes_part(source, &hold->people, channel));
}

static bool is_of_people(struct selector *selector, struct bytes stored_id)
{
    struct export_source *source = selector->source;
    struct channel_info channel;
    if (selector->hold == NULL && source->selection.user_count == 0) {
        return true;
    }
    const int rc = chat_find_kept_channel(source->chat, stored_id, &channel);
    if (!export_source_ok(source, rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc)) {
        return false;
    }
    if (selector->hold != NULL) {
        return is_covered(selector, &channel);
    }
    const bool is_theirs = takes_part(source, &selector->people, &channel);
    if (is_theirs) {
        find_unknown_people(selector, &channel);
    }
    return is_theirs;
}

static void describe(struct export_source *source, struct export_conversation *conversation)
{
    struct conversation record = {0};
    const struct bytes value =
        export_source_get(source, RECORD_KEY(conversation_record, conversation->life));
    (void)export_source_ok(source, RECORD_DECODE(conversation_record, value, &record));
    const char *owner = json_string_value(backup_names_find_user(&source->digests, record.owner));
    if (owner != NULL) {
        conversation->creator = export_source_find_person(source, bytes_of_text(owner));
    }
    if ((record.flags & CONVERSATION_IS_DIRECT) != 0) {
        conversation->kind = EXPORT_DIRECT;
    }
    conversation->is_archived = (record.flags & CONVERSATION_IS_ARCHIVED) != 0;
    conversation->topic = export_keep_text(source, record.topic);
    conversation->metadata = arena_copy(&source->arena, record.metadata);
    export_make_key(source, (struct bytes){&conversation->life, sizeof(conversation->life)},
                    conversation->key);
}

static void add(struct export_source *source, const struct export_conversation *conversation)
{
    const struct export_selection *selection = &source->selection;
    if (source->has_failed) {
        return;
    }
    if (conversation->is_trashed && !selection->has_deleted && selection->channel_count == 0) {
        export_source_omit(source, OMITTED_TRASHED_CHANNELS, "%s", conversation->id);
        return;
    }
    const size_t place = source->conversation_count;
    const bool has_memory =
        ARRAY_RESERVE(&source->conversations, place, &source->conversation_capacity) == 0 &&
        json_object_set_new_nocheck(source->conversation_places, conversation->id,
                                    json_integer((json_int_t)place)) == 0;
    if (export_source_has_memory(source, has_memory)) {
        source->conversations[source->conversation_count++] = *conversation;
        describe(source, &source->conversations[place]);
    }
}

static void consider(struct selector *selector, const struct store_channel *channel)
{
    struct export_source *source = selector->source;
    const struct buf *named_lives = &selector->named_lives;
    struct export_conversation conversation = {
        .kind = conversation_is_marked(channel->id) ? EXPORT_PRIVATE : EXPORT_PUBLIC,
        .number = channel->number,
        .life = channel_life(channel->number, channel->state.created_index),
        .trimmed_sequence = channel->state.trimmed_sequence,
        .gone_sequence = source->selection.has_deleted ? store_gone_sequence(&channel->state)
                                                       : channel->state.trimmed_sequence,
        .last_sequence = channel->state.last_sequence,
        .first_ms = channel->state.first_timestamp_ms,
        .is_trashed = channel->state.is_trashed,
    };
    if ((conversation.kind != EXPORT_PUBLIC && !source->selection.has_private) ||
        (named_lives->size > 0 && !has_life(named_lives, conversation.life)) ||
        !is_of_people(selector, channel->id)) {
        return;
    }
    conversation.id = export_keep_text(source, conversation_plain_id(channel->id));
    conversation.name = export_keep_text(source, channel->name);
    add(source, &conversation);
}

static struct hold_scope *read_hold(struct export_source *source)
{
    const struct bytes id = bytes_of_text(source->selection.hold_id);
    struct hold_scope *hold = NULL;
    const int rc = id.size <= ACCOUNT_ID_BYTES_MAX ? hold_scope_create(source->chat, id, &hold)
                                                   : ERR_NOT_FOUND;
    if (!export_source_ok(source, rc)) {
        export_source_fail(source, "the backup has no hold with the id %s",
                           source->selection.hold_id);
    }
    return hold;
}

/* Before the upgrade is finalized, no hold searches. */
bool export_is_hold_searching(struct export_source *source)
{
    struct hold_scope *hold = source->selection.hold_id != NULL ? read_hold(source) : NULL;
    const bool is_searching = hold != NULL && !hold->is_complete &&
                              chat_command_format(source->chat) >= COMMAND_EVIDENCE_FORMAT;
    hold_scope_destroy(hold);
    return is_searching;
}

static void read_flags(struct selector *selector)
{
    struct export_source *source = selector->source;
    const struct export_selection *selection = &source->selection;
    for (size_t i = 0; i < selection->channel_count; i++) {
        buf_append_u64(&selector->named_lives, find_named(source, selection->channel_ids[i]));
    }
    (void)export_source_has_memory(source, !buf_failed(&selector->named_lives));
    CHECK(selection->user_count <= PARTICIPANTS_MAX);
    for (size_t i = 0; i < selection->user_count; i++) {
        const struct bytes id = bytes_of_text(selection->user_ids[i]);
        (void)participants_add(&selector->people, id);
        if (export_source_find_person(source, id) == NULL) {
            selector->unknown_ids[selector->unknown_count++] = selection->user_ids[i];
        }
    }
    if (selection->hold_id != NULL) {
        selector->hold = read_hold(source);
        source->is_hold_incomplete = selector->hold != NULL && !selector->hold->is_complete;
    }
}

void export_select(struct export_source *source)
{
    struct selector *selector = calloc(1, sizeof(*selector));
    if (selector == NULL) {
        (void)export_source_has_memory(source, false);
        return;
    }
    selector->source = source;
    read_flags(selector);
    SCOPED(buf) last = {};
    struct progress progress;
    struct store_channel channel;
    progress_begin_count(&progress, "selecting", source->backup.info.channel_count);
    while (export_source_has_memory(source, !buf_failed(&last)) &&
           export_source_ok(source, source->store->ops->seek_channel(source->read, buf_bytes(&last),
                                                                     last.size > 0, &channel))) {
        buf_reset(&last);
        buf_append(&last, channel.id.data, channel.id.size);
        consider(selector, &channel);
        progress_advance(&progress, 1);
    }
    progress_end(&progress);
    if (selector->unknown_count > 0) {
        export_source_fail(source, "%s has no account, and none of these conversations is theirs",
                           selector->unknown_ids[0]);
    }
    buf_finish(&selector->named_lives);
    hold_scope_destroy(selector->hold);
    free(selector);
}
