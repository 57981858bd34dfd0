/* GetCall, ReadCalls and TestCalls. */
#include "base/errors.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "services/calls/state.h"

#define SEQUENCES_MAX 100

static bool prepare_read(struct work *work, const char *channel_id)
{
    const char *error = dispatch_channel_id_fault(channel_id);
    return error == NULL ? work_prepare_read(work)
                         : work_refuse_field(work, "INVALID_FIELD", error);
}

/* ---- GetCall ---- */

static bool get_prepare(struct work *work)
{
    const Raftogram__V1__GetCallRequest *request = (const void *)work->call->request;
    return prepare_read(work, request->channel_id);
}

static void get_read(struct work *work)
{
    const Raftogram__V1__GetCallRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (work_find_channel(work, request->channel_id, &channel)) {
        calls_respond(work, channel_info_life(&channel));
    }
}

/* ---- ReadCalls ---- */

static bool list_prepare(struct work *work)
{
    const Raftogram__V1__ReadCallsRequest *request = (const void *)work->call->request;
    if (request->n_sequences == 0 || request->n_sequences > SEQUENCES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "sequences: 1 to 100");
    }
    return prepare_read(work, request->channel_id);
}

static int add_ended(struct work *work, uint64_t life, uint64_t sequence,
                     Raftogram__V1__ReadCallsResponse *response)
{
    struct chat *chat = work->dispatch->chat;
    struct arena *arena = &work->arena;
    SCOPED(buf) memory = {}, attendees = {};
    struct ended_call ended;
    int rc = CHAT_FIND(chat, &memory, &ended, ended_call_record, life, sequence);
    if (rc == 0) {
        rc = chat_list_attendees(chat, life, sequence, &attendees);
    }
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    Raftogram__V1__Call *call = PROTO_ADD(arena, response, calls);
    call->call_id = calls_write_id(arena, (struct participant_id){life, sequence});
    call->started_unix_ms = (int64_t)ended.started_ms;
    call->ended_unix_ms = (int64_t)ended.ended_ms;
    call->version = ended.version;
    call->sequence = sequence;
    call->starter_id = arena_text(arena, ended.starter_id);
    call->is_missed = ended.is_missed != 0;
    PROTO_ADD_TEXTS(arena, call, attendee_ids, buf_bytes(&attendees));
    return 0;
}

/* The running call is read first, so that one which ends meanwhile is not missed. */
static void list_read(struct work *work)
{
    const Raftogram__V1__ReadCallsRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    Raftogram__V1__ReadCallsResponse response = RAFTOGRAM__V1__READ_CALLS_RESPONSE__INIT;
    SCOPED(found_call) found = {};
    int rc = found_call_read(work->dispatch->chat, channel_info_life(&channel), &found);
    for (size_t i = 0; rc == 0 && i < request->n_sequences; i++) {
        const uint64_t sequence = request->sequences[i];
        if (sequence < channel.first_sequence || sequence < channel.floor ||
            sequence > channel.last_sequence) {
            continue;
        }
        if (found.participants.count > 0 && found.call.sequence == sequence) {
            calls_fill_running(&work->arena, &found, PROTO_ADD(&work->arena, &response, calls));
        } else {
            rc = add_ended(work, found.life, sequence, &response);
        }
    }
    work_respond(work, rc, &response.base);
}

/* ---- TestCalls ---- */

static bool test_prepare(struct work *work)
{
    return calls_check_enabled(work) && work_prepare_read(work);
}

const struct method_row call_read_methods[] = {
    METHOD(GET_CALL, "GetCall", AUTH_READ, 0, get_prepare, work_finish_with_outcome, get_read,
           .action = CHANNEL_READ, .format = COMMAND_CALLS_FORMAT),
    METHOD(READ_CALLS, "ReadCalls", AUTH_READ, 0, list_prepare, work_finish_with_outcome, list_read,
           .action = CHANNEL_READ, .format = COMMAND_CALLS_FORMAT),
    METHOD(TEST_CALLS, "TestCalls", AUTH_USERS, 0, test_prepare, work_finish_with_outcome,
           calls_respond_to_test, .format = COMMAND_CALLS_FORMAT),
    {0},
};
