/* For each subject, the times at which its allowances are full again. End users have a table of
 * their own, so that they evict nobody else. */
#include "dispatch/quotas/allowances.h"

#include "auth/guest.h"
#include "base/errors.h"
#include "base/log.h"
#include "base/memory.h"
#include "chat/command_type.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/sends.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define DAY_NS (NS_PER_S * 24 * 3600)
#define LOG_INTERVAL_NS (NS_PER_S * 3600) /* of one subject's refusals */
#define HOLDERS_MAX 100000       /* beyond it, the one that has been idle longest is forgotten */
#define DEBT_NS_MAX (7 * DAY_NS) /* of one command */
#define BURST_S 5                /* an end user may use the rate of so many seconds at once */
#define OTHER_WRITES_PER_SEND 5
#define UPLOADED_SHARES_PER_DAY 4 /* of an end user; `kinds` has it in words */
#define UPLOAD_COMMAND_BYTES 1024 /* what a command of an upload counts besides its payload */

enum allowance_kind {
    ALLOWANCE_CHANNELS,
    ALLOWANCE_BYTES,
    /* Counted apart, so that whoever has a hook's URL cannot silence its creator. */
    ALLOWANCE_HOOK_BYTES,
    ALLOWANCE_END_USER_BYTES,
    ALLOWANCE_SENDS,
    /* Counted apart, so that typing and reading cannot keep an end user from sending. */
    ALLOWANCE_OTHER_WRITES,
    /* The quota counts only what is stored, but an upload that is given up was in the log too. */
    ALLOWANCE_UPLOADS,
    ALLOWANCE_KINDS,
};

static const struct {
    uint64_t period_ns; /* in which it refills completely */
    const char *section;
    const char *key;
    const char *rule;
} kinds[ALLOWANCE_KINDS] = {
    [ALLOWANCE_CHANNELS] =
        {DAY_NS, "per_client", "channels_per_day",
         "one person may create or add members to only so many channels in a day"},
    [ALLOWANCE_BYTES] = {DAY_NS, "per_client", "bytes_per_day",
                         "one person may send only so much in a day"},
    [ALLOWANCE_HOOK_BYTES] = {DAY_NS, "per_client", "bytes_per_day",
                              "one person may send only so much in a day"},
    [ALLOWANCE_END_USER_BYTES] = {DAY_NS, "end_users", "bytes_per_day",
                                  "an end user may send only so much in a day"},
    [ALLOWANCE_SENDS] = {BURST_S * NS_PER_S, "end_users", "sends_per_second",
                         "an end user may send only so many messages in a second"},
    [ALLOWANCE_OTHER_WRITES] =
        {BURST_S * NS_PER_S, "end_users", "sends_per_second",
         "an end user may send only so many signals and changes in a second"},
    [ALLOWANCE_UPLOADS] = {DAY_NS, "end_users", "file_bytes",
                           "an end user may upload only four times their share of files in a day"},
};

struct holder {
    UT_hash_handle by_key;
    struct list link;
    uint8_t key[ACCOUNT_KEY_BYTES];
    uint64_t used_ns;
    uint64_t quiet_until_ns; /* no refusal is logged before */
    uint64_t full_ns[ALLOWANCE_KINDS];
};

struct holders {
    struct holder *table;
    struct list by_use; /* by used_ns */
};

struct allowances {
    pthread_mutex_t lock;
    struct holders end_users;
    struct holders others;
};

struct allowances *allowances_create(void)
{
    struct allowances *allowances = NEW(struct allowances);
    pthread_mutex_init(&allowances->lock, NULL);
    list_init(&allowances->end_users.by_use);
    list_init(&allowances->others.by_use);
    return allowances;
}

static void forget_all(struct holders *holders)
{
    HASH_CLEAR(by_key, holders->table);
    struct list *link;
    while ((link = list_pop_front(&holders->by_use)) != NULL) {
        free(LIST_ENTRY(link, struct holder, link));
    }
}

void allowances_destroy(struct allowances *allowances)
{
    if (allowances == NULL) {
        return;
    }
    forget_all(&allowances->end_users);
    forget_all(&allowances->others);
    pthread_mutex_destroy(&allowances->lock);
    free(allowances);
}

/* ---- the table ---- */

static struct holders *holders_of(struct allowances *allowances, const struct principal *caller)
{
    return principal_is_end_user(caller) ? &allowances->end_users : &allowances->others;
}

static struct holder *find(struct holders *holders, const struct principal *caller)
{
    struct holder *holder;
    HASH_FIND(by_key, holders->table, caller->standing.key, ACCOUNT_KEY_BYTES, holder);
    return holder;
}

static void forget_oldest(struct holders *holders, uint64_t now_ns)
{
    if (holders->table == NULL) {
        return;
    }
    struct holder *oldest = LIST_ENTRY(holders->by_use.next, struct holder, link);
    if (oldest->used_ns + DAY_NS + DEBT_NS_MAX <= now_ns ||
        HASH_CNT(by_key, holders->table) >= HOLDERS_MAX) {
        list_remove(&oldest->link);
        HASH_DELETE(by_key, holders->table, oldest);
        free(oldest);
    }
}

/* Returns NULL without memory. */
static struct holder *add(struct holders *holders, const struct principal *caller, uint64_t now_ns)
{
    forget_oldest(holders, now_ns);
    struct holder *holder = NEW(struct holder);
    list_init(&holder->link);
    memcpy(holder->key, caller->standing.key, ACCOUNT_KEY_BYTES);
    HASH_ADD(by_key, holders->table, key, ACCOUNT_KEY_BYTES, holder);
    if (holder->by_key.tbl == NULL) {
        free(holder);
        return NULL;
    }
    return holder;
}

/* `*owed_ns` is the time in which the allowance is full again after this charge.
 * Errors: ERR_FULL (that is more than its period, and nothing is taken), ERR_NOMEM. */
static int take(struct allowances *allowances, const struct principal *caller,
                enum allowance_kind kind, uint64_t cost_ns, uint64_t *owed_ns)
{
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    int rc = ERR_NOMEM;
    bool is_logged = false;
    pthread_mutex_lock(&allowances->lock);
    struct holders *holders = holders_of(allowances, caller);
    struct holder *holder = find(holders, caller);
    holder = holder != NULL ? holder : add(holders, caller, now_ns);
    if (holder != NULL) {
        uint64_t *full_ns = &holder->full_ns[kind];
        *owed_ns = (*full_ns > now_ns ? *full_ns - now_ns : 0) + cost_ns;
        rc = *owed_ns <= kinds[kind].period_ns ? 0 : ERR_FULL;
        if (rc == 0) {
            *full_ns = now_ns + *owed_ns;
        } else {
            is_logged = now_ns >= holder->quiet_until_ns;
            holder->quiet_until_ns = is_logged ? now_ns + LOG_INTERVAL_NS : holder->quiet_until_ns;
        }
        holder->used_ns = now_ns;
        list_remove(&holder->link);
        list_push_back(&holders->by_use, &holder->link);
    }
    pthread_mutex_unlock(&allowances->lock);
    if (is_logged) {
        log_warn("dispatch", "a subject has used up an allowance",
                 LOG_STR("event", "allowance_used_up"), LOG_STR("subject", caller->subject),
                 LOG_STR("limit", kinds[kind].key));
    }
    return rc;
}

/* Replaces a charge that was taken. */
static void correct(const struct work *work, enum allowance_kind kind, uint64_t taken_ns,
                    uint64_t cost_ns)
{
    struct allowances *allowances = work->dispatch->core->allowances;
    const struct principal *caller = work->call->caller.principal;
    if (caller == NULL || taken_ns == cost_ns) {
        return;
    }
    pthread_mutex_lock(&allowances->lock);
    struct holder *holder = find(holders_of(allowances, caller), caller);
    if (holder != NULL && holder->full_ns[kind] >= taken_ns) {
        holder->full_ns[kind] = holder->full_ns[kind] - taken_ns + cost_ns;
    }
    pthread_mutex_unlock(&allowances->lock);
}

/* ---- calls ---- */

static uint64_t refill_ns(uint64_t amount, uint64_t per_day, uint64_t max_ns)
{
    const __uint128_t ns = (__uint128_t)DAY_NS * amount / per_day;
    return ns < max_ns ? (uint64_t)ns : max_ns;
}

/* False: the call has its status. */
static bool take_for_call(struct work *work, enum allowance_kind kind, uint64_t cost_ns,
                          uint64_t *owed_ns)
{
    int rc = take(work->dispatch->core->allowances, work->call->caller.principal, kind, cost_ns,
                  owed_ns);
    if (rc == ERR_FULL) {
        const uint64_t wait_s = (*owed_ns - kinds[kind].period_ns) / NS_PER_S + 1;
        dispatch_status_set(&work->call->status, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
                            "%s (limits.%s.%s): try again in %" PRIu64 " s", kinds[kind].rule,
                            kinds[kind].section, kinds[kind].key, wait_s);
        work->call->status.retry_after_s = (uint32_t)wait_s;
    } else if (rc != 0) {
        dispatch_status_of_error(rc, &work->call->status);
    }
    return rc == 0;
}

static bool is_outcome_unknown(const struct work *work)
{
    return work->request.outcome == NODE_COMMIT_UNKNOWN || work->request.outcome == NODE_DEADLINE;
}

bool allowance_applies(const struct work *work)
{
    return work->call->caller.principal != NULL && !work_is_granted(work, AUTH_USERS) &&
           !channel_access_is_above_allowances(work);
}

/* A press of a button counts as a message, because it wakes a bot. */
static uint64_t count_sends(const struct dispatch_call *call)
{
    size_t count = 0;
    while (sends_get(call->request, count) != NULL) {
        count++;
    }
    return (call->method->row->flags & METHOD_ASKS_APP) != 0 ? 1 : count;
}

/* Each command of an upload is a call. Returns 0 for any other call, or without a limit. */
static uint64_t upload_cost_ns(const struct work *work)
{
    const struct dispatch_call *call = work->call;
    const uint64_t share_bytes = work->dispatch->options.end_users.file_bytes;
    if (call->method->id != DISPATCH_UPLOAD_FILE || call->command == NULL ||
        work->request.kind == NODE_REQUEST_READ || share_bytes == 0) {
        return 0;
    }
    return refill_ns(call->command->payload.size + UPLOAD_COMMAND_BYTES, share_bytes, DAY_NS) /
           UPLOADED_SHARES_PER_DAY;
}

bool allowance_take_rate(struct work *work)
{
    struct dispatch_call *call = work->call;
    uint64_t owed_ns = 0;
    if (!principal_is_end_user(call->caller.principal) || work->charge.has_taken_rate) {
        return true;
    }
    if (call->method->id == DISPATCH_UPLOAD_FILE) {
        work->charge.has_taken_rate =
            take_for_call(work, ALLOWANCE_UPLOADS, upload_cost_ns(work), &owed_ns);
        return work->charge.has_taken_rate;
    }
    const uint64_t per_second = work->dispatch->options.end_users.sends_per_second;
    if (per_second == 0 || !call->method->is_mutation) {
        return true;
    }
    work->charge.has_taken_rate = true;
    const uint64_t sends = count_sends(call);
    if (sends > BURST_S * per_second) {
        dispatch_status_set(&call->status, DISPATCH_RESOURCE_EXHAUSTED, "RATE_LIMITED",
                            "an end user may send at most %" PRIu64 " messages at once "
                            "(limits.end_users.sends_per_second): use smaller batches",
                            BURST_S * per_second);
        return false;
    }
    return sends > 0 ? take_for_call(work, ALLOWANCE_SENDS, sends * NS_PER_S / per_second, &owed_ns)
                     : take_for_call(work, ALLOWANCE_OTHER_WRITES,
                                     NS_PER_S / (OTHER_WRITES_PER_SEND * per_second), &owed_ns);
}

static uint64_t bytes_per_day_of(const struct work *work)
{
    const struct dispatch_options *options = &work->dispatch->options;
    return principal_is_end_user(work->call->caller.principal) ? options->end_users.bytes_per_day
                                                               : options->per_client.bytes_per_day;
}

static enum allowance_kind bytes_kind_of(const struct work *work)
{
    if (principal_is_end_user(work->call->caller.principal)) {
        return ALLOWANCE_END_USER_BYTES;
    }
    return (work->call->method->row->flags & METHOD_OWN_WINDOW) != 0 ? ALLOWANCE_HOOK_BYTES
                                                                     : ALLOWANCE_BYTES;
}

bool allowance_reserve_bytes(struct work *work)
{
    const uint64_t per_day = bytes_per_day_of(work);
    if (per_day == 0 || (work->call->method->row->flags & METHOD_NO_ALLOWANCE) != 0) {
        return true;
    }
    const uint64_t rows = work->expected_rows > 0 ? work->expected_rows : 1;
    const uint32_t bytes = cost_clamp(work->request.command_size + rows * COST_ROW_BYTES);
    /* What is larger than the whole allowance needs all of it. */
    const uint64_t cost_ns = refill_ns(bytes, per_day, DAY_NS);
    uint64_t owed_ns = 0;
    if (!take_for_call(work, bytes_kind_of(work), cost_ns, &owed_ns)) {
        return false;
    }
    work->charge.bytes_ns = cost_ns;
    work->request.charge.reserved_bytes = bytes;
    work->request.charge.spare_bytes =
        (uint64_t)((__uint128_t)per_day * (DAY_NS - owed_ns) / DAY_NS);
    return true;
}

/* A command that only rewrites or removes something still takes space in the log. */
static uint64_t stored_bytes_of(const struct work *work)
{
    const struct node_request *request = &work->request;
    const struct command_cost *cost = &request->result.cost;
    if (is_outcome_unknown(work)) {
        return request->charge.reserved_bytes;
    }
    if (request->outcome != NODE_OK || request->result.outcome != COMMAND_OK) {
        return 0;
    }
    const uint64_t logged_bytes = (uint64_t)request->command_size + COST_ROW_BYTES;
    return cost->stored_bytes > logged_bytes ? cost->stored_bytes : logged_bytes;
}

void allowance_settle_bytes(struct work *work)
{
    if (work->charge.bytes_ns == 0) {
        return;
    }
    const uint64_t bytes = stored_bytes_of(work) + work->request.charge.late_bytes;
    if (bytes != work->request.charge.reserved_bytes) {
        correct(work, bytes_kind_of(work), work->charge.bytes_ns,
                refill_ns(bytes, bytes_per_day_of(work), DEBT_NS_MAX));
    }
    work->charge.bytes_ns = 0;
}

static bool creates_managed_channel(const struct work *work)
{
    struct command command;
    return command_decode(buf_bytes(&work->command), &command) == 0 &&
           command_type_find(command.kind)->creates == COMMAND_CREATES_PUBLIC &&
           access_is_granted(work->dispatch, &work->call->caller, AUTH_MANAGE, command.channel_id);
}

bool allowance_take_channel(struct work *work)
{
    const uint64_t per_day = work->dispatch->options.per_client.channels_per_day;
    if (per_day == 0 || work->charge.channel_ns != 0 || !allowance_applies(work) ||
        creates_managed_channel(work)) {
        return true;
    }
    const uint64_t cost_ns = refill_ns(1, per_day, DAY_NS);
    uint64_t owed_ns = 0;
    if (!take_for_call(work, ALLOWANCE_CHANNELS, cost_ns, &owed_ns)) {
        return false;
    }
    work->charge.channel_ns = cost_ns;
    return true;
}

/* A caller must not escape the log by a short deadline, so an unknown outcome counts too. */
static void log_creation(const struct work *work, bool is_unknown)
{
    const struct command_result *result = &work->request.result;
    struct command command = {.channel_id = result->channel_id};
    bool is_creation = result->created;
    if (is_unknown) {
        is_creation = command_decode(buf_bytes(&work->command), &command) == 0 &&
                      command_type_find(command.kind)->creates != COMMAND_CREATES_NOTHING;
    }
    if (is_creation && command.channel_id.size > 0) {
        const struct bytes plain = conversation_plain_id(command.channel_id);
        char id[COMMAND_ID_BYTES_MAX + 1];
        (void)snprintf(id, sizeof(id), "%.*s", (int)plain.size, (const char *)plain.data);
        log_info(
            "dispatch", is_unknown ? "a channel may have been created" : "a channel was created",
            LOG_STR("event", "channel_created"),
            LOG_STR("subject", work->call->caller.principal->subject), LOG_STR("channel_id", id));
    }
}

void allowance_settle(struct work *work)
{
    allowance_settle_bytes(work); /* the node may not have taken the request */
    /* An upload repeats its commands while there is no leader. */
    if (work->charge.has_taken_rate && work->request.outcome != NODE_OK &&
        !is_outcome_unknown(work)) {
        correct(work, ALLOWANCE_UPLOADS, upload_cost_ns(work), 0);
    }
    if (work->charge.channel_ns == 0 || work->call->caller.principal == NULL) {
        return;
    }
    if (work->call->status.code != DISPATCH_OK && !is_outcome_unknown(work)) {
        correct(work, ALLOWANCE_CHANNELS, work->charge.channel_ns, 0);
    } else {
        log_creation(work, is_outcome_unknown(work));
    }
}
