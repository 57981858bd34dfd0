/* The records of a private channel's members. They form one list, in the order of their joining,
 * which the channel's conversation describes. */
#include "base/array.h"
#include "chat/channels/conversation.h"
#include "chat/records/checker.h"
#include "chat/records/checking.h"

static const struct bytes none = {0};

/* ---- the list ---- */

struct member {
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct channel_member record;
    size_t rank; /* in the order of joining, from 1 */
};

struct members {
    struct member *items;
    size_t count;
    size_t capacity;
};

static struct bytes key_of(const struct member *member)
{
    return (struct bytes){member->key, ACCOUNT_KEY_BYTES};
}

static int compare_member_keys(const void *left, const void *right)
{
    return memcmp(left, right, ACCOUNT_KEY_BYTES);
}

static int compare_ranks(const void *left, const void *right)
{
    return (int)((const struct member *)left)->rank - (int)((const struct member *)right)->rank;
}

static int compare_subjects(const void *left, const void *right)
{
    return bytes_compare(((const struct member *)left)->record.subject,
                         ((const struct member *)right)->record.subject);
}

/* The members must be sorted by key. */
static struct member *find_member(const struct members *members, struct bytes key)
{
    return key.size == 0 ? NULL
                         : bsearch(key.data, members->items, members->count,
                                   sizeof(*members->items), compare_member_keys);
}

static void add_member(struct checker *checker, struct members *members,
                       struct channel_member record)
{
    const int rc = ARRAY_RESERVE(&members->items, members->count, &members->capacity);
    (void)checker_ok(checker, rc);
    if (rc == 0) {
        struct member *member = &members->items[members->count++];
        *member = (struct member){.record = record};
        account_subject_key(record.subject, member->key);
    }
}

/* An import lists an erased person among the people of a direct channel, but adds no member. */
static bool was_never_added(struct checker *checker, const struct checked_channel *channel,
                            struct bytes subject, const uint8_t key[ACCOUNT_KEY_BYTES])
{
    const struct bytes id = conversation_plain_id(channel->id);
    return checker_is_erased(checker, MEANS_USER_ID, subject) &&
           (id.size != PRIVATE_ID_BYTES ||
            !checker_has(checker, RECORD_KEY(membership_record, key, id)));
}

/* A direct channel lists its people, so their records can be written again. */
static void read_members(struct checker *checker, const struct checked_channel *channel,
                         struct bytes people, struct members *members)
{
    const uint64_t life = channel->life;
    struct buf keys = {0};
    CHECKER_EACH (checker, record, member_record, life) {
        buf_append(&keys, record->parts.person.data, ACCOUNT_KEY_BYTES);
    }
    /* A view from within the loop would not outlast it. */
    for (size_t at = 0; at < keys.size; at += ACCOUNT_KEY_BYTES) {
        struct channel_member record;
        if (CHECKER_FIND(checker, &record, member_record, life, keys.data + at)) {
            add_member(checker, members, record);
        }
    }
    (void)checker_ok(checker, buf_failed(&keys) ? ERR_NOMEM : 0);
    buf_finish(&keys);
    for (struct bytes subject; account_list_next(&people, &subject);) {
        uint8_t key[ACCOUNT_KEY_BYTES];
        account_subject_key(subject, key);
        if (!checker_has(checker, RECORD_KEY(member_record, life, key)) &&
            !was_never_added(checker, channel, subject, key)) {
            add_member(checker, members,
                       (struct channel_member){.subject = subject, .is_direct = 1});
        }
    }
}

/* Ranks the pieces of the members' list: the one with its head first, then those after a gap. */
static void rank_members(struct members *members, struct bytes oldest)
{
    size_t rank = 0;
    for (size_t i = 0; i <= 2 * members->count; i++) {
        struct member *member =
            i == 0 ? find_member(members, oldest) : &members->items[(i - 1) % members->count];
        if (i > 0 && i <= members->count && find_member(members, member->record.older) != NULL) {
            continue;
        }
        for (; member != NULL && member->rank == 0;
             member = find_member(members, member->record.newer)) {
            member->rank = ++rank;
        }
    }
}

static void link_members(struct checker *checker, uint64_t life, const struct members *members)
{
    for (size_t i = 0; i < members->count; i++) {
        const struct member *member = &members->items[i];
        struct channel_member record = member->record;
        record.older = i > 0 ? key_of(member - 1) : none;
        record.newer = i + 1 < members->count ? key_of(member + 1) : none;
        CHECKER_REQUIRE(checker, &record, member_record, life, member->key);
        checker_require(checker, RECORD_KEY(past_member_record, member->key), CHECKER_MARK);
    }
}

/* Takes the narrowest settings that fit the members. */
static void guess_settings(struct members *members, struct buf *people, struct conversation *out)
{
    bool is_direct = members->items[0].record.is_direct != 0;
    out->flags =
        CONVERSATION_IS_PRIVATE | (is_direct ? CONVERSATION_IS_DIRECT : CONVERSATION_SINCE_JOIN);
    qsort(members->items, members->count, sizeof(*members->items), compare_subjects);
    for (size_t i = 0; is_direct && i < members->count; i++) {
        account_list_add(people, members->items[i].record.subject);
    }
    out->people = buf_bytes(people);
}

static bool is_disabled_by_loss(struct checker *checker, const struct member *member)
{
    const struct bytes id = member->record.subject;
    struct account account;
    struct account_standing standing;
    if (account_is_id(id) && CHECKER_FIND(checker, &account, account_record, id)) {
        return checker_is_in_gap(checker, RECORD_KEY(account_record, id)) &&
               (account.flags & ACCOUNT_IS_DISABLED) != 0;
    }
    return checker_is_in_gap(checker, RECORD_KEY(standing_record, member->key)) &&
           CHECKER_FIND(checker, &standing, standing_record, member->key) &&
           standing.is_disabled != 0;
}

/* Another member could take the channel over from an owner whom only a loss has disabled. The log
 * still needs that owner. */
static bool is_owner_lost(struct checker *checker, const struct members *members, struct bytes key)
{
    const struct member *owner = find_member(members, key);
    return owner == NULL || (checker_mode(checker) == CHECKER_REPAIRS_AFTER_LOG &&
                             members->count > 1 && is_disabled_by_loss(checker, owner));
}

static void reconcile_conversation(struct checker *checker, struct bytes id, uint64_t life,
                                   struct conversation conversation, struct members *members)
{
    struct buf people = {0};
    const bool had_owner = conversation.flags == 0 || conversation.owner.size > 0;
    if (conversation.flags == 0) {
        guess_settings(members, &people, &conversation);
    }
    qsort(members->items, members->count, sizeof(*members->items), compare_member_keys);
    rank_members(members, conversation.oldest);
    bool needs_owner = (conversation.flags & CONVERSATION_IS_DIRECT) == 0 && had_owner &&
                       is_owner_lost(checker, members, conversation.owner);
    qsort(members->items, members->count, sizeof(*members->items), compare_ranks);
    link_members(checker, life, members);
    conversation.member_count = members->count;
    conversation.oldest = key_of(&members->items[0]);
    conversation.newest = key_of(&members->items[members->count - 1]);
    if (needs_owner) {
        conversation.owner = none;
        checker_report_loss(checker, "private channel \"%.*s\": it has no owner now; set one",
                            (int)id.size, (const char *)id.data);
    }
    if (checker_ok(checker, buf_failed(&people) ? ERR_NOMEM : 0)) {
        CHECKER_REQUIRE(checker, &conversation, conversation_record, life);
    }
    buf_finish(&people);
}

/* No repair may publish a private channel whose id has lost its mark. */
static void refuse_unmarked(struct checker *checker, uint64_t life, const struct members *members)
{
    (void)checker_ok(checker, checker_mode(checker) == CHECKER_CHECKS ? 0 : ERR_CORRUPT);
    checker_require(checker, RECORD_KEY(conversation_record, life), none);
    for (size_t i = 0; i < members->count; i++) {
        checker_require(checker, RECORD_KEY(member_record, life, members->items[i].key), none);
    }
}

/* Without its settings it may have been archived, or had a policy, unless it is direct. */
static void restrict_after_gap(struct checker *checker, struct bytes id,
                               const struct members *members, struct conversation *conversation)
{
    if (conversation->flags == 0 && !checker_options_of(checker)->has_log &&
        (members->count == 0 || members->items[0].record.is_direct == 0)) {
        conversation->flags =
            CONVERSATION_IS_PRIVATE | CONVERSATION_SINCE_JOIN | CONVERSATION_IS_ARCHIVED;
        checker_report_loss(checker,
                            "private channel \"%.*s\": now archived, with %zu members; unarchive "
                            "it, and set its policy and owner again",
                            (int)id.size, (const char *)id.data, members->count);
    } else if (members->count < conversation->member_count) {
        checker_report_loss(checker, "private channel \"%.*s\": %zu of its %zu members are left",
                            (int)id.size, (const char *)id.data, members->count,
                            (size_t)conversation->member_count);
    }
}

static void reconcile_channel(struct checker *checker, const struct checked_channel *channel)
{
    const uint64_t life = channel->life;
    struct conversation conversation;
    struct members members = {0};
    (void)CHECKER_FIND(checker, &conversation, conversation_record, life);
    const bool had_settings = conversation.flags != 0;
    read_members(checker, channel,
                 conversation.flags & CONVERSATION_IS_DIRECT ? conversation.people : none,
                 &members);
    if (conversation_is_marked(channel->id) && checker_options_of(checker)->gaps != NULL) {
        restrict_after_gap(checker, conversation_plain_id(channel->id), &members, &conversation);
    }
    if (!conversation_is_marked(channel->id)) {
        if (members.count > 0 || (conversation.flags & CONVERSATION_IS_PRIVATE) != 0) {
            refuse_unmarked(checker, life, &members);
        }
    } else if (members.count > 0) {
        reconcile_conversation(checker, conversation_plain_id(channel->id), life, conversation,
                               &members);
    } else if (conversation.member_count > 0 || !had_settings) {
        const struct conversation empty = {
            .flags = CONVERSATION_IS_PRIVATE | CONVERSATION_SINCE_JOIN |
                     (conversation.flags & CONVERSATION_IS_ARCHIVED),
            .topic = conversation.topic,
            .rules = conversation.rules,
            .posters = conversation.posters,
            .former_id = conversation.former_id,
        };
        CHECKER_REQUIRE(checker, &empty, conversation_record, life);
    }
    free(members.items);
}

/* Links the members that are left, and gives settings to a channel that has none. */
static void reconcile_members(struct checker *checker)
{
    const size_t mark = checker_mark(checker);
    const struct checked_channel *channel;
    for (size_t i = 0; (channel = checker_channel_at(checker, i)) != NULL; i++) {
        reconcile_channel(checker, channel);
        checker_release(checker, mark);
    }
}

/* ---- the rows ---- */

static const struct record_field member_fields[] = {
    RECORD_FIELD(channel_member, subject, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(channel_member, older, ACCOUNT_KEY_BYTES, MEANS_SUBJECT_KEY),
    RECORD_FIELD(channel_member, newer, ACCOUNT_KEY_BYTES, MEANS_SUBJECT_KEY),
    RECORD_NUMBER(channel_member, floor),
    RECORD_INTERNAL(channel_member, bytes_before, 0),
    RECORD_INTERNAL(channel_member, is_direct, 0),
};

static bool is_member(const void *value)
{
    const struct channel_member *member = value;
    return conversation_is_key_or_none(member->older) && conversation_is_key_or_none(member->newer);
}

static bool is_erased_member(struct checker *checker, const struct record *record)
{
    struct channel_member member;
    CHECKER_DECODE(member_record, record, &member);
    return member.is_direct == 0 && checker_is_erased(checker, MEANS_USER_ID, member.subject);
}

const struct record_type member_record = {
    .name = "member",
    .format = 6,
    .key = {KEY_TAG("pm"), KEY_LIFE, KEY_SUBJECT},
    .value = {VALUE_STRUCT(channel_member, member_fields), .is_valid = is_member},
    .on_export = EXPORTED,
    .if_lost = "left out; add the member again, unless it is a direct channel",
    .reconcile = reconcile_members,
    .has_spare = true,
    .on_erasure = POLICY_CHANGED("removed, except in direct channels"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_stale = is_erased_member,
};

static void derive_memberships(struct checker *checker)
{
    CHECKER_EACH (checker, member, member_record) {
        const struct checked_channel *channel = checker_channel(checker, member->parts.life);
        const struct bytes id =
            channel != NULL ? conversation_plain_id(channel->id) : (struct bytes){0};
        if (id.size == PRIVATE_ID_BYTES) {
            checker_expect(checker, RECORD_KEY(membership_record, member->parts.person.data, id),
                           CHECKER_MARK);
        }
    }
}

const struct record_type membership_record = {
    .name = "membership index",
    .format = 6,
    .key = {KEY_TAG("pu"), KEY_SUBJECT, KEY_TEXT(KEY_IS_REST, "channel_id", PRIVATE_ID_BYTES)},
    .value = {VALUE_MARK},
    .on_export = NOT_EXPORTED,
    .derive = derive_memberships,
    .on_erasure = POLICY_CHANGED("removed, except in direct channels"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const member_records[] = {
    &member_record,
    &membership_record,
    NULL,
};
