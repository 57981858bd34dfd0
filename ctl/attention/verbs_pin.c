/* The subcommand pin. */
#include "accounts/accounts.h"
#include "channels/channel.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "messages/message_output.h"
#include "messages/speaker.h"
#include "verbs.h"

#include <inttypes.h>
#include <string.h>

static void print_pins(const Raftogram__V1__ListPinsResponse *response)
{
    SCOPED(table) table = TABLE("PINNED BY", "SEQUENCE", "TIME", "AUTHOR", "MESSAGE");
    SCOPED(buf) pinner = {};
    for (size_t i = 0; i < response->n_pins; i++) {
        const Raftogram__V1__Pin *pin = response->pins[i];
        if (pin->message != NULL) {
            bool is_edited = pin->editor_case == RAFTOGRAM__V1__PIN__EDITOR_EDITOR_ID;
            buf_reset(&pinner);
            speaker_append_id(&pinner, bytes_of_text(pin->pinned_by));
            table_add(&table, buf_bytes(&pinner));
            message_add_cells(&table, pin->message, bytes_of_text(pin->text),
                              is_edited ? pin->editor_id : NULL);
        }
    }
    table_print(&table);
}

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListPinsRequest request = RAFTOGRAM__V1__LIST_PINS_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ListPinsResponse *response = NULL;
    request.channel_id = arguments->operands[1];
    int code =
        channel_call(cluster, CALL_READ, "ListPins", request.channel_id, &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_pins(response);
    }
    return EXIT_DONE;
}

static int run_set(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetPinnedRequest request = RAFTOGRAM__V1__SET_PINNED_REQUEST__INIT;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    request.channel_id = arguments->operands[1];
    request.is_pinned = strcmp(arguments->operands[0], "add") == 0;
    int code = arguments_read_sequence(arguments, arguments->operands[2], &request.sequence);
    if (code != 0) {
        return code;
    }
    code =
        channel_call(cluster, CALL_ONCE, "SetPinned", request.channel_id, &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response, "message %" PRIu64 " of %s is %s", request.sequence,
                    request.channel_id, request.is_pinned ? "pinned" : "not pinned");
    return EXIT_DONE;
}

static const struct action actions[] = {
    {"add", "CHANNEL N", 2, 2, 0, run_set},
    {"remove", "CHANNEL N", 2, 2, 0, run_set},
    {"list", "CHANNEL", 1, 1, 0, run_list},
};

static int run_pin(struct cluster *cluster, const struct arguments *arguments)
{
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("pin is followed by add, remove or list, not by \"%s\"; see raftogramctl pin -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    if (arguments->operand_count > 1 && arguments->operands[1][0] == '\0') {
        complain("the channel's id is empty; see raftogramctl pin -h");
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_pin = {
    .name = "pin",
    .synopsis = "add|remove|list CHANNEL [N]",
    .summary = "Pins messages, and lists the pins",
    .help = "  add CHANNEL N     pins the message with the sequence N; a channel has up to 100\n"
            "  remove CHANNEL N  unpins it\n"
            "  list CHANNEL      shows the pinned messages, the latest pin first\n"
            "\n"
            "Examples:\n"
            "  raftogramctl pin add general 42\n"
            "  raftogramctl pin list general -o json | jq -r '.pins[].text'\n",
    .operands_min = 1,
    .operands_max = 3,
    .first_operand = "add|remove|list",
    .run = run_pin,
};
