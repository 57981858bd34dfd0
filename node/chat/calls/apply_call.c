/* The changes of a call that its operations share. */
#include "chat/calls/apply_call.h"

#include "chat/channels/apply_channels.h"
#include "chat/make_private/apply_former_ids.h"

#include <string.h>

bool call_edit_load(struct call_edit *edit, struct record_access *records, uint64_t life)
{
    *edit = (struct call_edit){.records = records, .life = life};
    if (!RECORDS_FIND(records, &edit->call, running_call_record, life)) {
        return false;
    }
    call_read_participants(&edit->call, &edit->participants);
    return true;
}

void call_edit_finish(struct call_edit *edit)
{
    buf_finish(&edit->attendees);
    buf_finish(&edit->ringing);
    buf_finish(&edit->unrung);
}

static struct bytes own_cluster_id(const struct record_access *records)
{
    return (struct bytes){records->chat->applier.working.cluster_id, CLUSTER_ID_BYTES};
}

bool call_edit_is_restored(const struct call_edit *edit)
{
    return !bytes_equal(edit->call.cluster_id, own_cluster_id(edit->records));
}

static uint64_t find_flags(struct record_access *records, struct bytes user_id)
{
    struct account account;
    return account_is_id(user_id) && records_get_account(records, user_id, &account) ? account.flags
                                                                                     : 0;
}

bool calls_is_guest(struct record_access *records, struct bytes user_id)
{
    return (find_flags(records, user_id) & ACCOUNT_IS_GUEST) != 0;
}

/* ---- participants ---- */

void call_edit_remove(struct call_edit *edit, struct call_participant *participant)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(participant->user_id, subject);
    records_put(edit->records, RECORD_KEY(call_place_record, subject), (struct bytes){0});
    const struct call_participant *last = &edit->participants.items[--edit->participants.count];
    memmove(participant, participant + 1, (size_t)(last - participant) * sizeof(*participant));
}

void call_edit_remove_all(struct call_edit *edit)
{
    while (edit->participants.count > 0) {
        call_edit_remove(edit, &edit->participants.items[0]);
    }
}

/* ---- ringing ---- */

static void keep_recent_rings(struct bytes rings, uint64_t now_ms, struct buf *out)
{
    for (size_t at = 0; at + CALL_RING_BYTES <= rings.size; at += CALL_RING_BYTES) {
        const uint8_t *ring = (const uint8_t *)rings.data + at;
        const uint64_t rung_ms = load_u64(ring);
        /* A ring far in the future was stamped by a wrong clock. */
        if ((rung_ms < now_ms ? now_ms - rung_ms : rung_ms - now_ms) < CALL_RINGS_WINDOW_MS) {
            buf_append(out, ring, CALL_RING_BYTES);
        }
    }
}

static bool take_ring(struct buf *rings, struct bytes user_id, uint64_t now_ms)
{
    uint8_t subject[ACCOUNT_KEY_BYTES];
    size_t count = 0;
    account_subject_key(user_id, subject);
    for (size_t at = 0; at + CALL_RING_BYTES <= rings->size; at += CALL_RING_BYTES) {
        count += memcmp(rings->data + at + sizeof(uint64_t), subject, sizeof(subject)) == 0;
    }
    if (count >= CALL_RINGS_MAX || rings->size >= CALL_CALLER_RINGS_MAX * CALL_RING_BYTES) {
        return false;
    }
    buf_append_u64(rings, now_ms);
    buf_append(rings, subject, sizeof(subject));
    return true;
}

void call_edit_ring(struct call_edit *edit, struct bytes caller, struct bytes people)
{
    constexpr uint64_t never_rung = ACCOUNT_IS_BOT | ACCOUNT_IS_DISABLED | ACCOUNT_IS_END_USER;
    struct record_access *records = edit->records;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(caller, subject);
    const struct record_key key = RECORD_KEY(call_rings_record, subject);
    struct buf rings = {0};
    keep_recent_rings(records_get(records, key), records->now_ms, &rings);
    for (struct bytes id; account_list_next(&people, &id);) {
        if (bytes_equal(id, caller)) {
            continue;
        }
        edit->call.is_unanswered = 1;
        edit->call.ring_until_ms = records->now_ms + CALL_RING_MS;
        if ((find_flags(records, id) & never_rung) == 0) {
            account_list_add(
                take_ring(&rings, id, records->now_ms) ? &edit->ringing : &edit->unrung, id);
        }
    }
    records_put_buf(records, key, &rings);
    edit->call.ringing = buf_bytes(&edit->ringing);
    edit->call.unrung = buf_bytes(&edit->unrung);
}

bool call_edit_stop_ringing(struct call_edit *edit, struct bytes user_id)
{
    struct bytes list = edit->call.ringing;
    if (!account_list_has(list, user_id)) {
        return false;
    }
    for (struct bytes id; account_list_next(&list, &id);) {
        if (!bytes_equal(id, user_id)) {
            account_list_add(&edit->ringing, id);
        }
    }
    edit->call.ringing = buf_bytes(&edit->ringing);
    return true;
}

/* ---- storing ---- */

/* The result is not pinned, and NULL if the channel is gone. */
static struct overlay_channel *find_channel(const struct call_edit *edit)
{
    struct overlay_channel *channel = NULL;
    const int rc = apply_find_recorded_channel(edit->records->chat, edit->call.stored_id, &channel);
    records_fail(edit->records, rc == ERR_NOT_FOUND ? 0 : rc);
    return rc == 0 && apply_life_of(channel) == edit->life ? channel : NULL;
}

static bool has_message(const struct call_edit *edit, struct overlay_channel *channel)
{
    struct message *message = NULL;
    const int rc = apply_find_message(edit->records->chat, channel, edit->call.sequence, &message);
    records_fail(edit->records, rc == ERR_NOT_FOUND ? 0 : rc);
    const bool has_it = rc == 0 && !message->is_deleted;
    message_unref(message);
    return has_it;
}

static void put_history(const struct call_edit *edit)
{
    struct record_access *records = edit->records;
    const struct running_call *call = &edit->call;
    const bool ends_now = !call_edit_is_restored(edit) && records->now_ms > call->changed_ms;
    struct ended_call ended = {.started_ms = call->started_ms,
                               .ended_ms = ends_now ? records->now_ms : call->changed_ms,
                               .version = apply_index(records->chat),
                               .is_missed = call->is_unanswered};
    struct bytes list = call->attendees;
    struct call_attendee attendee = {0};
    for (; account_list_next(&list, &attendee.user_id); attendee.position++) {
        uint8_t subject[ACCOUNT_KEY_BYTES];
        account_subject_key(attendee.user_id, subject);
        if (attendee.position == 0) {
            ended.starter_id = attendee.user_id;
        }
        if ((find_flags(records, attendee.user_id) & ACCOUNT_IS_ERASED) == 0) {
            RECORDS_PUT(records, &attendee, call_attendee_record, edit->life, call->sequence,
                        subject);
        }
    }
    RECORDS_PUT(records, &ended, ended_call_record, edit->life, call->sequence);
}

static void put_running(const struct call_edit *edit)
{
    struct record_access *records = edit->records;
    SCOPED(buf) participants = {};
    call_write_participants(&edit->participants, &participants);
    if (buf_failed(&participants) || buf_failed(&edit->attendees) || buf_failed(&edit->ringing) ||
        buf_failed(&edit->unrung)) {
        records_fail(records, ERR_NOMEM);
        return;
    }
    struct running_call call = edit->call;
    call.cluster_id = own_cluster_id(records);
    call.participants = buf_bytes(&participants);
    call.version = apply_index(records->chat);
    call.changed_ms = records->now_ms > call.changed_ms ? records->now_ms : call.changed_ms;
    RECORDS_PUT(records, &call, running_call_record, edit->life);
}

void call_edit_store(struct call_edit *edit)
{
    struct record_access *records = edit->records;
    struct chat *chat = records->chat;
    struct overlay_channel *channel = find_channel(edit);
    if (channel != NULL) {
        channel->pins++;
    }
    if (edit->participants.count > 0) {
        put_running(edit);
    } else {
        records_put(records, RECORD_KEY(running_call_record, edit->life), (struct bytes){0});
        if (channel != NULL && has_message(edit, channel)) {
            put_history(edit);
        }
    }
    if (channel != NULL) {
        records_fail(records, records->rc == 0 ? apply_touch_channel(chat, channel) : 0);
        channel->pins--;
    }
    atomic_store(&chat->calls_index, apply_index(chat));
    hub_defer_wake(chat->hub, call_topic(edit->life));
}
