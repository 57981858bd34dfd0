/* Commands of channels: all that happens to a channel but its messages. */
#include "chat/apply_channels.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/apply_base.h"
#include "chat/apply_kinds.h"
#include "chat/apply_trim.h"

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
    apply_hash_bytes(working, name.data, name.size);
}

/* The result may be used after the channel has left memory. */
static void answer_channel(struct applier *applier, const struct overlay_channel *channel,
                           bool created, struct command_result *out)
{
    struct bytes id = channel_id(channel);
    struct bytes name = name_bytes(channel->name);
    CHECK(id.size <= sizeof(applier->id));
    CHECK(name.size <= sizeof(applier->name));
    memcpy(applier->id, id.data, id.size);
    memcpy(applier->name, name.data, name.size);
    out->created = created;
    out->channel_id = (struct bytes){applier->id, id.size};
    out->name = (struct bytes){applier->name, name.size};
}

/* Puts a channel's new state into the overlay, and counts what it has fewer. */
static int change(struct chat *chat, struct overlay_channel *channel,
                  const struct store_channel_state *state, const struct bytes *name)
{
    struct applier *applier = &chat->applier;
    uint64_t trimmed = state->trimmed_sequence - channel->state.trimmed_sequence;
    bool was_deleted = channel->state.is_deleted;
    int rc = apply_reserve_touched(applier);
    if (rc == 0) {
        rc = overlay_change_channel(&chat->overlay, channel, state, name);
    }
    if (rc != 0) {
        return rc;
    }
    apply_touch(applier, channel);
    applier->working.message_count -= trimmed;
    applier->working.channel_count += was_deleted;
    applier->working.channel_count -= state->is_deleted;
    hash_state(&applier->working, channel);
    return 0;
}

/* A clock that went back does not take a channel back in time. */
static int64_t time_of(const struct overlay_channel *channel, const struct command *command)
{
    return command->timestamp_ms > channel->state.last_timestamp_ms
               ? command->timestamp_ms
               : channel->state.last_timestamp_ms;
}

static void answer_state(const struct overlay_channel *channel, struct command_result *out)
{
    const struct store_channel_state *state = &channel->state;
    out->channel = (struct command_channel){
        .last_sequence = state->last_sequence,
        .first_sequence = state->trimmed_sequence + 1,
        .stored_bytes = state->total_bytes - state->trimmed_bytes,
        .retention = state->retention,
    };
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

/* A deleted channel that is created again goes on behind its last sequence. */
static int create_again(struct chat *chat, uint64_t index, const struct command *command,
                        struct overlay_channel *channel)
{
    struct store_channel_state state = channel->state;
    state.is_deleted = false;
    state.created_index = index;
    state.retention = command->retention;
    if (command->resets_time) {
        state.last_timestamp_ms = command->timestamp_ms;
    }
    return change(chat, channel, &state, &command->name);
}

static int create_new(struct chat *chat, uint64_t index, const struct command *command,
                      struct bytes id, struct overlay_channel **out)
{
    struct applier *applier = &chat->applier;
    const struct store_channel row = {.number = index,
                                      .id = id,
                                      .name = command->name,
                                      .state = {.retention = command->retention}};
    int rc = apply_reserve_touched(applier);
    if (rc == 0) {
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

int apply_create_channel(struct chat *chat, uint64_t index, const struct command *command,
                         struct command_result *out)
{
    struct overlay_channel *channel = NULL;
    char chosen[CREATED_ID_BYTES_MAX];
    struct bytes id = command->channel_id;
    int rc = ERR_NOT_FOUND;
    if (id.size > 0) {
        rc = apply_find_channel(chat, id, &channel);
    } else {
        int chosen_rc = choose_id(chat, index, chosen);
        if (chosen_rc != 0) {
            return chosen_rc;
        }
        id = bytes_of_text(chosen);
    }
    bool is_there = rc == 0 && !channel->state.is_deleted;
    if (rc == 0 && !is_there) {
        rc = create_again(chat, index, command, channel);
    } else if (rc == ERR_NOT_FOUND) {
        rc = create_new(chat, index, command, id, &channel);
    }
    if (rc == 0) {
        answer_channel(&chat->applier, channel, !is_there, out);
    }
    return rc;
}

/* ---- the others ---- */

/* Finds the command's channel. Sets `out`, and NULL with the outcome if there is none. */
static int find_target(struct chat *chat, const struct command *command,
                       struct command_result *result, struct overlay_channel **out)
{
    int rc = apply_find_live_channel(chat, command->channel_id, out);
    if (rc == ERR_NOT_FOUND) {
        result->outcome = COMMAND_CHANNEL_NOT_FOUND;
        *out = NULL;
        return 0;
    }
    return rc;
}

int apply_update_channel(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct overlay_channel *channel;
    int rc = find_target(chat, command, out, &channel);
    if (rc != 0 || channel == NULL) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    int64_t now_ms = time_of(channel, command);
    if (command->has_retention) {
        /* What the old window has let go does not come back. */
        apply_note_time(&state, now_ms);
        state.retention = command->retention;
        channel->pins++;
        rc = apply_trim(chat, channel, &state, now_ms);
        channel->pins--;
    }
    if (rc == 0) {
        rc = change(chat, channel, &state, command->name.size > 0 ? &command->name : NULL);
    }
    if (rc == 0) {
        answer_channel(&chat->applier, channel, false, out);
        answer_state(channel, out);
    }
    return rc;
}

int apply_purge_channel(struct chat *chat, const struct command *command,
                        struct command_result *out)
{
    struct overlay_channel *channel;
    int rc = find_target(chat, command, out, &channel);
    if (rc != 0 || channel == NULL) {
        return rc;
    }
    struct store_channel_state state = channel->state;
    channel->pins++;
    rc = apply_purge(chat, channel, &state, command->sequence);
    channel->pins--;
    if (rc == 0 && state.trimmed_sequence != channel->state.trimmed_sequence) {
        rc = change(chat, channel, &state, NULL);
    }
    if (rc == 0) {
        answer_state(channel, out);
    }
    return rc;
}

int apply_delete_channel(struct chat *chat, const struct command *command,
                         struct command_result *out)
{
    struct overlay_channel *channel;
    int rc = find_target(chat, command, out, &channel);
    if (rc != 0 || channel == NULL) {
        return rc;
    }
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
    rc = apply_note_end(chat, channel);
    return rc == 0 ? change(chat, channel, &state, &no_name) : rc;
}

int apply_trim_channels(struct chat *chat, const struct command *command)
{
    struct bytes ids = command->channel_ids;
    struct bytes id;
    while (command_trim_next(&ids, &id)) {
        struct overlay_channel *channel;
        int rc = apply_find_live_channel(chat, id, &channel);
        if (rc == ERR_NOT_FOUND) {
            continue;
        }
        if (rc != 0) {
            return rc;
        }
        struct store_channel_state state = channel->state;
        channel->pins++;
        rc = apply_trim(chat, channel, &state, time_of(channel, command));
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
    return apply_drop_records(chat, command->record_keys);
}
