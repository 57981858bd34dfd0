/* The records about messages, and read marks. Those about edits and reactions are derived from the
 * messages. */
#include "base/check.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/message_checks.h"
#include "chat/messages/records.h"
#include "chat/records/checker.h"

#include <inttypes.h>
#include <string.h>

#define VALUE_SEQUENCES(count_max) VALUE_LIST("sequences", MEANS_NUMBERS, 8, count_max)

/* ---- what a lost message means for its target, whose lists still name it ---- */

/* A message that salvage has lost is a plain, deleted one too. */
static bool is_plain_and_deleted(struct checker *checker, const struct checked_channel *channel,
                                 uint64_t sequence)
{
    struct message *message = checker_message(checker, channel, sequence);
    const bool is_so = message != NULL && message->kind == MESSAGE_PLAIN && message->is_deleted;
    message_unref(message);
    return is_so;
}

static void report(struct checker *checker, const struct checked_channel *channel, uint64_t target,
                   const char *noun, uint64_t sequence, const char *effect)
{
    const struct bytes id = conversation_plain_id(channel->id);
    checker_report_loss(checker, "message %" PRIu64 " of channel \"%.*s\": its %s %" PRIu64 " %s",
                        target, (int)id.size, (const char *)id.data, noun, sequence, effect);
}

static void report_list(struct checker *checker, const struct record *list)
{
    const uint64_t target = list->parts.sequence;
    const struct checked_channel *channel = messages_find_home(checker, list->parts.life, target);
    const bool is_of_edits = list->type == &edit_list_record;
    for (size_t at = 0; channel != NULL && at < list->value.size; at += sizeof(uint64_t)) {
        const uint64_t sequence = load_u64((const uint8_t *)list->value.data + at);
        if (!is_plain_and_deleted(checker, channel, sequence)) {
            if (is_of_edits && is_plain_and_deleted(checker, channel, target)) {
                report(checker, channel, target, "edit", sequence, "stays in the history");
            }
        } else if (!is_of_edits) {
            report(checker, channel, target, "reaction", sequence, "is lost");
        } else {
            report(checker, channel, target, "edit", sequence,
                   at + sizeof(uint64_t) == list->value.size
                       ? "is lost, so the text that it replaced is back; edit it again"
                       : "is lost; a later edit had replaced it");
        }
    }
}

static void report_lists(struct checker *checker, const struct record_type *type)
{
    if (checker_mode(checker) != CHECKER_REPAIRS) {
        return;
    }
    CHECKER_EACH (checker, list, *type) {
        report_list(checker, list);
    }
}

static void report_lost_edits(struct checker *checker)
{
    report_lists(checker, &edit_list_record);
}

static void report_lost_reactions(struct checker *checker)
{
    /* A damaged backup names the ranges that hold them. A line for each would bury its report. */
    const struct checker_options *options = checker_options_of(checker);
    if (options->gaps == NULL || options->has_log) {
        report_lists(checker, &reaction_list_record);
    }
}

/* ---- edits and reactions ---- */

static void merge_sequences(const struct record_type *type, struct buf *total, struct bytes value)
{
    const uint64_t sequence = load_u64(value.data);
    size_t low = 0;
    size_t high = total->size / sizeof(sequence);
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (load_u64(total->data + middle * sizeof(sequence)) < sequence) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    const size_t moved = total->size - low * sizeof(sequence);
    if (total->size < type->value.size_max && buf_extend(total, sizeof(sequence)) != NULL) {
        uint8_t *place = total->data + low * sizeof(sequence);
        memmove(place + sizeof(sequence), place, moved);
        store_u64(place, sequence);
    }
}

/* The records about trimmed messages have no source any more. They wait for the leader. */
static void expect_gone(struct checker *checker, const struct record_type *type)
{
    CHECKER_EACH (checker, record, *type) {
        if (messages_is_gone(checker, record)) {
            checker_expect(checker, record->key, record->value);
        }
    }
}

static bool counts_as(enum message_kind kind, const struct checked_channel *channel,
                      const struct message *message)
{
    return message->kind == kind && !message->is_deleted &&
           message->target_sequence > channel->trimmed_sequence;
}

static void expect_listed_edit(struct checker *checker, const struct checked_channel *channel,
                               const struct message *message)
{
    if (counts_as(MESSAGE_EDIT, channel, message)) {
        checker_expect_number(checker,
                              RECORD_KEY(edit_list_record, channel->life, message->target_sequence),
                              message->sequence);
    }
}

static void derive_edit_lists(struct checker *checker)
{
    messages_check_each(checker, expect_listed_edit);
    expect_gone(checker, &edit_list_record);
}

const struct record_type edit_list_record = {
    .name = "edit list",
    .format = 3,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("e")},
    .value = {VALUE_SEQUENCES(COMMAND_EDITS_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_edit_lists,
    .merge = merge_sequences,
    .reconcile = report_lost_edits,
    .on_erasure = FOLLOWS_MESSAGES,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

static void expect_listed_reaction(struct checker *checker, const struct checked_channel *channel,
                                   const struct message *message)
{
    if (counts_as(MESSAGE_REACTION, channel, message) &&
        !is_plain_and_deleted(checker, channel, message->target_sequence)) {
        checker_expect_number(
            checker, RECORD_KEY(reaction_list_record, channel->life, message->target_sequence),
            message->sequence);
    }
}

static void derive_reaction_lists(struct checker *checker)
{
    messages_check_each(checker, expect_listed_reaction);
    expect_gone(checker, &reaction_list_record);
}

const struct record_type reaction_list_record = {
    .name = "reaction list",
    .format = 3,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("l")},
    .value = {VALUE_SEQUENCES(COMMAND_REACTIONS_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_reaction_lists,
    .merge = merge_sequences,
    .reconcile = report_lost_reactions,
    .on_erasure = FOLLOWS_MESSAGES,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

/* Without the secret: replicas compare these keys, and converted stores may differ in theirs. */
struct record_key record_of_reaction(uint64_t life, uint64_t target_sequence,
                                     struct bytes author_id, struct bytes payload)
{
    struct client_id_digest digest;
    CHECK(payload.size <= COMMAND_REACTION_BYTES_MAX);
    client_id_digest(&client_id_no_secret, payload, author_id, &digest);
    return RECORD_KEY(reaction_record, life, target_sequence, digest.bytes);
}

static void expect_reaction(struct checker *checker, const struct checked_channel *channel,
                            const struct message *message)
{
    if (counts_as(MESSAGE_REACTION, channel, message)) {
        checker_expect_number(checker,
                              record_of_reaction(channel->life, message->target_sequence,
                                                 message_author_id(message),
                                                 message_payload(message)),
                              message->sequence);
    }
}

static void derive_reactions(struct checker *checker)
{
    messages_check_each(checker, expect_reaction);
    expect_gone(checker, &reaction_record);
}

const struct record_type reaction_record = {
    .name = "reaction index",
    .format = 3,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("r"),
            KEY_ID("digest", CLIENT_ID_DIGEST_BYTES)},
    .value = {VALUE_NUMBER("reaction_sequence", 8)},
    .on_export = NOT_EXPORTED,
    .derive = derive_reactions,
    .on_erasure = FOLLOWS_MESSAGES,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

const struct record_type reaction_share_record = {
    .name = "reaction share",
    .format = 9,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("s"), KEY_READER},
    .value = {VALUE_SEQUENCES(COMMAND_REACTION_SHARE)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the sender can add a few more reactions to the message",
    .on_erasure = HAS_ONLY_A_HASH,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

const struct record_type redundant_reaction_record = {
    .name = "redundant reaction",
    .format = 12,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("d"),
            KEY_ID("digest", CLIENT_ID_DIGEST_BYTES)},
    .value = {VALUE_NUMBER("reaction_sequence", 8)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; a late retry of one can bring back a reaction that was removed",
    .on_erasure = HAS_ONLY_A_HASH,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

static const struct record_field scan_fields[] = {
    RECORD_FIELD(leftover_scan, channel_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_NUMBER(leftover_scan, sequence),
};

const struct record_type leftover_scan_record = {
    .name = "scan for leftovers",
    .format = COMMAND_EVIDENCE_FORMAT,
    .key = {KEY_TAG("Gl")},
    .value = {VALUE_STRUCT(leftover_scan, scan_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost =
        "left out; edits of messages that were trimmed before the upgrade stay stored, but hidden",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- channels ---- */

const struct record_type read_mark_record = {
    .name = "read mark",
    .format = 3,
    .key = {KEY_TAG("r"), KEY_LIFE, KEY_READER},
    .value = {VALUE_NUMBER("sequence", 8)},
    .on_export = EXPORTED,
    .if_lost = "left out; the channel is unread again",
    .on_erasure = HAS_ONLY_A_HASH,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void expect_ends(struct checker *checker, const struct record_type *type)
{
    uint64_t life = 0;
    CHECKER_EACH (checker, record, *type) {
        if (record->parts.life != life && checker_channel(checker, record->parts.life) == NULL) {
            checker_expect(checker, RECORD_KEY(channel_end_record, record->parts.life),
                           CHECKER_MARK);
        }
        life = record->parts.life;
    }
}

/* Stands for all types with a letter and a life at the start of their keys. */
#define ANY_OF_CHANNEL(letter)                                                                   \
    {                                                                                            \
        .key = {KEY_TAG(letter), KEY_LIFE, KEY_TEXT(KEY_IS_REST, "rest", RECORD_KEY_BYTES_MAX)}, \
        .value = {VALUE_BYTES("value", MEANS_BYTES, STORE_PAYLOAD_BYTES_MAX)},                   \
    }

/* A deleted channel needs its end while it has records that the leader removes by it. */
static void derive_channel_ends(struct checker *checker)
{
    static const struct record_type swept[] = {ANY_OF_CHANNEL("m"), ANY_OF_CHANNEL("r"),
                                               ANY_OF_CHANNEL("C")};
    for (size_t i = 0; i < RECORD_COUNT(swept); i++) {
        expect_ends(checker, &swept[i]);
    }
    expect_ends(checker, &channel_end_record);
}

const struct record_type channel_end_record = {
    .name = "channel end",
    .format = 3,
    .key = {KEY_TAG("e"), KEY_LIFE},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_channel_ends,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const message_records[] = {
    &edit_list_record,      &reaction_list_record,      &reaction_record,
    &reaction_share_record, &redundant_reaction_record, &read_mark_record,
    &channel_end_record,    &leftover_scan_record,      NULL,
};
