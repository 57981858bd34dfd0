/* The records of topics and private channels, apart from their members. */
#include "base/errors.h"
#include "base/sha256.h"
#include "chat/channels/conversation.h"
#include "chat/metadata/metadata.h"
#include "chat/records/checker.h"
#include "chat/records/checking.h"

static const struct record_field conversation_fields[] = {
    RECORD_NUMBER(conversation, flags),
    RECORD_FIELD(conversation, topic, CONVERSATION_TOPIC_BYTES_MAX, MEANS_TEXT),
    RECORD_NUMBER(conversation, member_count),
    RECORD_FIELD(conversation, owner, ACCOUNT_KEY_BYTES, MEANS_SUBJECT_KEY),
    RECORD_INTERNAL(conversation, oldest, ACCOUNT_KEY_BYTES),
    RECORD_INTERNAL(conversation, newest, ACCOUNT_KEY_BYTES),
    RECORD_FIELD(conversation, people, CONVERSATION_LIST_BYTES(CONVERSATION_DIRECT_MAX),
                 MEANS_NAMES),
    RECORD_NUMBER(conversation, rules),
    RECORD_FIELD(conversation, posters, CONVERSATION_LIST_BYTES(CONVERSATION_POSTERS_MAX),
                 MEANS_NAMES),
    RECORD_FIELD(conversation, former_id, STORE_ID_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(conversation, metadata, METADATA_BYTES_MAX, MEANS_METADATA),
};

static bool is_conversation(const void *value)
{
    const struct conversation *conversation = value;
    return conversation_is_key_or_none(conversation->owner) &&
           conversation_is_key_or_none(conversation->oldest) &&
           conversation_is_key_or_none(conversation->newest);
}

static void archive(struct checker *checker, const struct checked_channel *channel)
{
    const struct bytes id = conversation_plain_id(channel->id);
    struct conversation conversation;
    (void)CHECKER_FIND(checker, &conversation, conversation_record, channel->life);
    if ((conversation.flags & CONVERSATION_IS_DIRECT) != 0) {
        return;
    }
    conversation.flags |=
        CONVERSATION_IS_ARCHIVED |
        (conversation_is_marked(channel->id) ? 0u : CONVERSATION_IS_ARCHIVED_BY_MANAGE);
    CHECKER_REQUIRE(checker, &conversation, conversation_record, channel->life);
    checker_report_loss(checker,
                        "channel \"%.*s\": now archived, because its settings may be lost; "
                        "unarchive it, and set its policy again",
                        (int)id.size, (const char *)id.data);
}

/* It may have been archived, or had a policy. A private one's settings follow from its members. */
static void restrict_channel(struct checker *checker, uint64_t life)
{
    const struct checker_options *options = checker_options_of(checker);
    const struct checked_channel *channel = checker_channel(checker, life);
    if (options->has_log) {
        buf_append_u64(options->to_archive, life);
    } else if (channel != NULL && !conversation_is_marked(channel->id)) {
        archive(checker, channel);
    }
}

static void replace_conversation(struct checker *checker, const struct record *lost)
{
    if (!checker_is_in_gap(checker, lost->key)) { /* else archive_channels() has done it */
        restrict_channel(checker, lost->parts.life);
    }
}

static void archive_channels(struct checker *checker)
{
    const struct checked_channel *channel;
    for (size_t i = 0; (channel = checker_channel_at(checker, i)) != NULL; i++) {
        if (checker_may_have_lost(checker, RECORD_KEY(conversation_record, channel->life))) {
            restrict_channel(checker, channel->life);
        }
    }
}

static void archive_after_log(struct checker *checker)
{
    const struct buf *lives = checker_options_of(checker)->to_archive;
    if (lives == NULL || checker_mode(checker) != CHECKER_REPAIRS_AFTER_LOG ||
        !checker_ok(checker, buf_failed(lives) ? ERR_NOMEM : 0)) {
        return;
    }
    for (size_t at = 0; at < lives->size; at += sizeof(uint64_t)) {
        const struct checked_channel *channel =
            checker_channel(checker, load_u64(lives->data + at));
        if (channel != NULL) {
            archive(checker, channel);
        }
    }
}

const struct record_type conversation_record = {
    .name = "conversation",
    .format = 6,
    .key = {KEY_TAG("pc"), KEY_LIFE},
    .value = {VALUE_STRUCT(conversation, conversation_fields), .optional_count = 4,
              .later_count = 4, .latest_counts = {1}, .is_valid = is_conversation},
    .on_export = EXPORTED,
    .if_lost = "left out with the topic, the policy and the owner; the channel is archived unless "
               "it is direct, and new members of a private one see no history: set these again",
    .replace_lost = replace_conversation,
    .reconcile = archive_after_log,
    .has_spare = true,
    .close_gap = archive_channels,
    .if_gap = "left out with the topic, the policy and the owner; new members of a private channel "
              "see no history",
    .on_erasure = POLICY_KEPT(
        "a public channel names its creator, a direct one its members, and a policy its posters"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

struct record_key conversation_key_of_direct(struct bytes people)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    sha256(people, hash);
    return RECORD_KEY(direct_channel_record, hash);
}

static void derive_direct_channels(struct checker *checker)
{
    CHECKER_EACH (checker, record, conversation_record) {
        const struct checked_channel *channel = checker_channel(checker, record->parts.life);
        struct conversation conversation;
        CHECKER_DECODE(conversation_record, record, &conversation);
        if (channel != NULL && (conversation.flags & CONVERSATION_IS_DIRECT) != 0) {
            checker_expect(checker, conversation_key_of_direct(conversation.people),
                           conversation_plain_id(channel->id));
        }
    }
}

const struct record_type direct_channel_record = {
    .name = "direct channel index",
    .format = 6,
    .key = {KEY_TAG("pd"), KEY_ID("people", ACCOUNT_HASH_BYTES)},
    .value = {VALUE_FIXED("channel_id", MEANS_TEXT, PRIVATE_ID_BYTES)},
    .on_export = NOT_EXPORTED,
    .derive = derive_direct_channels,
    .on_erasure = POLICY_KEPT("a public channel names its creator, and a direct one its members"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static void reserve_id(struct checker *checker, const struct checked_subject *subject)
{
    if (checker_may_have_lost(checker, RECORD_KEY(past_member_record, subject->key))) {
        checker_require(checker, RECORD_KEY(past_member_record, subject->key), CHECKER_MARK);
    }
}

static void reserve_ids(struct checker *checker)
{
    checker_each_subject(checker, reserve_id);
}

const struct record_type past_member_record = {
    .name = "past member",
    .format = 6,
    .key = {KEY_TAG("pe"), KEY_SUBJECT},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .if_lost = RECORD_MARK_REPLACED,
    .replace_lost = record_replace_mark,
    .has_spare = true,
    .close_gap = reserve_ids,
    .if_gap = "no new account can take an id that a message or record names",
    .on_erasure = POLICY_KEPT("the id stays disabled and taken"),
    .on_channel_deletion = POLICY_KEPT("no new account may take the id of a past member"),
    .on_restore = RESTORE_KEEPS,
};

/* Without it, nobody looks for members. It outlasts the records that it announces. */
static void derive_marker(struct checker *checker)
{
    if (checker_has_any(checker, &conversations_marker_record) ||
        checker_has_any(checker, &conversation_record) ||
        checker_has_any(checker, &past_member_record)) {
        checker_expect(checker, RECORD_KEY(conversations_marker_record), CHECKER_MARK);
    }
}

const struct record_type conversations_marker_record = {
    .name = "conversations marker",
    .format = 6,
    .key = {KEY_TAG("pv")},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_marker,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const channel_records[] = {
    &conversation_record,
    &direct_channel_record,
    &past_member_record,
    &conversations_marker_record,
    NULL,
};
