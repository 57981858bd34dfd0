/* The steps of tickets that need the cluster: its secret, the token, and the count of uses. */
#include "auth/hmac.h"
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/memory.h"
#include "base/random.h"
#include "chat/records/record_queries.h"
#include "chat/slack/ticket.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_status.h"
#include "services/slack/ticket.h"

#include <stdlib.h>
#include <string.h>

static_assert(TICKET_TOKEN_ID_BYTES == ACCOUNT_KEY_BYTES, "a ticket has a token's id");
static_assert(TICKET_KEY_BYTES == HMAC_SHA256_BYTES, "a signer's key is an HMAC");

#define AHEAD_MS_MAX (UINT64_C(5) * 60000) /* of the clock that has dated a ticket */
#define COMMAND_ESTIMATE 8

struct steps {
    struct dispatch *dispatch;
    struct ticket_check *check;
    struct catch_up catch_up;
    struct node_request request;
    struct buf command;
    uint32_t owner;
    uint8_t digest[AUTH_DIGEST_BYTES]; /* of the caller's token */
    const char *address;               /* these two: of a ticket that is redeemed */
    struct bytes text;
};

static struct steps *begin(struct dispatch *dispatch, struct ticket_check *check)
{
    struct steps *steps = NEW(struct steps);
    *check = (struct ticket_check){.done = check->done};
    steps->dispatch = dispatch;
    steps->check = check;
    return steps;
}

static void end(struct steps *steps)
{
    struct ticket_check *check = steps->check;
    buf_finish(&steps->command);
    free(steps);
    check->done(check);
}

static void catch_up(struct steps *steps)
{
    if (!catch_up_await(steps->dispatch, &steps->catch_up)) {
        dispatch_status_set(&steps->check->status, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                            "too many tickets wait to be checked: try again later");
        end(steps);
    }
}

/* The node's thread. A new secret is read once this node has applied it. */
static void on_applied(struct node_request *request)
{
    struct steps *steps = CONTAINER_OF(request, struct steps, request);
    struct dispatch_status *status = &steps->check->status;
    if (request->outcome != NODE_OK) {
        dispatch_status_of_outcome(steps->dispatch, request, status);
    } else if (request->result.outcome != COMMAND_OK) {
        dispatch_status_set(status, DISPATCH_FAILED_PRECONDITION, "TICKET_USED",
                            "a response_url works %d times", TICKET_USES_MAX);
    } else if (steps->catch_up.done != NULL) {
        catch_up(steps);
        return;
    }
    end(steps);
}

static void propose(struct steps *steps, const struct ticket_change *change)
{
    ticket_command_encode(change, &steps->command);
    steps->request =
        (struct node_request){.kind = NODE_REQUEST_COMMAND,
                              .deadline_ns = UINT64_MAX,
                              .may_forward = true,
                              .may_repeat = change->secret.size > 0,
                              .command = steps->command.data,
                              .command_size = (uint32_t)steps->command.size,
                              .charge = {.owner = steps->owner, .estimate = COMMAND_ESTIMATE},
                              .done = on_applied};
    const int rc = buf_failed(&steps->command)
                       ? ERR_NOMEM
                       : node_submit(steps->dispatch->node, &steps->request);
    if (rc != 0) {
        steps->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        on_applied(&steps->request);
    }
}

/* Errors: ERR_NOT_FOUND (the cluster has no secret), those of the store. */
static int derive_signer(const struct steps *steps, struct ticket_signer *out)
{
    SCOPED(buf) secret = {};
    int rc = chat_get_record(steps->dispatch->chat, RECORD_KEY(ticket_secret_record), &secret);
    if (rc == 0) {
        struct keyring ring;
        keyring_get(steps->dispatch, &ring);
        out->sealer = ring.keys[0];
        out->now_ms = (uint64_t)cluster_time_latest_ms();
        memcpy(out->token_id, steps->digest, sizeof(out->token_id));
        rc = hmac_sha256(buf_bytes(&secret), (struct bytes){steps->digest, sizeof(steps->digest)},
                         out->key);
    }
    return rc;
}

/* True if the time by which this node dates tickets may be far ahead. Replicas cannot tell that of
 * a single voter, and would reject its provisional tickets. */
static bool may_be_ahead(const struct dispatch *dispatch, uint64_t now_ms)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    if (__builtin_popcount(node.raft.voters) == 1 && node.raft.replicas != 0 &&
        !node.raft.is_learner) {
        return false;
    }
    return node.log_time_ms != 0 && now_ms > (uint64_t)node.log_time_ms + AHEAD_MS_MAX;
}

/* A ticket that is dated far ahead must not come back to life on that date. So it gets another key,
 * which is accepted only while may_be_ahead(). */
static int make_provisional(struct ticket_signer *signer)
{
    const struct ticket_signer usual = *signer;
    return hmac_sha256((struct bytes){usual.key, sizeof(usual.key)}, bytes_of_text("provisional"),
                       signer->key);
}

/* ---- signing ---- */

static void find_signer(struct catch_up *waiter, const struct dispatch_status *status)
{
    struct steps *steps = CONTAINER_OF(waiter, struct steps, catch_up);
    int rc = derive_signer(steps, &steps->check->signer);
    if (rc == 0 && may_be_ahead(steps->dispatch, steps->check->signer.now_ms)) {
        rc = make_provisional(&steps->check->signer);
    }
    if ((rc != 0 || cluster_time_is_pending()) && status->code != DISPATCH_OK) {
        steps->check->status = *status;
    } else if (rc == ERR_NOT_FOUND && steps->command.size == 0) {
        uint8_t secret[TICKET_SECRET_BYTES];
        random_bytes(secret, sizeof(secret));
        propose(steps, &(struct ticket_change){.secret = {secret, sizeof(secret)}});
        return;
    } else if (rc != 0) {
        dispatch_status_of_error(rc, &steps->check->status);
    }
    end(steps);
}

void ticket_find_signer(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct ticket_check *check)
{
    struct steps *steps = begin(dispatch, check);
    if (caller->principal == NULL || caller->principal->standing.token_kind != ACCOUNT_API) {
        dispatch_status_set(&check->status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN",
                            "this needs the API token of an account");
        end(steps);
        return;
    }
    memcpy(steps->digest, caller->principal->token, sizeof(steps->digest));
    steps->owner = dispatch_owner_of(caller);
    steps->catch_up.done = find_signer;
    catch_up(steps);
}

/* ---- redeeming ---- */

static void refuse(struct steps *steps, enum auth_result result)
{
    const struct dispatch_caller caller = {.address = steps->address};
    struct dispatch_status *status = &steps->check->status;
    dispatch_status_of_login(steps->dispatch, result,
                             "its ticket is not valid, or its token was revoked", status);
    if (status->code != DISPATCH_UNAVAILABLE) {
        trail_note_refusal(steps->dispatch, &caller, NULL, "Authenticate", (struct bytes){0},
                           status->reason);
    }
    end(steps);
}

static bool is_signed(const struct steps *steps)
{
    struct ticket_signer signer = steps->check->signer;
    if (ticket_is_signed(&signer, steps->text)) {
        return true;
    }
    return may_be_ahead(steps->dispatch, signer.now_ms) && make_provisional(&signer) == 0 &&
           ticket_is_signed(&signer, steps->text);
}

/* Errors: ERR_NOT_FOUND (no node has issued the ticket), ERR_NOMEM. */
static int check_origin(const struct steps *steps)
{
    if (!is_signed(steps)) {
        return ERR_NOT_FOUND;
    }
    struct keyring ring;
    keyring_get(steps->dispatch, &ring);
    return ticket_check_seal(&ring, steps->text);
}

/* After the node has caught up, and so has heard other clocks. One that was ahead may have dated
 * the ticket. */
static enum auth_result check_time(const struct ticket *ticket)
{
    const uint64_t now_ms = (uint64_t)cluster_time_latest_ms();
    if (ticket->expires_ms <= now_ms) {
        return cluster_time_is_in_doubt((int64_t)ticket->expires_ms) ? AUTH_TIME_IN_DOUBT
                                                                     : AUTH_TOKEN_EXPIRED;
    }
    /* That of a response is dated by its message, and a channel's time never goes back. */
    const uint64_t lifetime_ms =
        ticket->purpose == TICKET_SOCKET ? TICKET_SOCKET_MS : TICKET_UPLOAD_MS;
    const bool is_early = ticket->purpose != TICKET_RESPONSE &&
                          ticket->expires_ms - now_ms > lifetime_ms + AHEAD_MS_MAX;
    return is_early ? AUTH_TOKEN_INVALID : AUTH_OK;
}

static enum auth_result verify(struct steps *steps)
{
    struct ticket_check *check = steps->check;
    const enum auth_result timely = check_time(&check->ticket);
    if (timely != AUTH_OK) {
        return timely;
    }
    SCOPED(buf) memory = {};
    struct account_token token;
    int rc = chat_find_token(steps->dispatch->chat, steps->digest, &memory, &token);
    if (rc == 0) {
        memcpy(steps->digest, token.hash.data, sizeof(steps->digest));
        rc = derive_signer(steps, &check->signer);
    }
    if (rc == 0) {
        rc = check_origin(steps);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? AUTH_TOKEN_INVALID : AUTH_NO_MEMORY;
    }
    struct auth_rules *rules = auth_acquire(steps->dispatch->options.auth);
    const enum auth_result result =
        account_status_find_token(steps->dispatch, rules, steps->digest, &check->principal);
    auth_release(rules);
    return result;
}

static void redeem(struct catch_up *waiter, const struct dispatch_status *status)
{
    struct steps *steps = CONTAINER_OF(waiter, struct steps, catch_up);
    const enum auth_result result = status->code == DISPATCH_OK ? verify(steps) : AUTH_OK;
    steps->check->status = *status;
    if (result == AUTH_OK) {
        end(steps);
    } else {
        refuse(steps, result);
    }
}

void ticket_redeem(struct dispatch *dispatch, const char *address, enum ticket_purpose purpose,
                   struct bytes text, struct ticket_check *check)
{
    struct steps *steps = begin(dispatch, check);
    steps->address = address;
    steps->text = text;
    steps->catch_up.done = redeem;
    if (!dispatch_has_accounts(dispatch) || !ticket_parse(text, &check->ticket, steps->digest) ||
        check->ticket.purpose != purpose) {
        refuse(steps, AUTH_TOKEN_INVALID);
    } else if (check->ticket.expires_ms <= (uint64_t)cluster_time_ms()) {
        refuse(steps, AUTH_TOKEN_EXPIRED);
    } else {
        catch_up(steps);
    }
}

/* ---- counting ---- */

void ticket_count_use(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      const struct ticket_response *response, struct ticket_check *check)
{
    struct steps *steps = begin(dispatch, check);
    steps->owner = dispatch_owner_of(caller);
    propose(steps, &(struct ticket_change){.channel_id = bytes_of_text(response->direct_channel_id),
                                           .sequence = response->direct_sequence});
}
