/* GetOnline, from this node's memory: it works without a quorum, except for a guest. */
#include "base/errors.h"
#include "dispatch/handler.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/guests/guests.h"
#include "services/presence/presence.h"
#include "services/presence/presences.h"

#include <stdlib.h>

#define ONLINE_IDS_MAX 1000

static bool get_online_prepare(struct work *work)
{
    const Raftogram__V1__GetOnlineRequest *request = (const void *)work->call->request;
    work->request.kind = NODE_REQUEST_READ;
    work->is_local = !principal_is_guest(work->call->caller.principal);
    return accounts_check_enabled(work) &&
           (work->call->caller.principal->standing.has_account ||
            work_refuse(work, COMMAND_USER_NOT_FOUND)) &&
           ((request->n_user_ids > 0 && request->n_user_ids <= ONLINE_IDS_MAX) ||
            work_refuse_field(work, "INVALID_FIELD", "user_ids must have 1 to 1000 ids"));
}

static void respond(struct work *work, char *const *ids, size_t count)
{
    struct dispatch_presences *presences = dispatch_state_of(work->dispatch, &presence_service);
    Raftogram__V1__GetOnlineResponse response = RAFTOGRAM__V1__GET_ONLINE_RESPONSE__INIT;
    char *online[ONLINE_IDS_MAX];
    response.user_ids = online;
    pthread_mutex_lock(&presences->lock);
    for (size_t i = 0; i < count; i++) {
        const struct bytes id = bytes_of_text(ids[i]);
        if (account_is_id(id) && presence_is_online(presences->presence, id)) {
            online[response.n_user_ids++] = ids[i];
        }
    }
    pthread_mutex_unlock(&presences->lock);
    dispatch_finish_work(work, &response.base);
}

static void get_online_applied(struct work *work)
{
    const Raftogram__V1__GetOnlineRequest *request = (const void *)work->call->request;
    if (work->is_local) {
        respond(work, request->user_ids, request->n_user_ids);
    } else {
        work_finish_with_outcome(work);
    }
}

/* ---- a guest asks only about their contacts ---- */

struct search {
    struct contact_cursor cursor;
    size_t found_count;
    char *ids[ONLINE_IDS_MAX];
};

static bool is_found(const struct search *search, const char *id)
{
    for (size_t i = 0; i < search->found_count; i++) {
        if (search->ids[i] == id) {
            return true;
        }
    }
    return false;
}

static void run_slice(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__GetOnlineRequest *request = (const void *)work->call->request;
    struct search *search = work->kept;
    (void)reader;
    int rc = contacts_find(work, &search->cursor, search->ids, request->n_user_ids,
                           &search->found_count);
    if (rc == ERR_BUSY) {
        work_post(work, run_slice);
        return;
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    char *ordered[ONLINE_IDS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < request->n_user_ids; i++) {
        ordered[count] = request->user_ids[i];
        count += is_found(search, request->user_ids[i]);
    }
    respond(work, ordered, count);
}

static void get_online_read(struct work *work)
{
    const Raftogram__V1__GetOnlineRequest *request = (const void *)work->call->request;
    if (!principal_is_guest(work->call->caller.principal)) {
        respond(work, request->user_ids, request->n_user_ids);
        return;
    }
    struct search *search = NEW(*search);
    work_keep(work, search, free);
    for (size_t i = 0; i < request->n_user_ids; i++) {
        search->ids[i] = request->user_ids[i];
    }
    run_slice(&work->job, NULL);
}

const struct method_row online_methods[] = {
    METHOD(GET_ONLINE, "GetOnline", ANY_CALLER, 0, get_online_prepare, get_online_applied,
           get_online_read, .request_size = DISPATCH_REQUEST_LARGE),
    {0},
};
