/* MARKREAD (IRCv3 draft/read-marker) and REDACT (draft/message-redaction). */
#include "queries.h"

/* ---- MARKREAD. IRC names a mark by a time, and dispatch by a sequence ---- */

struct mark {
    int64_t time_ms;
    uint64_t read_sequence;
    uint64_t last_sequence;
};

/* Where the client cannot read, or nothing was written, there is no mark. */
static void end_mark(struct irc_request *request, const struct dispatch_status *status)
{
    if (status->code == DISPATCH_OK || status->code == DISPATCH_NOT_FOUND) {
        irc_reply_mark(request, 0, NULL);
    } else {
        irc_reply(request, "FAIL MARKREAD INTERNAL_ERROR %s :%s", request->target, status->message);
    }
}

static void on_marked(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    const Raftogram__V1__MarkReadResponse *marked = response;
    if (marked != NULL) {
        irc_reply_mark(request, marked->sequence, NULL);
    } else {
        end_mark(request, status);
    }
}

static void on_first_unread(struct irc_request *request, const struct dispatch_status *status,
                            const void *response)
{
    const struct mark *mark = request->state;
    const Raftogram__V1__ReadHistoryResponse *page = response;
    if (page == NULL) {
        end_mark(request, status);
        return;
    }
    Raftogram__V1__MarkReadRequest set = RAFTOGRAM__V1__MARK_READ_REQUEST__INIT;
    set.channel_id = request->channel_id;
    set.reader_id = request->client->user_id;
    set.sequence = page->n_messages > 0 ? page->messages[0]->sequence - 1 : mark->last_sequence;
    if (set.sequence > mark->read_sequence) {
        irc_call(request, DISPATCH_MARK_READ, &set.base, on_marked);
    } else {
        irc_reply_mark(request, mark->read_sequence, NULL);
    }
}

static void on_unread(struct irc_request *request, const struct dispatch_status *status,
                      const void *response)
{
    struct mark *mark = request->state;
    const Raftogram__V1__UnreadRow *row =
        response != NULL ? irc_unread_row(request, response) : NULL;
    if (row == NULL) {
        end_mark(request, status);
    } else if (mark->time_ms < 0) {
        irc_reply_mark(request, row->read_sequence, NULL);
    } else {
        mark->read_sequence = row->read_sequence;
        mark->last_sequence = row->last_sequence;
        Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
        read.from_time_unix_ms = mark->time_ms + 1;
        read.limit = 1;
        irc_read_history(request, &read, on_first_unread);
    }
}

static void on_mark_target(struct irc_request *request)
{
    if (request->channel_id[0] != '\0') {
        irc_call_unread(request, on_unread);
    } else {
        irc_reply_mark(request, 0, NULL);
    }
}

void irc_run_markread(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    struct mark *mark = irc_state(request, sizeof(*mark));
    if (mark == NULL) {
        return;
    }
    mark->time_ms = -1; /* it moves no mark */
    if (line->param_count == 0) {
        irc_reply(request, "FAIL MARKREAD NEED_MORE_PARAMS :Missing parameters");
    } else if (line->param_count > 1 && !irc_parse_timestamp(line->params[1], &mark->time_ms)) {
        irc_reply(request, "FAIL MARKREAD INVALID_PARAMS %s :Invalid timestamp",
                  irc_word(line->params[1]));
    } else {
        irc_find_target(request, line->params[0], on_mark_target);
    }
}

/* ---- REDACT ---- */

static void refuse_target(struct irc_request *request)
{
    irc_reply(request, "FAIL REDACT INVALID_TARGET %s :You cannot delete messages from there",
              request->target);
}

static void refuse_msgid(struct irc_request *request, const char *code, const char *text)
{
    irc_reply(request, "FAIL REDACT %s %s %s :%s", code, request->target,
              irc_word(request->line->params[1]), text);
}

static void on_not_deleted(struct irc_request *request, const struct dispatch_status *status,
                           const void *response)
{
    if (irc_has_reason(status, "TARGET_NOT_FOUND")) {
        refuse_msgid(request, "UNKNOWN_MSGID", "This message does not exist");
    } else if (status->code == DISPATCH_PERMISSION_DENIED) {
        refuse_msgid(request, "REDACT_FORBIDDEN", "You may not delete this message");
    } else if (status->code == DISPATCH_NOT_FOUND || status->code == DISPATCH_OK) {
        refuse_target(request);
    } else {
        irc_reply_status(request, status, 0);
    }
}

static void on_redact_channel(struct irc_request *request, const struct dispatch_status *status,
                              const void *response)
{
    if (irc_found_channel(request, response) != NULL) {
        refuse_msgid(request, "UNKNOWN_MSGID", "This message does not exist");
    } else {
        on_not_deleted(request, status, NULL);
    }
}

static void on_redact_target(struct irc_request *request)
{
    if (request->channel_id[0] == '\0') {
        refuse_target(request);
        return;
    }
    uint64_t sequence =
        irc_msgid_parse(request->line->params[1], bytes_of_text(request->channel_id));
    if (sequence != 0) {
        irc_send_deletion(request, sequence, on_not_deleted);
    } else {
        irc_look_up(request, on_redact_channel); /* only to tell which of the two is wrong */
    }
}

void irc_run_redact(struct irc_request *request)
{
    irc_find_target(request, request->line->params[0], on_redact_target);
}
