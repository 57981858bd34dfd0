/* The operations of a COMMAND_PUSH. */
#include "chat/push/apply_push.h"

#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/end_users/apply_end_users.h"
#include "chat/push/push.h"

#include <string.h>

static struct push_account get_account(struct record_access *records,
                                       const struct reader_key *reader)
{
    struct push_account account;
    RECORDS_GET(records, &account, push_account_record, reader);
    return account;
}

/* Without subscriptions the record stays for a recent test, or registering again would lift the
 * limit on tests. */
static void put_account(struct record_access *records, const struct reader_key *reader,
                        const struct push_account *account)
{
    const bool is_kept =
        account->subscriptions.size > 0 || push_is_tested_lately(account, records->now_ms);
    RECORDS_PUT(records, is_kept ? account : NULL, push_account_record, reader);
}

static void put_position(struct record_access *records, uint64_t position_ms, struct bytes backlog)
{
    struct buf value = {0};
    buf_append_u64(&value, position_ms);
    buf_append(&value, backlog.data, backlog.size);
    records_put_buf(records, RECORD_KEY(push_position_record), &value);
}

/* Returns the cluster's key; empty if it has none and none is offered. */
static struct bytes settle_key(struct record_access *records, struct bytes offered)
{
    const struct bytes key = records_get(records, RECORD_KEY(push_key_record));
    if (key.size > 0 || offered.size == 0) {
        return key;
    }
    records_put(records, RECORD_KEY(push_key_record), offered);
    put_position(records, records->now_ms, (struct bytes){0});
    return offered;
}

/* Removes the subscription with the id's endpoint and those that are over. `added` may be NULL. */
static void replace(struct record_access *records, const struct push_id *id, struct bytes user_id,
                    struct push_subscription *added)
{
    struct push_account account = get_account(records, &id->reader);
    struct push_subscription subscription;
    struct buf list = {0};
    size_t count = 0;
    while (push_list_next(&account.subscriptions, &subscription)) {
        if (!push_has_endpoint(&subscription, id->endpoint)) {
            if (!push_is_over(&subscription, records->now_ms)) {
                push_list_add(&list, &subscription);
                count++;
            }
        } else if (added != NULL) {
            added->created_ms = subscription.created_ms; /* what is waiting stays due */
        }
    }
    if (added != NULL) {
        account.user_id = user_id;
        push_list_add(&list, added);
        count++;
    }
    records_fail(records, buf_failed(&list) ? ERR_NOMEM : 0);
    account.subscriptions = buf_bytes(&list);
    if (count > PUSH_SUBSCRIPTIONS_MAX) {
        (void)push_list_next(&account.subscriptions, &subscription);
    }
    if (account.user_id.size > 0) {
        put_account(records, &id->reader, &account);
    }
    buf_finish(&list);
}

static bool find_session(struct record_access *records, const struct push_change *change,
                         struct account_token *out)
{
    return records_get_token(records, change->session.data, out) && out->kind == ACCOUNT_SESSION &&
           bytes_equal(out->owner, change->user_id);
}

/* An end user has no session, so their subscription lasts until it is removed or they are disabled.
 */
static enum command_outcome subscribe(struct record_access *records,
                                      const struct push_change *change, const struct push_id *id)
{
    struct account_token session = {0};
    if ((!records_is_end_user(records, change->user_id) &&
         !find_session(records, change, &session)) ||
        records_get_standing(records, change->user_id).is_disabled != 0 ||
        settle_key(records, change->key).size == 0) {
        return COMMAND_ACCOUNT_CHANGED;
    }
    replace(records, id, change->user_id,
            &(struct push_subscription){change->endpoint, change->point, change->auth,
                                        change->session, records->now_ms, session.expires_ms});
    return COMMAND_OK;
}

static enum command_outcome test(struct record_access *records, const struct push_change *change,
                                 const struct push_id *id)
{
    struct push_account account = get_account(records, &id->reader);
    struct push_subscription subscription;
    bool is_found = false;
    for (struct bytes list = account.subscriptions; push_list_next(&list, &subscription);) {
        if (push_is_over(&subscription, records->now_ms) ||
            (change->endpoint.size > 0 && !push_has_endpoint(&subscription, id->endpoint))) {
            continue;
        }
        if (push_is_tested_lately(&account, records->now_ms)) {
            return COMMAND_PUSH_TOO_SOON;
        }
        uint8_t endpoint[ACCOUNT_KEY_BYTES];
        account_subject_key(subscription.endpoint, endpoint);
        channel_news_add(
            &records->chat->arrivals,
            (struct channel_news_item){.stored_id = change->user_id, .subject = endpoint});
        is_found = true;
    }
    if (!is_found) {
        return COMMAND_PUSH_NOT_REGISTERED;
    }
    account.tested_ms = records->now_ms;
    put_account(records, &id->reader, &account);
    return COMMAND_OK;
}

static void advance(struct record_access *records, const struct push_change *change)
{
    const struct push_id *ended = change->ended.data;
    for (size_t i = 0; i < change->ended.size / sizeof(*ended); i++) {
        replace(records, &ended[i], (struct bytes){0}, NULL);
    }
    put_position(records, change->position_ms, change->backlog);
}

static void create_key(struct record_access *records, const struct push_change *change,
                       struct command_result *out)
{
    struct buf *result = &records->chat->applier.result;
    const struct bytes key = settle_key(records, change->key);
    buf_reset(result);
    buf_append(result, key.data, key.size == PUSH_KEY_BYTES ? PUSH_POINT_BYTES : 0);
    records_fail(records, buf_failed(result) ? ERR_NOMEM : 0);
    out->items = buf_bytes(result);
}

int apply_push(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    struct push_change change;
    if (push_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct push_id id = {.reader = reader_key_of(change.user_id)};
    account_subject_key(change.endpoint, id.endpoint);
    switch ((enum push_operation)change.operation) {
    case PUSH_CREATE_KEY:
        create_key(&records, &change, out);
        break;
    case PUSH_REGISTER:
        out->outcome = subscribe(&records, &change, &id);
        break;
    case PUSH_UNREGISTER:
        replace(&records, &id, change.user_id, NULL);
        break;
    case PUSH_TEST:
        out->outcome = test(&records, &change, &id);
        break;
    case PUSH_PROGRESS:
        advance(&records, &change);
        break;
    }
    return records_finish(&records);
}
