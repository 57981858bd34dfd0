/* Ids, calls as responses have them, and the checks that several methods share. */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "base/hex.h"
#include "services/calls/state.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

void calls_pack_id(struct participant_id id, uint8_t out[CALLS_ID_BYTES])
{
    store_u64_be(out, id.life);
    store_u64_be(out + sizeof(id.life), id.index);
}

char *calls_write_id(struct arena *arena, struct participant_id id)
{
    return arena_printf(arena, "%016" PRIx64 "%016" PRIx64, id.life, id.index);
}

bool calls_parse_id(const char *text, struct participant_id *out)
{
    uint8_t id[CALLS_ID_BYTES];
    if (!hex_read(text, sizeof(id), id) || load_u64_be(id + sizeof(out->life)) == 0) {
        return false;
    }
    *out = (struct participant_id){load_u64_be(id), load_u64_be(id + sizeof(out->life))};
    return true;
}

/* ---- calls ---- */

int found_call_read(struct chat *chat, uint64_t life, struct found_call *out)
{
    out->life = life;
    out->applied = chat_applied(chat);
    out->participants.count = 0;
    buf_reset(&out->memory);
    const int rc = chat_find_running_call(chat, life, &out->memory, &out->call);
    if (rc == 0) {
        call_read_participants(&out->call, &out->participants);
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

void found_call_finish(struct found_call *found)
{
    buf_finish(&found->memory);
}

void calls_fill_running(struct arena *arena, const struct found_call *found,
                        Raftogram__V1__Call *out)
{
    const struct running_call *call = &found->call;
    out->call_id = calls_write_id(arena, (struct participant_id){found->life, call->sequence});
    out->started_unix_ms = (int64_t)call->started_ms;
    out->version = call->version;
    out->sequence = call->sequence;
    out->starter_id = arena_text(arena, bytes_of_text(call->attendees.data));
    PROTO_ADD_TEXTS(arena, out, attendee_ids, call->attendees);
    for (size_t i = 0; i < found->participants.count; i++) {
        const struct call_participant *participant = &found->participants.items[i];
        Raftogram__V1__CallParticipant *row = PROTO_ADD(arena, out, participants);
        row->user_id = arena_text(arena, participant->user_id);
        row->participant_id =
            calls_write_id(arena, (struct participant_id){found->life, participant->joined_index});
        row->is_guest = participant->is_guest != 0;
        row->has_camera = (participant->media & CALL_CAMERA) != 0;
        row->has_screen = (participant->media & CALL_SCREEN) != 0;
    }
    const uint64_t now_ms = (uint64_t)cluster_time_ms();
    if (call->ringing.size > 0 && now_ms < call->ring_until_ms) {
        PROTO_ADD_TEXTS(arena, out, ringing_ids, call->ringing);
        out->ringing_ms = (uint32_t)MIN(call->ring_until_ms - now_ms, CALL_RING_MS);
    }
}

void calls_respond(struct work *work, uint64_t life)
{
    Raftogram__V1__CallResponse response = RAFTOGRAM__V1__CALL_RESPONSE__INIT;
    SCOPED(found_call) found = {};
    const int rc = found_call_read(work->dispatch->chat, life, &found);
    if (found.participants.count > 0) {
        calls_fill_running(&work->arena, &found, PROTO_SET(&work->arena, &response, call));
    }
    work_respond(work, rc, &response.base);
}

/* ---- checks ---- */

bool calls_check_user(struct work *work, const char *channel_id, const char *user_id)
{
    const struct principal *caller = work->call->caller.principal;
    const struct bytes user = bytes_of_text(user_id);
    const char *error = dispatch_channel_id_fault(channel_id);
    if (error == NULL && !bytes_is_utf8(bytes_of_text(channel_id))) {
        error = "channel_id must be UTF-8";
    }
    if (error == NULL &&
        (user.size == 0 || user.size > ACCOUNT_SUBJECT_BYTES_MAX || !bytes_is_utf8(user))) {
        error = "user_id must be 1 to 256 bytes of UTF-8";
    }
    if (error != NULL) {
        return work_refuse_field(work, "INVALID_FIELD", error);
    }
    if (caller != NULL && strcmp(user_id, caller->subject) != 0) {
        work->is_denied = true;
        return work_fail(work, DISPATCH_PERMISSION_DENIED, "AUTHOR_MISMATCH",
                         "%s may take part in a call only as themselves, even with send_as",
                         caller->subject);
    }
    return true;
}

bool calls_check_id(struct work *work, const char *name, const char *text,
                    struct participant_id *out)
{
    return calls_parse_id(text, out) ||
           work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                     "%s must be an id from a response: 32 hexadecimal digits", name);
}

bool calls_check_enabled(struct work *work)
{
    return work->dispatch->options.calls.is_enabled ||
           work_fail(work, DISPATCH_FAILED_PRECONDITION, "CALLS_DISABLED",
                     "calls are off: see calls.enabled");
}
