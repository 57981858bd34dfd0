/* What messages change beside their own rows. */
#include "chat/messages/apply_kinds.h"

#include "base/check.h"
#include "base/errors.h"
#include "chat/attention/apply_attention.h"
#include "chat/channels/apply_access.h"
#include "chat/holds/apply_preserve.h"
#include "chat/messages/records.h"
#include "chat/slack/apply_slack.h"
#include "chat/streams/apply_log.h"

#include <stdlib.h>
#include <string.h>

/* ---- records ---- */

static int get_record(struct chat *chat, const struct record_key *key, struct buf *out)
{
    return apply_get_record(chat, record_key_bytes(key), out);
}

static int change_record(struct chat *chat, const struct record_key *key, struct bytes value)
{
    return apply_change_record(chat, record_key_bytes(key), value);
}

static int get_sequence(struct chat *chat, const struct record_key *key, uint64_t *out)
{
    struct buf value = {0};
    int rc = get_record(chat, key, &value);
    *out = rc == 0 && value.size == sizeof(*out) ? load_u64(value.data) : 0;
    buf_finish(&value);
    return rc;
}

static int set_sequence(struct chat *chat, const struct record_key *key, uint64_t sequence)
{
    uint8_t value[sizeof(sequence)];
    store_u64(value, sequence);
    return change_record(chat, key, (struct bytes){value, sizeof(value)});
}

int apply_note_end(struct chat *chat, const struct overlay_channel *channel)
{
    const struct record_key key = RECORD_KEY(channel_end_record, apply_life_of(channel));
    return change_record(chat, &key, bytes_of_text("1"));
}

int apply_drop_record(struct chat *chat, struct bytes key)
{
    const int rc = attention_note_drop(chat, key);
    return rc == 0 ? apply_change_record(chat, key, (struct bytes){0}) : rc;
}

int apply_drop_records(struct chat *chat, struct bytes keys)
{
    struct bytes key;
    while (command_trim_next(&keys, &key)) {
        const int rc = apply_drop_record(chat, key);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* ---- targets ---- */

int apply_find_target(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                      struct message **out)
{
    struct message *prepared = erased_find(&chat->applier.erased_by_key, channel->number, sequence);
    if (prepared != NULL) {
        *out = message_ref(prepared);
        return 0;
    }
    return apply_find_message(chat, channel, sequence, out);
}

int apply_find_latest_version(struct chat *chat, struct overlay_channel *channel, uint64_t sequence,
                              struct message **out)
{
    const struct record_key key = RECORD_KEY(edit_list_record, apply_life_of(channel), sequence);
    SCOPED(buf) edits = {};
    const int rc = apply_get_record(chat, record_key_bytes(&key), &edits);
    if (edits.size >= sizeof(uint64_t)) {
        sequence = load_u64(edits.data + edits.size - sizeof(uint64_t));
    }
    return rc == 0 ? apply_find_target(chat, channel, sequence, out) : rc;
}

int apply_replace_message(struct chat *chat, const struct overlay_channel *channel,
                          const struct message *message, struct message *replacement)
{
    const int rc = holds_preserve_message(chat, channel, message);
    if (rc != 0) {
        return rc;
    }
    struct erased_message *erased = erased_create(channel->number, message);
    if (erased == NULL) {
        return ERR_NOMEM;
    }
    if (replacement != NULL) {
        message_unref(erased->message);
        erased->message = message_ref(replacement);
    }
    erased->hash_before = message_hash(message);
    /* A batch may change a message twice. The changes are settled in order. */
    struct ordered *latest = &chat->applier.erased_by_key;
    struct ordered_node *node = ordered_add(latest, &erased->order, NULL);
    if (node != &erased->order) {
        ordered_remove(latest, node);
        ordered_insert(latest, &erased->order);
    }
    list_push_back(&chat->applier.erased, &erased->link);
    meter_count_lookup(&chat->applier.meter, METER_COPY_BYTES + message->payload_size);
    return 0;
}

static int erase(struct chat *chat, const struct overlay_channel *channel,
                 const struct message *message)
{
    return message->is_deleted ? 0 : apply_replace_message(chat, channel, message, NULL);
}

/* ---- the kinds ---- */

/* Appends the message that is being applied to a list of sequences. `*is_full`: it has no room. */
static int append_to_list(struct chat *chat, const struct record_key *key,
                          const struct overlay_channel *channel, size_t count_max, bool *is_full)
{
    struct buf list = {0};
    int rc = get_record(chat, key, &list);
    *is_full = list.size / sizeof(uint64_t) >= count_max;
    if (rc == 0 && !*is_full) {
        buf_append_u64(&list, channel->state.last_sequence + 1);
        rc = buf_failed(&list) ? ERR_NOMEM : change_record(chat, key, buf_bytes(&list));
    }
    buf_finish(&list);
    return rc;
}

static int remove_from_list(struct chat *chat, const struct record_key *key, uint64_t sequence)
{
    struct buf list = {0};
    int rc = get_record(chat, key, &list);
    size_t kept = 0;
    for (size_t at = 0; at + sizeof(uint64_t) <= list.size; at += sizeof(uint64_t)) {
        uint64_t other = load_u64(list.data + at);
        if (other != sequence) {
            store_u64(list.data + kept, other);
            kept += sizeof(uint64_t);
        }
    }
    if (rc == 0) {
        rc = change_record(chat, key, (struct bytes){list.data, kept});
    }
    buf_finish(&list);
    return rc;
}

static int check_replaced(struct chat *chat, const struct record_key *edits,
                          const struct command *edit, enum command_outcome *outcome)
{
    struct buf list = {0};
    const int rc = get_record(chat, edits, &list);
    const uint64_t latest = list.size >= sizeof(uint64_t)
                                ? load_u64(list.data + list.size - sizeof(uint64_t))
                                : edit->target_sequence;
    if (rc == 0 && latest != edit->replaced_sequence) {
        *outcome = COMMAND_MESSAGE_CHANGED;
    }
    buf_finish(&list);
    return rc;
}

/* Erases the edits of a message, and removes their list. */
static int erase_edits(struct chat *chat, struct overlay_channel *channel, uint64_t sequence)
{
    const struct record_key key = RECORD_KEY(edit_list_record, apply_life_of(channel), sequence);
    struct buf edits = {0};
    int rc = get_record(chat, &key, &edits);
    for (size_t at = 0; at + sizeof(uint64_t) <= edits.size && rc == 0; at += sizeof(uint64_t)) {
        struct message *edit = NULL;
        rc = apply_find_target(chat, channel, load_u64(edits.data + at), &edit);
        if (rc == 0) {
            rc = erase(chat, channel, edit);
        }
        message_unref(edit);
    }
    if (rc == 0 && edits.size > 0) {
        rc = change_record(chat, &key, (struct bytes){0});
    }
    buf_finish(&edits);
    return rc == ERR_NOT_FOUND ? ERR_CORRUPT : rc;
}

static int prepare_edit(struct chat *chat, struct overlay_channel *channel,
                        const struct command *edit, enum command_outcome *outcome)
{
    const struct record_key key =
        RECORD_KEY(edit_list_record, apply_life_of(channel), edit->target_sequence);
    int rc = edit->replaced_sequence != 0 ? check_replaced(chat, &key, edit, outcome) : 0;
    if (rc == 0 && *outcome == COMMAND_OK && edit->erases_earlier) {
        rc = erase_edits(chat, channel, edit->target_sequence);
    }
    if (rc != 0 || *outcome != COMMAND_OK) {
        return rc;
    }
    bool is_full;
    rc = append_to_list(chat, &key, channel, COMMAND_EDITS_MAX, &is_full);
    if (rc == 0 && is_full) {
        *outcome = COMMAND_TOO_MANY_EDITS;
    }
    return rc;
}

static int prepare_delete(struct chat *chat, struct overlay_channel *channel,
                          const struct message *target)
{
    if (target->is_deleted) {
        return 0;
    }
    int rc = erase(chat, channel, target);
    if (rc == 0 && target->files_size > 0) {
        rc = holds_discard_files(chat, channel, message_files(target));
    }
    if (rc == 0 && target->extras_size > 0) {
        rc = streams_note_deletion(chat, channel, target);
    }
    if (rc == 0 && target->kind == MESSAGE_PLAIN) {
        rc = attention_note_deletion(chat, channel, target);
    }
    if (rc != 0) {
        return rc;
    }
    if (target->kind == MESSAGE_REACTION) {
        const struct record_key key =
            record_of_reaction(apply_life_of(channel), target->target_sequence,
                               message_author_id(target), message_payload(target));
        const struct record_key list =
            RECORD_KEY(reaction_list_record, apply_life_of(channel), target->target_sequence);
        rc = change_record(chat, &key, (struct bytes){0});
        return rc == 0 ? remove_from_list(chat, &list, target->sequence) : rc;
    }
    const struct record_key reactions =
        RECORD_KEY(reaction_list_record, apply_life_of(channel), target->sequence);
    rc = change_record(chat, &reactions, (struct bytes){0});
    return rc == 0 ? erase_edits(chat, channel, target->sequence) : rc;
}

int apply_prepare_erasure(struct chat *chat, struct overlay_channel *channel,
                          const struct message *message)
{
    if (message->kind == MESSAGE_PLAIN || message->kind == MESSAGE_REACTION) {
        return prepare_delete(chat, channel, message);
    }
    const struct record_key edits =
        RECORD_KEY(edit_list_record, apply_life_of(channel), message->target_sequence);
    int rc = erase(chat, channel, message);
    return rc == 0 && message->kind == MESSAGE_EDIT
               ? remove_from_list(chat, &edits, message->sequence)
               : rc;
}

/* Removes from a list of sequences those that another one lacks. Both ascend. */
static void keep_listed(struct buf *list, const struct buf *other)
{
    size_t kept = 0;
    size_t at = 0;
    for (size_t i = 0;
         i + sizeof(uint64_t) <= other->size && at + sizeof(uint64_t) <= list->size;) {
        uint64_t sequence = load_u64(list->data + at);
        uint64_t listed = load_u64(other->data + i);
        if (sequence == listed) {
            store_u64(list->data + kept, sequence);
            kept += sizeof(uint64_t);
        }
        at += sequence <= listed ? sizeof(uint64_t) : 0;
        i += listed <= sequence ? sizeof(uint64_t) : 0;
    }
    buf_cut(list, kept);
}

/* Counts the reaction that is being applied in its sender's share, if the message has so many that
 * shares apply. `*is_full`: the share has no room. */
static int take_share(struct chat *chat, const struct record_key *list,
                      const struct overlay_channel *channel, const struct command *command,
                      bool *is_full)
{
    struct buf all = {0};
    struct buf own = {0};
    int rc = get_record(chat, list, &all);
    if (rc == 0 && all.size / sizeof(uint64_t) >= COMMAND_REACTIONS_OPEN) {
        const struct record_key key = record_of_reaction_share(
            apply_life_of(channel), command->target_sequence, command->sender_id);
        rc = get_record(chat, &key, &own);
        keep_listed(&own, &all);
        *is_full = own.size / sizeof(uint64_t) >= COMMAND_REACTION_SHARE;
        if (rc == 0 && !*is_full) {
            buf_append_u64(&own, channel->state.last_sequence + 1);
            rc = buf_failed(&own) ? ERR_NOMEM : change_record(chat, &key, buf_bytes(&own));
        }
    }
    buf_finish(&own);
    buf_finish(&all);
    return rc;
}

/* Keeps the id of a reaction that exists as `*earlier`, so that a retry after its removal does not
 * bring it back. For such a retry, sets `*earlier` to what the first attempt returned. */
static int dedupe_redundant(struct chat *chat, const struct overlay_channel *channel,
                            const struct command *command, uint64_t *earlier)
{
    const struct record_key key =
        record_of_redundant_reaction(apply_life_of(channel), command->target_sequence,
                                     command->author_id, command->client_message_id);
    uint64_t first = 0;
    const int rc = get_sequence(chat, &key, &first);
    if (first != 0) {
        *earlier = first;
    }
    return rc == 0 && first == 0 && *earlier != 0 ? set_sequence(chat, &key, *earlier) : rc;
}

static int prepare_reaction(struct chat *chat, const struct overlay_channel *channel,
                            const struct command *command, enum command_outcome *outcome,
                            uint64_t *repeated)
{
    const struct record_key key = record_of_reaction(
        apply_life_of(channel), command->target_sequence, command->author_id, command->payload);
    const struct record_key list =
        RECORD_KEY(reaction_list_record, apply_life_of(channel), command->target_sequence);
    uint64_t earlier = 0;
    int rc = get_sequence(chat, &key, &earlier);
    if (rc == 0 && command->client_message_id.size > 0 &&
        chat->applier.working.command_format >= COMMAND_RESTRICTIONS_FORMAT) {
        rc = dedupe_redundant(chat, channel, command, &earlier);
    }
    if (rc == 0 && earlier != 0) {
        *repeated = earlier;
        return 0;
    }
    bool is_full = false;
    if (rc == 0 && command->has_reaction_share) {
        rc = take_share(chat, &list, channel, command, &is_full);
    }
    if (rc == 0 && !is_full) {
        rc = append_to_list(chat, &list, channel, COMMAND_REACTIONS_MAX, &is_full);
    }
    if (rc == 0 && is_full) {
        *outcome = COMMAND_TOO_MANY_REACTIONS;
        return 0;
    }
    return rc == 0 ? set_sequence(chat, &key, channel->state.last_sequence + 1) : rc;
}

bool apply_may_moderate(const struct command *message)
{
    return message->is_moderator && !message->erases_earlier;
}

/* Which targets a kind may have. */
static enum command_outcome check_target(const struct command *command,
                                         const struct message *target)
{
    bool is_message = target->kind == MESSAGE_PLAIN;
    bool is_right = is_message;
    bool needs_author = false;
    switch ((enum message_kind)command->message_kind) {
    case MESSAGE_PLAIN:
    case MESSAGE_JOINED:
    case MESSAGE_LEFT:
        break;
    case MESSAGE_REACTION:
        is_right = is_message && !target->is_deleted;
        break;
    case MESSAGE_EDIT:
        is_right = is_message && !target->is_deleted;
        needs_author = true;
        break;
    case MESSAGE_DELETE:
        is_right = is_message || target->kind == MESSAGE_REACTION;
        needs_author = true;
        break;
    }
    if (!is_right) {
        return COMMAND_TARGET_NOT_FOUND;
    }
    bool is_author = bytes_equal(command->author_id, message_author_id(target));
    /* Whoever takes a hook's name must not put words under its label. */
    is_author = is_author && !(target->is_from_hook && command->message_kind == MESSAGE_EDIT);
    return needs_author && !is_author && !apply_may_moderate(command) ? COMMAND_NOT_AUTHOR
                                                                      : COMMAND_OK;
}

int apply_prepare_kind(struct chat *chat, struct overlay_channel *channel,
                       const struct command *command, enum command_outcome *outcome,
                       uint64_t *repeated, struct message **found)
{
    *outcome = COMMAND_OK;
    *repeated = 0;
    if (command->message_kind == MESSAGE_PLAIN && command->target_sequence == 0) {
        return 0;
    }
    struct message *target = NULL;
    int rc = apply_find_target(chat, channel, command->target_sequence, &target);
    if (rc == ERR_NOT_FOUND && command->thread != THREAD_NONE &&
        chat->applier.working.command_format >= COMMAND_EVIDENCE_FORMAT) {
        rc = attention_find_gone_root(chat, channel, command->target_sequence, &target);
    }
    if (rc != 0) {
        *outcome = COMMAND_TARGET_NOT_FOUND;
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    *outcome = check_target(command, target);
    if (*outcome == COMMAND_OK && command->message_kind == MESSAGE_EDIT) {
        rc = prepare_edit(chat, channel, command, outcome);
    } else if (*outcome == COMMAND_OK && command->message_kind == MESSAGE_DELETE) {
        rc = holds_note_writer(chat, apply_life_of(channel), command->author_id);
        rc = rc == 0 ? holds_note_writer(chat, apply_life_of(channel), command->sender_id) : rc;
        rc = rc == 0 ? prepare_delete(chat, channel, target) : rc;
        *outcome = holds_have_copied_too_much(chat) ? COMMAND_FORBIDDEN : COMMAND_OK;
        rc = rc == 0 ? slack_note_deletion(chat, channel, command, target) : rc;
    } else if (*outcome == COMMAND_OK && command->message_kind == MESSAGE_REACTION) {
        rc = prepare_reaction(chat, channel, command, outcome, repeated);
    }
    *found = target;
    return rc;
}

/* ---- carrying out ---- */

static void settle_value(struct chat *chat, struct overlay_change *change,
                         struct ordered_hints *hints)
{
    struct store_meta *working = &chat->applier.working;
    const struct overlay_value *value = change->value;
    apply_hash_numbers(working, value->key_size, value->value_size, value->is_deleted, 0);
    apply_hash_bytes(working, value->data, (size_t)value->key_size + value->value_size);
    overlay_carry_out(&chat->overlay, change, hints);
}

static void settle_erased(struct chat *chat, struct erased_message *erased)
{
    struct overlay_channel *channel = overlay_find_number(&chat->overlay, erased->channel_number);
    CHECK(channel != NULL); /* the deletion is stored in it */
    uint64_t sequence = erased->message->sequence;
    channel->state.history_hash += message_hash(erased->message) - erased->hash_before;
    apply_hash_numbers(&chat->applier.working, channel->number, sequence, 0, 0);
    pages_forget(&chat->pages, channel->number, sequence);
    if (erased->message->is_deleted) {
        erased_log_add(&chat->erased_log, channel->number, sequence);
    }
    overlay_erase(&chat->overlay, channel, erased);
}

static void end_changes(struct applier *applier)
{
    struct list *link;
    record_index_finish(&applier->latest_records);
    while ((link = list_pop_front(&applier->lookups)) != NULL) {
        overlay_drop_change(LIST_ENTRY(link, struct overlay_change, link));
    }
    applier->erased_by_key = (struct ordered){0};
    hold_cache_end_command(&applier->holds);
    applier->item_count = 0;
    applier->has_first_conversation = false;
}

void apply_settle_changes(struct chat *chat)
{
    struct list *link;
    if (chat->applier.has_first_conversation) {
        atomic_store(&chat->has_conversations, true);
    }
    bool is_large = chat->applier.latest_records.count >= LARGE_COMMAND_RECORDS;
    struct ordered_hints *hints = is_large ? calloc(1, sizeof(*hints)) : NULL;
    end_changes(&chat->applier);
    while ((link = list_pop_front(&chat->applier.changes)) != NULL) {
        settle_value(chat, LIST_ENTRY(link, struct overlay_change, link), hints);
    }
    free(hints);
    while ((link = list_pop_front(&chat->applier.erased)) != NULL) {
        settle_erased(chat, LIST_ENTRY(link, struct erased_message, link));
    }
}

void apply_drop_changes(struct chat *chat)
{
    struct list *link;
    end_changes(&chat->applier);
    while ((link = list_pop_front(&chat->applier.changes)) != NULL) {
        overlay_drop_change(LIST_ENTRY(link, struct overlay_change, link));
    }
    while ((link = list_pop_front(&chat->applier.erased)) != NULL) {
        erased_destroy(LIST_ENTRY(link, struct erased_message, link));
    }
}

const struct list *apply_savepoint(const struct chat *chat)
{
    return chat->applier.changes.prev;
}

int apply_roll_back(struct chat *chat, const struct list *savepoint, size_t *count)
{
    struct applier *applier = &chat->applier;
    for (*count = 0; applier->changes.prev != savepoint; ++*count) {
        struct list *last = applier->changes.prev;
        list_remove(last);
        overlay_drop_change(LIST_ENTRY(last, struct overlay_change, link));
    }
    record_index_finish(&applier->latest_records);
    LIST_FOR_EACH (link, &applier->changes) {
        const int rc = record_index_put(&applier->latest_records,
                                        LIST_ENTRY(link, struct overlay_change, link)->value);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* ---- read marks ---- */

int apply_mark_read(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct channel_access access;
    int rc = apply_find_access(chat, command->guard.subject, command, CHANNEL_READ, &access,
                               &out->outcome);
    struct overlay_channel *channel = access.channel;
    if (channel == NULL) {
        return rc;
    }
    if (channel_news_is_wanted(&chat->news)) {
        uint8_t reader[ACCOUNT_KEY_BYTES];
        account_subject_key(command->author_id, reader);
        channel_news_add(&chat->news, (struct channel_news_item){.stored_id = channel_id(channel),
                                                                 .subject = reader});
    }
    const struct record_key key = record_of_reader(apply_life_of(channel), command->author_id);
    uint64_t last = channel->state.last_sequence;
    uint64_t sequence = command->sequence < last ? command->sequence : last;
    uint64_t before = 0;
    channel->pins++;
    rc = get_sequence(chat, &key, &before);
    if (rc == 0 && sequence > before) {
        rc = set_sequence(chat, &key, sequence);
        rc = rc == 0 ? attention_note_mark(chat, channel, command->author_id, sequence) : rc;
    }
    channel->pins--;
    out->sequence = sequence > before ? sequence : before;
    return rc;
}
