/* `mail`: tries the relay, and shows why mails have failed. */
#include "accounts/accounts.h"
#include "cli/action.h"
#include "cli/field.h"
#include "mail/relay_calls.h"
#include "verbs.h"

static int run_test(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__TestMailRequest request = RAFTOGRAM__V1__TEST_MAIL_REQUEST__INIT;
    request.email = field_of_text(arguments->operands[1]);
    struct cluster_call call = {
        .method = "TestMail",
        .request = &request.base,
    };
    mail_allow_for_relay(cluster, arguments, &call);
    /* Each node has its own login at the relay, so the call must not go on to the leader. */
    if (arguments->has_address) {
        cluster_set_forwarding(cluster, true);
    }
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    const int code = cluster_call(cluster, &call, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response, "The relay has accepted a mail from the node %s to %s.",
                    cluster_address(cluster, cluster_current(cluster)), request.email);
    return 0;
}

static void print_status(const Raftogram__V1__GetMailStatusResponse *status)
{
    char time[ACCOUNTS_TIME_BYTES];
    SCOPED(buf) state = {};
    for (size_t i = 0; i < status->n_disabled_node_ids; i++) {
        buf_printf(&state, "%s%s", i == 0 ? "OFF on " : ", ", status->disabled_node_ids[i]);
    }
    if (status->n_disabled_node_ids > 0) {
        buf_append_text(&state, ": set mail.url on every node");
    } else {
        buf_append_text(&state, status->is_enabled ? "on" : "off");
    }
    accounts_say(stdout, "Mail is %s. Last sent: %s", buf_text(&state),
                 accounts_format_time(status->last_sent_unix_ms, time));
    for (size_t i = 0; i < status->n_failures; i++) {
        const Raftogram__V1__MailFailure *failure = status->failures[i];
        accounts_say(stdout, "%s  %s%s%s failed: %s", accounts_format_time(failure->unix_ms, time),
                     failure->purpose, failure->user_id[0] != '\0' ? " for " : "", failure->user_id,
                     failure->error);
    }
}

static int run_status(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__GetMailStatusResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_READ, "GetMailStatus", NULL, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_status(response);
    }
    return 0;
}

static int run_mail(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"test", "ADDRESS", 1, 1, 0, run_test},
        {"status", "", 0, 0, 0, run_status},
    };
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_mail = {
    .name = "mail",
    .synopsis = "test ADDRESS|status",
    .summary = "Tries the mail relay, or shows why mails have failed",
    .help =
        "  test ADDRESS  has the node of -addr send a mail, and waits for the relay's reply\n"
        "  status        shows whether all nodes have mail on, the last mail, and the failures\n"
        "\n"
        "Both need the permission users.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl mail test ann@example.com\n",
    .operands_min = 1,
    .operands_max = 2,
    .first_operand = "test|status",
    .run = run_mail,
};
