/* Merges each hold of the two backups. */
#include "chat/restrictions/carry_holds.h"

#include "base/errors.h"
#include "chat/holds/hold.h"
#include "chat/holds/search.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <stdlib.h>

struct merged {
    struct buf user_ids;
    struct buf channel_ids;
    bool is_changed;
};

static bool is_erased_later(struct carry *carry, struct bytes user_id)
{
    struct account account;
    return carry_find_later_account(carry, user_id, &account) &&
           (account.flags & ACCOUNT_IS_ERASED) != 0;
}

static void merge_people(struct carry *carry, struct bytes earlier, struct bytes later,
                         struct merged *out)
{
    struct bytes list = earlier;
    for (struct bytes id; account_list_next(&list, &id);) {
        if (is_erased_later(carry, id)) {
            out->is_changed = true;
        } else {
            account_list_add(&out->user_ids, id);
        }
    }
    for (struct bytes id; account_list_next(&later, &id);) {
        if (!account_list_has(earlier, id) &&
            carry_check(carry,
                        chat_get_record(carry->chat, RECORD_KEY(account_record, id), NULL))) {
            account_list_add(&out->user_ids, id);
            out->is_changed = true;
        }
    }
}

/* A channel that was created since may have the id of an earlier one. */
static bool has_channel(struct carry *carry, struct bytes id, uint64_t life)
{
    struct private_id memory;
    struct channel_info info;
    int rc = chat_find_recorded_channel(carry->chat, id, &info);
    if (rc == ERR_NOT_FOUND && conversation_may_be_private(id)) {
        rc = chat_find_kept_channel(carry->chat, conversation_mark_id(id, &memory), &info);
    }
    return carry_check(carry, rc) && channel_info_life(&info) == life;
}

static void merge_channels(struct carry *carry, struct bytes earlier, struct bytes later,
                           struct merged *out)
{
    struct bytes list = earlier;
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&list, &life, &id);) {
        account_list_add(&out->channel_ids, id);
    }
    for (struct bytes id; account_list_next_numbered(&later, &life, &id);) {
        if (!hold_list_has_life(earlier, life) && has_channel(carry, id, life)) {
            account_list_add(&out->channel_ids, id);
            out->is_changed = true;
        }
    }
}

static void set_hold(struct carry *carry, struct bytes hold_id, struct bytes name,
                     const struct merged *merged)
{
    const bool is_empty = merged->user_ids.size + merged->channel_ids.size == 0;
    struct hold_change change = {.operation = HOLD_RELEASE, .hold_id = hold_id};
    struct buf entry = {0};
    if (!is_empty) {
        change = (struct hold_change){HOLD_SET, hold_id, name, buf_bytes(&merged->user_ids),
                                      .items = buf_bytes(&merged->channel_ids)};
    }
    hold_append_command(&change, &entry);
    const bool is_applied = carry_apply(carry, &entry);
    carry_report(carry,
                 (struct restriction){is_applied ? "hold" : "refused", .id = hold_id,
                                      .is_warning = !is_applied},
                 "hold %.*s %s", CARRY_TEXT(hold_id),
                 !is_applied ? "could not be set: do that after the restore"
                 : is_empty  ? "is released, since its people are erased"
                             : "is up to date");
}

static void carry_hold(struct carry *carry, struct record_key key)
{
    struct key_parts parts;
    struct hold earlier = {0};
    struct hold later = {0};
    struct buf memory = {0};
    struct merged merged = {0};
    const struct bytes value = later_get(carry->later, key);
    (void)carry_check(carry, chat_find_value(carry->chat, &memory, &hold_record, &earlier, key));
    (void)carry_check(carry, value.size > 0 ? RECORD_DECODE(hold_record, value, &later) : 0);
    merge_people(carry, earlier.user_ids, later.user_ids, &merged);
    merge_channels(carry, earlier.channels, later.channels, &merged);
    const bool has_failed = buf_failed(&merged.user_ids) || buf_failed(&merged.channel_ids);
    if (carry_check(carry, has_failed ? ERR_NOMEM : 0) && merged.is_changed &&
        record_key_parse(&hold_record, record_key_bytes(&key), &parts)) {
        set_hold(carry, parts.text, value.size > 0 ? later.name : earlier.name, &merged);
    }
    buf_finish(&merged.user_ids);
    buf_finish(&merged.channel_ids);
    buf_finish(&memory);
}

/* Until a hold is complete it covers every channel, and so would put off all erasures. */
static void complete_holds(struct carry *carry)
{
    struct hold_search *search = calloc(1, sizeof(*search));
    struct buf entry = {0};
    while (carry_check(carry, search != NULL ? hold_search_step(carry->chat, search, &entry)
                                             : ERR_NOMEM)) {
        carry_apply_step(carry, &entry);
    }
    buf_finish(&entry);
    free(search);
}

void carry_holds(struct carry *carry)
{
    const struct record_key prefix = RECORD_PREFIX(hold_record);
    struct record_key key = {0};
    while (carry_next(carry, prefix, &key, NULL)) {
        carry_hold(carry, key);
    }
    key.size = 0;
    for (struct bytes value; later_next(carry->later, prefix, &key, &value);) {
        carry_hold(carry, key);
    }
    if (carry->has_begun) {
        complete_holds(carry);
    }
}
