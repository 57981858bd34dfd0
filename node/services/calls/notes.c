/* The notes about calls. Each goes to all other members, and may be lost. After NOTE_KIND and its
 * type, a note has these parts, with little-endian integers:
 *
 *   NOTE_LIFE      u64 life, u64 index, and the id of a token, if any
 *   NOTE_SIGNAL    u64 life, u64 index of the sender, u64 of the recipient, u32 version, the data
 *   NOTE_SETTINGS  a byte of flags, the advertised address, a 0 byte, the UDP error */
#include "base/errors.h"
#include "services/calls/state.h"
#include "services/presence/presence.h"

#include <stdio.h>
#include <string.h>

#define NOTE_KIND 'L'
#define REPEAT_NS NS_PER_S /* the least time between two equal notes of life, or of settings */

enum note_type { NOTE_LIFE = 1, NOTE_SIGNAL = 2, NOTE_SETTINGS = 3 };
enum { SETTINGS_HAS_RELAY = 1 << 0, SETTINGS_HAS_TLS = 1 << 1 };

static void begin_note(struct buf *note, enum note_type type)
{
    buf_append_byte(note, NOTE_KIND);
    buf_append_byte(note, (uint8_t)type);
}

/* Returns the members for which it is on its way. */
static uint32_t send_to_all(struct dispatch *dispatch, const struct buf *note)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    const uint32_t others =
        (node.raft.voters | node.raft.learners) & ~(UINT32_C(1) << dispatch->options.self);
    uint32_t reached = 0;
    RAFT_FOR_EACH (i, others) {
        if (!buf_failed(note) && dispatch_send_note(dispatch, i, buf_bytes(note)) == 0) {
            reached |= UINT32_C(1) << i;
        }
    }
    return reached;
}

/* ---- signs of life ---- */

/* Returns true if the other nodes are to be told. */
static bool keep_life(struct dispatch *dispatch, struct participant_id id, struct bytes token,
                      bool is_own)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    struct calls *calls = calls_lock(dispatch);
    struct room_place *place = rooms_place(&calls->rooms, id, now_ns);
    bool is_due = is_own;
    if (place != NULL) {
        is_due = is_own && (place->told_ns == 0 || now_ns >= place->told_ns + REPEAT_NS);
        place->told_ns = is_due ? now_ns : place->told_ns;
        place->seen_ns = now_ns;
    }
    if (place != NULL && token.size == sizeof(place->token)) {
        is_due |= is_own && memcmp(place->token, token.data, token.size) != 0;
        memcpy(place->token, token.data, token.size);
        place->has_token = true;
    }
    calls_unlock(calls);
    return is_due;
}

void calls_spread_life(struct dispatch *dispatch, struct participant_id id,
                       const struct principal *principal)
{
    const bool has_token = principal != NULL && principal->standing.token_kind != 0;
    const struct bytes token =
        has_token ? (struct bytes){principal->token, ACCOUNT_KEY_BYTES} : (struct bytes){0};
    if (keep_life(dispatch, id, token, true)) {
        SCOPED(buf) note = {};
        begin_note(&note, NOTE_LIFE);
        buf_append_u64(&note, id.life);
        buf_append_u64(&note, id.index);
        buf_append(&note, token.data, token.size);
        (void)send_to_all(dispatch, &note);
    }
}

/* ---- signals ---- */

static int keep_signal(struct dispatch *dispatch, struct participant_id from, uint64_t to,
                       uint32_t version, struct bytes data)
{
    struct calls *calls = calls_lock(dispatch);
    const int rc = rooms_put_signal(&calls->rooms, from, to, version, data);
    calls_unlock(calls);
    hub_wake_channel(chat_hub(dispatch->chat), call_topic(from.life));
    return rc;
}

int calls_spread_signal(struct dispatch *dispatch, struct participant_id from, uint64_t to,
                        uint32_t version, struct bytes data)
{
    struct calls *calls = calls_lock(dispatch);
    const bool is_allowed =
        rooms_charge(&calls->rooms, from, data.size, clock_monotonic_ns(clock_system()));
    calls_unlock(calls);
    const int rc = is_allowed ? keep_signal(dispatch, from, to, version, data) : ERR_BUSY;
    if (rc != 0) {
        return rc;
    }
    SCOPED(buf) note = {};
    begin_note(&note, NOTE_SIGNAL);
    buf_append_u64(&note, from.life);
    buf_append_u64(&note, from.index);
    buf_append_u64(&note, to);
    buf_append_u32(&note, version);
    buf_append(&note, data.data, data.size);
    (void)send_to_all(dispatch, &note);
    return 0;
}

/* ---- settings ---- */

static void write_settings(struct dispatch *dispatch, struct buf *note)
{
    struct calls *calls = calls_lock(dispatch);
    const struct relay_settings *own = &calls->relays[dispatch->options.self];
    begin_note(note, NOTE_SETTINGS);
    buf_append_byte(note, (own->has_relay ? SETTINGS_HAS_RELAY : 0) |
                              (own->has_tls ? SETTINGS_HAS_TLS : 0));
    account_list_add(note, bytes_of_text(own->advertise_addr));
    buf_append_text(note, own->udp_error);
    calls_unlock(calls);
}

static void keep_settings(struct dispatch *dispatch, int from, uint8_t flags, struct bytes texts)
{
    struct relay_settings settings = {.is_known = true,
                                      .has_relay = (flags & SETTINGS_HAS_RELAY) != 0,
                                      .has_tls = (flags & SETTINGS_HAS_TLS) != 0};
    struct bytes address;
    if (!bytes_is_utf8(texts) || !account_list_next(&texts, &address) ||
        address.size >= sizeof(settings.advertise_addr) ||
        texts.size >= sizeof(settings.udp_error)) {
        return;
    }
    memcpy(settings.advertise_addr, address.data, address.size);
    memcpy(settings.udp_error, texts.data, texts.size);
    struct calls *calls = calls_lock(dispatch);
    calls->relays[from] = settings;
    calls_unlock(calls);
}

void calls_greet(struct dispatch *dispatch, int member)
{
    SCOPED(buf) note = {};
    write_settings(dispatch, &note);
    if (!buf_failed(&note)) {
        (void)dispatch_send_note(dispatch, member, buf_bytes(&note));
    }
}

static uint32_t spread_settings(struct dispatch *dispatch)
{
    SCOPED(buf) note = {};
    write_settings(dispatch, &note);
    return send_to_all(dispatch, &note) | UINT32_C(1) << dispatch->options.self;
}

uint32_t calls_find_reachable(struct dispatch *dispatch)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    struct calls *calls = calls_lock(dispatch);
    uint32_t reachable = calls->reachable;
    const bool is_due = reachable == 0 || now_ns >= calls->probed_ns + REPEAT_NS;
    calls_unlock(calls);
    if (is_due) {
        reachable = spread_settings(dispatch);
        calls = calls_lock(dispatch);
        calls->reachable = reachable;
        calls->probed_ns = now_ns;
        calls_unlock(calls);
    }
    return reachable;
}

void calls_report_udp_error(struct dispatch *dispatch, const char *text)
{
    struct calls *calls = calls_lock(dispatch);
    struct relay_settings *own = &calls->relays[dispatch->options.self];
    (void)snprintf(own->udp_error, sizeof(own->udp_error), "%s", text);
    calls_unlock(calls);
    if (dispatch->node != NULL) {
        (void)spread_settings(dispatch);
    }
}

/* ---- receiving ---- */

bool calls_take_note(struct dispatch *dispatch, int from, struct bytes note)
{
    enum { HEADER_BYTES = 2, ID_BYTES = 16, SIGNAL_BYTES = ID_BYTES + 8 + 4 };
    const uint8_t *header = note.data;
    if (note.size < HEADER_BYTES || header[0] != NOTE_KIND) {
        return false;
    }
    const uint8_t *body = header + HEADER_BYTES;
    const size_t size = note.size - HEADER_BYTES;
    struct participant_id id = {0};
    if (size >= ID_BYTES) {
        id = (struct participant_id){load_u64(body), load_u64(body + 8)};
    }
    if (header[1] == NOTE_LIFE && size >= ID_BYTES) {
        (void)keep_life(dispatch, id, (struct bytes){body + ID_BYTES, size - ID_BYTES}, false);
    } else if (header[1] == NOTE_SIGNAL && size >= SIGNAL_BYTES) {
        (void)keep_signal(dispatch, id, load_u64(body + ID_BYTES), load_u32(body + ID_BYTES + 8),
                          (struct bytes){body + SIGNAL_BYTES, size - SIGNAL_BYTES});
    } else if (header[1] == NOTE_SETTINGS && size > 0 && from >= 0 && from < CLUSTER_MEMBERS_MAX) {
        keep_settings(dispatch, from, body[0], (struct bytes){body + 1, size - 1});
    }
    return true;
}
