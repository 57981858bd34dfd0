/* COMMAND_CALL: people start, join and leave calls, and the leader removes those who must go. */
#include "base/errors.h"
#include "base/hex.h"
#include "chat/calls/apply_call.h"
#include "chat/channels/apply_access.h"
#include "chat/command_type.h"
#include "chat/messages/apply_send.h"

#include <inttypes.h>
#include <string.h>

/* ---- joining ---- */

static bool has_too_many_calls(struct record_access *records, uint64_t ending_life)
{
    const struct record_key ending = RECORD_KEY(running_call_record, ending_life);
    struct record_key key = {0};
    size_t count = 0;
    while (count < CALLS_RUNNING_MAX &&
           records_next(records, RECORD_PREFIX(running_call_record), &key, NULL)) {
        count += !bytes_equal(record_key_bytes(&key), record_key_bytes(&ending));
    }
    return count == CALLS_RUNNING_MAX;
}

/* A person takes part in one call. */
static void move_here(struct record_access *records, struct bytes user_id, uint64_t life)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct call_place place;
    account_subject_key(user_id, subject);
    if (RECORDS_FIND(records, &place, call_place_record, subject) && place.life != life) {
        SCOPED(call_edit) other = {};
        (void)call_edit_load(&other, records, place.life);
        struct call_participant *participant = call_find_user(&other.participants, user_id);
        if (participant != NULL) {
            call_edit_remove(&other, participant);
            if (call_edit_is_restored(&other)) {
                call_edit_remove_all(&other);
            }
            call_edit_store(&other);
        }
    }
    place.life = life;
    RECORDS_PUT(records, &place, call_place_record, subject);
}

static void add_participant(struct call_edit *edit, struct call_participant who)
{
    struct record_access *records = edit->records;
    const struct bytes attendees = edit->call.attendees;
    who.joined_index = apply_index(records->chat);
    who.joined_ms = records->now_ms;
    who.is_guest = calls_is_guest(records, who.user_id);
    edit->participants.items[edit->participants.count++] = who;
    if (!account_list_has(attendees, who.user_id) &&
        account_list_count(attendees) < CALL_ATTENDEES_MAX) {
        buf_append(&edit->attendees, attendees.data, attendees.size);
        account_list_add(&edit->attendees, who.user_id);
        edit->call.attendees = buf_bytes(&edit->attendees);
        edit->call.is_unanswered = edit->call.is_unanswered != 0 && attendees.size == 0;
    }
    move_here(records, who.user_id, edit->life);
    call_edit_store(edit);
}

/* It comes last, because a command cannot fail once it has stored a message. */
static enum command_outcome announce(struct record_access *records, struct overlay_channel *channel,
                                     const struct command *command,
                                     const struct call_change *change, struct command_result *out)
{
    static const uint8_t no_mentions[] = {1};
    uint8_t index[sizeof(uint64_t)];
    char id[sizeof(CALL_MESSAGE_PREFIX) + 2 * sizeof(index)] = CALL_MESSAGE_PREFIX;
    store_u64_be(index, apply_index(records->chat));
    (void)hex_write(index, sizeof(index), id + strlen(id));
    struct command message = {.kind = COMMAND_SEND_MESSAGE,
                              .timestamp_ms = command->timestamp_ms,
                              .author_id = change->who.user_id,
                              .client_message_id = bytes_of_text(id),
                              .is_id_of_author = true,
                              .payload = change->text,
                              .mentions = {no_mentions, sizeof(no_mentions)},
                              .guard = command->guard};
    struct claims claims = claims_unpack(change->claims);
    claims.is_for_policy = true;
    claims_write(claims, &message);
    struct command_result sent = {.outcome = COMMAND_OK};
    if (records->rc == 0) {
        records_fail(records, apply_send_to(records->chat, channel, &message, &sent));
    }
    if (sent.deduplicated) {
        return COMMAND_REFUSED; /* the author has guessed the id */
    }
    out->sequence = sent.sequence;
    return sent.outcome;
}

static void begin_call(struct call_edit *edit, const struct channel_access *access,
                       const struct call_change *change)
{
    struct record_access *records = edit->records;
    edit->call = (struct running_call){.stored_id = channel_id(access->channel),
                                       .sequence = access->channel->state.last_sequence + 1,
                                       .started_ms = records->now_ms,
                                       .relays = change->relays};
    if (access->facts.is_direct) {
        call_edit_ring(edit, change->who.user_id,
                       records_get_conversation(records, edit->life).people);
    }
    add_participant(edit, change->who);
}

static enum command_outcome join_running(struct call_edit *edit, const struct call_change *change)
{
    struct call_participant *earlier = call_find_user(&edit->participants, change->who.user_id);
    if (earlier != NULL && bytes_equal(earlier->request, change->who.request)) {
        return COMMAND_OK;
    }
    if (earlier != NULL) {
        call_edit_remove(edit, earlier);
    }
    if (edit->participants.count == CALL_PARTICIPANTS_MAX) {
        return COMMAND_CALL_FULL;
    }
    (void)call_edit_stop_ringing(edit, change->who.user_id);
    add_participant(edit, change->who);
    return COMMAND_OK;
}

static enum command_outcome join_in(struct record_access *records,
                                    const struct channel_access *access,
                                    const struct command *command, const struct call_change *change,
                                    struct command_result *out)
{
    SCOPED(call_edit) edit = {};
    if (call_edit_load(&edit, records, apply_life_of(access->channel)) &&
        call_edit_is_restored(&edit)) {
        call_edit_remove_all(&edit);
        call_edit_store(&edit);
    }
    const bool is_running = edit.participants.count > 0;
    const bool is_named =
        is_running && change->life == edit.life && change->sequence == edit.call.sequence;
    if (change->sequence != 0 && !is_named) {
        return COMMAND_CALL_ENDED;
    }
    if (is_running) {
        return join_running(&edit, change);
    }
    if (has_too_many_calls(records, edit.life)) {
        return COMMAND_TOO_MANY_CALLS;
    }
    begin_call(&edit, access, change);
    return announce(records, access->channel, command, change, out);
}

static enum command_outcome join(struct record_access *records, const struct command *command,
                                 const struct call_change *change, struct command_result *out)
{
    struct channel_access access;
    enum command_outcome outcome =
        records_find_access(records, command->guard.subject, change->channel_id,
                            claims_unpack(change->claims), CHANNEL_POST, &access);
    if (access.channel == NULL) {
        return outcome;
    }
    if (access.facts.is_private && !access.caller.is_member) {
        return COMMAND_FORBIDDEN;
    }
    access.channel->pins++;
    outcome = join_in(records, &access, command, change, out);
    access.channel->pins--;
    return outcome;
}

/* ---- changes of a running call ---- */

static struct call_participant *find_own(struct call_edit *edit, const struct call_change *change)
{
    struct call_participant *own = call_find_user(&edit->participants, change->who.user_id);
    return own != NULL && own->joined_index == change->who.joined_index ? own : NULL;
}

static void leave(struct call_edit *edit, const struct call_change *change)
{
    struct call_participant *own = find_own(edit, change);
    if (own != NULL) {
        call_edit_remove(edit, own);
        call_edit_store(edit);
    }
}

static size_t count_media(const struct call_participants *participants, enum call_media media)
{
    size_t count = 0;
    for (size_t i = 0; i < participants->count; i++) {
        count += (participants->items[i].media & media) != 0;
    }
    return count;
}

static enum command_outcome set_media(struct call_edit *edit, const struct call_change *change)
{
    struct call_participant *own = find_own(edit, change);
    if (own == NULL) {
        return COMMAND_NOT_IN_CALL;
    }
    if (own->media == change->who.media) {
        return COMMAND_OK;
    }
    own->media = change->who.media;
    if (count_media(&edit->participants, CALL_CAMERA) > CALL_CAMERAS_MAX) {
        return COMMAND_TOO_MANY_CAMERAS;
    }
    if (count_media(&edit->participants, CALL_SCREEN) > 1) {
        return COMMAND_SCREEN_IN_USE;
    }
    call_edit_store(edit);
    return COMMAND_OK;
}

/* A caller whom nobody has answered is not left waiting with an open microphone. */
static void end_ringing(struct call_edit *edit)
{
    edit->call.ringing = (struct bytes){0};
    edit->call.ring_until_ms = 0;
    if (edit->call.is_unanswered != 0) {
        call_edit_remove_all(edit);
    }
}

static void decline(struct call_edit *edit, const struct call_change *change)
{
    if (!call_edit_stop_ringing(edit, change->who.user_id)) {
        return;
    }
    if (edit->call.ringing.size == 0) {
        end_ringing(edit);
    }
    call_edit_store(edit);
}

static void sweep(struct call_edit *edit, const struct call_change *change)
{
    for (size_t at = 0; at < change->removed.size; at += sizeof(uint64_t)) {
        struct call_participant *participant = call_find_participant(
            &edit->participants, load_u64((const uint8_t *)change->removed.data + at));
        if (participant != NULL) {
            call_edit_remove(edit, participant);
        }
    }
    if (change->ends_ringing != 0) {
        end_ringing(edit);
    }
    call_edit_store(edit);
}

/* Only a change of media is refused once the call is over. The others have what they wanted. */
static enum command_outcome change_running(struct record_access *records,
                                           const struct call_change *change)
{
    SCOPED(call_edit) edit = {};
    const bool is_running = call_edit_load(&edit, records, change->life);
    const bool is_named = is_running && edit.call.sequence == change->sequence;
    if (is_running && call_edit_is_restored(&edit)) {
        call_edit_remove_all(&edit);
        call_edit_store(&edit);
        return change->operation == CALL_SET_MEDIA ? COMMAND_NOT_IN_CALL : COMMAND_OK;
    }
    if (change->operation == CALL_SET_MEDIA) {
        return set_media(&edit, change);
    }
    if (change->operation == CALL_LEAVE) {
        leave(&edit, change);
    } else if (is_named && change->operation == CALL_DECLINE) {
        decline(&edit, change);
    } else if (is_named) {
        sweep(&edit, change);
    }
    return COMMAND_OK;
}

/* ---- the row ---- */

/* Without logins, the guard names nobody. */
static bool is_from_its_user(const struct command *command, const struct call_change *change)
{
    static const uint8_t nobody[ACCOUNT_KEY_BYTES];
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(change->who.user_id, subject);
    return memcmp(command->guard.subject, nobody, sizeof(nobody)) == 0 ||
           (change->operation != CALL_SWEEP &&
            memcmp(command->guard.subject, subject, sizeof(subject)) == 0);
}

static int apply_call(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct call_change change;
    if (call_change_decode(command->value, &change) != 0 || command->timestamp_ms < 0 ||
        !is_from_its_user(command, &change)) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct record_access records = {.chat = chat, .now_ms = (uint64_t)command->timestamp_ms};
    out->outcome = change.operation == CALL_JOIN ? join(&records, command, &change, out)
                                                 : change_running(&records, &change);
    return records_finish(&records);
}

/* A full disk must not keep anybody in a call. */
static struct command_footprint footprint(const struct command *command)
{
    struct call_change change;
    const bool is_ending = call_change_decode(command->value, &change) == 0 &&
                           change.operation != CALL_JOIN && change.operation != CALL_SET_MEDIA;
    return command_footprint_of(is_ending ? FOOTPRINT_URGENT : FOOTPRINT_GROWS, 4);
}

static void describe(const struct command *command, struct buf *out)
{
    static const char *const names[] = {
        [CALL_JOIN] = "join",       [CALL_LEAVE] = "leave", [CALL_SET_MEDIA] = "set_media",
        [CALL_DECLINE] = "decline", [CALL_SWEEP] = "sweep",
    };
    struct call_change change;
    if (call_change_decode(command->value, &change) == 0) {
        buf_printf(out, " operation=%s life=%" PRIu64 " channel_id=", names[change.operation],
                   change.life);
        command_describe_text(change.channel_id, out);
        buf_append_text(out, " user_id=");
        command_describe_text(change.who.user_id, out);
    }
}

const struct command_type calls_commands[] = {
    {
        .number = COMMAND_CALL,
        .name = "call",
        .format = COMMAND_CALLS_FORMAT,
        .fields = {COMMAND_FIELD(value, 16u << 10)},
        .check = command_check_in_apply,
        .apply = apply_call,
        .footprint = footprint,
        .describe = describe,
        .may_post = true,
    },
    {0},
};
