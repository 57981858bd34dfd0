/* Notes to and from the other nodes. */
#include "base/errors.h"
#include "presence/presence_internal.h"

#define SPREAD_NS (50 * NS_PER_MS) /* between two notes to a node, except when it is new */
#define SIGN_NS (3 * NS_PER_S / 2) /* a note is sent at least so often */
#define BEGIN_NS NS_PER_S          /* between two sessions */
#define ASK_NS (NS_PER_S / 5)      /* between two notes that ask for a session */
#define USERS_BYTES (16u << 10)    /* of the users in one note */

/* ---- sending ---- */

static void append_user(struct buf *note, const struct presence_user *user, bool is_there)
{
    const struct note_record record = {.kind = is_there ? NOTE_JOINED : NOTE_LEFT,
                                       .signal = {.channel_id = bytes_of_text(user->channel->id),
                                                  .user_id = bytes_of_text(user->id)}};
    note_append(note, &record);
}

/* Takes the changes for all nodes; the rest follows with the next notes. */
static void take_changes(struct presence *presence, struct buf *records)
{
    struct list *link;
    while (records->size < USERS_BYTES && (link = list_pop_front(&presence->changed)) != NULL) {
        struct presence_user *user = LIST_ENTRY(link, struct presence_user, spread_link);
        user->is_spread = user->watchers > 0;
        append_user(records, user, user->is_spread);
        presence_tidy_user(presence, user);
    }
}

static bool send_note(struct presence *presence, int to, uint8_t flags, struct bytes records,
                      uint64_t now_ns)
{
    struct presence_node *node = &presence->nodes[to];
    struct buf *note = &presence->scratch;
    const struct note_header header = {
        .flags = (uint8_t)(flags | (node->is_lost ? NOTE_WANTS_SESSION : 0)),
        .session = node->session,
        .number = node->number};
    buf_reset(note);
    note_begin(note, &header);
    buf_append(note, records.data, records.size);
    bool is_sent = !buf_failed(note) &&
                   presence->options.send(presence->options.context, to, buf_bytes(note)) == 0;
    node->number++;
    node->sent_ns = now_ns;
    if (!is_sent) {
        node->session = 0; /* it begins again */
    }
    return is_sent;
}

static void begin_session(struct presence *presence, int to, uint64_t now_ns)
{
    struct presence_node *node = &presence->nodes[to];
    presence->last_session += presence->last_session + 1 == 0 ? 2 : 1;
    node->session = presence->last_session;
    node->number = 0;
    node->is_whole = false;
    node->cursor = presence->local.next;
    node->begun_ns = now_ns;
}

/* Names the next users to a node that does not know them all yet. */
static void send_users(struct presence *presence, int to, uint64_t now_ns)
{
    struct presence_node *node = &presence->nodes[to];
    SCOPED(buf) records = {};
    while (node->cursor != &presence->local && records.size < USERS_BYTES) {
        append_user(&records, LIST_ENTRY(node->cursor, struct presence_user, local_link), true);
        node->cursor = node->cursor->next;
    }
    node->is_whole = node->cursor == &presence->local;
    if (buf_failed(&records)) {
        node->session = 0;
    } else {
        (void)send_note(presence, to, node->is_whole ? NOTE_IS_WHOLE : 0, buf_bytes(&records),
                        now_ns);
    }
}

static void spread_to(struct presence *presence, int to, struct bytes records, uint64_t now_ns)
{
    struct presence_node *node = &presence->nodes[to];
    if (node->session == 0 && (node->begun_ns == 0 || now_ns >= node->begun_ns + BEGIN_NS)) {
        begin_session(presence, to, now_ns);
    }
    if (node->session == 0) {
        return;
    }
    if (!node->is_whole) {
        send_users(presence, to, now_ns);
    }
    uint64_t sign_ns = node->is_lost ? ASK_NS : SIGN_NS;
    if (node->session != 0 && (records.size > 0 || now_ns >= node->sent_ns + sign_ns)) {
        (void)send_note(presence, to, 0, records, now_ns);
    }
}

static bool is_busy(const struct presence *presence)
{
    bool is_busy = !list_is_empty(&presence->changed) || presence->signals.size > 0;
    for (int i = 0; i < presence->options.member_count; i++) {
        const struct presence_node *node = &presence->nodes[i];
        is_busy |= node->session != 0 && !node->is_whole;
    }
    return is_busy;
}

uint64_t presence_spread(struct presence *presence, uint64_t now_ns)
{
    SCOPED(buf) records = {};
    if (presence->options.member_count == 1) {
        take_changes(presence, &records);
        buf_reset(&presence->signals);
        return list_is_empty(&presence->changed) ? UINT64_MAX : now_ns;
    }
    if (presence->spread_ns != 0 && now_ns < presence->spread_ns + SPREAD_NS) {
        return presence->spread_ns + (is_busy(presence) ? SPREAD_NS : BEGIN_NS);
    }
    take_changes(presence, &records);
    buf_append(&records, presence->signals.data, presence->signals.size);
    buf_reset(&presence->signals);
    for (int i = 0; i < presence->options.member_count; i++) {
        if (i == presence->options.self) {
            continue;
        }
        if (buf_failed(&records)) {
            presence->nodes[i].session = 0;
        }
        spread_to(presence, i, buf_bytes(&records), now_ns);
    }
    presence->spread_ns = now_ns;
    return now_ns + (is_busy(presence) ? SPREAD_NS : BEGIN_NS);
}

/* ---- receiving ---- */

static void mark_unsure(struct presence *presence, int from)
{
    uint32_t bit = 1u << from;
    for (struct presence_channel *channel = presence->channels; channel != NULL;
         channel = channel->hh.next) {
        for (struct presence_user *user = channel->users; user != NULL; user = user->hh.next) {
            user->unsure |= user->nodes & bit;
        }
    }
}

static void take_user(struct presence *presence, int from, const struct note_record *record)
{
    bool is_there = record->kind == NOTE_JOINED;
    struct presence_channel *channel =
        presence_channel(presence, record->signal.channel_id, is_there);
    if (channel == NULL) {
        return;
    }
    struct presence_user *user = presence_user(presence, channel, record->signal.user_id, is_there);
    if (user != NULL) {
        presence_set(presence, user, from, is_there);
    } else {
        presence_tidy_channel(presence, channel);
    }
}

/* Returns true if the note follows the one before it, or begins a session. */
static bool follows(struct presence *presence, int from, const struct note_header *header)
{
    struct presence_node *node = &presence->nodes[from];
    if (header->number == 0) {
        mark_unsure(presence, from);
        node->heard_session = header->session;
        node->heard_number = 0;
        node->is_lost = false;
    }
    node->is_lost = header->session != node->heard_session || header->number != node->heard_number;
    node->heard_number++;
    return !node->is_lost;
}

void presence_take_note(struct presence *presence, int from, struct bytes note, uint64_t now_ns)
{
    struct bytes_reader reader = bytes_reader_of(note);
    struct note_header header;
    struct note_record record;
    if (from < 0 || from >= presence->options.member_count || from == presence->options.self ||
        !note_read_header(&reader, &header)) {
        return;
    }
    struct presence_node *node = &presence->nodes[from];
    node->heard_ns = now_ns;
    /* A node may ask again while the new session is on its way. */
    if ((header.flags & NOTE_WANTS_SESSION) != 0 && now_ns >= node->begun_ns + BEGIN_NS) {
        node->session = 0;
    }
    bool is_known = follows(presence, from, &header);
    while (note_read(&reader, &record)) {
        if (record.kind == NOTE_SIGNAL) {
            (void)presence_deliver(presence, &record.signal, NULL, now_ns);
        } else if (is_known) {
            take_user(presence, from, &record);
        }
    }
    if (is_known && (header.flags & NOTE_IS_WHOLE) != 0) {
        presence_forget_node(presence, from, true);
    }
}
