/* The records of webhooks. */
#include "base/errors.h"
#include "chat/hooks/global_hook.h"
#include "chat/records/checking.h"
#include "store/store.h"

static const struct record_field hook_fields[] = {
    RECORD_NUMBER(hook, kind),
    RECORD_FIELD(hook, name, HOOK_NAME_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(hook, secret, HOOK_SECRET_BYTES, MEANS_SECRET),
    RECORD_FIELD(hook, url, HOOK_URL_BYTES_MAX, MEANS_SECRET),
    RECORD_FIELD(hook, origin, HOOK_URL_BYTES_MAX, MEANS_TEXT),
    RECORD_FIELD(hook, creator, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_FIELD(hook, roles, ACCOUNT_ROLES_BYTES_MAX, MEANS_NAMES),
    RECORD_NUMBER(hook, has_account),
    RECORD_FIELD(hook, channel_id, STORE_ID_BYTES_MAX, MEANS_CHANNEL_ID),
    RECORD_FIELD(hook, life, 0, MEANS_LIFE),
    RECORD_NUMBER(hook, created_ms),
    RECORD_NUMBER(hook, creator_since_ms),
};

static bool is_hook(const void *value)
{
    const struct hook *hook = value;
    return hook->kind >= HOOK_INCOMING && hook->kind <= HOOK_SLACK && hook_is_name(hook->name) &&
           hook->secret.size == HOOK_SECRET_BYTES;
}

const struct record_type hook_record = {
    .name = "hook",
    .format = 8,
    .key = {KEY_TAG("hh"), KEY_ID("id", HOOK_ID_BYTES)},
    .value = {VALUE_STRUCT(hook, hook_fields), .optional_count = 2, .is_valid = is_hook},
    .on_export = EXPORTED,
    .if_lost = "left out; create it again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field position_fields[] = {
    RECORD_NUMBER(hook_position, sequence),
    RECORD_FIELD(hook_position, error, HOOK_ERROR_BYTES_MAX, MEANS_TEXT),
};

static void move_to_end(struct checker *checker, const struct record *lost)
{
    struct hook hook;
    const bool exists = CHECKER_FIND(checker, &hook, hook_record, lost->parts.id.data);
    const struct checked_channel *channel = checker_channel_by_id(checker, hook.channel_id);
    if (exists && hook.kind != HOOK_INCOMING && (channel != NULL || hook_is_global(&hook))) {
        const struct hook_position position = {channel != NULL ? channel->last_sequence : 0, {}};
        CHECKER_REQUIRE(checker, &position, hook_position_record, lost->parts.id.data);
    }
}

static bool is_position_stray(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(hook_record, record->parts.id.data));
}

/* An outgoing hook without one is never delivered, but can be listed and deleted. */
const struct record_type hook_position_record = {
    .name = "hook position",
    .format = 8,
    .key = {KEY_TAG("hp"), KEY_ID("id", HOOK_ID_BYTES)},
    .value = {VALUE_STRUCT(hook_position, position_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "set to the channel's end; messages before it may be undelivered",
    .replace_lost = move_to_end,
    .if_gap = "left out, since a restore may have voided it; create the outgoing hook again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_VOIDS,
    .is_orphan = is_position_stray,
};

static void derive_lists(struct checker *checker)
{
    CHECKER_EACH (checker, record, hook_record) {
        struct hook hook;
        CHECKER_DECODE(hook_record, record, &hook);
        checker_expect(checker, RECORD_KEY(hook_list_record, hook.life), record->parts.id);
    }
}

const struct record_type hook_list_record = {
    .name = "hook list",
    .format = 8,
    .key = {KEY_TAG("hc"), KEY_LIFE},
    .value = {VALUE_LIST("ids", MEANS_BYTES, HOOK_ID_BYTES, HOOKS_OF_CHANNEL_MAX)},
    .on_export = NOT_EXPORTED,
    .derive = derive_lists,
    .merge = record_merge_list,
    .on_erasure = POLICY_CHANGED("it follows the files and hooks that it counts"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field counts_fields[] = {
    RECORD_NUMBER(hook_counts, all),
    RECORD_NUMBER(hook_counts, outgoing),
};

/* They stay after the last hook. */
static void derive_counts(struct checker *checker)
{
    struct hook_counts counts = {0};
    CHECKER_EACH (checker, record, hook_record) {
        struct hook hook;
        CHECKER_DECODE(hook_record, record, &hook);
        counts.all++;
        counts.outgoing += hook.kind != HOOK_INCOMING;
    }
    if (counts.all > 0 || checker_has_any(checker, &hook_counts_record)) {
        CHECKER_EXPECT(checker, &counts, hook_counts_record);
    }
}

const struct record_type hook_counts_record = {
    .name = "hook counts",
    .format = 8,
    .key = {KEY_TAG("hn")},
    .value = {VALUE_STRUCT(hook_counts, counts_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_counts,
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static bool is_secret_stray(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(hook_record, record->value.data));
}

/* It is not derived from the hook, since that would undo a restore. */
const struct record_type hook_secret_record = {
    .name = "hook secret",
    .format = 8,
    .key = {KEY_TAG("ch"), KEY_SECRET("hash", HOOK_SECRET_BYTES)},
    .value = {VALUE_FIXED("id", MEANS_BYTES, HOOK_ID_BYTES)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; create the hook again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_VOIDS,
    .is_orphan = is_secret_stray,
};

/* ---- of global hooks ---- */

static const struct record_field global_position_fields[] = {
    RECORD_NUMBER(global_position, sequence),
    RECORD_NUMBER(global_position, backdated_sequence),
    RECORD_NUMBER(global_position, creator_backdated_sequence),
    RECORD_NUMBER(global_position, creator_since_ms),
};

static bool has_lost_its_hook(struct checker *checker, const struct record *record)
{
    return !checker_has(checker, RECORD_KEY(hook_record, record->parts.id.data)) &&
           !checker_has(checker, RECORD_KEY(global_sweep_record));
}

const struct record_type global_position_record = {
    .name = "hook position in a conversation",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("hg"), KEY_LIFE, KEY_ID("id", HOOK_ID_BYTES)},
    .value = {VALUE_STRUCT(global_position, global_position_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the hook delivers the channel's messages again",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
    .is_orphan = has_lost_its_hook,
};

static const struct record_field global_sweep_fields[] = {
    RECORD_INTERNAL(global_sweep, after, 64),
};

const struct record_type global_sweep_record = {
    .name = "removal of hook positions",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("hw")},
    .value = {VALUE_STRUCT(global_sweep, global_sweep_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out, with the positions that it was to remove; nothing is lost",
    .if_gap = "",
    .on_erasure = POLICY_UNRELATED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* Without its periods, a channel's whole history would count as that of its present owner. */
static void withhold_history(struct checker *checker, const struct checked_channel *channel)
{
    SCOPED(buf) list = {};
    if (channel != NULL && channel->last_sequence > 0) {
        periods_add(&list, &(struct period){.last_sequence = channel->last_sequence});
        if (checker_ok(checker, buf_failed(&list) ? ERR_NOMEM : 0)) {
            checker_require(checker, RECORD_KEY(past_periods_record, channel->life),
                            buf_bytes(&list));
        }
    }
}

static void replace_periods(struct checker *checker, const struct record *lost)
{
    withhold_history(checker, checker_channel(checker, lost->parts.life));
}

static void close_gap_of_periods(struct checker *checker)
{
    bool has_global_hook = false;
    CHECKER_EACH (checker, record, hook_record) {
        struct hook hook;
        CHECKER_DECODE(hook_record, record, &hook);
        has_global_hook |= hook_is_global(&hook);
    }
    const struct checked_channel *channel;
    for (size_t i = 0; has_global_hook && (channel = checker_channel_at(checker, i)) != NULL; i++) {
        if (checker_may_have_lost(checker, RECORD_KEY(past_periods_record, channel->life))) {
            withhold_history(checker, channel);
        }
    }
}

const struct record_type past_periods_record = {
    .name = "past owners and end users",
    .format = COMMAND_END_USERS_FORMAT,
    .key = {KEY_TAG("ho"), KEY_LIFE},
    .value = {VALUE_LIST("periods", MEANS_BYTES, PERIOD_BYTES, PAST_PERIODS_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "hooks for all conversations skip the channel's undelivered messages",
    .replace_lost = replace_periods,
    .has_spare = true,
    .close_gap = close_gap_of_periods,
    .on_erasure = POLICY_KEPT("it has only a digest of a former owner's id"),
    .on_channel_deletion = POLICY_REMOVED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const hook_records[] = {
    &hook_record,         &hook_position_record, &hook_list_record,
    &hook_counts_record,  &hook_secret_record,   &global_position_record,
    &global_sweep_record, &past_periods_record,  NULL,
};
