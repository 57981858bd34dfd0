/* The records of calls, and the encodings of participants and of the command. */
#include "chat/calls/call.h"
#include "chat/calls/call_command.h"
#include "chat/channels/claims.h"
#include "chat/command_fields.h"
#include "chat/messages/message_checks.h"

#define PARTICIPANT_BYTES_MAX (ACCOUNT_SUBJECT_BYTES_MAX + ACCOUNT_ROLES_BYTES_MAX + 128)
#define RELAYS_BYTES_MAX ((size_t)CALL_RELAYS_MAX * (CLUSTER_NODE_ID_BYTES_MAX + 1))
#define OTHERS_BYTES_MAX CONVERSATION_LIST_BYTES(CONVERSATION_DIRECT_MAX)
#define WITH_ITS_MESSAGES POLICY_CHANGED("removed with the other records of its messages")
#define LEADER_ENDS_IT POLICY_CHANGED("the leader ends the part in the call within a second")

/* ---- participants ---- */

static const struct record_field participant_fields[] = {
    RECORD_BYTES(call_participant, user_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_NUMBER(call_participant, joined_index),
    RECORD_NUMBER(call_participant, joined_ms),
    RECORD_BYTES(call_participant, request, CALL_REQUEST_BYTES),
    RECORD_NUMBER(call_participant, media),
    RECORD_NUMBER(call_participant, is_guest),
    RECORD_NUMBER(call_participant, login),
    RECORD_BYTES(call_participant, token, ACCOUNT_KEY_BYTES),
    RECORD_BYTES(call_participant, roles, (size_t)ACCOUNT_ROLES_BYTES_MAX),
};

static bool is_participant(const struct call_participant *participant)
{
    return command_is_required_text(participant->user_id, ACCOUNT_SUBJECT_BYTES_MAX) &&
           participant->media <= (CALL_CAMERA | CALL_SCREEN) &&
           participant->login <= CALL_LOGIN_PROVIDER &&
           conversation_is_key_or_none(participant->token) &&
           account_is_role_list(participant->roles);
}

static bool decode_participants(struct bytes encoded, struct call_participants *out)
{
    struct bytes_reader reader = bytes_reader_of(encoded);
    for (out->count = 0; bytes_reader_left(&reader) > 0; out->count++) {
        struct bytes item;
        if (out->count == CALL_PARTICIPANTS_MAX ||
            command_take_sized(&reader, PARTICIPANT_BYTES_MAX, &item) != 0 ||
            record_decode(participant_fields, RECORD_COUNT(participant_fields), item,
                          &out->items[out->count]) != 0 ||
            !is_participant(&out->items[out->count])) {
            return false;
        }
    }
    return true;
}

void call_read_participants(const struct running_call *call, struct call_participants *out)
{
    CHECK(decode_participants(call->participants, out));
}

void call_write_participants(const struct call_participants *participants, struct buf *out)
{
    SCOPED(buf) item = {};
    for (size_t i = 0; i < participants->count; i++) {
        buf_reset(&item);
        record_encode(participant_fields, RECORD_COUNT(participant_fields), &participants->items[i],
                      &item);
        command_append_sized(out, buf_bytes(&item));
        out->failed |= buf_failed(&item);
    }
}

struct call_participant *call_find_participant(struct call_participants *participants,
                                               uint64_t joined_index)
{
    for (size_t i = 0; i < participants->count; i++) {
        if (participants->items[i].joined_index == joined_index) {
            return &participants->items[i];
        }
    }
    return NULL;
}

struct call_participant *call_find_user(struct call_participants *participants,
                                        struct bytes user_id)
{
    for (size_t i = 0; i < participants->count; i++) {
        if (bytes_equal(participants->items[i].user_id, user_id)) {
            return &participants->items[i];
        }
    }
    return NULL;
}

/* ---- running calls ---- */

static bool is_list(struct bytes list, size_t count_max)
{
    size_t count = 0;
    for (struct bytes item; account_list_next(&list, &item); count++) {
        if (!command_is_required_text(item, ACCOUNT_SUBJECT_BYTES_MAX)) {
            return false;
        }
    }
    return list.size == 0 && count <= count_max;
}

static bool is_running_call(const void *value)
{
    const struct running_call *call = value;
    struct call_participants participants;
    return call->stored_id.size > 0 && decode_participants(call->participants, &participants) &&
           participants.count > 0 && call->attendees.size > 0 &&
           is_list(call->attendees, CALL_ATTENDEES_MAX) &&
           is_list(call->ringing, CONVERSATION_DIRECT_MAX) &&
           is_list(call->unrung, CONVERSATION_DIRECT_MAX) && is_list(call->relays, CALL_RELAYS_MAX);
}

static const struct record_field running_fields[] = {
    RECORD_INTERNAL(running_call, stored_id, COMMAND_ID_BYTES_MAX),
    RECORD_INTERNAL(running_call, cluster_id, CLUSTER_ID_BYTES),
    RECORD_NUMBER(running_call, sequence),
    RECORD_NUMBER(running_call, version),
    RECORD_NUMBER(running_call, started_ms),
    RECORD_NUMBER(running_call, changed_ms),
    RECORD_INTERNAL(running_call, participants,
                    (size_t)CALL_PARTICIPANTS_MAX * (sizeof(uint32_t) + PARTICIPANT_BYTES_MAX)),
    RECORD_FIELD(running_call, attendees, CONVERSATION_LIST_BYTES(CALL_ATTENDEES_MAX), MEANS_NAMES),
    RECORD_FIELD(running_call, ringing, OTHERS_BYTES_MAX, MEANS_NAMES),
    RECORD_FIELD(running_call, unrung, OTHERS_BYTES_MAX, MEANS_NAMES),
    RECORD_NUMBER(running_call, ring_until_ms),
    RECORD_NUMBER(running_call, is_unanswered),
    RECORD_FIELD(running_call, relays, RELAYS_BYTES_MAX, MEANS_NAMES),
};

const struct record_type running_call_record = {
    .name = "running call",
    .format = COMMAND_CALLS_FORMAT,
    .key = {KEY_TAG("Dr"), KEY_LIFE},
    .value = {VALUE_STRUCT(running_call, running_fields), .is_valid = is_running_call},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the call has ended",
    .on_erasure = LEADER_ENDS_IT,
    .on_channel_deletion = LEADER_ENDS_IT,
    .on_restore = RESTORE_KEEPS,
};

static void derive_places(struct checker *checker)
{
    CHECKER_EACH (checker, record, running_call_record) {
        struct running_call call;
        struct call_participants participants;
        CHECKER_DECODE(running_call_record, record, &call);
        call_read_participants(&call, &participants);
        const struct call_place place = {record->parts.life};
        for (size_t i = 0; i < participants.count; i++) {
            uint8_t subject[ACCOUNT_KEY_BYTES];
            account_subject_key(participants.items[i].user_id, subject);
            CHECKER_EXPECT(checker, &place, call_place_record, subject);
        }
    }
}

static const struct record_field place_fields[] = {RECORD_INTERNAL(call_place, life, 0)};

const struct record_type call_place_record = {
    .name = "call place",
    .format = COMMAND_CALLS_FORMAT,
    .key = {KEY_TAG("Dp"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(call_place, place_fields)},
    .on_export = NOT_EXPORTED,
    .derive = derive_places,
    .on_erasure = LEADER_ENDS_IT,
    .on_channel_deletion = LEADER_ENDS_IT,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type call_rings_record = {
    .name = "call rings",
    .format = COMMAND_CALLS_FORMAT,
    .key = {KEY_TAG("Dg"), KEY_SUBJECT},
    .value = {VALUE_LIST("rings", MEANS_INTERNAL, CALL_RING_BYTES, CALL_CALLER_RINGS_MAX)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the caller may ring again sooner",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

/* ---- ended calls ---- */

static const struct record_field ended_fields[] = {
    RECORD_FIELD(ended_call, starter_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(ended_call, started_ms),
    RECORD_NUMBER(ended_call, ended_ms),
    RECORD_INTERNAL(ended_call, version, 0),
    RECORD_NUMBER(ended_call, is_missed),
};

static bool is_ended_call(const void *value)
{
    const struct ended_call *call = value;
    return command_is_text(call->starter_id, ACCOUNT_SUBJECT_BYTES_MAX);
}

const struct record_type ended_call_record = {
    .name = "ended call",
    .format = COMMAND_CALLS_FORMAT,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("c")},
    .value = {VALUE_STRUCT(ended_call, ended_fields), .is_valid = is_ended_call},
    .on_export = EXPORTED,
    .if_lost = "left out; the call's message is shown as plain text",
    .on_erasure = POLICY_CHANGED("removed when its message is erased"),
    .on_channel_deletion = WITH_ITS_MESSAGES,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

static const struct record_field attendee_fields[] = {
    RECORD_FIELD(call_attendee, user_id, ACCOUNT_SUBJECT_BYTES_MAX, MEANS_USER_ID),
    RECORD_NUMBER(call_attendee, position),
};

static bool is_attendee(const void *value)
{
    const struct call_attendee *attendee = value;
    return command_is_required_text(attendee->user_id, ACCOUNT_SUBJECT_BYTES_MAX) &&
           attendee->position < CALL_ATTENDEES_MAX;
}

const struct record_type call_attendee_record = {
    .name = "call attendee",
    .format = COMMAND_CALLS_FORMAT,
    .key = {KEY_TAG("m"), KEY_LIFE, KEY_SEQUENCE, KEY_TAG("b"), KEY_SUBJECT},
    .value = {VALUE_STRUCT(call_attendee, attendee_fields), .is_valid = is_attendee},
    .on_export = EXPORTED,
    .if_lost = "left out; the person is not listed for the call",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = WITH_ITS_MESSAGES,
    .on_restore = RESTORE_KEEPS,
    .is_stale = messages_is_gone,
};

const struct record_type *const call_records[] = {
    &running_call_record, &call_place_record,    &call_rings_record,
    &ended_call_record,   &call_attendee_record, NULL,
};

/* ---- the command ---- */

static const struct record_field change_fields[] = {
    RECORD_NUMBER(call_change, operation),
    RECORD_NUMBER(call_change, life),
    RECORD_NUMBER(call_change, sequence),
    RECORD_BYTES(call_change, who.user_id, ACCOUNT_SUBJECT_BYTES_MAX),
    RECORD_NUMBER(call_change, who.joined_index),
    RECORD_BYTES(call_change, who.request, CALL_REQUEST_BYTES),
    RECORD_NUMBER(call_change, who.media),
    RECORD_NUMBER(call_change, who.login),
    RECORD_BYTES(call_change, who.token, ACCOUNT_KEY_BYTES),
    RECORD_BYTES(call_change, who.roles, (size_t)ACCOUNT_ROLES_BYTES_MAX),
    RECORD_BYTES(call_change, channel_id, COMMAND_ID_BYTES_MAX),
    RECORD_NUMBER(call_change, claims),
    RECORD_BYTES(call_change, text, CALL_TEXT_BYTES_MAX),
    RECORD_BYTES(call_change, relays, RELAYS_BYTES_MAX),
    RECORD_BYTES(call_change, removed, CALL_PARTICIPANTS_MAX * sizeof(uint64_t)),
    RECORD_NUMBER(call_change, ends_ringing),
};

void call_change_encode(const struct call_change *change, struct buf *out)
{
    record_encode(change_fields, RECORD_COUNT(change_fields), change, out);
}

static bool is_change(const struct call_change *change)
{
    switch (change->operation) {
    case CALL_JOIN:
        return is_participant(&change->who) && change->who.media == 0 &&
               change->who.request.size == CALL_REQUEST_BYTES && change->claims <= CLAIMS_MAX &&
               command_is_required_text(change->channel_id, COMMAND_ID_BYTES_MAX) &&
               is_list(change->relays, CALL_RELAYS_MAX);
    case CALL_LEAVE:
    case CALL_SET_MEDIA:
    case CALL_DECLINE:
        return is_participant(&change->who);
    case CALL_SWEEP:
        return change->removed.size % sizeof(uint64_t) == 0;
    default:
        return false;
    }
}

int call_change_decode(struct bytes value, struct call_change *out)
{
    struct call_change change = {0};
    if (record_decode(change_fields, RECORD_COUNT(change_fields), value, &change) != 0 ||
        !is_change(&change)) {
        return ERR_CORRUPT;
    }
    *out = change;
    return 0;
}
