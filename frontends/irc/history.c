/* CHATHISTORY (IRCv3 draft/chathistory).
 *
 * Edits, reactions and deleted messages have sequences too, but do not count. So a request that
 * goes back in time first seeks the oldest message of its page. Every page is then read forward,
 * piece by piece, with the latest edit of each message. */
#include "client.h"

#include "base/unconst.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define READ_STEP 100  /* each read asks for so many more entries, up to the limit of dispatch */
#define CALLS_MAX 1000 /* to dispatch, for one request */
#define EDGES_MAX 16
#define END_OF_CHANNEL UINT64_MAX

enum subcommand { LATEST, BEFORE, AFTER, AROUND, BETWEEN, TARGETS, SUBCOMMAND_COUNT };

static const char *const subcommands[SUBCOMMAND_COUNT] = {"LATEST", "BEFORE",  "AFTER",
                                                          "AROUND", "BETWEEN", "TARGETS"};

struct selector {
    bool is_time;
    int64_t time_ms;
    uint64_t sequence; /* for a time: of the first entry that is not earlier; 0 until it is known */
};

/* Where the client's latest pages have ended. Many messages can have the same time. A client that
 * pages by the time of the last one would skip the others, so that time stands for its message. */
struct irc_history_edges {
    struct edge {
        char msgid[IRC_MSGID_SIZE];
        bool is_forward;
        int64_t time_ms;
    } items[EDGES_MAX];
    size_t next;
};

struct history {
    enum subcommand subcommand;
    struct selector selectors[2]; /* as in the command */
    struct selector lower;        /* both are exclusive */
    struct selector upper;
    bool is_forward;
    size_t limit;
    size_t to_seek;
    size_t sent;
    uint32_t calls;
    uint64_t cursor; /* the oldest entry while seeking, and then the last one that is done */
    uint64_t targets[IRC_HISTORY_MAX]; /* the messages of the kept page that are to be sent */
    size_t target_count;
    size_t target_at;
    size_t related_at;
    struct buf edit; /* the latest text so far of the current target */
    char editor_id[IRC_ID_SIZE];
    bool is_edited;
};

static void seek_back(struct irc_request *request);
static void read_forward(struct irc_request *request);
static void send_page(struct irc_request *request);
static void locate_selectors(struct irc_request *request);

static void finish_history(void *state)
{
    buf_finish(&((struct history *)state)->edit);
}

static bool is_after(const Raftogram__V1__StoredMessage *message, const struct selector *selector)
{
    return selector->is_time ? message->timestamp_unix_ms > selector->time_ms
                             : message->sequence > selector->sequence;
}

static bool is_before(const Raftogram__V1__StoredMessage *message, const struct selector *selector)
{
    return selector->is_time ? message->timestamp_unix_ms < selector->time_ms
                             : message->sequence < selector->sequence;
}

/* ---- the edges of pages ---- */

static struct edge *find_edge(const struct irc_request *request, bool is_forward)
{
    struct irc_history_edges *edges = request->client->edges;
    for (size_t i = 0; edges != NULL && i < EDGES_MAX; i++) {
        struct edge *edge = &edges->items[i];
        if (edge->is_forward == is_forward &&
            irc_msgid_parse(edge->msgid, bytes_of_text(request->channel_id)) != 0) {
            return edge;
        }
    }
    return NULL;
}

static void note_edge(struct irc_request *request, const Raftogram__V1__StoredMessage *message,
                      bool is_forward)
{
    struct irc_client *client = request->client;
    if (client->edges == NULL) {
        client->edges = calloc(1, sizeof(*client->edges));
    }
    struct edge *edge = find_edge(request, is_forward);
    if (edge == NULL && client->edges != NULL) {
        edge = &client->edges->items[client->edges->next++ % EDGES_MAX];
    }
    if (edge != NULL) {
        *edge = (struct edge){.is_forward = is_forward, .time_ms = message->timestamp_unix_ms};
        irc_msgid_format(bytes_of_text(request->channel_id), message->sequence, edge->msgid);
    }
}

static struct selector continue_at_edge(const struct irc_request *request, struct selector from,
                                        bool is_forward)
{
    const struct edge *edge = find_edge(request, is_forward);
    if (!from.is_time || edge == NULL || edge->time_ms != from.time_ms) {
        return from;
    }
    return (struct selector){.sequence =
                                 irc_msgid_parse(edge->msgid, bytes_of_text(request->channel_id))};
}

/* ---- replies ---- */

static void open_batch(struct irc_request *request)
{
    if (request->batch == 0) {
        irc_batch_begin(request, "chathistory %s", request->target);
    }
}

static void succeed(struct irc_request *request)
{
    open_batch(request);
    irc_batch_end(request);
}

static void fail(struct irc_request *request, const char *code, const char *text)
{
    const struct history *history = request->state;
    irc_batch_end(request);
    irc_reply(request, "FAIL CHATHISTORY %s %s %s :%s", code, subcommands[history->subcommand],
              request->target, text);
}

static void fail_target(struct irc_request *request)
{
    fail(request, "INVALID_TARGET", "Messages could not be retrieved");
}

static void fail_call(struct irc_request *request)
{
    if (request->status.code == DISPATCH_NOT_FOUND ||
        request->status.code == DISPATCH_PERMISSION_DENIED) {
        fail_target(request);
    } else {
        fail(request, "MESSAGE_ERROR", request->status.message);
    }
}

/* A short page would tell the client that the history ends here, so the request fails. */
static bool count_call(struct irc_request *request)
{
    struct history *history = request->state;
    if (++history->calls > CALLS_MAX) {
        fail(request, "MESSAGE_ERROR", "Too many edits, reactions and deletions are in this range");
        return false;
    }
    return true;
}

/* ---- sending ---- */

static void on_related(struct irc_request *request)
{
    ((struct history *)request->state)->related_at = 0;
    send_page(request);
}

static void read_related(struct irc_request *request, const char *page_token)
{
    struct history *history = request->state;
    Raftogram__V1__ReadRelatedRequest read = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    read.channel_id = request->channel_id;
    read.target_sequences = history->targets;
    read.n_target_sequences = history->target_count;
    read.page_token = unconst(page_token);
    if (count_call(request)) {
        irc_call(request, DISPATCH_READ_RELATED, &read.base, on_related, fail_call);
    }
}

/* They come in the order of the targets. Returns false if the next response may have more. */
static bool take_edits(struct history *history, const Raftogram__V1__ReadRelatedResponse *related,
                       Raftogram__V1__StoredMessage *message)
{
    for (; history->related_at < related->n_messages; history->related_at++) {
        const Raftogram__V1__StoredMessage *entry = related->messages[history->related_at];
        if (entry->target_sequence != message->sequence) {
            return true;
        }
        if (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT) {
            buf_reset(&history->edit);
            buf_append(&history->edit, entry->payload.data, entry->payload.len);
            (void)snprintf(history->editor_id, sizeof(history->editor_id), "%s",
                           irc_writer_of(entry));
            history->is_edited = true;
            message->is_deleted = entry->is_deleted; /* since the page was read */
        }
    }
    return !related->has_more;
}

static void send_message(struct irc_request *request, Raftogram__V1__StoredMessage message)
{
    struct history *history = request->state;
    if (history->is_edited) {
        message.payload = (ProtobufCBinaryData){history->edit.size, history->edit.data};
    }
    if (history->is_forward || history->subcommand == AROUND) {
        note_edge(request, &message, true);
    }
    if (!history->is_forward && history->sent == 0) {
        note_edge(request, &message, false);
    }
    open_batch(request);
    irc_reply_message(request, &message, history->is_edited ? history->editor_id : NULL);
    history->sent++;
}

static void send_page(struct irc_request *request)
{
    struct history *history = request->state;
    const Raftogram__V1__ReadHistoryResponse *page = request->kept;
    const Raftogram__V1__ReadRelatedResponse *related = request->response;
    for (; history->target_at < history->target_count; history->target_at++) {
        uint64_t index = history->targets[history->target_at] - page->messages[0]->sequence;
        if (irc_is_backlogged(request->client)) {
            irc_wait_drained(request, send_page);
            return;
        }
        if (!take_edits(history, related, page->messages[index])) {
            read_related(request, related->next_page_token);
            return;
        }
        if (buf_failed(&history->edit)) {
            fail(request, "MESSAGE_ERROR", "This node is short of memory");
            return;
        }
        if (irc_is_history(page->messages[index])) {
            send_message(request, *page->messages[index]);
        }
        history->is_edited = false;
    }
    if (history->sent < history->limit && history->cursor != END_OF_CHANNEL) {
        read_forward(request);
    } else {
        succeed(request);
    }
}

static void select_targets(struct history *history, const Raftogram__V1__ReadHistoryResponse *page)
{
    history->target_at = history->target_count = 0;
    for (size_t i = 0; i < page->n_messages; i++) {
        const Raftogram__V1__StoredMessage *message = page->messages[i];
        if (history->sent + history->target_count == history->limit) {
            return;
        }
        if (!is_before(message, &history->upper)) {
            history->cursor = END_OF_CHANNEL;
            return;
        }
        if (irc_is_history(message) && is_after(message, &history->lower)) {
            history->targets[history->target_count++] = message->sequence;
        }
        history->cursor = message->sequence;
    }
    history->cursor = page->has_more ? history->cursor : END_OF_CHANNEL;
}

static void on_page(struct irc_request *request)
{
    struct history *history = request->state;
    select_targets(history, irc_keep_response(request));
    if (history->target_count > 0) {
        read_related(request, "");
    } else {
        send_page(request);
    }
}

static void on_no_page(struct irc_request *request)
{
    if (irc_has_reason(&request->status, "CURSOR_TRIMMED")) {
        ((struct history *)request->state)->cursor = 0;
        read_forward(request);
    } else {
        fail_call(request);
    }
}

static void read_forward(struct irc_request *request)
{
    const struct history *history = request->state;
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = request->channel_id;
    read.after_sequence = history->cursor;
    if (count_call(request)) {
        read.limit = history->calls * READ_STEP;
        irc_call(request, DISPATCH_READ_HISTORY, &read.base, on_page, on_no_page);
    }
}

/* ---- finding the first message ---- */

static void on_older(struct irc_request *request)
{
    struct history *history = request->state;
    const Raftogram__V1__ReadHistoryResponse *page = request->response;
    size_t at = page->n_messages;
    while (at > 0 && history->to_seek > 0 && is_after(page->messages[at - 1], &history->lower)) {
        const Raftogram__V1__StoredMessage *message = page->messages[--at];
        history->to_seek -= irc_is_history(message) && is_before(message, &history->upper) ? 1 : 0;
        history->cursor = message->sequence;
    }
    history->to_seek = at == 0 && page->has_more ? history->to_seek : 0;
    seek_back(request);
}

static void seek_back(struct irc_request *request)
{
    struct history *history = request->state;
    if (history->to_seek == 0) {
        history->cursor--;
        read_forward(request);
    } else if (count_call(request)) {
        irc_read_before(request, history->cursor, history->calls * READ_STEP, on_older, fail_call);
    }
}

static bool precedes(const struct selector *a, const struct selector *b)
{
    if (a->is_time && b->is_time) {
        return a->time_ms < b->time_ms;
    }
    return a->is_time ? a->sequence <= b->sequence : a->sequence < b->sequence;
}

static void start_reading(struct irc_request *request)
{
    struct history *history = request->state;
    const struct selector *given = history->selectors;
    enum subcommand subcommand = history->subcommand;
    history->is_forward =
        subcommand == AFTER || (subcommand == BETWEEN && precedes(&given[0], &given[1]));
    history->upper.sequence = END_OF_CHANNEL;
    if (history->is_forward) {
        history->lower = continue_at_edge(request, given[0], true);
        history->upper = subcommand == BETWEEN ? given[1] : history->upper;
        history->cursor = history->lower.sequence - (history->lower.is_time ? 1 : 0);
        read_forward(request);
        return;
    }
    if (subcommand == LATEST) {
        history->lower = given[0];
    } else if (subcommand != AROUND) {
        history->upper = continue_at_edge(request, given[0], false);
        history->lower = given[1];
    }
    history->cursor = subcommand == AROUND ? given[0].sequence : history->upper.sequence;
    history->to_seek = subcommand == AROUND ? history->limit / 2 : history->limit;
    seek_back(request);
}

static struct selector *next_unlocated(struct history *history)
{
    for (size_t i = 0; i < 2 && history->subcommand != LATEST; i++) {
        if (history->selectors[i].is_time && history->selectors[i].sequence == 0) {
            return &history->selectors[i];
        }
    }
    return NULL;
}

static void on_located(struct irc_request *request)
{
    const Raftogram__V1__ReadHistoryResponse *page = request->response;
    next_unlocated(request->state)->sequence =
        page->n_messages > 0 ? page->messages[0]->sequence : END_OF_CHANNEL;
    locate_selectors(request);
}

static void locate_selectors(struct irc_request *request)
{
    const struct selector *selector = next_unlocated(request->state);
    if (selector == NULL) {
        start_reading(request);
    } else {
        irc_read_at(request, selector->time_ms, on_located, fail_call);
    }
}

/* ---- the command ---- */

static void refuse(struct irc_request *request, const char *param, const char *text)
{
    irc_reply(request, "FAIL CHATHISTORY INVALID_PARAMS %s%s%s :%s",
              irc_word(request->line->params[0]), param != NULL ? " " : "",
              param != NULL ? irc_word(param) : "", text);
}

/* Returns false after an error reply. */
static bool parse_selector(struct irc_request *request, enum subcommand subcommand,
                           const char *param, struct selector *out)
{
    static const char prefix[] = "msgid=";
    if (subcommand != TARGETS && strncmp(param, prefix, strlen(prefix)) == 0) {
        out->sequence = irc_msgid_parse(param + strlen(prefix), bytes_of_text(request->channel_id));
        if (out->sequence == 0) {
            refuse(request, param, "This is not the msgid of a message of the target");
        }
        return out->sequence != 0;
    }
    out->is_time = irc_timestamp_parse(param, &out->time_ms);
    if (!out->is_time && (subcommand != LATEST || strcmp(param, "*") != 0)) {
        refuse(request, param, "Invalid timestamp: expected timestamp=YYYY-MM-DDThh:mm:ss.sssZ");
        return false;
    }
    return true;
}

/* Returns the limit, or 0 after an error reply. */
static size_t parse_limit(struct irc_request *request, enum subcommand subcommand)
{
    const struct irc_line *line = request->line;
    size_t count = subcommand == BETWEEN ? 5 : 4;
    if (line->param_count != count) {
        refuse(request, NULL,
               line->param_count < count ? "Insufficient parameters" : "Too many parameters");
        return 0;
    }
    const char *text = line->params[count - 1];
    size_t limit = text[strspn(text, "0123456789")] == '\0' ? strtoul(text, NULL, 10) : 0;
    if (limit == 0) {
        refuse(request, text, "The limit must be a positive number");
    }
    return limit < IRC_HISTORY_MAX ? limit : IRC_HISTORY_MAX;
}

static void run_targets(struct irc_request *request, size_t limit)
{
    struct selector from;
    struct selector to;
    if (parse_selector(request, TARGETS, request->line->params[1], &from) &&
        parse_selector(request, TARGETS, request->line->params[2], &to)) {
        irc_list_targets(request, from.time_ms, to.time_ms, limit);
    }
}

static void run_messages(struct irc_request *request, enum subcommand subcommand, size_t limit)
{
    const char *const *params = request->line->params;
    struct history *history = irc_state(request, sizeof(*history));
    if (history == NULL) {
        return;
    }
    request->finish_state = finish_history;
    history->subcommand = subcommand;
    history->limit = limit;
    bool is_known = irc_resolve(request, params[1]) == 0;
    if (!is_known && params[1][0] == '#') {
        fail_target(request);
    } else if (!is_known) {
        succeed(request); /* the two have never written to each other */
    } else if (parse_selector(request, subcommand, params[2], &history->selectors[0]) &&
               (subcommand != BETWEEN ||
                parse_selector(request, subcommand, params[3], &history->selectors[1]))) {
        locate_selectors(request);
    }
}

void irc_chathistory(struct irc_request *request)
{
    enum subcommand subcommand = LATEST;
    while (strcasecmp(request->line->params[0], subcommands[subcommand]) != 0) {
        if (++subcommand == SUBCOMMAND_COUNT) {
            refuse(request, NULL, "Unknown subcommand");
            return;
        }
    }
    size_t limit = parse_limit(request, subcommand);
    if (limit > 0 && subcommand == TARGETS) {
        run_targets(request, limit);
    } else if (limit > 0) {
        run_messages(request, subcommand, limit);
    }
}
