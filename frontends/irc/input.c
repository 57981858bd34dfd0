/* Cuts the input into lines, and runs their commands. */
#include "base/errors.h"
#include "base/memory.h"
#include "client.h"
#include "common/lines.h"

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
    } else if (irc_line_tag(line, "batch") != NULL) {
        irc_add_to_batch(request, true);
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
    irc_add_to_batch(request, false);
}

static void refuse_invalid(struct irc_request *request)
{
    irc_numeric(request, 400, "* :A line must not contain NUL or CR");
    irc_add_to_batch(request, false);
}

/* ---- lines ---- */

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
    if (!client->has_spoken && lines_is_http(text)) {
        client->is_closing = true;
        net_close(client->net);
        return true;
    }
    struct irc_line *line = NEW(struct irc_line);
    int rc = irc_line_parse(text, line);
    bool is_empty = rc == 0 && line->command[0] == '\0';
    client->has_spoken |= !is_empty;
    client->command = is_empty ? NULL : irc_request_create(client);
    if (client->command == NULL) {
        free(line);
        return true;
    }
    irc_set_line(client->command, line);
    irc_run(client->command, rc == 0 ? run_command : rc == ERR_FULL ? refuse_long : refuse_invalid);
    return true;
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
            /* Only so much is kept that the parser finds the line too long. */
            if (!lines_keep(client->service->host.port, &client->partial, text,
                            IRC_INPUT_BYTES_MAX + 1)) {
                irc_close(client, "Out of memory");
            }
            text = buf_bytes(&client->partial);
            taken = next;
        }
        if (end == NULL || client->is_closing || !take_line(client, text)) {
            break;
        }
        taken = next + 1;
        if (client->partial.size > 0) {
            lines_drop(client->service->host.port, &client->partial);
        }
        client->service->lines_total++;
        client->is_pinged = false;
        client->heard_ns = client->is_registered ? irc_now_ns(client) : client->heard_ns;
    }
    return taken;
}
