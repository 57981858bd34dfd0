/* CHATHISTORY (IRCv3 draft/chathistory). */
#include "base/memory.h"
#include "client.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define EDGES_MAX 16
#define END_OF_CHANNEL UINT64_MAX

enum subcommand { LATEST, BEFORE, AFTER, AROUND, BETWEEN, TARGETS, SUBCOMMAND_COUNT };

static const char *const subcommands[SUBCOMMAND_COUNT] = {"LATEST", "BEFORE",  "AFTER",
                                                          "AROUND", "BETWEEN", "TARGETS"};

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
    struct transcript_bound
        selectors[2]; /* as in the command; a time has the sequence 0 until it is located */
    bool is_forward;
    struct transcript transcript;
};

static irc_step locate_selectors;

static void finish_history(void *state)
{
    transcript_finish(&((struct history *)state)->transcript);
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
        client->edges = NEW(*client->edges);
    }
    struct edge *edge = find_edge(request, is_forward);
    if (edge == NULL) {
        edge = &client->edges->items[client->edges->next++ % EDGES_MAX];
    }
    *edge = (struct edge){.is_forward = is_forward, .time_ms = message->timestamp_unix_ms};
    irc_msgid_format(bytes_of_text(request->channel_id), message->sequence, edge->msgid);
}

static struct transcript_bound continue_at_edge(const struct irc_request *request,
                                                struct transcript_bound from, bool is_forward)
{
    const struct edge *edge = find_edge(request, is_forward);
    if (!from.is_time || edge == NULL || edge->time_ms != from.time_ms) {
        return from;
    }
    return (struct transcript_bound){
        .sequence = irc_msgid_parse(edge->msgid, bytes_of_text(request->channel_id))};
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
    if (request->call.status.code == DISPATCH_NOT_FOUND ||
        request->call.status.code == DISPATCH_PERMISSION_DENIED) {
        fail_target(request);
    } else {
        fail(request, "MESSAGE_ERROR", request->call.status.message);
    }
}

static void send_entry(struct irc_request *request)
{
    const struct history *history = request->state;
    const struct transcript *transcript = &history->transcript;
    if (history->is_forward || history->subcommand == AROUND) {
        note_edge(request, &transcript->entry, true);
    }
    if (!history->is_forward && transcript->count == 1) {
        note_edge(request, &transcript->entry, false);
    }
    open_batch(request);
    irc_reply_message(request, &transcript->entry, transcript->editor_id);
}

static void send_entries(struct irc_request *request)
{
    struct transcript *transcript = &((struct history *)request->state)->transcript;
    enum transcript_state state = TRANSCRIPT_ENTRY;
    while (!irc_is_backlogged(request->client) &&
           (state = transcript_next(transcript)) == TRANSCRIPT_ENTRY) {
        send_entry(request);
    }
    if (state == TRANSCRIPT_ENTRY) {
        irc_wait_drained(request, send_entries);
    } else if (state == TRANSCRIPT_READING) {
        (void)irc_then(request, send_entries, send_entries);
    } else {
        (state == TRANSCRIPT_END ? succeed : fail_call)(request);
    }
}

/* ---- the range ---- */

static bool precedes(const struct transcript_bound *a, const struct transcript_bound *b)
{
    if (a->is_time && b->is_time) {
        return a->time_ms < b->time_ms;
    }
    return a->is_time ? a->sequence <= b->sequence : a->sequence < b->sequence;
}

static void start_reading(struct irc_request *request)
{
    struct history *history = request->state;
    const struct transcript_bound *given = history->selectors;
    enum subcommand subcommand = history->subcommand;
    history->is_forward =
        subcommand == AFTER || (subcommand == BETWEEN && precedes(&given[0], &given[1]));
    struct transcript *transcript = &history->transcript;
    transcript->exchange = &request->call;
    transcript->channel_id = request->channel_id;
    transcript->upper.sequence = END_OF_CHANNEL;
    if (history->is_forward) {
        transcript->lower = continue_at_edge(request, given[0], true);
        transcript->upper = subcommand == BETWEEN ? given[1] : transcript->upper;
        transcript_begin_after(transcript);
    } else if (subcommand == AROUND) {
        transcript_begin_before(transcript, given[0].sequence, transcript->limit / 2);
    } else {
        transcript->lower = given[subcommand == LATEST ? 0 : 1];
        transcript->upper =
            subcommand == LATEST ? transcript->upper : continue_at_edge(request, given[0], false);
        transcript_begin_before(transcript, transcript->upper.sequence, transcript->limit);
    }
    send_entries(request);
}

static struct transcript_bound *next_unlocated(struct history *history)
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
    const Raftogram__V1__ReadHistoryResponse *page = request->call.response;
    next_unlocated(request->state)->sequence =
        page->n_messages > 0 ? page->messages[0]->sequence : END_OF_CHANNEL;
    locate_selectors(request);
}

static void locate_selectors(struct irc_request *request)
{
    const struct transcript_bound *selector = next_unlocated(request->state);
    if (selector == NULL) {
        start_reading(request);
    } else {
        lookup_at(irc_then(request, on_located, fail_call), request->channel_id, selector->time_ms);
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
                           const char *param, struct transcript_bound *out)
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

static void run_messages(struct irc_request *request, enum subcommand subcommand, size_t limit)
{
    const char *const *params = request->line->params;
    struct history *history = IRC_STATE(request, *history);
    request->finish_state = finish_history;
    history->subcommand = subcommand;
    history->transcript.limit = limit;
    bool is_known = irc_resolve(request, params[1]) == 0;
    if (!is_known && irc_is_channel(params[1])) {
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
    struct transcript_bound from;
    struct transcript_bound to;
    if (limit > 0 && subcommand != TARGETS) {
        run_messages(request, subcommand, limit);
    } else if (limit > 0 && parse_selector(request, TARGETS, request->line->params[1], &from) &&
               parse_selector(request, TARGETS, request->line->params[2], &to)) {
        irc_list_targets(request, from.time_ms, to.time_ms, limit);
    }
}
