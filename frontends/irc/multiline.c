/* A client's BATCH (IRCv3 draft/multiline). Its lines become one PRIVMSG or NOTICE. */
#include "base/memory.h"
#include "client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct irc_multiline {
    struct irc_line line; /* first: a request frees it. It has the tags of the opening line. */
    char reference[IRC_LINE_BYTES_MAX];
    char target[IRC_LINE_BYTES_MAX];
    char error[IRC_LINE_BYTES_MAX]; /* the first, from its code on; "": none */
    size_t line_count;
    size_t size;
    char text[IRC_MULTILINE_BYTES_MAX + 1];
};

#define INVALID "MULTILINE_INVALID :"
#define SET_ERROR(batch, ...) snprintf((batch)->error, sizeof((batch)->error), __VA_ARGS__)

static struct irc_multiline *take_batch(struct irc_client *client)
{
    struct irc_multiline *batch = client->multiline;
    net_give_arriving(client->service->host.port, NET_MESSAGES, batch != NULL ? sizeof(*batch) : 0);
    client->multiline = NULL;
    return batch;
}

void irc_drop_batch(struct irc_client *client)
{
    free(take_batch(client));
}

static void add_line(struct irc_multiline *batch, const struct irc_line *line)
{
    bool is_split = irc_line_tag(line, "draft/multiline-concat") != NULL;
    bool has_break = !is_split && batch->line_count > 0;
    const char *command = strcmp(line->command, "NOTICE") == 0 ? "NOTICE" : "PRIVMSG";
    size_t size = strlen(line->params[1]);
    if (strcmp(line->command, batch->line_count > 0 ? batch->line.command : command) != 0 ||
        line->param_count < 2 || (is_split && size == 0)) {
        SET_ERROR(batch,
                  INVALID "A batch has only PRIVMSG or only NOTICE, and no empty continuation");
    } else if (!irc_name_equal(line->params[0], batch->target)) {
        SET_ERROR(batch, "MULTILINE_INVALID_TARGET %.200s %.200s :Invalid multiline target",
                  irc_word(batch->target), irc_word(line->params[0]));
    } else if (++batch->line_count > IRC_MULTILINE_LINES_MAX) {
        SET_ERROR(batch, "MULTILINE_MAX_LINES %d :Too many lines", IRC_MULTILINE_LINES_MAX);
    } else if (batch->size + has_break + size > IRC_MULTILINE_BYTES_MAX) {
        SET_ERROR(batch, "MULTILINE_MAX_BYTES %d :Too many bytes", IRC_MULTILINE_BYTES_MAX);
    } else {
        batch->line.command = command;
        batch->text[batch->size] = '\n';
        memcpy(batch->text + batch->size + has_break, line->params[1], size + 1);
        batch->size += has_break + size;
    }
}

void irc_add_to_batch(struct irc_request *request, bool is_readable)
{
    struct irc_multiline *batch = request->client->multiline;
    const char *reference = irc_line_tag(request->line, "batch");
    bool is_inside = batch != NULL && reference != NULL && strcmp(reference, batch->reference) == 0;
    if (is_readable && !is_inside) {
        irc_reply(request, "FAIL BATCH " INVALID "This batch is not open");
    } else if (is_readable && batch->error[0] == '\0') {
        add_line(batch, request->line);
    } else if (batch != NULL && batch->error[0] == '\0') {
        SET_ERROR(batch, INVALID "A line could not be read");
    }
}

static void open_batch(struct irc_request *request)
{
    struct irc_client *client = request->client;
    if (!net_take_arriving(client->service->host.port, NET_MESSAGES, 0,
                           sizeof(struct irc_multiline))) {
        irc_close(client, "Out of memory");
        return;
    }
    struct irc_multiline *batch = NEW(*batch);
    snprintf(batch->reference, sizeof(batch->reference), "%s", request->line->params[0] + 1);
    snprintf(batch->target, sizeof(batch->target), "%s", request->line->params[2]);
    (void)irc_line_parse((struct bytes){0}, &batch->line);
    batch->line.command = "BATCH";
    batch->line.tags_size = request->line->tags_size;
    memcpy(batch->line.storage, request->line->storage, batch->line.tags_size);
    client->multiline = batch;
    request->label = NULL; /* it belongs to the whole batch */
}

static void close_batch(struct irc_request *request)
{
    struct irc_multiline *batch = take_batch(request->client);
    irc_reply_end(request);
    irc_set_line(request, &batch->line);
    batch->line.params[0] = batch->target;
    batch->line.params[1] = batch->text;
    if (batch->error[0] != '\0') {
        irc_reply(request, "FAIL BATCH %s", batch->error);
    } else if (strspn(batch->text, "\n") == batch->size) {
        irc_reply(request, "FAIL BATCH " INVALID "The batch has no text");
    } else {
        irc_send(request);
    }
}

void irc_batch(struct irc_request *request)
{
    const char *const *params = request->line->params;
    const struct irc_multiline *batch = request->client->multiline;
    if (batch != NULL && params[0][0] == '-' && strcmp(params[0] + 1, batch->reference) == 0) {
        close_batch(request);
    } else if (batch == NULL && params[0][0] == '+' && strcmp(params[1], "draft/multiline") == 0 &&
               request->line->param_count == 3 &&
               (request->client->caps & IRC_CAP_MULTILINE) != 0) {
        open_batch(request);
    } else {
        irc_drop_batch(request->client);
        irc_reply(request, "FAIL BATCH " INVALID
                           "Only one draft/multiline batch can be open, with that capability");
    }
}
