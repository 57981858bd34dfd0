/* GetPresence and SendSignal. They ask the leader only about a channel that this node does not know
 * (yet), so that they work without a quorum, and about a private one, whose members may have
 * changed. */
#include "dispatch/handler.h"
#include "services/presence/presence.h"
#include "services/presence/presences.h"

#include <string.h>

/* ---- the channel ---- */

/* Reads if this node knows the channel; else after it has asked the leader. */
static void read_or_ask(struct work *work, const char *channel_id, void (*read)(struct work *work))
{
    struct channel_info channel;
    if (!access_is_deferred(work->call->method, bytes_of_text(channel_id)) &&
        chat_find_channel(work->dispatch->chat, bytes_of_text(channel_id), &channel) == 0) {
        read(work);
        return;
    }
    work->request.kind = NODE_REQUEST_READ;
    work_submit(work);
}

/* For `applied`: once before the leader is asked, and once if it could not be. */
static void run_on_reader(struct work *work,
                          void (*run)(struct reader_job *job, struct reader *reader))
{
    if (!work->is_local) {
        work_finish_with_outcome(work);
        return;
    }
    work->is_local = false;
    work_post(work, run);
}

/* Returns true, or ends the call. */
static bool check_channel(struct work *work, const char *channel_id)
{
    struct channel_info channel;
    return work_find_channel(work, channel_id, &channel);
}

/* ---- GetPresence ---- */

static void get_presence_read(struct work *work)
{
    const Raftogram__V1__GetPresenceRequest *request = (const void *)work->call->request;
    struct dispatch_presences *presences = dispatch_state_of(work->dispatch, &presence_service);
    if (!check_channel(work, request->channel_id)) {
        return;
    }
    Raftogram__V1__GetPresenceResponse response = RAFTOGRAM__V1__GET_PRESENCE_RESPONSE__INIT;
    struct presence_list list;
    pthread_mutex_lock(&presences->lock);
    presence_get(presences->presence, bytes_of_text(request->channel_id), &list);
    for (size_t i = 0; i < list.name_count; i++) {
        PROTO_ADD_TEXT(&work->arena, &response, user_ids, bytes_of_text(list.names[i]));
    }
    pthread_mutex_unlock(&presences->lock);
    response.count = list.count;
    dispatch_finish_work(work, &response.base);
}

static void get_presence_here(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__GetPresenceRequest *request = (const void *)work->call->request;
    read_or_ask(work, request->channel_id, get_presence_read);
}

static bool get_presence_prepare(struct work *work)
{
    const Raftogram__V1__GetPresenceRequest *request = (const void *)work->call->request;
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    work->is_local = true;
    return fault == NULL || work_refuse_field(work, "INVALID_FIELD", fault);
}

static void get_presence_applied(struct work *work)
{
    run_on_reader(work, get_presence_here);
}

/* ---- SendSignal ---- */

static const char *signal_fault(const Raftogram__V1__SendSignalRequest *request)
{
    const char *fault = dispatch_channel_id_fault(request->channel_id);
    if (fault == NULL && strlen(request->user_id) > PRESENCE_ID_BYTES_MAX) {
        fault = "user_id is too long: at most 256 bytes are allowed";
    }
    if (fault == NULL && strlen(request->kind) > PRESENCE_ID_BYTES_MAX) {
        fault = "kind is too long: at most 256 bytes are allowed";
    }
    return fault;
}

static void send_signal_read(struct work *work)
{
    const Raftogram__V1__SendSignalRequest *request = (const void *)work->call->request;
    struct dispatch_presences *presences = dispatch_state_of(work->dispatch, &presence_service);
    if (!check_channel(work, request->channel_id)) {
        return;
    }
    const struct presence_signal signal = {
        .channel_id = bytes_of_text(request->channel_id),
        .user_id = bytes_of_text(request->user_id),
        .kind = bytes_of_text(request->kind),
        .data = {request->data.data, request->data.len},
        /* Without logins an address may be a proxy's. */
        .sender = work->call->caller.principal != NULL ? dispatch_owner_of(&work->call->caller) : 0,
    };
    uint64_t now_ns = clock_monotonic_ns(clock_system());
    pthread_mutex_lock(&presences->lock);
    int rc = presence_send(presences->presence, &signal, work->call->connection, now_ns);
    pthread_mutex_unlock(&presences->lock);
    mailbox_wake(&presences->mailbox);
    if (rc != 0) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED",
                  "too many signals wait: this one was not sent");
        return;
    }
    Raftogram__V1__SendSignalResponse response = RAFTOGRAM__V1__SEND_SIGNAL_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

static void send_signal_here(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    const Raftogram__V1__SendSignalRequest *request = (const void *)work->call->request;
    read_or_ask(work, request->channel_id, send_signal_read);
}

static bool send_signal_prepare(struct work *work)
{
    const Raftogram__V1__SendSignalRequest *request = (const void *)work->call->request;
    const char *fault = signal_fault(request);
    if (fault != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", fault);
    }
    if (request->data.len > PRESENCE_DATA_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE",
                                 "data is larger than 1024 bytes: signals are for small news");
    }
    work->is_local = true;
    return true;
}

static void send_signal_applied(struct work *work)
{
    run_on_reader(work, send_signal_here);
}

const struct method_row presence_methods[] = {
    METHOD(GET_PRESENCE, "GetPresence", AUTH_READ, METHOD_FOR_END_USERS, get_presence_prepare,
           get_presence_applied, get_presence_read, .action = CHANNEL_READ),
    METHOD(SEND_SIGNAL, "SendSignal", AUTH_SEND, METHOD_WRITES | METHOD_FOR_END_USERS,
           send_signal_prepare, send_signal_applied, send_signal_read, .action = CHANNEL_WRITE),
    {0},
};
