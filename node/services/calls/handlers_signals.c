/* SendCallSignal and WaitForCall. They need no leader: a participant's id has the log index of the
 * join, so a node can tell a part that has ended from one that it has not applied yet. The leader
 * removes the participants who lose access (review.c). */
#include "base/errors.h"
#include "dispatch/waits.h"
#include "services/calls/state.h"

#include <string.h>

#define WAIT_MS 10000
#define LAG_MS 2000 /* that a signal waits for this node to apply a join */
#define SEEN_MAX 64

static void run_read(struct reader_job *job, struct reader *)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    work->call->method->row->read(work);
}

static void read_locally(struct work *work)
{
    work_post(work, run_read);
}

/* Also succeeds if this node has not applied the join, and `found` then lacks the caller. False:
 * the call has been ended. */
static bool find_call(struct work *work, const char *participant_id, const char *user_id,
                      struct participant_id *id, struct found_call *found)
{
    if (!calls_check_id(work, "participant_id", participant_id, id)) {
        return false;
    }
    const int rc = found_call_read(work->dispatch->chat, id->life, found);
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return false;
    }
    const struct call_participant *own = call_find_participant(&found->participants, id->index);
    const bool may_be_in_call = own != NULL ? bytes_equal(own->user_id, bytes_of_text(user_id))
                                            : id->index > found->applied;
    if (!may_be_in_call || !work->dispatch->options.calls.is_enabled) {
        return work_refuse(work, COMMAND_NOT_IN_CALL);
    }
    const bool has_been_checked = work->progress != NULL; /* a wait that has woken up */
    return own == NULL || has_been_checked || calls_check_credential(work, found, own);
}

/* ---- SendCallSignal ---- */

static bool signal_prepare(struct work *work)
{
    const Raftogram__V1__SendCallSignalRequest *request = (const void *)work->call->request;
    const Raftogram__V1__CallSignal *signal = request->signal;
    struct participant_id from, to;
    if (!calls_check_user(work, request->channel_id, request->user_id) ||
        !calls_check_id(work, "participant_id", request->participant_id, &from)) {
        return false;
    }
    if (signal == NULL || signal->version == 0 || !bytes_is_utf8(bytes_of_text(signal->data))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "signal needs a version of at least 1, and data in UTF-8");
    }
    if (!calls_parse_id(signal->participant_id, &to) || to.life != from.life ||
        to.index == from.index) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "signal.participant_id must be another participant of the call");
    }
    if (strlen(signal->data) > ROOMS_SIGNAL_BYTES_MAX) {
        return work_refuse_field(work, "PAYLOAD_TOO_LARGE", "signal.data is larger than 32 KiB");
    }
    work->is_local = true;
    return true;
}

/* A signal for somebody who has left is dropped, as it would have been a moment later. */
static void signal_read(struct work *work)
{
    const Raftogram__V1__SendCallSignalRequest *request = (const void *)work->call->request;
    const Raftogram__V1__CallSignal *signal = request->signal;
    struct participant_id from, to;
    SCOPED(found_call) found = {};
    if (!calls_check_id(work, "signal.participant_id", signal->participant_id, &to) ||
        !find_call(work, request->participant_id, request->user_id, &from, &found)) {
        return;
    }
    const bool has_recipient = call_find_participant(&found.participants, to.index) != NULL;
    if (call_find_participant(&found.participants, from.index) == NULL ||
        (!has_recipient && to.index > found.applied)) {
        if (!work_wait(work, call_topic(from.life), LAG_MS)) {
            work_fail(work, DISPATCH_UNAVAILABLE, "NO_QUORUM",
                      "this node does not know that participant yet: call another");
        }
        return;
    }
    const int rc = has_recipient ? calls_spread_signal(work->dispatch, from, to.index,
                                                       signal->version, bytes_of_text(signal->data))
                                 : 0;
    if (rc != 0) {
        work_fail(work, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED", "%s: try again later",
                  rc == ERR_BUSY ? "signals exceed 256 KiB/s of a participant, or 8 MiB/s of a node"
                                 : "this node has no memory for more signals");
        return;
    }
    Raftogram__V1__SendCallSignalResponse response = RAFTOGRAM__V1__SEND_CALL_SIGNAL_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

/* ---- WaitForCall ---- */

static bool wait_prepare(struct work *work)
{
    const Raftogram__V1__WaitForCallRequest *request = (const void *)work->call->request;
    struct participant_id id;
    if (request->n_seen > SEEN_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "seen: at most 64");
    }
    work->is_local = true;
    return calls_check_user(work, request->channel_id, request->user_id) &&
           calls_check_id(work, "participant_id", request->participant_id, &id);
}

static uint32_t find_seen(const Raftogram__V1__WaitForCallRequest *request,
                          struct participant_id sender)
{
    for (size_t i = 0; i < request->n_seen; i++) {
        struct participant_id id;
        if (calls_parse_id(request->seen[i]->participant_id, &id) && id.life == sender.life &&
            id.index == sender.index) {
            return request->seen[i]->version;
        }
    }
    return 0;
}

static void add_signals(struct work *work, const struct found_call *found, uint64_t recipient,
                        Raftogram__V1__WaitForCallResponse *response)
{
    const Raftogram__V1__WaitForCallRequest *request = (const void *)work->call->request;
    struct calls *calls = calls_lock(work->dispatch);
    for (size_t i = 0; i < found->participants.count; i++) {
        const struct participant_id from = {found->life, found->participants.items[i].joined_index};
        const struct room_signal *signal = rooms_find_signal(&calls->rooms, from, recipient);
        if (signal != NULL && signal->version > find_seen(request, from)) {
            Raftogram__V1__CallSignal *row = PROTO_ADD(&work->arena, response, signals);
            row->participant_id = calls_write_id(&work->arena, from);
            row->version = signal->version;
            row->data = arena_text(&work->arena, (struct bytes){signal->data, signal->size});
        }
    }
    calls_unlock(calls);
}

static void wait_read(struct work *work)
{
    const Raftogram__V1__WaitForCallRequest *request = (const void *)work->call->request;
    Raftogram__V1__WaitForCallResponse response = RAFTOGRAM__V1__WAIT_FOR_CALL_RESPONSE__INIT;
    struct participant_id id;
    SCOPED(found_call) found = {};
    if (!find_call(work, request->participant_id, request->user_id, &id, &found)) {
        return;
    }
    if (call_find_participant(&found.participants, id.index) != NULL) {
        /* Only its arrival is a sign of life, since the client may go while the request waits. */
        if (work->progress == NULL) {
            work->progress = work;
            calls_spread_life(work->dispatch, id, work->call->caller.principal);
        }
        if (found.call.version > request->call_version) {
            calls_fill_running(&work->arena, &found, PROTO_SET(&work->arena, &response, call));
        }
        add_signals(work, &found, id.index, &response);
    }
    const bool has_news = response.call != NULL || response.n_signals > 0;
    if (has_news || !work_wait(work, call_topic(id.life), WAIT_MS)) {
        dispatch_finish_work(work, &response.base);
    }
}

const struct method_row call_signal_methods[] = {
    METHOD(SEND_CALL_SIGNAL, "SendCallSignal", ANY_CALLER, METHOD_WRITES, signal_prepare,
           read_locally, signal_read, .format = COMMAND_CALLS_FORMAT),
    METHOD(WAIT_FOR_CALL, "WaitForCall", ANY_CALLER, 0, wait_prepare, read_locally, wait_read,
           .format = COMMAND_CALLS_FORMAT),
    {0},
};
