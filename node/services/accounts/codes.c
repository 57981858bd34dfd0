/* Sends a code with another method's command, and reports a wrong one. */
#include "base/check.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/text.h"
#include "chat/accounts/account_queries.h"
#include "chat/records/record_queries.h"
#include "chat/second_factor/second_factor.h"
#include "dispatch/handler.h"
#include "dispatch/login/attempts.h"
#include "services/accounts/account_calls.h"

#include <inttypes.h>
#include <string.h>
#include <utf8proc.h>

#define TYPED_BYTES_MAX 256  /* the rest of a code is ignored */
#define EXPIRED_STEPS_MAX 20 /* so far back a code is recognized as expired */
#define DRIFT_STEPS_MAX 130  /* so far a wrong clock is recognized: a good hour */
/* Apply checks an app's code by log time, which must not be in doubt by more than a step. */
#define CODE_LIFETIME_MS (UINT64_C(2) * TOTP_STEP_MS)

static_assert(SECOND_FACTOR_FAILURES_FREE == ATTEMPTS_FREE &&
                  SECOND_FACTOR_BLOCK_MIN_MS * NS_PER_MS == ATTEMPTS_LOCK_MIN_NS &&
                  SECOND_FACTOR_BLOCK_MAX_MS * NS_PER_MS == ATTEMPTS_LOCK_MAX_NS &&
                  SECOND_FACTOR_FORGOTTEN_MS * NS_PER_MS == ATTEMPTS_FORGOTTEN_NS,
              "wrong codes block as wrong passwords do");

/* Unicode keeps decimal digits in runs of ten, from 0 to 9. Returns 0 for what does not count. */
static char to_ascii(int32_t point)
{
    int32_t count = 0;
    while (utf8proc_category(point - count) == UTF8PROC_CATEGORY_ND) {
        count++;
    }
    if (count > 0) {
        return (char)('0' + (count - 1) % 10);
    }
    point -= point > 0xff00 && point < 0xff5f ? 0xfee0 : 0; /* full-width forms */
    return (char)(point > ' ' && point != '-' && point < 0x80 ? point : 0);
}

static struct bytes normalize(const char *code, char memory[TYPED_BYTES_MAX])
{
    struct bytes rest = {code, strnlen(code, TYPED_BYTES_MAX)};
    size_t count = 0;
    size_t size;
    while ((size = bytes_utf8_character(rest)) > 0) {
        memory[count] = to_ascii((int32_t)text_code_point((struct bytes){rest.data, size}));
        count += memory[count] != 0;
        rest = (struct bytes){(const char *)rest.data + size, rest.size - size};
    }
    return (struct bytes){memory, count};
}

void accounts_hash_code(struct work *work, struct bytes user_id, const char *code, uint8_t *out)
{
    char memory[TYPED_BYTES_MAX];
    const struct bytes typed = normalize(code, memory);
    uint64_t *lifetime_ms = &work->request.lifetime_ms;
    if (typed.size == TOTP_DIGITS && (*lifetime_ms == 0 || *lifetime_ms > CODE_LIFETIME_MS)) {
        *lifetime_ms = CODE_LIFETIME_MS;
    }
    second_factor_hash_code(user_id, typed, out);
}

/* False: the call has been ended. */
static bool add_code(struct work *work, struct bytes user_id, const char *code)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    accounts_hash_code(work, user_id, code, hash);
    SCOPED(buf) inner = work->command;
    work->command = (struct buf){0};
    second_factor_append_command(&(struct second_factor_change){.operation = SECOND_FACTOR_PROVE,
                                                                .user_id = user_id,
                                                                .code = {hash, sizeof(hash)},
                                                                .inner = buf_bytes(&inner)},
                                 &work->command);
    return work_prepare_encoded(work);
}

/* Without a factor the code is ignored. */
void accounts_submit_with_code(struct work *work, struct bytes user_id, const char *code)
{
    SCOPED(buf) memory = {};
    struct account account;
    int rc = code[0] == '\0' ? ERR_NOT_FOUND
                             : chat_find_account(work->dispatch->chat, user_id, &memory, &account);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        work_finish_with_error(work, rc);
    } else if (rc != 0 || !account_has_second_factor(&account) || add_code(work, user_id, code)) {
        work_submit(work);
    }
}

/* A code that will work later is reported as any wrong one: otherwise a guess could find it. */
static const char *explain_code(const struct second_factor *factor, struct bytes code)
{
    if (code.size > (size_t)2 * TOTP_DIGITS) {
        return "the recovery code is wrong or was used already: each works once";
    }
    if (code.size != TOTP_DIGITS) {
        return "the code is wrong: the app's has 6 digits, and a recovery code 16 characters";
    }
    const uint64_t now = (uint64_t)cluster_time_ms() / TOTP_STEP_MS;
    for (uint64_t step = now - EXPIRED_STEPS_MAX; step <= now + 1 && factor->secret.size > 0;
         step++) {
        char expected[TOTP_DIGITS];
        totp_write_code(factor->secret.data, step, expected);
        if (!bytes_equal(code, (struct bytes){expected, sizeof(expected)})) {
            continue;
        }
        const uint64_t behind = factor->last_step - step;
        if (behind < 64 && (factor->used_steps >> behind & 1) != 0) {
            return "the code was used already: wait for the next one";
        }
        if (step + 1 < now) {
            return "the code has expired: if the app still shows it, the device's clock is behind "
                   "or the server's is ahead";
        }
    }
    return "the code is wrong: check that it is from the app's entry for this chat, and that the "
           "device's and the server's clocks are right";
}

static void note_drift(struct code_drift *drift, const struct second_factor *factor,
                       struct bytes code)
{
    const int64_t now = cluster_time_ms() / TOTP_STEP_MS;
    const bool is_of_app = code.size == TOTP_DIGITS && factor->secret.size > 0;
    for (int64_t steps = -DRIFT_STEPS_MAX; is_of_app && steps <= DRIFT_STEPS_MAX; steps++) {
        char expected[TOTP_DIGITS];
        totp_write_code(factor->secret.data, (uint64_t)(now + steps), expected);
        if ((steps < -1 || steps > 1) && memcmp(code.data, expected, sizeof(expected)) == 0) {
            code_drift_note(drift, steps);
        }
    }
}

/* Only ConfirmTotp and RemoveTotp call it `code`. */
static const char *code_of(const ProtobufCMessage *request)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "second_factor");
    if (field == NULL) {
        field = protobuf_c_message_descriptor_get_field_by_name(request->descriptor, "code");
    }
    CHECK(field != NULL);
    const void *member = (const char *)request + field->offset;
    return *(const char *const *)member;
}

/* Apply has accepted the password or the link, and counted the code. Its result has no cause. */
static void refuse_code(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    struct dispatch_call *call = work->call;
    const struct bytes user_id = call->method->is_open
                                     ? accounts_work_of(work)->change.user_id
                                     : bytes_of_text(call->caller.principal->subject);
    char typed[TYPED_BYTES_MAX];
    SCOPED(buf) memory = {};
    struct second_factor factor;
    if (CHAT_FIND(work->dispatch->chat, &memory, &factor, second_factor_record, user_id) != 0 &&
        CHAT_FIND(work->dispatch->chat, &memory, &factor, factor_setup_record, user_id) != 0) {
        factor = (struct second_factor){0};
    }
    const struct bytes code = normalize(code_of(call->request), typed);
    note_drift(&accounts_indexes_of(work)->drift, &factor, code);
    work_fail(work, DISPATCH_UNAUTHENTICATED, "LOGIN_FAILED", "%s", explain_code(&factor, code));
}

bool accounts_refuse_result(struct work *work)
{
    const struct command_result *result = &work->request.result;
    if (work->request.outcome != NODE_OK || result->kind != COMMAND_SECOND_FACTOR) {
        return work_refuse_result(work);
    }
    if (result->outcome == COMMAND_SECOND_FACTOR_BLOCKED) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_ATTEMPTS",
                  "too many wrong codes: try again in %" PRIu64 " s", result->sequence);
        return true;
    }
    if (result->sequence == SECOND_FACTOR_WRONG_CODE) {
        work_post(work, refuse_code);
        return true;
    }
    /* Only an app's code has this lifetime, and a recovery code says nothing of the clock. */
    if (result->outcome == COMMAND_OK && work->request.lifetime_ms == CODE_LIFETIME_MS) {
        code_drift_clear(&accounts_indexes_of(work)->drift);
    }
    return work_refuse_result(work);
}
