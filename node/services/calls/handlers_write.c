/* JoinCall, LeaveCall, DeclineCall and SetCallMedia. A participant's id names the conversation too,
 * so it stays valid when the channel is made private and gets another id. */
#include "base/errors.h"
#include "base/percent.h"
#include "base/random.h"
#include "chat/records/record_queries.h"
#include "dispatch/access/sender_claims.h"
#include "services/accounts/accounts.h"
#include "services/calls/state.h"
#include "services/languages/languages.h"

#include <string.h>

#define ROWS 8
#define REQUEST_ID_BYTES_MAX 256

static bool prepare_change(struct work *work, const struct call_change *change)
{
    struct command command = {.kind = COMMAND_CALL};
    work_name_sender(work, &command);
    call_append_command(change, &command.guard, &work->command);
    work->expected_rows = ROWS;
    return work_prepare_encoded(work);
}

/* ---- JoinCall ---- */

/* It stays the same if prepare() runs again. */
static struct bytes make_digest(struct work *work, const char *request_id)
{
    static_assert(CALL_REQUEST_BYTES <= AUTH_DIGEST_BYTES);
    if (work->progress == NULL) {
        work->progress = arena_new(&work->arena, AUTH_DIGEST_BYTES);
        if (request_id[0] != '\0') {
            auth_digest(bytes_of_text(request_id), work->progress);
        } else {
            random_bytes(work->progress, CALL_REQUEST_BYTES);
        }
    }
    return (struct bytes){work->progress, CALL_REQUEST_BYTES};
}

static void write_text(struct dispatch *dispatch, struct bytes channel_id, struct buf *out)
{
    SCOPED(buf) url = {};
    accounts_append_web_url(dispatch, &url);
    TRANSLATE(out, languages_choose(dispatch, bytes_of_text("")), N_("I have started a call."));
    if (url.size > 0 && url.size < CALL_TEXT_BYTES_MAX / 2) {
        buf_printf(out, " %s#", buf_text(&url));
        percent_append(out, channel_id);
    }
    out->failed |= buf_failed(&url);
}

static bool join_prepare(struct work *work)
{
    const Raftogram__V1__JoinCallRequest *request = (const void *)work->call->request;
    struct participant_id call = {0};
    if (!calls_check_user(work, request->channel_id, request->user_id) ||
        (request->call_id[0] != '\0' &&
         !calls_check_id(work, "call_id", request->call_id, &call)) ||
        !calls_check_enabled(work)) {
        return false;
    }
    if (strlen(request->request_id) > REQUEST_ID_BYTES_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "request_id must be at most 256 bytes");
    }
    SCOPED(buf) text = {}, relays = {}, roles = {};
    struct call_change change = {.operation = CALL_JOIN,
                                 .life = call.life,
                                 .sequence = call.index,
                                 .who = {.user_id = bytes_of_text(request->user_id),
                                         .request = make_digest(work, request->request_id)},
                                 .channel_id = bytes_of_text(request->channel_id)};
    change.claims = claims_pack(sender_claims_on(work, change.channel_id));
    calls_describe_login(work, &change.who, &roles);
    write_text(work->dispatch, change.channel_id, &text);
    calls_choose_relays(work->dispatch, &relays);
    change.text = buf_bytes(&text);
    change.relays = buf_bytes(&relays);
    work->command.failed |= buf_failed(&text) || buf_failed(&relays) || buf_failed(&roles);
    work->request.may_repeat = true;
    return prepare_change(work, &change);
}

static void respond_to_join(struct work *work)
{
    const Raftogram__V1__JoinCallRequest *request = (const void *)work->call->request;
    const struct bytes user_id = bytes_of_text(request->user_id);
    struct chat *chat = work->dispatch->chat;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct call_place place;
    SCOPED(found_call) found = {};
    account_subject_key(user_id, subject);
    int rc = CHAT_READ(chat, NULL, &place, call_place_record, subject);
    if (rc == 0) {
        rc = found_call_read(chat, place.life, &found);
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    const struct call_participant *own = call_find_user(&found.participants, user_id);
    if (own == NULL || !bytes_equal(own->request, make_digest(work, request->request_id))) {
        (void)work_refuse(work, COMMAND_NOT_IN_CALL); /* it has ended already */
        return;
    }
    const struct participant_id id = {found.life, own->joined_index};
    Raftogram__V1__JoinCallResponse response = RAFTOGRAM__V1__JOIN_CALL_RESPONSE__INIT;
    calls_spread_life(work->dispatch, id, work->call->caller.principal);
    calls_fill_running(&work->arena, &found, PROTO_SET(&work->arena, &response, call));
    response.participant_id = calls_write_id(&work->arena, id);
    if (strcmp(response.call->starter_id, request->user_id) == 0) {
        PROTO_ADD_TEXTS(&work->arena, &response, unrung_ids, found.call.unrung);
    }
    work_respond(work, calls_fill_relays(work, &found, own, &response), &response.base);
}

/* Once this node has caught up, its relay knows the participant, and it has the leader's keys. */
static void join_applied(struct work *work)
{
    if (!work_refuse_result(work)) {
        work_catch_up(work, respond_to_join);
    }
}

/* ---- the others ---- */

static bool prepare_own(struct work *work, const char *channel_id, const char *participant_id,
                        const char *user_id, struct call_change change)
{
    struct participant_id id;
    if (!calls_check_user(work, channel_id, user_id) ||
        !calls_check_id(work, "participant_id", participant_id, &id)) {
        return false;
    }
    change.life = id.life;
    change.who.user_id = bytes_of_text(user_id);
    change.who.joined_index = id.index;
    return prepare_change(work, &change);
}

static bool leave_prepare(struct work *work)
{
    const Raftogram__V1__LeaveCallRequest *request = (const void *)work->call->request;
    work->request.may_repeat = true;
    return prepare_own(work, request->channel_id, request->participant_id, request->user_id,
                       (struct call_change){.operation = CALL_LEAVE});
}

static bool decline_prepare(struct work *work)
{
    const Raftogram__V1__DeclineCallRequest *request = (const void *)work->call->request;
    struct participant_id call;
    work->request.may_repeat = true;
    return calls_check_user(work, request->channel_id, request->user_id) &&
           calls_check_id(work, "call_id", request->call_id, &call) &&
           prepare_change(
               work, &(struct call_change){.operation = CALL_DECLINE,
                                           .life = call.life,
                                           .sequence = call.index,
                                           .who = {.user_id = bytes_of_text(request->user_id)}});
}

static bool media_prepare(struct work *work)
{
    const Raftogram__V1__SetCallMediaRequest *request = (const void *)work->call->request;
    const uint64_t media =
        (request->has_camera ? CALL_CAMERA : 0u) | (request->has_screen ? CALL_SCREEN : 0u);
    return prepare_own(work, request->channel_id, request->participant_id, request->user_id,
                       (struct call_change){.operation = CALL_SET_MEDIA, .who = {.media = media}});
}

static void respond_to_media(struct work *work)
{
    const Raftogram__V1__SetCallMediaRequest *request = (const void *)work->call->request;
    struct participant_id id;
    if (calls_check_id(work, "participant_id", request->participant_id, &id)) {
        calls_respond(work, id.life);
    }
}

static void media_applied(struct work *work)
{
    if (!work_refuse_result(work)) {
        work_catch_up(work, respond_to_media);
    }
}

const struct method_row call_write_methods[] = {
    METHOD(JOIN_CALL, "JoinCall", AUTH_SEND, METHOD_WRITES, join_prepare, join_applied,
           .action = CHANNEL_POST, .format = COMMAND_CALLS_FORMAT,
           .forbidden = "only a member can take part in the call of a private channel"),
    METHOD(LEAVE_CALL, "LeaveCall", ANY_CALLER, METHOD_WRITES | METHOD_NO_ALLOWANCE, leave_prepare,
           work_respond_empty, .format = COMMAND_CALLS_FORMAT),
    METHOD(DECLINE_CALL, "DeclineCall", ANY_CALLER, METHOD_WRITES | METHOD_NO_ALLOWANCE,
           decline_prepare, work_respond_empty, .format = COMMAND_CALLS_FORMAT),
    METHOD(SET_CALL_MEDIA, "SetCallMedia", ANY_CALLER, METHOD_WRITES, media_prepare, media_applied,
           .format = COMMAND_CALLS_FORMAT),
    {0},
};
