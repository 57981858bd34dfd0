/* Completes a renewal at the first use of its token. */
#include "dispatch/login/overlap.h"

#include "base/cluster_time.h"
#include "base/memory.h"
#include "chat/renewal/renewal.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/login/account_status.h"

#include <stdlib.h>
#include <string.h>

/* The old token goes on working for a while, so that a client can move its other connections. */
#define OVERLAP_MS_MAX 60000
#define OVERLAPS_PER_LIFETIME_MIN 4
#define COMPLETIONS_MAX 1024 /* in flight */

struct completion {
    struct list link;
    uint8_t token[ACCOUNT_KEY_BYTES];
    struct node_request request;
    struct buf command;
    struct buf caller;
};

/* Many connections may present a token at once, and its completion passes no limit of a client. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list in_flight = {&in_flight, &in_flight};

static uint64_t overlap_ms_of(const struct auth_rules *rules)
{
    const uint64_t part_ms =
        auth_accounts_of(rules)->session_lifetime_ms / OVERLAPS_PER_LIFETIME_MIN;
    return part_ms < OVERLAP_MS_MAX ? part_ms : OVERLAP_MS_MAX;
}

/* Returns NULL if the token has one in flight, or at the limit. */
static struct completion *create_completion(const uint8_t token[ACCOUNT_KEY_BYTES])
{
    size_t count = 0;
    bool is_known = false;
    pthread_mutex_lock(&lock);
    LIST_FOR_EACH (link, &in_flight) {
        const struct completion *other = LIST_ENTRY(link, struct completion, link);
        is_known |= memcmp(other->token, token, sizeof(other->token)) == 0;
        count++;
    }
    struct completion *own = is_known || count >= COMPLETIONS_MAX ? NULL : NEW(*own);
    if (own != NULL) {
        memcpy(own->token, token, sizeof(own->token));
        list_push_back(&in_flight, &own->link);
    }
    pthread_mutex_unlock(&lock);
    return own;
}

static void destroy_completion(struct node_request *request)
{
    struct completion *own = CONTAINER_OF(request, struct completion, request);
    pthread_mutex_lock(&lock);
    list_remove(&own->link);
    pthread_mutex_unlock(&lock);
    buf_finish(&own->command);
    buf_finish(&own->caller);
    free(own);
}

void overlap_note_use(struct dispatch *dispatch, const struct auth_rules *rules,
                      struct principal *session)
{
    const struct renewal_change change = {
        .user_id = bytes_of_text(session->subject),
        .session = {session->token, ACCOUNT_KEY_BYTES},
        .token = {session->token, ACCOUNT_HASH_BYTES},
        .ttl_ms = auth_accounts_of(rules)->session_lifetime_ms,
        .overlap_ms = overlap_ms_of(rules),
    };
    const uint64_t until_ms = (uint64_t)cluster_time_ms() + change.overlap_ms;
    if (session->standing.token_kind != ACCOUNT_SESSION ||
        !chat_may_complete_renewal(dispatch->chat, change.user_id, session->token, until_ms)) {
        return;
    }
    struct completion *own = create_completion(session->token);
    if (own == NULL) {
        return;
    }
    renewal_append_command(&change, &own->command);
    struct command_guard guard;
    if (!buf_failed(&own->command) && account_status_make_guard(dispatch, session, &guard)) {
        command_set_guard(&own->command, &guard);
    }
    access_describe(dispatch, &(struct dispatch_caller){.principal = session},
                    dispatch_method(DISPATCH_RENEW_SESSION), &own->caller);
    own->request = (struct node_request){
        .kind = NODE_REQUEST_COMMAND,
        .deadline_ns = UINT64_MAX, /* NODE_REQUEST_MAX_NS from now */
        .may_forward = true,
        .may_repeat = true,
        .command = own->command.data,
        .command_size = (uint32_t)own->command.size,
        .caller = buf_bytes(&own->caller),
        .done = destroy_completion,
    };
    if (buf_failed(&own->command) || buf_failed(&own->caller) ||
        node_submit(dispatch->node, &own->request) != 0) {
        destroy_completion(&own->request);
    }
}
