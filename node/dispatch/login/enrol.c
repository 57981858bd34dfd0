/* Accounts of people whom the OpenID provider has identified. */
#include "dispatch/login/enrol.h"

#include "base/errors.h"
#include "base/memory.h"
#include "chat/accounts/account_command.h"
#include "chat/accounts/newcomers.h"
#include "chat/provisioning/provisioning.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_fields.h"
#include "dispatch/login/account_status.h"
#include "dispatch/login/readable_id.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FALLBACK_ID "user"
/* As lifetime_ms. Apply checks a ticket's expiry by log time, which must not be far in doubt. */
#define TICKET_LIFETIME_MS 60000

struct enrol_request {
    struct node_request request;
    struct dispatch *dispatch;
    struct enrolment *enrolment;
    struct buf command;
    struct buf caller;
};

static void append_id(const char *usernames, struct buf *out)
{
    char id[ACCOUNT_ID_BYTES_MAX + 1] = "";
    for (const char *end; id[0] == '\0' && (end = strchr(usernames, '\n')) != NULL;
         usernames = end + 1) {
        (void)readable_id_make((struct bytes){usernames, (size_t)(end - usernames)}, id);
    }
    buf_append_text(out, id[0] != '\0' ? id : FALLBACK_ID);
}

/* A ticket is a secret, a dot and the user id. */
static struct bytes user_of_ticket(struct bytes ticket)
{
    const char *dot = ticket.size > 0 ? memchr(ticket.data, '.', ticket.size) : NULL;
    size_t skipped = dot != NULL ? (size_t)(dot + 1 - (const char *)ticket.data) : ticket.size;
    return (struct bytes){(const char *)ticket.data + skipped, ticket.size - skipped};
}

/* A user name is often an address, and by default the claim `email` is among them. */
static struct bytes find_unverified_email(const struct enrolment *enrolment)
{
    struct bytes email = enrolment->stated_email;
    const char *names = enrolment->person->profile.usernames;
    for (const char *end; !accounts_is_email(email) && (end = strchr(names, '\n')) != NULL;
         names = end + 1) {
        email = (struct bytes){names, (size_t)(end - names)};
    }
    return accounts_is_email(email) ? email : (struct bytes){0};
}

static struct bytes find_verified_email(const struct enrolment *enrolment)
{
    const struct bytes email = bytes_of_text(enrolment->person->profile.email);
    return !enrolment->keeps_email && accounts_is_email(email) ? email : (struct bytes){0};
}

static void offer_email(struct enrolment *enrolment)
{
    const struct bytes email = find_unverified_email(enrolment);
    enrolment->offers_email = find_verified_email(enrolment).size == 0;
    (void)snprintf(enrolment->offered_email, sizeof(enrolment->offered_email), "%.*s",
                   (int)email.size, email.size > 0 ? (const char *)email.data : "");
}

/* Returns false if the person is a newcomer who is refused. */
static bool encode(struct dispatch *dispatch, const struct auth_rules *rules,
                   const struct enrolment *enrolment, struct buf *out)
{
    enum { ID, NAME, FOLDED, ROLES, ADMIN_ROLES, RESERVED, PREVIOUS, TEXTS };
    const struct principal *person = enrolment->person;
    struct buf texts[TEXTS] = {0};
    uint8_t hash[ACCOUNT_HASH_BYTES];
    uint8_t ticket[ACCOUNT_HASH_BYTES];
    uint8_t external_ids[2][ACCOUNT_HASH_BYTES];
    provisioned_hash_external_id(bytes_of_text(person->profile.sub), external_ids[0]);
    provisioned_hash_external_id(bytes_of_text(person->profile.oid), external_ids[1]);
    account_status_hash_identity(person->profile.issuer, person->profile.sub, hash);
    account_status_hash_previous(rules, person->profile.sub, &texts[PREVIOUS]);
    append_id(person->profile.usernames, &texts[ID]);
    accounts_clean_name(person->profile.name, &texts[NAME]);
    accounts_fold(buf_bytes(&texts[NAME]), ACCOUNT_FOLDED_BYTES_MAX, &texts[FOLDED]);
    for (size_t i = 0; i < person->role_count; i++) {
        account_list_add(&texts[ROLES], bytes_of_text(person->roles[i]));
    }
    accounts_list_roles(rules, auth_roles_with(rules, AUTH_USERS), &texts[ADMIN_ROLES]);
    accounts_list_reserved(rules, buf_bytes(&texts[ID]), &texts[RESERVED]);
    struct account_change change = {
        .operation = ACCOUNT_ENROL,
        .proof = {hash, sizeof(hash)},
        .user_id = buf_bytes(&texts[ID]),
        .name = buf_bytes(&texts[NAME]),
        .folded = buf_bytes(&texts[FOLDED]),
        .roles = buf_bytes(&texts[ROLES]),
        .admin_roles = buf_bytes(&texts[ADMIN_ROLES]),
        .reserved = buf_bytes(&texts[RESERVED]),
        .token = {enrolment->session.digest, enrolment->is_login ? ACCOUNT_HASH_BYTES : 0},
        .ttl_ms = auth_accounts_of(rules)->external_lifetime_ms,
        .options = auth_accounts_of(rules)->oidc.links_verified_email ? ACCOUNT_WITH_CLAIM : 0,
        .email = find_verified_email(enrolment),
        .previous = buf_bytes(&texts[PREVIOUS]),
        .external_ids = {external_ids, sizeof(external_ids)},
        .device = enrolment->device,
        .authenticated_ms = (uint64_t)person->profile.authenticated_ms,
        .is_extended = true,
    };
    if (enrolment->ticket.size > 0) {
        auth_digest(enrolment->ticket, ticket);
        change.operation = ACCOUNT_CONNECT;
        change.user_id = user_of_ticket(enrolment->ticket);
        change.ticket = (struct bytes){ticket, sizeof(ticket)};
    } else if (change.email.size == 0 && chat_checks_addresses(dispatch->chat)) {
        change.email = find_unverified_email(enrolment);
        change.options |= ACCOUNT_WITH_UNVERIFIED_EMAIL;
    }
    account_change_append_command(&change, out);
    const bool is_admitted = !chat_refuses_newcomer(dispatch->chat, &change);
    for (size_t i = 0; i < TEXTS; i++) {
        out->failed |= buf_failed(&texts[i]);
        buf_finish(&texts[i]);
    }
    return is_admitted;
}

static void take_result(const struct node_request *request, struct dispatch *dispatch,
                        struct enrolment *enrolment)
{
    struct account account;
    if (request->outcome != NODE_OK) {
        dispatch_status_of_outcome(dispatch, request, &enrolment->status);
    } else if (request->result.outcome == COMMAND_IDENTITY_TAKEN && !enrolment->is_login) {
        dispatch_status_set(&enrolment->status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID",
                            "an account is prepared for the token's address: log in to the web UI "
                            "once to claim it");
    } else if (request->result.outcome == COMMAND_EMAIL_TAKEN) {
        dispatch_status_set(&enrolment->status, DISPATCH_UNAUTHENTICATED, "TOKEN_INVALID",
                            "this address belongs to a guest: use your invite link or your "
                            "password, or ask an admin");
    } else if (request->result.outcome != COMMAND_OK) {
        dispatch_status_of_refusal(request->result.outcome, &enrolment->status);
    } else if (request->result.items.size == 0) { /* a block has followed the issuer */
        dispatch_status_of_refusal(COMMAND_USER_DISABLED, &enrolment->status);
    } else if (RECORD_DECODE(account_record, request->result.items, &account) != 0) {
        dispatch_status_of_error(ERR_CORRUPT, &enrolment->status);
    } else {
        (void)snprintf(enrolment->user_id, sizeof(enrolment->user_id), "%.*s", (int)account.id.size,
                       (const char *)account.id.data);
        enrolment->expires_ms = (int64_t)request->result.sequence;
    }
}

static void on_done(struct node_request *request)
{
    struct enrol_request *own = CONTAINER_OF(request, struct enrol_request, request);
    struct enrolment *enrolment = own->enrolment;
    take_result(request, own->dispatch, enrolment);
    trail_note_sign_on(own->dispatch, enrolment->address, enrolment->user_id,
                       enrolment->person->subject, &enrolment->status);
    buf_finish(&own->command);
    buf_finish(&own->caller);
    free(own);
    enrolment->done(enrolment);
}

/* True if an admin has disabled the person's `sub`, as the subject of JWTs without an account. */
static bool is_disabled(struct dispatch *dispatch, const struct principal *person)
{
    struct account_standing standing;
    struct account namesake;
    SCOPED(buf) memory = {};
    return chat_find_standing(dispatch->chat, person->standing.key, &standing) == 0 &&
           standing.is_disabled != 0 &&
           chat_find_account(dispatch->chat, bytes_of_text(person->subject), &memory, &namesake) !=
               0;
}

void enrol(struct dispatch *dispatch, struct enrolment *enrolment)
{
    enrolment->status = (struct dispatch_status){0};
    enrolment->user_id[0] = '\0';
    if (auth_create_secret(AUTH_TOKEN_PREFIX, &enrolment->session) != 0) {
        dispatch_status_of_error(ERR_NOMEM, &enrolment->status);
        enrolment->done(enrolment);
        return;
    }
    struct enrol_request *own = NEW(struct enrol_request);
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const bool is_admitted = encode(dispatch, rules, enrolment, &own->command);
    const uint64_t lifetime_ms = auth_accounts_of(rules)->external_lifetime_ms;
    auth_release(rules);
    offer_email(enrolment);
    access_describe(dispatch, &(struct dispatch_caller){0}, dispatch_method(DISPATCH_LOGIN),
                    &own->caller);
    own->dispatch = dispatch;
    own->enrolment = enrolment;
    own->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX,
        .lifetime_ms = enrolment->ticket.size > 0 ? TICKET_LIFETIME_MS
                       : enrolment->is_login      ? lifetime_ms
                                                  : 0,
        .may_forward = true,
        .may_repeat = true,
        .command = own->command.data,
        .command_size = (uint32_t)own->command.size,
        .caller = buf_bytes(&own->caller),
        .done = on_done,
    };
    bool is_malformed =
        enrolment->ticket.size > 0 && !account_is_id(user_of_ticket(enrolment->ticket));
    if (is_malformed || !is_admitted || is_disabled(dispatch, enrolment->person)) {
        own->request.result.outcome = is_malformed ? COMMAND_TICKET_INVALID : COMMAND_USER_DISABLED;
        on_done(&own->request);
        return;
    }
    int rc = buf_failed(&own->command) || buf_failed(&own->caller)
                 ? ERR_NOMEM
                 : node_submit(dispatch->node, &own->request);
    if (rc != 0) {
        own->request.outcome = rc == ERR_CLOSED ? NODE_DRAINING : NODE_OVERLOADED;
        on_done(&own->request);
    }
}
