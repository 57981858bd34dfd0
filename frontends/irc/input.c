/* Cuts the input into lines, and runs their commands. */
#include "base/errors.h"
#include "client.h"

#include <stdlib.h>
#include <string.h>

/* ---- commands ---- */

static void run_command(struct irc_request *request)
{
    const struct irc_line *line = request->line;
    const struct irc_command *command = irc_commands;
    while (command->name != NULL && strcmp(command->name, line->command) != 0) {
        command++;
    }
    if (!request->client->is_registered && !command->is_open) {
        irc_numeric(request, 451, ":You have not registered");
    } else if (command->name == NULL) {
        irc_numeric(request, 421, "%s :Unknown command", irc_word(line->command));
    } else if (line->param_count < command->params_min) {
        irc_numeric(request, 461, "%s :Not enough parameters", command->name);
    } else {
        command->run(request);
    }
}

static void refuse_long(struct irc_request *request)
{
    irc_numeric(request, 417, ":Input line was too long");
}

static void refuse_invalid(struct irc_request *request)
{
    irc_numeric(request, 400, "* :A line must not contain NUL or CR");
}

/* ---- lines ---- */

/* A web page can make a browser send a request to this port, with IRC commands in its body. */
static bool is_http(struct bytes line)
{
    static const char *const methods[] = {"GET ",   "HEAD ",    "POST ",    "PUT ",   "DELETE ",
                                          "PATCH ", "OPTIONS ", "CONNECT ", "TRACE ", "PRI "};
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        if (bytes_has_prefix(line, bytes_of_text(methods[i]))) {
            return true;
        }
    }
    return false;
}

/* Returns false if the line has to wait for the command before it. */
static bool take_line(struct irc_client *client, struct bytes text)
{
    if (client->gather != NULL) {
        struct irc_line line;
        if (irc_line_parse(text, &line) != 0 || !client->gather(client, &line)) {
            client->gather = NULL;
        }
        return client->gather != NULL;
    }
    if (!client->has_spoken && is_http(text)) {
        client->is_closing = true;
        net_close(client->net);
        return true;
    }
    struct irc_line *line = malloc(sizeof(*line));
    if (line == NULL) {
        irc_close(client, "Out of memory");
        return true;
    }
    int rc = irc_line_parse(text, line);
    bool is_empty = rc == 0 && line->command[0] == '\0';
    client->has_spoken |= !is_empty;
    client->command = is_empty ? NULL : irc_request_create(client);
    if (client->command == NULL) {
        free(line);
        return true;
    }
    const char *label = irc_line_tag(line, "label");
    client->command->line = line;
    if ((client->caps & IRC_CAP_LABELED_RESPONSE) != 0 && label != NULL && label[0] != '\0') {
        client->command->label = label;
    }
    irc_run(client->command, rc == 0 ? run_command : rc == ERR_FULL ? refuse_long : refuse_invalid);
    return true;
}

void irc_drop_partial(struct irc_client *client)
{
    net_give_arriving(client->service->host.port, NET_MESSAGES, client->partial.size);
    buf_finish(&client->partial);
}

/* Keeps only so much of a line that the parser finds it too long. */
static void keep_partial(struct irc_client *client, const char *data, size_t size)
{
    struct net_port *port = client->service->host.port;
    size_t room = IRC_INPUT_BYTES_MAX + 1 - client->partial.size;
    size = size < room ? size : room;
    if (!net_take_arriving(port, NET_MESSAGES, client->partial.size, size)) {
        irc_close(client, "Out of memory");
        return;
    }
    buf_append(&client->partial, data, size);
    if (buf_failed(&client->partial)) {
        net_give_arriving(port, NET_MESSAGES, size);
        irc_close(client, "Out of memory");
    }
}

size_t irc_on_data(void *state, struct bytes bytes)
{
    struct irc_client *client = state;
    const char *data = bytes.data;
    size_t taken = 0;
    while (taken < bytes.size && (client->command == NULL || client->gather != NULL) &&
           client->farewell == NULL && !irc_is_backlogged(client)) {
        const char *end = memchr(data + taken, '\n', bytes.size - taken);
        struct bytes text = {data + taken,
                             end != NULL ? (size_t)(end - data) - taken : bytes.size - taken};
        size_t next = taken + text.size;
        if (end == NULL || client->partial.size > 0) {
            keep_partial(client, text.data, text.size);
            text = buf_bytes(&client->partial);
            taken = next;
        }
        if (end == NULL || client->is_closing || !take_line(client, text)) {
            break;
        }
        taken = next + 1;
        if (client->partial.size > 0) {
            irc_drop_partial(client);
        }
        client->service->lines_total++;
        client->is_pinged = false;
        client->heard_ns = client->is_registered ? irc_now_ns(client) : client->heard_ns;
    }
    return taken;
}
