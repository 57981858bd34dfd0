/* Commands of channels: all that happens to a channel but its messages. */
#include "chat/channels/apply_channels.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/admin_events/apply_events.h"
#include "chat/apply_base.h"
#include "chat/attention/apply_attention.h"
#include "chat/channel_names/apply_names.h"
#include "chat/channels/apply_member_list.h"
#include "chat/channels/apply_trim.h"
#include "chat/holds/apply_coverage.h"
#include "chat/hooks/apply_hooks.h"
#include "chat/make_private/apply_former_ids.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/apply_message.h"
#include "chat/retention/apply_retention.h"
#include "chat/slack/members.h"
#include "chat/trash/apply_trashed.h"

#include <stdio.h>
#include <string.h>

enum { CREATED_ID_BYTES_MAX = 64 };

static void hash_created(struct store_meta *working, const struct overlay_channel *channel)
{
    struct bytes id = channel_id(channel);
    struct bytes name = name_bytes(channel->name);
    apply_hash_numbers(working, channel->number, id.size, name.size, 0);
    apply_hash_bytes(working, id.data, id.size);
    apply_hash_bytes(working, name.data, name.size);
}

/* Hashes what newer commands change. Older nodes have none of it. */
static void hash_state(struct store_meta *working, const struct overlay_channel *channel)
{
    const struct store_channel_state *state = &channel->state;
    struct bytes name = name_bytes(channel->name);
    apply_hash_numbers(working, channel->number, state->trimmed_sequence, state->trimmed_bytes,
                       state->is_deleted);
    apply_hash_numbers(working, state->created_index, state->forgotten_sequence, state->mark_count,
                       name.size);
    /* A field of a later format is hashed only when set, so that older commands hash as before. */
    const struct store_retention *retention = &state->retention;
    apply_hash_numbers(working, retention->max_messages, retention->max_bytes,
                       retention->max_age_ms, retention->dedupe_window_ms);
    if (retention->expire_newest != 0) {
        apply_hash_numbers(working, retention->expire_newest, 0, 0, 0);
    }
    if (state->is_trashed) {
        apply_hash_numbers(working, 0, state->is_trashed, 0, 0);
    }
    if (state->kept_count != 0) {
        apply_hash_numbers(working, 0, 0, state->kept_count, state->kept_bytes);
    }
    apply_hash_bytes(working, name.data, name.size);
}

/* The result may be used after the channel has left memory. */
static void answer_channel(struct applier *applier, const struct overlay_channel *channel,
                           struct command_result *out)
{
    struct bytes id = conversation_plain_id(channel_id(channel));
    struct bytes name = name_bytes(channel->name);
    CHECK(id.size <= sizeof(applier->id));
    CHECK(name.size <= sizeof(applier->name));
    memcpy(applier->id, id.data, id.size);
    memcpy(applier->name, name.data, name.size);
    out->channel_id = (struct bytes){applier->id, id.size};
    out->name = (struct bytes){applier->name, name.size};
}

/* Puts a channel's new state into the overlay, and counts what it has fewer. */
static int change(struct chat *chat, struct overlay_channel *channel,
                  const struct store_channel_state *state, const struct bytes *name)
{
    struct applier *applier = &chat->applier;
    uint64_t gone = store_gone_sequence(state) - store_gone_sequence(&channel->state);
    bool was_deleted = channel->state.is_deleted;
    int rc = apply_reserve_touched(applier);
    if (rc == 0) {
        rc = overlay_change_channel(&chat->overlay, channel, state, name);
    }
    if (rc != 0) {
        return rc;
    }
    apply_touch(applier, channel);
    channel->is_archive_known = false;
    applier->working.message_count -= gone;
    applier->working.channel_count += was_deleted;
    applier->working.channel_count -= state->is_deleted;
    hash_state(&applier->working, channel);
    return 0;
}

static void answer_state(const struct channel_access *reached, struct command_result *out)
{
    const struct store_channel_state *state = &reached->channel->state;
    bool has_floor = reached->floor > state->trimmed_sequence + 1;
    out->channel = (struct command_channel){
        .last_sequence = state->last_sequence,
        .first_sequence = has_floor ? reached->floor : state->trimmed_sequence + 1,
        .stored_bytes =
            state->total_bytes - (has_floor ? reached->bytes_before : state->trimmed_bytes),
        .retention = state->retention,
    };
}

void apply_answer_channel(struct chat *chat, const struct channel_access *reached,
                          struct command_result *out)
{
    answer_channel(&chat->applier, reached->channel, out);
    answer_state(reached, out);
}

/* ---- CREATE_CHANNEL ---- */

/* Generates the id of a channel that was requested without one. Errors: those of the store. */
static int choose_id(struct chat *chat, uint64_t index, char id[CREATED_ID_BYTES_MAX])
{
    snprintf(id, CREATED_ID_BYTES_MAX, "channel-%llu", (unsigned long long)index);
    for (uint64_t number = 2;; number++) {
        struct overlay_channel *taken = NULL;
        int rc = apply_find_channel(chat, bytes_of_text(id), &taken);
        if (rc != 0) {
            return rc == ERR_NOT_FOUND ? 0 : rc;
        }
        snprintf(id, CREATED_ID_BYTES_MAX, "channel-%llu-%llu", (unsigned long long)index,
                 (unsigned long long)number);
    }
}

/* `channel` is NULL if it is new. */
static int approve_name(struct chat *chat, uint64_t life, const struct command *command,
                        struct bytes id, struct overlay_channel *channel)
{
    if (!command->is_by_admin) {
        return 0;
    }
    if (channel == NULL) {
        return names_approve(chat, life, id, command->name);
    }
    channel->pins++;
    const int rc = names_approve(chat, life, id, command->name);
    channel->pins--;
    return rc;
}

static int note_creator(struct chat *chat, uint64_t index, const struct command *command,
                        struct bytes id, struct overlay_channel *deleted)
{
    const int rc = approve_name(chat, index, command, id, deleted);
    return rc == 0 && command->sender_id.size > 0
               ? attention_note_creator(chat, index, id, deleted, command->sender_id)
               : rc;
}

/* A deleted channel that is created again goes on behind its last sequence. */
static int create_again(struct chat *chat, uint64_t index, const struct command *command,
                        struct overlay_channel *channel)
{
    const int rc = note_creator(chat, index, command, channel_id(channel), channel);
    if (rc != 0) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    state.is_deleted = false;
    state.created_index = index;
    state.retention = command->retention;
    if (command->resets_time) {
        state.last_timestamp_ms = command->timestamp_ms;
    }
    return change(chat, channel, &state, &command->name);
}

/* Programs keep cursors under a former id, and derive client ids from it and a sequence even after
 * the move. So the new channel goes on behind the private one's last sequence. */
static int create_at_former_id(struct chat *chat, uint64_t index, const struct command *command,
                               struct overlay_channel *tombstone, enum command_outcome *outcome)
{
    *outcome = COMMAND_CHANNEL_MOVED;
    if (chat->applier.working.command_format < COMMAND_RESTRICTIONS_FORMAT ||
        !claims_allow_former_id(claims_read(command))) {
        return 0;
    }
    struct private_id memory;
    struct overlay_channel *moved = NULL;
    tombstone->pins++;
    int rc = apply_find_channel(chat, conversation_mark_id(name_bytes(tombstone->name), &memory),
                                &moved);
    tombstone->pins--;
    const bool is_gone = rc == 0 ? moved->state.is_deleted : rc == ERR_NOT_FOUND; /* by a salvage */
    if (!is_gone) {
        return rc;
    }
    /* A tombstone has no messages, so this skips sequences without changing any count. */
    struct store_channel_state *state = &tombstone->state;
    const struct store_channel_state before = *state;
    state->last_sequence = rc == 0 ? moved->state.last_sequence : 0;
    state->trimmed_sequence = state->forgotten_sequence = state->last_sequence;
    rc = create_again(chat, index, command, tombstone);
    if (rc != 0) {
        *state = before;
    }
    *outcome = COMMAND_OK;
    return rc;
}

int apply_add_channel(struct chat *chat, uint64_t index, const struct command *command,
                      struct bytes id, struct overlay_channel **out)
{
    struct applier *applier = &chat->applier;
    const struct store_channel row = {.number = index,
                                      .id = id,
                                      .name = command->name,
                                      .state = {.retention = command->retention}};
    int rc = apply_reserve_touched(applier);
    if (rc == 0) {
        meter_count_channel(&chat->applier.meter, sizeof(row.state) + row.id.size + row.name.size);
        rc = overlay_create_channel(&chat->overlay, &row, out);
    }
    if (rc != 0) {
        return rc;
    }
    apply_touch(applier, *out);
    hash_created(&applier->working, *out);
    if (command->has_retention) {
        hash_state(&applier->working, *out);
    }
    applier->working.channel_count++;
    return 0;
}

void apply_take_back_channel(struct chat *chat, struct overlay_channel *channel)
{
    struct applier *applier = &chat->applier;
    CHECK(applier->touched[applier->touched_count - 1].channel == channel);
    applier->touched_count--;
    applier->working.channel_count--;
    overlay_take_back_channel(&chat->overlay, channel);
}

int apply_create_channel(struct chat *chat, uint64_t index, const struct command *command,
                         struct command_result *out)
{
    struct overlay_channel *channel = NULL;
    char chosen[CREATED_ID_BYTES_MAX];
    struct bytes id = command->channel_id;
    struct private_id memory;
    int rc = conversation_may_be_private(id)
                 ? apply_find_channel(chat, conversation_mark_id(id, &memory), &channel)
                 : ERR_NOT_FOUND;
    if (rc != ERR_NOT_FOUND) {
        out->outcome = COMMAND_FORBIDDEN;
        return rc;
    }
    if (id.size > 0) {
        rc = apply_find_channel(chat, id, &channel);
    } else {
        int chosen_rc = choose_id(chat, index, chosen);
        if (chosen_rc != 0) {
            return chosen_rc;
        }
        id = bytes_of_text(chosen);
    }
    if (rc == 0 && channel->state.is_trashed) {
        out->outcome = COMMAND_CHANNEL_IN_TRASH;
        return 0;
    }
    bool is_there = rc == 0 && !channel->state.is_deleted;
    if (rc == 0 && apply_is_tombstone(channel)) {
        rc = create_at_former_id(chat, index, command, channel, &out->outcome);
    } else if (rc == 0 && !is_there) {
        rc = create_again(chat, index, command, channel);
    } else if (rc == ERR_NOT_FOUND) {
        rc = note_creator(chat, index, command, id, NULL);
        rc = rc == 0 ? apply_add_channel(chat, index, command, id, &channel) : rc;
    }
    if (rc == 0 && out->outcome == COMMAND_OK) {
        answer_channel(&chat->applier, channel, out);
        out->created = !is_there;
    }
    return rc;
}

/* ---- the others ---- */

int apply_update_channel(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct channel_access reached;
    int rc = apply_find_access(chat, command->guard.subject, command,
                               command->has_retention ? CHANNEL_SET_RETENTION : CHANNEL_RENAME,
                               &reached, &out->outcome);
    struct overlay_channel *channel = reached.channel;
    if (channel == NULL) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    int64_t now_ms = apply_time_in(channel, command);
    if (command->has_retention) {
        /* What the old window has let go does not come back. */
        apply_note_time(&state, now_ms);
        state.retention = command->retention;
        channel->pins++;
        rc = events_note_retention(chat, command, &channel->state.retention);
        if (rc == 0) {
            rc = apply_trim(chat, channel, &state, now_ms);
        }
        channel->pins--;
    }
    if (rc == 0 && command->name.size > 0) {
        rc = approve_name(chat, apply_life_of(channel), command, channel_id(channel), channel);
    }
    if (rc == 0 && command->name.size > 0 &&
        !bytes_equal(command->name, name_bytes(channel->name))) {
        rc = slack_note_channel(chat, channel, SLACK_CHANGE_RENAMED);
    }
    struct buf *conversation = &chat->applier.result;
    buf_reset(conversation);
    if (rc == 0 && atomic_load(&chat->has_conversations)) {
        const struct record_key key = RECORD_KEY(conversation_record, apply_life_of(channel));
        channel->pins++;
        rc = apply_get_record(chat, record_key_bytes(&key), conversation);
        channel->pins--;
    }
    if (rc == 0) {
        rc = change(chat, channel, &state, command->name.size > 0 ? &command->name : NULL);
    }
    if (rc == 0) {
        apply_answer_channel(chat, &reached, out);
        out->items = buf_bytes(conversation);
    }
    return rc;
}

int apply_purge_channel(struct chat *chat, const struct command *command,
                        struct command_result *out)
{
    struct channel_access reached;
    int rc = apply_find_access(chat, command->guard.subject, command, CHANNEL_PURGE, &reached,
                               &out->outcome);
    struct overlay_channel *channel = reached.channel;
    if (channel == NULL) {
        return rc;
    }
    rc = holds_refuse(chat, channel, &out->outcome);
    if (out->outcome != COMMAND_OK) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    channel->pins++;
    rc = apply_purge(chat, channel, &state, command->sequence);
    channel->pins--;
    if (rc == 0 && state.trimmed_sequence != channel->state.trimmed_sequence) {
        rc = change(chat, channel, &state, NULL);
    } else if (rc == 0) {
        apply_withdraw_admin_event(chat, command);
    }
    if (rc == 0) {
        answer_state(&reached, out);
    }
    return rc;
}

int apply_touch_channel(struct chat *chat, struct overlay_channel *channel)
{
    const struct store_channel_state state = channel->state;
    return change(chat, channel, &state, NULL);
}

int apply_set_trashed(struct chat *chat, struct overlay_channel *channel, bool is_trashed)
{
    struct store_channel_state state = channel->state;
    state.is_trashed = is_trashed;
    return change(chat, channel, &state, NULL);
}

int apply_remove_channel(struct chat *chat, struct overlay_channel *channel)
{
    const struct store_channel_state *old = &channel->state;
    const struct store_channel_state state = {
        .last_sequence = old->last_sequence,
        .last_timestamp_ms = old->last_timestamp_ms,
        .trimmed_sequence = old->last_sequence,
        .total_bytes = old->total_bytes,
        .trimmed_bytes = old->total_bytes,
        .history_hash = old->history_hash,
        .created_index = old->created_index,
        .forgotten_sequence = old->last_sequence,
        .is_deleted = true,
    };
    const struct bytes no_name = {0};
    int rc = apply_forget_conversation(chat, channel);
    if (rc == 0) {
        rc = apply_forget_hooks(chat, channel);
    }
    if (rc == 0) {
        rc = apply_forget_trashed(chat, channel);
    }
    if (rc == 0) {
        rc = names_forget_channel(chat, channel);
    }
    if (rc == 0) {
        rc = apply_note_end(chat, channel);
    }
    return rc == 0 ? change(chat, channel, &state, &no_name) : rc;
}

int apply_delete_channel(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct channel_access reached;
    int rc = apply_find_access(chat, command->guard.subject, command, CHANNEL_DELETE, &reached,
                               &out->outcome);
    if (reached.channel == NULL) {
        return rc;
    }
    if (command->is_from_trash && !reached.channel->state.is_trashed) {
        out->outcome = COMMAND_CHANNEL_NOT_FOUND;
        return 0;
    }
    rc = holds_refuse(chat, reached.channel, &out->outcome);
    if (out->outcome != COMMAND_OK) {
        return rc;
    }
    if (!reached.channel->state.is_trashed) {
        rc = slack_note_channel(chat, reached.channel, SLACK_CHANGE_DELETED);
    }
    return rc == 0 ? apply_remove_channel(chat, reached.channel) : rc;
}

int apply_trim_channels(struct chat *chat, const struct command *command)
{
    struct bytes ids = command->channel_ids;
    struct bytes id;
    while (command_trim_next(&ids, &id)) {
        struct overlay_channel *channel;
        int rc = apply_find_kept_channel(chat, id, &channel);
        if (rc == ERR_NOT_FOUND) {
            continue;
        }
        if (rc != 0) {
            return rc;
        }
        struct store_channel_state state = channel->state;
        channel->pins++;
        rc = apply_trim(chat, channel, &state, apply_time_in(channel, command));
        rc = rc == 0 ? retention_trim(chat, channel, &state, command->timestamp_ms) : rc;
        rc = rc == 0 ? apply_release_kept(chat, channel, &state) : rc;
        channel->pins--;
        if (rc == 0) {
            /* Also if nothing went: after an error in the middle the command is applied again, and
             * must then hash the same. */
            rc = change(chat, channel, &state, NULL);
        }
        if (rc != 0) {
            return rc;
        }
    }
    const int rc = retention_settle(chat, command->timestamp_ms);
    return rc == 0 ? apply_drop_records(chat, command->record_keys) : rc;
}
