/* Creates and removes hooks, checks their posts, and moves their positions. */
#include "chat/hooks/apply_hooks.h"

#include "base/errors.h"
#include "chat/accounts/apply_holdings.h"
#include "chat/attention/apply_attention.h"
#include "chat/channels/apply_access.h"
#include "chat/hooks/global_hook.h"
#include "chat/messages/send.h"

#include <string.h>

/* ---- records ---- */

static bool get_hook(struct record_access *records, const uint8_t *id, struct hook *out)
{
    return RECORDS_FIND(records, out, hook_record, id);
}

static struct hook_counts get_counts(struct record_access *records)
{
    struct hook_counts counts;
    RECORDS_GET(records, &counts, hook_counts_record);
    return counts;
}

static void note_change(struct chat *chat)
{
    atomic_store(&chat->hooks_index, chat->applier.working.applied_index + 1);
}

void records_note_new_owner(struct record_access *records, uint64_t life)
{
    if (records_get(records, RECORD_KEY(hook_list_record, life)).size > 0) {
        note_change(records->chat);
    }
}

static void put_counts(struct record_access *records, const struct hook_counts *counts)
{
    RECORDS_PUT(records, counts, hook_counts_record);
    atomic_store(&records->chat->has_hooks, true);
    note_change(records->chat);
}

static void put_position(struct record_access *records, const uint8_t *id,
                         const struct hook_position *position)
{
    RECORDS_PUT(records, position, hook_position_record, id);
}

static struct share share_of(const struct hook *hook)
{
    struct share share = {.kind = hook->kind == HOOK_INCOMING ? SHARE_INCOMING_HOOKS
                                                              : SHARE_OUTGOING_HOOKS};
    account_subject_key(hook->creator, share.holder);
    return share;
}

static void put_holding(struct record_access *records, const uint8_t *id, const struct hook *hook,
                        bool is_held)
{
    static const uint64_t no_bytes = 0;
    const struct share share = share_of(hook);
    records_count_item(records, &share, id, is_held ? &no_bytes : NULL);
}

void records_count_hook(struct record_access *records, const uint8_t *id)
{
    struct hook hook;
    if (get_hook(records, id, &hook)) {
        put_holding(records, id, &hook, true);
    }
}

/* Adds the id to its channel's list, or takes it off. */
static void relist(struct record_access *records, uint64_t life, const uint8_t *id, bool is_added)
{
    const struct bytes list = records_get(records, RECORD_KEY(hook_list_record, life));
    const uint8_t *ids = list.data;
    struct buf value = {0};
    for (size_t at = 0; at + HOOK_ID_BYTES <= list.size; at += HOOK_ID_BYTES) {
        int order = memcmp(id, ids + at, HOOK_ID_BYTES);
        if (is_added && order < 0) {
            buf_append(&value, id, HOOK_ID_BYTES);
            is_added = false;
        }
        buf_append(&value, ids + at, order != 0 ? HOOK_ID_BYTES : 0);
    }
    buf_append(&value, id, is_added ? HOOK_ID_BYTES : 0);
    records_put_buf(records, RECORD_KEY(hook_list_record, life), &value);
}

/* Leaves the channel's list and the record of the counts to the caller. */
static void drop(struct record_access *records, const uint8_t *id, const struct hook *hook,
                 struct hook_counts *counts)
{
    bool is_incoming = hook->kind == HOOK_INCOMING;
    records_put(records, RECORD_KEY(hook_record, id), (struct bytes){0});
    records_put(records,
                is_incoming ? RECORD_KEY(hook_secret_record, hook->secret.data)
                            : RECORD_KEY(hook_position_record, id),
                (struct bytes){0});
    put_holding(records, id, hook, false);
    counts->all--;
    counts->outgoing -= !is_incoming;
}

static void remove_hook(struct record_access *records, const uint8_t *id, const struct hook *hook)
{
    struct hook_counts counts = get_counts(records);
    drop(records, id, hook, &counts);
    relist(records, hook->life, id, false);
    if (hook_is_global(hook)) {
        RECORDS_PUT(records, &(struct global_sweep){}, global_sweep_record);
    }
    put_counts(records, &counts);
}

void records_remove_hook_of(struct record_access *records, const uint8_t *id, struct bytes creator)
{
    struct hook hook;
    if (get_hook(records, id, &hook) && bytes_equal(hook.creator, creator)) {
        remove_hook(records, id, &hook);
    }
}

/* ---- operations ---- */

/* Stores a hook that its creator does not hold yet. False: their share is full. */
static bool put_hook(struct record_access *records, const uint8_t *id, const struct hook *hook,
                     uint64_t share_max)
{
    const struct share share = share_of(hook);
    if (share_max != 0 && records_get_holding(records, &share).count >= share_max) {
        return false;
    }
    put_holding(records, id, hook, true);
    RECORDS_PUT(records, hook, hook_record, id);
    return true;
}

enum command_outcome records_add_hook(struct record_access *records, const uint8_t *id,
                                      const struct hook *hook, uint64_t sequence,
                                      uint64_t share_max)
{
    struct hook_counts counts = get_counts(records);
    counts.all++;
    counts.outgoing += hook->kind != HOOK_INCOMING;
    const size_t listed_count =
        records_get(records, RECORD_KEY(hook_list_record, hook->life)).size / HOOK_ID_BYTES;
    if (counts.all > HOOKS_MAX || counts.outgoing > HOOKS_OUTGOING_MAX ||
        listed_count >= (hook_is_global(hook) ? GLOBAL_HOOKS_MAX : HOOKS_OF_CHANNEL_MAX) ||
        !put_hook(records, id, hook, share_max)) {
        return COMMAND_TOO_MANY_HOOKS;
    }
    if (hook->kind == HOOK_INCOMING) {
        records_put(records, RECORD_KEY(hook_secret_record, hook->secret.data),
                    (struct bytes){id, HOOK_ID_BYTES});
    } else {
        put_position(records, id, &(struct hook_position){.sequence = sequence});
    }
    relist(records, hook->life, id, true);
    put_counts(records, &counts);
    return COMMAND_OK;
}

enum command_outcome records_adopt_hook(struct record_access *records, const uint8_t *id,
                                        const struct hook *hook, struct hook adopted,
                                        uint64_t share_max)
{
    adopted.name = hook->name;
    adopted.secret = hook->secret;
    adopted.channel_id = hook->channel_id;
    adopted.life = hook->life;
    adopted.created_ms = hook->created_ms;
    put_holding(records, id, hook, false);
    note_change(records->chat);
    return put_hook(records, id, &adopted, share_max) ? COMMAND_OK : COMMAND_TOO_MANY_HOOKS;
}

/* A COMMAND_HOOK has none of a global hook's fields. */
static bool decode_hook(const struct hook_change *change, struct hook *out)
{
    return RECORD_DECODE(hook_record, change->data, out) == 0 && out->created_ms == 0 &&
           out->creator_since_ms == 0;
}

static enum command_outcome create(struct record_access *records, const struct hook_change *change,
                                   const struct overlay_channel *channel, uint64_t share_max)
{
    const uint8_t *id = change->id.data;
    struct hook hook;
    if (get_hook(records, id, &hook)) {
        return COMMAND_OK; /* a repetition */
    }
    if (!decode_hook(change, &hook)) {
        return COMMAND_REFUSED;
    }
    hook.channel_id = channel_id(channel);
    hook.life = apply_life_of(channel);
    return records_add_hook(records, id, &hook, channel->state.last_sequence, share_max);
}

/* Only dispatch knows whether a hook is paused. Of two who adopt it at once, the second fails. */
static enum command_outcome adopt(struct record_access *records, const struct command *command,
                                  const struct hook_change *change, const struct hook *hook)
{
    struct hook adopted;
    if (!decode_hook(change, &adopted) || adopted.kind != hook->kind) {
        return COMMAND_REFUSED;
    }
    if (!bytes_equal(hook->creator, command->payload)) {
        return bytes_equal(hook->creator, adopted.creator) ? COMMAND_OK : COMMAND_HOOK_NOT_PAUSED;
    }
    return records_adopt_hook(records, change->id.data, hook, adopted, command->share);
}

static void make_post(const struct command *command, const struct hook_change *change,
                      const struct hook *hook, struct hook_post *post)
{
    const size_t prefix = sizeof(HOOK_AUTHOR_PREFIX) - 1;
    memcpy(post->author, HOOK_AUTHOR_PREFIX, prefix);
    memcpy(post->author + prefix, hook->name.data, hook->name.size);
    post->message = (struct command){
        .kind = COMMAND_SEND_MESSAGE,
        .timestamp_ms = command->timestamp_ms,
        .channel_id = command->channel_id,
        .author_id = {post->author, prefix + hook->name.size},
        .client_message_id = change->data,
        .payload = command->payload,
        .mentions = command->mentions,
        .is_id_of_author = true,
        .is_from_hook = true,
    };
}

static enum command_outcome change_in(struct record_access *records, const struct command *command,
                                      const struct hook_change *change,
                                      struct overlay_channel *channel, struct hook_post *post)
{
    struct hook hook;
    enum command_outcome outcome = COMMAND_OK;
    if (change->operation == HOOK_CREATE || change->operation == HOOK_ADOPT) {
        records_fail(records, apply_refuse_archived(records->chat, channel, &outcome));
    }
    if (outcome != COMMAND_OK) {
        return outcome;
    }
    if (change->operation == HOOK_CREATE) {
        return create(records, change, channel, command->share);
    }
    if (!get_hook(records, change->id.data, &hook) || hook.life != apply_life_of(channel) ||
        (change->operation == HOOK_POST && hook.kind != HOOK_INCOMING)) {
        return COMMAND_HOOK_NOT_FOUND;
    }
    if (change->operation == HOOK_DELETE) {
        remove_hook(records, change->id.data, &hook);
        return COMMAND_OK;
    }
    if (change->operation == HOOK_ADOPT) {
        return adopt(records, command, change, &hook);
    }
    make_post(command, change, &hook, post);
    if (command_check_message(&post->message, COMMAND_PAYLOAD_BYTES_MAX) != COMMAND_FINE) {
        return COMMAND_REFUSED;
    }
    post->channel = channel;
    return COMMAND_OK;
}

/* ---- the leader's reports ---- */

static void take_report(struct record_access *records, const struct hook_report *report)
{
    struct hook_position position;
    struct hook hook;
    if (!RECORDS_FIND(records, &position, hook_position_record, report->id)) {
        return;
    }
    if (report->is_ended && get_hook(records, report->id, &hook)) {
        remove_hook(records, report->id, &hook);
    } else if (records->rc == 0 && report->position.sequence >= position.sequence) {
        put_position(records, report->id, &report->position);
    }
}

enum command_outcome records_take_hook_reports(struct record_access *records, struct bytes list)
{
    struct hook_report report;
    for (size_t i = 0; i < HOOKS_OUTGOING_MAX && hook_reports_next(&list, &report); i++) {
        take_report(records, &report);
    }
    return list.size == 0 ? COMMAND_OK : COMMAND_REFUSED;
}

int apply_hook(struct chat *chat, const struct command *command, struct hook_post *post,
               enum command_outcome *outcome)
{
    struct record_access records = {.chat = chat};
    struct hook_change change;
    struct channel_access access = {0};
    post->channel = NULL;
    if (hook_change_decode(command->value, &change) != 0 ||
        (change.operation == HOOK_ADOPT && !command->minds_leavers)) {
        *outcome = COMMAND_REFUSED;
    } else if (change.operation == HOOK_PROGRESS) {
        *outcome = records_take_hook_reports(&records, command->payload);
    } else {
        const enum channel_action action =
            change.operation == HOOK_DELETE ? CHANNEL_DELETE_HOOK : CHANNEL_MANAGE_HOOKS;
        records.rc =
            apply_find_access(chat, command->guard.subject, command, action, &access, outcome);
    }
    if (access.channel != NULL) {
        access.channel->pins++;
        *outcome = change_in(&records, command, &change, access.channel, post);
        access.channel->pins--;
    }
    return records_finish(&records);
}

int apply_forget_hooks(struct chat *chat, struct overlay_channel *channel)
{
    if (!atomic_load(&chat->has_hooks)) {
        return 0;
    }
    struct record_access records = {.chat = chat};
    const struct record_key key = RECORD_KEY(hook_list_record, apply_life_of(channel));
    channel->pins++;
    const struct bytes list = records_get(&records, key);
    struct hook_counts counts = get_counts(&records);
    for (size_t at = 0; at + HOOK_ID_BYTES <= list.size; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)list.data + at;
        struct hook hook;
        if (get_hook(&records, id, &hook)) {
            drop(&records, id, &hook, &counts);
        }
    }
    if (list.size > 0) {
        records_put(&records, key, (struct bytes){0});
        put_counts(&records, &counts);
    }
    channel->pins--;
    return records_finish(&records);
}

static bool is_of_member(struct record_access *records, const struct hook *hook)
{
    const struct share share = share_of(hook);
    struct channel_member member;
    return hook->creator.size > 0 && records_get_member(records, hook->life, share.holder, &member);
}

void records_move_hooks(struct record_access *records, const struct hook *heir)
{
    const struct record_key key = RECORD_KEY(hook_list_record, heir->life);
    const struct bytes list = records_get(records, key);
    if (list.size == 0) {
        return;
    }
    struct hook_counts counts = get_counts(records);
    struct buf kept = {0};
    for (size_t at = 0; at + HOOK_ID_BYTES <= list.size; at += HOOK_ID_BYTES) {
        const uint8_t *id = (const uint8_t *)list.data + at;
        struct hook hook;
        if (!get_hook(records, id, &hook)) {
            continue;
        }
        if (hook.kind != HOOK_INCOMING || !is_of_member(records, &hook)) {
            drop(records, id, &hook, &counts);
            continue;
        }
        struct hook adopted = *heir;
        adopted.kind = hook.kind;
        adopted.name = hook.name;
        adopted.secret = hook.secret;
        put_holding(records, id, &hook, false);
        (void)put_hook(records, id, &adopted, 0);
        buf_append(&kept, id, HOOK_ID_BYTES);
    }
    records_put_buf(records, key, &kept);
    put_counts(records, &counts);
}
