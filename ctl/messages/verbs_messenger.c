/* send, history. */
#include "attention/thread.h"
#include "base/hex.h"
#include "base/random.h"
#include "channels/channel.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "client/input.h"
#include "files/attachments.h"
#include "messages/message_output.h"
#include "messages/send_lines.h"
#include "metadata/metadata.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "verbs.h"
#include "json/json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PAGE_MESSAGES_MAX 1000    /* of one ReadHistory */
#define HISTORY_LIMIT_DEFAULT 100 /* the same as the service's */
#define MESSAGE_ID_RANDOM_BYTES 16
#define AUTHOR_VARIABLE "USER"

/* ---- send ---- */

static void make_message_id(char out[2 * MESSAGE_ID_RANDOM_BYTES + 1])
{
    uint8_t random[MESSAGE_ID_RANDOM_BYTES];
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), out);
}

static void print_sent(const Raftogram__V1__SendMessageRequest *request,
                       const Raftogram__V1__SendMessageResponse *response)
{
    SCOPED(table) table = TABLE("CHANNEL", "SEQUENCE", "DEDUPLICATED", "ID");
    table_add_text(&table, request->channel_id);
    table_add_number(&table, response->sequence);
    table_add_text(&table, response->deduplicated ? "yes" : "no");
    table_add_text(&table, request->client_message_id);
    table_print(&table);
}

static void print_sent_json(const Raftogram__V1__SendMessageRequest *request,
                            const Raftogram__V1__SendMessageResponse *response,
                            const struct attachments *attachments)
{
    SCOPED(buf) before = {};
    buf_append_text(&before, "\"channelId\":");
    json_append_string(&before, bytes_of_text(request->channel_id));
    buf_append_text(&before, ",\"clientMessageId\":");
    json_append_string(&before, bytes_of_text(request->client_message_id));
    /* The files of a repeat are not attached. */
    for (size_t i = 0; i < attachments->count && !response->deduplicated; i++) {
        buf_append_text(&before, i == 0 ? ",\"files\":[" : ",");
        json_encode(&attachments->files[i]->base, JSON_NAMES_CAMEL, &before);
        buf_append_text(&before, i + 1 == attachments->count ? "]" : "");
    }
    buf_append_byte(&before, ',');
    output_json(&response->base, buf_text(&before));
}

static const char *author_of(const struct arguments *arguments)
{
    /* A node that knows who sends fills in the name. */
    bool is_known = arguments_have_login(arguments);
    return arguments->author == NULL && !is_known ? getenv(AUTHOR_VARIABLE) : arguments->author;
}

static int send_uploaded(struct cluster *cluster, const struct arguments *arguments,
                         struct bytes payload, struct attachments *attachments)
{
    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__SendMessageResponse *response = NULL;
    char id[2 * MESSAGE_ID_RANDOM_BYTES + 1];
    make_message_id(id);
    request.channel_id = arguments->operands[0];
    request.author_id = field_of_text(author_of(arguments));
    request.client_message_id = arguments->id == NULL ? id : field_of_text(arguments->id);
    request.payload = field_of_bytes(payload);
    request.n_file_ids = attachments->count;
    request.file_ids = attachments->ids;
    thread_set_reply(arguments, &request);
    SCOPED(arena) arena = {};
    metadata_take_flags(&arena, &request.base, arguments);
    const struct cluster_call call = {
        /* The message id makes it idempotent. An empty id turns deduplication off. */
        .kind = request.client_message_id[0] == '\0' ? CALL_ONCE : CALL_REPEATABLE,
        .method = "SendMessage",
        .what = "channel",
        .name = request.channel_id,
        .request = &request.base,
    };
    int code = cluster_call(cluster, &call, &response);
    if (code == EXIT_UNAVAILABLE && request.client_message_id[0] != '\0') {
        complain("to try again without doubling it: -id %s", request.client_message_id);
    }
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        print_sent_json(&request, response, attachments);
    } else {
        print_sent(&request, response);
    }
    return EXIT_DONE;
}

static int send_message(struct cluster *cluster, const struct arguments *arguments,
                        struct bytes payload)
{
    SCOPED(attachments) attachments = {};
    const int code = attachments_upload(cluster, arguments, &attachments);
    return code != 0 ? code : send_uploaded(cluster, arguments, payload, &attachments);
}

static int run_send_lines(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count > 1) {
        complain("-lines takes the messages from stdin: unexpected argument %s; see raftogramctl "
                 "send -h",
                 arguments->operands[1]);
        return EXIT_USAGE;
    }
    char id[2 * MESSAGE_ID_RANDOM_BYTES + 1];
    make_message_id(id);
    return send_lines(cluster, arguments, author_of(arguments),
                      arguments->id == NULL ? id : arguments->id);
}

static int run_send(struct cluster *cluster, const struct arguments *arguments)
{
    if ((arguments->options & OPTION(ALSO_IN_CHANNEL)) != 0 && arguments->thread == 0) {
        complain("-also-in-channel needs -thread; see raftogramctl send -h");
        return EXIT_USAGE;
    }
    int code = attachments_check(arguments);
    if (code != 0) {
        return code;
    }
    if ((arguments->options & OPTION(LINES)) != 0) {
        return run_send_lines(cluster, arguments);
    }
    if (arguments->operand_count < 2 && arguments->file_count == 0) {
        complain("send wants CHANNEL TEXT, or -lines or -file; see raftogramctl send -h");
        return EXIT_USAGE;
    }
    const char *text = arguments->operand_count < 2 ? "" : arguments->operands[1];
    if (text[0] == '\0' && arguments->id == NULL && arguments->file_count == 0) {
        complain("the text is empty; to send an empty message, give -id");
        return EXIT_USAGE;
    }
    if (strcmp(text, "-") != 0) {
        return send_message(cluster, arguments, bytes_of_text(text));
    }
    SCOPED(buf) payload = {};
    code = input_read(cluster, &payload, "a message");
    /* Without an id, empty input is most likely from a failed command before the pipe. */
    if (code == 0 && payload.size == 0 && arguments->id == NULL) {
        complain("stdin is empty: nothing was sent; to send an empty message, give -id");
        return EXIT_USAGE;
    }
    return code != 0 ? code : send_message(cluster, arguments, buf_bytes(&payload));
}

const struct verb verb_send = {
    .name = "send",
    .synopsis =
        "CHANNEL [TEXT|-|-lines] [-file FILE]... [-name NAME] [-author A] [-id ID] [-thread N]",
    .summary = "Sends a message, or many",
    .help =
        "  TEXT        the message; - reads it from stdin, byte for byte. Empty stdin is\n"
        "              refused unless -id is given.\n"
        "  -lines      each line of stdin is a message. They are stored in order, in batches of "
        "up\n"
        "              to 1000. Line N has the client message id ID-N: if it stops on the way, "
        "send\n"
        "              the same input with the same -id again, and no line is stored twice.\n"
        "              -timeout is the limit for each batch. CRLF, a byte order mark and UTF-16\n"
        "              are converted.\n"
        "  -file FILE  attaches a file, up to 10 times; TEXT is then optional. - reads it from\n"
        "              stdin. During an upload, -timeout limits the time without progress.\n"
        "  -name NAME  the name of the file from stdin, or another name for the only file\n"
        "  -author A   the author (default: $USER; with a token or a certificate, who it names)\n"
        "  -id ID      the client message id (default: random). A channel stores each id once, so\n"
        "              that a repeated send with the same id is not a second message.\n"
        "  -thread N   replies in the thread of message N, which is a root or a reply\n"
        "  -also-in-channel  shows that reply in the channel too\n"
        "  -metadata KEY=VALUE  an entry of the message's metadata; may be repeated\n"
        "\n"
        "Retries until -timeout, always with the same id. A text that begins with a dash comes\n"
        "after --.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl send general \"Hello\" -author alice\n"
        "  raftogramctl send general \"The numbers\" -file q3.pdf -file chart.png\n"
        "  dmesg | raftogramctl send ops -file - -name dmesg.txt\n"
        "  raftogramctl send alerts - < report.bin\n"
        "  raftogramctl send general -- \"-5 degrees\"\n"
        "  tail -f app.log | raftogramctl send logs -lines\n",
    .operands_min = 1,
    .operands_max = 2,
    .options = OPTION(AUTHOR) | OPTION(ID) | OPTION(LINES) | OPTION(FILE) | OPTION(NAME) |
               OPTION(THREAD) | OPTION(ALSO_IN_CHANNEL) | OPTION(METADATA),
    .exclusive = {OPTION(LINES) | OPTION(FILE)},
    .is_of_channel = true,
    .first_operand = "channel",
    .run = run_send,
};

/* ---- history ---- */

static int history_page(struct cluster *cluster, const Raftogram__V1__ReadHistoryRequest *request,
                        uint64_t thread, Raftogram__V1__ReadHistoryResponse **out)
{
    if (thread != 0) {
        return thread_read_page(cluster, request, thread, out);
    }
    return CLUSTER_CALL(cluster, CALL_READ, "ReadHistory", &request->base, out, .what = "channel",
                        .name = request->channel_id);
}

/* Finds the sequence before the first message of that time or later; UINT64_MAX: there is none. */
static int find_time(struct cluster *cluster, char *channel_id, int64_t unix_ms, uint64_t *out)
{
    Raftogram__V1__ReadHistoryRequest request = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ReadHistoryResponse *page = NULL;
    request.channel_id = channel_id;
    request.from_time_unix_ms = MAX(unix_ms, 1);
    request.limit = 1;
    const int code = history_page(cluster, &request, 0, &page);
    if (code == 0) {
        *out = page->n_messages > 0 ? page->messages[0]->sequence - 1 : UINT64_MAX;
    }
    return code;
}

/* The sequences that the flags select. The channel may grow meanwhile. */
struct range {
    uint64_t after;
    uint64_t last;
};

static int find_range(struct cluster *cluster, const struct arguments *arguments, struct range *out)
{
    char *channel_id = arguments->operands[0];
    uint64_t since = 0;
    int code = 0;
    *out = (struct range){.after = arguments->after, .last = UINT64_MAX};
    if ((arguments->options & OPTION(SINCE)) != 0) {
        code = find_time(cluster, channel_id, arguments->since_unix_ms, &since);
    }
    if (code == 0 && (arguments->options & OPTION(BEFORE)) != 0) {
        code = find_time(cluster, channel_id, arguments->before_unix_ms, &out->last);
    }
    if (code == 0 && arguments->last != 0) {
        uint64_t end = out->last;
        code = end != UINT64_MAX ? 0 : channel_find_end(cluster, arguments, &end);
        out->after = end > arguments->last ? end - arguments->last : 0;
    }
    out->after = MAX(out->after, since);
    out->last = since == UINT64_MAX ? 0 : out->last;
    return code;
}

/* By their times, because some may have arrived after find_range(). */
static size_t count_wanted(const struct arguments *arguments,
                           const Raftogram__V1__ReadHistoryResponse *page)
{
    size_t count = page->n_messages;
    while ((arguments->options & OPTION(BEFORE)) != 0 && count > 0 &&
           page->messages[count - 1]->timestamp_unix_ms >= arguments->before_unix_ms) {
        count--;
    }
    return count;
}

static uint64_t history_limit(const struct arguments *arguments)
{
    if (arguments->is_all) {
        return UINT64_MAX;
    }
    uint32_t given = arguments->last != 0 ? arguments->last : arguments->limit;
    return given != 0 ? given : HISTORY_LIMIT_DEFAULT;
}

static int run_history(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ReadHistoryRequest request = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    struct message_output output;
    message_output_init(&output, arguments->is_json);
    request.channel_id = arguments->operands[0];
    uint64_t left = history_limit(arguments);
    struct range range;
    int code = find_range(cluster, arguments, &range);
    request.after_sequence = range.after;
    bool has_more = range.last == UINT64_MAX || range.after < range.last;
    if (code == 0 && !has_more) {
        message_output_print(&output, NULL, 0);
    }
    while (code == 0 && has_more && left > 0) {
        SCOPED_PROTO Raftogram__V1__ReadHistoryResponse *page = NULL;
        request.limit = left < PAGE_MESSAGES_MAX ? (uint32_t)left : PAGE_MESSAGES_MAX;
        code = history_page(cluster, &request, arguments->thread, &page);
        if (code != 0) {
            break;
        }
        const size_t count = count_wanted(arguments, page);
        message_output_print(&output, page->messages, count);
        left -= MIN(count, left);
        if (count > 0) {
            request.after_sequence = page->messages[count - 1]->sequence;
        }
        has_more = page->has_more && count > 0 && count == page->n_messages &&
                   request.after_sequence < range.last;
    }
    if (code == 0 && has_more && !arguments->is_json && arguments->last == 0) {
        fflush(stdout);
        complain("there are more: -after %llu, or -all",
                 (unsigned long long)request.after_sequence);
    }
    message_output_finish(&output);
    return code;
}

const struct verb verb_history = {
    .name = "history",
    .synopsis = "CHANNEL [-after N] [-since T] [-before T] [-limit N|-all|-last N] [-thread N]",
    .summary = "Shows stored messages, oldest first",
    .help =
        "  -after N    only those with a sequence over N\n"
        "  -since T    only those from this time on: 2026-03-01, 2026-03-01T14:30+01:00 or 7d\n"
        "  -before T   only those before this time\n"
        "  -limit N    at most N (default 100)\n"
        "  -all        all of them\n"
        "  -last N     the newest N\n"
        "  -thread N   only the replies in the thread whose root is message N; not with -last\n"
        "\n"
        "The read is linearizable: it sees every acknowledged message, whichever node is asked.\n"
        "Times are UTC. With -o json each message is one line, with its payload in base64,\n"
        "and as text if it is UTF-8.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl history general -last 20\n"
        "  raftogramctl history general -after 100 -limit 20\n"
        "  raftogramctl history general -since 2026-03-01 -before 2026-07-01 -all\n"
        "  raftogramctl history general -all -o json | jq -r .text\n",
    .operands_min = 1,
    .operands_max = 1,
    .options = OPTION(AFTER) | OPTION(LIMIT) | OPTION(ALL) | OPTION(LAST) | OPTION(THREAD) |
               OPTION(SINCE) | OPTION(BEFORE),
    .exclusive = {OPTION(LIMIT) | OPTION(ALL), OPTION(LAST) | OPTION(AFTER),
                  OPTION(LAST) | OPTION(LIMIT), OPTION(LAST) | OPTION(ALL),
                  OPTION(LAST) | OPTION(THREAD)},
    .is_of_channel = true,
    .first_operand = "channel",
    .run = run_history,
};
