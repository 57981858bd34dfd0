/* Turns stored messages and signals into lines. */
#include "client.h"
#include "text.h"

#include "base/cluster_time.h"
#include "base/text.h"
#include "base/utf8.h"
#include "common/namesakes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define QUOTE_BYTES_MAX 40
#define REACTION_BYTES_MAX 64
#define LABEL_BYTES_MAX 300       /* 75 characters */
#define FILE_LINE_SPARE_BYTES 128 /* for "#file=", the id and a mark */

/* The web UI knows the first kind, and ignores the others. */
static const struct typing {
    const char *state;
    const char *kind;
} typings[] = {{"active", "typing"}, {"paused", "typing-paused"}, {"done", "typing-done"}, {0}};

/* The lines of one message. */
struct lines {
    struct buf *out;
    const struct irc_view *view;
    unsigned caps;
    const Raftogram__V1__StoredMessage *message;
    const char *target;
    const char *nick;
    const char *editor_id; /* NULL: the text is that of the message's writer */
    const char *note;      /* in the server's words, before the next text */
    const char *addressee; /* before everything, in the next line */
    char time[TIMESTAMP_SIZE];
    char batch[24]; /* "": none */
    bool is_split;  /* the next line continues one in a multiline batch */
    bool has_begun;
};

static bool has_sender(const Raftogram__V1__StoredMessage *message)
{
    return message->sender_case == RAFTOGRAM__V1__STORED_MESSAGE__SENDER_SENDER_ID;
}

static bool is_reminder(const Raftogram__V1__StoredMessage *message)
{
    return has_sender(message) && strcmp(message->sender_id, message->author_id) == 0;
}

static void begin_tag(struct lines *lines, size_t line_begin, const char *key, const char *value)
{
    buf_append_byte(lines->out, lines->out->size == line_begin ? '@' : ';');
    buf_append_text(lines->out, key);
    buf_append_text(lines->out, value);
}

/* Clients show the tag's value as it is, so it has no formatting codes or line breaks either. */
static void append_reaction(struct buf *out, struct bytes text)
{
    for (size_t at = 0; at < text.size;) {
        struct bytes character = {(const uint8_t *)text.data + at, text.size - at};
        character.size = bytes_utf8_character(character);
        bool is_safe = character.size > 0 && !text_is_control(text_code_point(character));
        irc_tag_append_value(out, is_safe ? character : bytes_of_text("\ufffd"));
        at += character.size > 0 ? character.size : 1;
    }
}

static void append_tags(struct lines *lines, size_t begin)
{
    const Raftogram__V1__StoredMessage *message = lines->message;
    const struct bytes channel_id = bytes_of_text(lines->view->channel_id);
    char msgid[IRC_MSGID_SIZE];
    if (lines->batch[0] != '\0') {
        begin_tag(lines, begin, "batch=", lines->batch);
    }
    if (lines->is_split) {
        begin_tag(lines, begin, "draft/multiline-concat", "");
    }
    if ((lines->caps & IRC_CAP_SERVER_TIME) != 0) {
        begin_tag(lines, begin, "time=", lines->time);
    }
    if ((lines->caps & IRC_CAP_MESSAGE_TAGS) != 0 && !lines->has_begun) {
        begin_tag(lines, begin, "msgid=", irc_msgid_format(channel_id, message->sequence, msgid));
        if (message->target_sequence != 0 && message->kind != RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
            irc_msgid_format(channel_id, message->target_sequence, msgid);
            begin_tag(lines, begin, "+reply=", msgid);
            begin_tag(lines, begin, "+draft/reply=", msgid);
        }
        if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION) {
            begin_tag(lines, begin, "+draft/react=", "");
            append_reaction(lines->out,
                            (struct bytes){message->payload.data, message->payload.len});
        }
    }
    lines->has_begun = true;
}

/* How many bytes a line has for its text. */
static size_t budget_of(const struct lines *lines, const char *command)
{
    return IRC_LINE_BYTES_MAX - strlen(":" IRC_MASK "   :\r\n") - strlen(lines->nick) -
           strlen(command) - strlen(lines->target);
}

/* Appends a line up to its target. */
static void begin_line(struct lines *lines, const char *command)
{
    size_t begin = lines->out->size;
    append_tags(lines, begin);
    const char *const parts[] = {lines->out->size > begin ? " :" : ":",
                                 lines->nick,
                                 (IRC_MASK " "),
                                 command,
                                 " ",
                                 lines->target};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        buf_append_text(lines->out, parts[i]);
    }
}

/* Names those who have written the text, unless that is its author alone. A text that imitates this
 * mark gets one too, so the first mark of a line is always true. The message's thread and
 * the note follow. Appends at most `budget` bytes. */
static void append_mark(struct buf *out, const struct lines *lines, struct bytes payload,
                        size_t budget)
{
    static const char cut_end[] = "...] ";
    if (is_reminder(lines->message)) {
        buf_append_text(out, "[reminder");
    } else if (has_sender(lines->message) ||
               (lines->editor_id == NULL && irc_text_imitates_mark(payload))) {
        buf_printf(out, "[sent by %s", IRC_NICK(transcript_writer(lines->message)));
    }
    if (lines->editor_id != NULL) {
        buf_printf(out, "%sedited by %s", out->size > 0 ? ", " : "[", IRC_NICK(lines->editor_id));
    }
    if (out->size > 0) {
        buf_append_text(out, "] ");
    }
    /* Also with message-tags, since most clients that request them do not show replies. */
    if (lines->message->thread_sequence != 0) {
        buf_printf(out, "[thread %" PRIu64 "] ", lines->message->thread_sequence);
    }
    buf_append_text(out, lines->note);
    if (out->size > budget) {
        buf_cut(out, utf8_fit(buf_bytes(out), budget - strlen(cut_end)));
        buf_append_text(out, cut_end);
    }
}

static bool has_several_lines(struct irc_text text, size_t budget)
{
    SCOPED(buf) first = {};
    return irc_text_next(&text, budget, &first);
}

/* The batch has the message's tags. Its name is unique, and the same for all readers. */
static void begin_multiline(struct lines *lines)
{
    char command[64];
    snprintf(command, sizeof(command), "BATCH +m%" PRIu64 " draft/multiline",
             lines->message->sequence);
    begin_line(lines, command);
    buf_append_text(lines->out, "\r\n");
    snprintf(lines->batch, sizeof(lines->batch), "m%" PRIu64, lines->message->sequence);
}

static void end_multiline(struct lines *lines, const char *outer)
{
    buf_printf(lines->out, "%s%s%s:%s BATCH -%s\r\n", outer[0] != '\0' ? "@batch=" : "", outer,
               outer[0] != '\0' ? " " : "", lines->view->client->service->name, lines->batch);
    memcpy(lines->batch, outer, sizeof(lines->batch));
    lines->is_split = false;
}

static void append_text(struct lines *lines, const char *command, struct bytes payload)
{
    const unsigned multiline = IRC_CAP_BATCH | IRC_CAP_MULTILINE;
    size_t budget = budget_of(lines, command);
    struct irc_text text;
    SCOPED(buf) mark = {};
    SCOPED(buf) first = {}; /* what begins the first line */
    char outer[sizeof(lines->batch)];
    irc_text_init(&text, payload);
    append_mark(&mark, lines, payload, budget - IRC_TEXT_BUDGET_MIN);
    if (lines->addressee != NULL &&
        mark.size + strlen(lines->addressee) + 2 + IRC_TEXT_BUDGET_MIN <= budget) {
        buf_printf(&first, "%s: ", lines->addressee);
    }
    buf_append(&first, mark.data, mark.size);
    if (lines->note[0] != '\0') {
        lines->note = "";
        buf_reset(&mark);
        append_mark(&mark, lines, payload, budget - IRC_TEXT_BUDGET_MIN);
    }
    lines->addressee = NULL;
    text.mark = buf_bytes(&first);
    text.keeps_empty_lines = (lines->caps & multiline) == multiline && !text.is_action &&
                             has_several_lines(text, budget - first.size);
    memcpy(outer, lines->batch, sizeof(outer));
    if (text.keeps_empty_lines) {
        begin_multiline(lines);
    }
    for (bool has_more = true; has_more;) {
        begin_line(lines, command);
        buf_append_text(lines->out, " :");
        has_more = irc_text_next(&text, budget - text.mark.size, lines->out);
        buf_append_text(lines->out, "\r\n");
        lines->is_split = text.keeps_empty_lines && text.is_split;
        text.mark = lines->is_split ? (struct bytes){0} : buf_bytes(&mark);
    }
    if (text.keeps_empty_lines) {
        end_multiline(lines, outer);
    }
    lines->out->failed |= buf_failed(&mark) || buf_failed(&first);
}

/* Says in words what IRC has no command for. The note has no line break. */
static void append_note(struct lines *lines, const struct buf *note)
{
    SCOPED(buf) mark = {};
    size_t budget = budget_of(lines, "NOTICE");
    append_mark(&mark, lines, (struct bytes){0}, budget - IRC_TEXT_BUDGET_MIN);
    begin_line(lines, "NOTICE");
    buf_printf(lines->out, " :%s", buf_text(&mark));
    irc_text_append_short(lines->out, buf_bytes(note), budget - mark.size);
    buf_append_text(lines->out, "\r\n");
}

/* ---- targets and mentions ---- */

bool irc_needs_quote(const struct irc_client *client, const Raftogram__V1__StoredMessage *message)
{
    bool has_tags = (client->caps & IRC_CAP_MESSAGE_TAGS) != 0;
    bool may_be_command = client->is_bot && message->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
                          message->thread_sequence == 0;
    if (message->target_sequence == 0 || message->is_deleted || may_be_command) {
        return false;
    }
    if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
        return (client->caps & IRC_CAP_REDACTION) == 0;
    }
    bool is_tag = message->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION && !has_sender(message);
    return !has_tags || (irc_is_plain(client) && !is_tag); /* WeeChat has tags, and shows none */
}

/* Appends nothing if the cut may fall within struck words or code, which would read as prose. */
static bool append_quote(struct buf *out, struct bytes text)
{
    const size_t begin = out->size;
    buf_append_byte(out, '"');
    irc_text_append_quoted(out, text, QUOTE_BYTES_MAX);
    buf_append_byte(out, '"');
    const char *quote = buf_failed(out) ? "" : buf_text(out) + begin;
    if (text.size > QUOTE_BYTES_MAX &&
        (strstr(quote, "~~") != NULL || strchr(quote, '`') != NULL)) {
        buf_cut(out, begin);
        return false;
    }
    return true;
}

void irc_render_quote(struct buf *out, const Raftogram__V1__StoredMessage *target,
                      uint64_t sequence)
{
    if (target == NULL) {
        buf_printf(out, "message %" PRIu64, sequence);
        return;
    }
    struct bytes text = {target->payload.data, target->payload.len};
    text = text.size == 0 && target->n_files > 0 ? bytes_of_text(target->files[0]->name) : text;
    buf_printf(out, "%s's ", IRC_NICK(transcript_writer(target)));
    if (text.size == 0 || !bytes_is_utf8(text) || !append_quote(out, text)) {
        const char *time = IRC_TIME(target->timestamp_unix_ms);
        buf_printf(out, "message of %.10s %.8s UTC", time, strchr(time, 'T') + 1);
    }
}

/* A bot would take a line that begins with its nick for a command. */
bool irc_highlights(const struct irc_client *client, const Raftogram__V1__StoredMessage *message)
{
    return irc_is_plain(client) && !client->is_bot &&
           message->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE &&
           transcript_mentions(message, client->user_id) &&
           strcmp(message->author_id, client->user_id) != 0;
}

/* Returns the text without the reader's name at its start, for which the addressee stands. */
static struct bytes address(struct lines *lines, struct bytes text)
{
    const struct irc_client *client = lines->view->client;
    const char *data = text.data;
    size_t size = transcript_mention_size(text, client->user_id);
    size_t nick_size = strlen(client->nick);
    if (text.size > nick_size && strncasecmp(data, client->nick, nick_size) == 0 &&
        (data[nick_size] == ':' || data[nick_size] == ',')) {
        if (lines->note[0] == '\0' && lines->message->thread_sequence == 0 &&
            !has_sender(lines->message)) {
            return text;
        }
        size = nick_size;
    }
    lines->addressee = client->nick;
    size += size > 0 && size < text.size && (data[size] == ':' || data[size] == ',');
    bool is_word = size > 0 && size + 1 < text.size && data[size] == ' ' && data[size + 1] != '/';
    return is_word ? (struct bytes){data + size + 1, text.size - size - 1} : text;
}

/* ---- messages ---- */

static bool is_notice(const Raftogram__V1__StoredMessage *message)
{
    const char *id = message->client_message_id;
    const char *suffix = strrchr(id, '-');
    return strncmp(id, IRC_ID_PREFIX, strlen(IRC_ID_PREFIX)) == 0 &&
           strcmp(suffix, IRC_NOTICE_SUFFIX) == 0;
}

/* IRC cannot press them, so they are only named. No label can end its brackets or its line. */
static void append_buttons(struct lines *lines, const char *command)
{
    const Raftogram__V1__StoredMessage *message = lines->message;
    SCOPED(buf) text = {};
    if (message->n_buttons == 0) {
        return;
    }
    buf_append_text(&text, "[buttons]");
    for (size_t i = 0; i < message->n_buttons; i++) {
        buf_append_text(&text, i == 0 ? " \"" : ", \"");
        irc_text_append_quoted(&text, bytes_of_text(message->buttons[i]->label), LABEL_BYTES_MAX);
        buf_append_byte(&text, '"');
    }
    append_text(lines, command, buf_bytes(&text));
    lines->out->failed |= buf_failed(&text);
}

/* Says where a command, a press or a private answer belongs, since IRC shows it in a query. */
static void note_origin(struct buf *note, const struct lines *lines)
{
    const Raftogram__V1__StoredMessage *message = lines->message;
    const char *channel_id;
    if (message->cause_case == RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION) {
        buf_append_text(note,
                        message->interaction->command[0] != '\0' ? "[command in " : "[pressed in ");
        channel_id = message->interaction->channel_id;
    } else if (message->subject_case == RAFTOGRAM__V1__STORED_MESSAGE__SUBJECT_ABOUT_CHANNEL_ID) {
        buf_append_text(note, "[private answer in ");
        channel_id = message->about_channel_id;
    } else {
        return;
    }
    if (strcmp(channel_id, lines->view->channel_id) == 0) {
        buf_append_text(note, "this conversation");
    } else if (namesake_looks_private(channel_id)) {
        buf_append_text(note, "a private channel"); /* whose name the reader may not know */
    } else {
        irc_text_append_quoted(note, bytes_of_text(IRC_CHANNEL(channel_id)), IRC_NAME_SIZE);
    }
    buf_append_text(note, "] ");
}

static void append_message(struct lines *lines, struct bytes payload)
{
    const Raftogram__V1__StoredMessage *message = lines->message;
    const struct irc_view *view = lines->view;
    const struct buf *url = &view->client->service->web_url;
    const char *command = is_notice(message) ? "NOTICE" : "PRIVMSG";
    if (!view->is_shared && irc_is_channel(view->target) && irc_highlights(view->client, message)) {
        payload = address(lines, payload);
    }
    if (payload.size > 0 || message->n_files + message->n_buttons == 0) {
        append_text(lines, command, payload);
    }
    for (size_t i = 0; i < message->n_files; i++) {
        const Raftogram__V1__File *file = message->files[i];
        SCOPED(buf) text = {};
        size_t budget = budget_of(lines, command);
        buf_printf(&text, "[file] %s (%llu bytes)", file->name, (unsigned long long)file->size);
        /* The URL gets a line of its own, rather than be split. */
        bool fits = text.size + url->size + strlen(lines->note) + FILE_LINE_SPARE_BYTES < budget;
        buf_printf(&text, "%c%.*s#file=%s", fits ? ' ' : '\n', (int)url->size,
                   (const char *)url->data, file->file_id);
        append_text(lines, command, buf_bytes(&text));
    }
    append_buttons(lines, command);
}

static void append_redaction(struct lines *lines)
{
    char msgid[IRC_MSGID_SIZE];
    begin_line(lines, "REDACT");
    buf_printf(lines->out, " %s",
               irc_msgid_format(bytes_of_text(lines->view->channel_id),
                                lines->message->target_sequence, msgid));
    if (has_sender(lines->message)) {
        SCOPED(buf) mark = {};
        append_mark(&mark, lines, (struct bytes){0},
                    budget_of(lines, "REDACT") - IRC_MSGID_SIZE - strlen("deleted"));
        buf_printf(lines->out, " :%sdeleted", buf_text(&mark));
    }
    buf_append_text(lines->out, "\r\n");
}

/* `quote` is "", or a space and the words that name the target. */
static void append_entry(struct lines *lines, const char *quote)
{
    const Raftogram__V1__StoredMessage *message = lines->message;
    const struct bytes payload = {message->payload.data, message->payload.len};
    bool is_edit = message->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT;
    bool is_added = message->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED;
    SCOPED(buf) note = {};
    if (is_edit || message->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE) {
        if (is_edit || quote[0] != '\0') {
            buf_printf(&note, "[%s%s] ", is_edit ? "edited" : "reply to", quote);
        }
        note_origin(&note, lines);
        lines->note = note.size > 0 ? buf_text(&note) : "";
        if (!is_edit) {
            append_message(lines, payload);
        } else {
            if (payload.size > 0) { /* else the reader may not see its target */
                append_text(lines, "NOTICE", payload);
            }
            append_buttons(lines, "NOTICE");
        }
    } else if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
        if ((lines->caps & IRC_CAP_REDACTION) != 0) {
            append_redaction(lines);
            return;
        }
        buf_printf(&note, "[deleted%s]", quote);
        append_note(lines, &note);
    } else if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__REACTION) {
        if ((lines->caps & IRC_CAP_MESSAGE_TAGS) != 0 && !has_sender(message)) {
            begin_line(lines, "TAGMSG");
            buf_append_text(lines->out, "\r\n");
            return;
        }
        buf_append_text(&note, "[reacted with ");
        irc_text_append_quoted(&note, payload, REACTION_BYTES_MAX);
        buf_printf(&note, "%s%s]", quote[0] != '\0' ? " to" : "", quote);
        append_note(lines, &note);
    } else if (is_added || message->kind == RAFTOGRAM__V1__MESSAGE_KIND__LEFT) {
        if (!is_added && bytes_equal(payload, bytes_of_text(message->author_id))) {
            buf_append_text(&note, "[is no longer a member]");
        } else {
            buf_printf(&note, "[%s %s]", is_added ? "added" : "removed",
                       irc_name_of_user(payload, IRC_BUFFER(IRC_NAME_SIZE)));
        }
        append_note(lines, &note);
    }
}

void irc_render(struct buf *out, const struct irc_view *view,
                const Raftogram__V1__StoredMessage *message)
{
    const struct irc_client *client = view->client;
    bool is_by_reader = !view->is_shared && strcmp(message->author_id, client->user_id) == 0;
    bool is_to_reader = !irc_is_channel(view->target) && !is_by_reader;
    SCOPED(buf) quote = {};
    struct lines lines = {.out = out,
                          .view = view,
                          .caps = client->caps,
                          .message = message,
                          .note = "",
                          .target = is_to_reader ? client->nick : view->target};
    if (message->is_deleted || transcript_is_hidden(message)) {
        return;
    }
    if (view->editor_id != NULL && strcmp(view->editor_id, transcript_writer(message)) != 0) {
        lines.editor_id = view->editor_id;
    }
    lines.nick = is_by_reader ? client->nick : IRC_NICK(message->author_id);
    if ((client->caps & IRC_CAP_SERVER_TIME) != 0) {
        (void)timestamp_format(message->timestamp_unix_ms, lines.time);
    }
    if (view->batch != 0) {
        snprintf(lines.batch, sizeof(lines.batch), "%u", view->batch);
    }
    if (view->quote != NULL) {
        buf_printf(&quote, " %s", view->quote);
    } else if (message->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE) {
        buf_printf(&quote, " message %" PRIu64, message->target_sequence);
    }
    append_entry(&lines, quote.size > 0 ? buf_text(&quote) : "");
}

const char *irc_signal_of_typing(const char *state)
{
    const struct typing *typing = typings;
    while (typing->state != NULL && strcmp(typing->state, state) != 0) {
        typing++;
    }
    return typing->kind;
}

void irc_render_signal(struct buf *out, const struct irc_client *client, const char *nick,
                       const char *target, const char *kind)
{
    for (const struct typing *typing = typings; typing->kind != NULL; typing++) {
        if (strcmp(typing->kind, kind) == 0) {
            buf_printf(out, "@+typing=%s", typing->state);
            if ((client->caps & IRC_CAP_SERVER_TIME) != 0) {
                buf_printf(out, ";time=%s", IRC_TIME(cluster_time_ms()));
            }
            buf_printf(out, " :%s" IRC_MASK " TAGMSG %s\r\n", nick, target);
        }
    }
}

void irc_render_title(struct buf *out, const Raftogram__V1__Channel *channel)
{
    for (size_t i = 0; i < channel->n_member_ids; i++) {
        buf_printf(out, "%s%s", i > 0 ? ", " : "", IRC_NICK(channel->member_ids[i]));
    }
    buf_append_text(out, channel->is_private && !channel->is_direct ? channel->name : "");
}
