/* The subcommand call. */
#include "accounts/accounts.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "raftogram/v1/calls.pb-c.h"
#include "verbs.h"

static void print_call(const Raftogram__V1__Call *call)
{
    char started[32];
    output_format_time((uint64_t)call->started_unix_ms, started, sizeof(started));
    SCOPED(table) table = TABLE("USER", "CAMERA", "SCREEN", "CALL STARTED");
    for (size_t i = 0; i < call->n_participants; i++) {
        const Raftogram__V1__CallParticipant *participant = call->participants[i];
        table_add_text(&table, participant->user_id);
        table_add_text(&table, participant->has_camera ? "yes" : "no");
        table_add_text(&table, participant->has_screen ? "yes" : "no");
        table_add_text(&table, started);
    }
    table_print(&table);
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__GetCallRequest request = RAFTOGRAM__V1__GET_CALL_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    SCOPED_PROTO Raftogram__V1__CallResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "GetCall", &request.base, &response,
                                  .what = "channel", .name = request.channel_id);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (response->call == NULL) {
        accounts_say(stdout, "%s has no call", request.channel_id);
    } else {
        print_call(response->call);
    }
    return EXIT_DONE;
}

static const struct action actions[] = {
    {"show", "CHANNEL", 1, 1, 0, run_show},
};

static int run_call(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_call = {
    .name = "call",
    .synopsis = "show CHANNEL",
    .summary = "Shows who is in a channel's call",
    .help = "People are listed in the order in which they joined. Without a call, -o json has\n"
            "null in the field \"call\".\n"
            "\n"
            "Examples:\n"
            "  raftogramctl call show general\n",
    .operands_min = 1,
    .operands_max = 2,
    .first_operand = "show",
    .run = run_call,
};
