/* A round reads every ledger, and one Home of each app. */
#include "chat/views/stale_views.h"

#include "base/errors.h"
#include "chat/records/record_queries.h"
#include "chat/views/ledger.h"

#include <string.h>

#define LOOKUPS_MAX 64

static int find_erased(struct chat *chat, struct bytes bot_id, bool *is_erased)
{
    struct account account = {0};
    const int rc = account_is_id(bot_id) ? CHAT_READ(chat, NULL, &account, account_record, bot_id)
                                         : ERR_CORRUPT;
    *is_erased = (account.flags & ACCOUNT_IS_ERASED) != 0;
    return rc;
}

static int check_ledger(struct chat *chat, struct bytes value, uint64_t now_ms, bool *is_stale)
{
    struct ledger ledger;
    const int rc = ledger_decode(value, &ledger);
    *is_stale = ledger_expire(&ledger, now_ms);
    return rc != 0 || *is_stale ? rc : find_erased(chat, bytes_of_text(ledger.bot_id), is_stale);
}

static int check_home(struct chat *chat, struct bytes value, bool *is_stale)
{
    struct view home;
    const int rc = RECORD_DECODE(home_record, value, &home);
    return rc != 0 ? rc : find_erased(chat, home.bot_id, is_stale);
}

static int check_next(struct chat *chat, uint64_t now_ms, struct view_scan *scan, struct buf *value,
                      struct buf *pairs)
{
    const struct record_key prefix =
        scan->is_at_homes ? RECORD_PREFIX(home_record) : RECORD_PREFIX(view_ledger_record);
    uint8_t *pair = scan->after.data + prefix.size;
    bool is_stale = false;
    int rc = chat_next_record(chat, &prefix, &scan->after, value);
    if (rc != 0) {
        return rc;
    }
    rc = scan->is_at_homes ? check_home(chat, buf_bytes(value), &is_stale)
                           : check_ledger(chat, buf_bytes(value), now_ms, &is_stale);
    if (is_stale) {
        buf_append(pairs, pair, sizeof(struct view_pair));
    } else if (rc == 0 && scan->is_at_homes) {
        memset(pair + ACCOUNT_KEY_BYTES, 0xff, ACCOUNT_KEY_BYTES); /* skips the app's other Homes */
    }
    return rc;
}

int views_find_stale(struct chat *chat, uint64_t now_ms, struct view_scan *scan,
                     struct buf *command, bool *has_more)
{
    struct buf value = {0};
    struct buf pairs = {0};
    int rc = 0;
    for (size_t i = 0;
         rc == 0 && i < LOOKUPS_MAX && pairs.size < VIEW_SWEEP_PAIRS_MAX * sizeof(struct view_pair);
         i++) {
        rc = check_next(chat, now_ms, scan, &value, &pairs);
        if (rc == ERR_NOT_FOUND) {
            *scan = (struct view_scan){.is_at_homes = !scan->is_at_homes};
            rc = scan->is_at_homes ? 0 : rc;
        }
    }
    *has_more = rc == 0;
    buf_reset(&value);
    if (pairs.size > 0) {
        view_change_encode(&(struct view_change){VIEW_SWEEP, .pairs = buf_bytes(&pairs)}, &value);
        command_encode(&(struct command){.kind = COMMAND_VIEW, .value = buf_bytes(&value)},
                       command);
    }
    command->failed |= buf_failed(&pairs) || buf_failed(&value);
    buf_finish(&pairs);
    buf_finish(&value);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}
