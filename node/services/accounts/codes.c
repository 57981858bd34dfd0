/* Sends a code with another method's command, and reports a wrong one. */
#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/second_factor/second_factor.h"
#include "dispatch/handler.h"
#include "dispatch/login/attempts.h"
#include "services/accounts/accounts.h"

#include <assert.h>
#include <inttypes.h>

static_assert(SECOND_FACTOR_FAILURES_FREE == ATTEMPTS_FREE &&
                  SECOND_FACTOR_BLOCK_MIN_MS * NS_PER_MS == ATTEMPTS_LOCK_MIN_NS &&
                  SECOND_FACTOR_BLOCK_MAX_MS * NS_PER_MS == ATTEMPTS_LOCK_MAX_NS &&
                  SECOND_FACTOR_FORGOTTEN_MS * NS_PER_MS == ATTEMPTS_FORGOTTEN_NS,
              "wrong codes block as wrong passwords do");

/* False: the call has been ended. */
static bool add_code(struct work *work, struct bytes user_id, const char *code)
{
    uint8_t hash[ACCOUNT_HASH_BYTES];
    struct buf inner = work->command;
    second_factor_hash_code(user_id, bytes_of_text(code), hash);
    work->command = (struct buf){0};
    second_factor_append_command(&(struct second_factor_change){.operation = SECOND_FACTOR_PROVE,
                                                                .user_id = user_id,
                                                                .code = {hash, sizeof(hash)},
                                                                .inner = buf_bytes(&inner)},
                                 &work->command);
    buf_finish(&inner);
    return work_prepare_encoded(work);
}

/* Without a factor the code is ignored, so that the command keeps its older format. */
void accounts_submit_with_code(struct work *work, struct bytes user_id, const char *code)
{
    struct buf memory = {0};
    struct account account;
    int rc = code[0] == '\0' ? ERR_NOT_FOUND
                             : chat_find_account(work->dispatch->chat, user_id, &memory, &account);
    buf_finish(&memory);
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        work_finish_with_error(work, rc);
    } else if (rc != 0 || !account_has_second_factor(&account) || add_code(work, user_id, code)) {
        work_submit(work);
    }
}

bool accounts_refuse_result(struct work *work)
{
    const struct command_result *result = &work->request.result;
    struct dispatch_status *status = &work->call->status;
    const bool is_ours = work->request.outcome == NODE_OK && result->kind == COMMAND_SECOND_FACTOR;
    if (is_ours && result->outcome == COMMAND_SECOND_FACTOR_BLOCKED) {
        dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, "TOO_MANY_ATTEMPTS",
                            "too many wrong codes: try again in %" PRIu64 " s", result->sequence);
    } else if (is_ours && result->sequence == SECOND_FACTOR_WRONG_CODE) {
        dispatch_status_set(status, DISPATCH_UNAUTHENTICATED, "LOGIN_FAILED",
                            "the code is wrong or was used already: wait for the next one, and "
                            "check the device's clock");
    } else {
        return work_refuse_result(work);
    }
    dispatch_finish_work(work, NULL);
    return true;
}
