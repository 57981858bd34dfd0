/* The subcommand hook: incoming and outgoing webhooks. */
#include "accounts/accounts.h"
#include "base/clock.h"
#include "base/random.h"
#include "base/text_file.h"
#include "channels/channel.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "client/input.h"
#include "client/pager.h"
#include "raftogram/v1/hooks.pb-c.h"
#include "verbs.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SECRET_PREFIX "/hooks/"
#define UNKNOWN_ADDRESS "HOST:PORT"
#define TEST_TEXT "This is a test of a webhook."
#define LIST_LIMIT 1000 /* all that a channel can have */
/* A receiver has 10 s to respond, and the result is stored up to a second later. */
#define DELIVERY_WAIT_MS_DEFAULT 15000
#define DELIVERY_POLL_MS 200
#define KEY_BYTES 17

/* Reads an operand that may hold a secret: "-" takes it from stdin, out of sight of `ps`. */
static int read_secret_operand(struct cluster *cluster, const char *operand, struct buf *out)
{
    SCOPED(buf) input = {};
    bool is_stdin = strcmp(operand, "-") == 0;
    int code = is_stdin ? input_read(cluster, &input, "a message") : 0;
    struct bytes text = text_trim(is_stdin ? buf_bytes(&input) : bytes_of_text(operand));
    buf_append(out, text.data, text.size);
    if (code == 0 &&
        (out->size == 0 || strlen(buf_text(out)) != out->size || !bytes_is_utf8(buf_bytes(out)))) {
        complain("the URL%s is empty, or is not UTF-8 text", is_stdin ? " on stdin" : "");
        return EXIT_USAGE;
    }
    return code;
}

static bool is_for_all(const struct arguments *arguments)
{
    return (arguments->options & OPTION(ALL_CONVERSATIONS)) != 0;
}

/* ---- add ---- */

/* Without http.public_url, the URL is that of a node, if the caller may know its address. */
static void append_origin(struct cluster *cluster, const struct arguments *arguments,
                          struct buf *out)
{
    struct answer answer;
    SCOPED_PROTO Raftogram__V1__StatusResponse *status =
        cluster_try(cluster, "Status", NULL, arguments->timeout_ms, &answer);
    const char *address = UNKNOWN_ADDRESS;
    for (size_t i = 0; status != NULL && i < status->n_members; i++) {
        const Raftogram__V1__Member *member = status->members[i];
        if (strcmp(member->node_id, status->node_id) == 0 && member->http_addr[0] != '\0') {
            address = member->http_addr;
        }
    }
    buf_printf(out, "%s://%s", cluster_uses_tls(cluster) ? "https" : "http", address);
}

static int add_incoming(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__CreateIncomingHookRequest request =
        RAFTOGRAM__V1__CREATE_INCOMING_HOOK_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__CreateIncomingHookResponse *response = NULL;
    request.channel_id = arguments->operands[1];
    request.name = arguments->operands[2];
    int code = channel_call(cluster, CALL_ONCE, "CreateIncomingHook", request.channel_id,
                            &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(buf) url = {};
        if (response->url[0] == '\0') {
            append_origin(cluster, arguments, &url);
        }
        buf_append_text(&url, response->url[0] == '\0' ? response->path : response->url);
        accounts_say(stdout, "%s", buf_text(&url));
        (void)fflush(stdout);
        accounts_say(stderr,
                     "Created hook %s. Its URL is a secret, and is not shown again. Try it:",
                     response->hook_id);
        if (isatty(STDERR_FILENO) == 1) {
            accounts_say(stderr, "  curl -d 'Hello' '%s'", buf_text(&url));
        } else { /* a script's stderr often goes to a log */
            accounts_say(stderr, "  curl -d 'Hello' \"$URL\"");
        }
        if (strstr(buf_text(&url), "://" UNKNOWN_ADDRESS "/") != NULL) {
            accounts_say(stderr, "Replace " UNKNOWN_ADDRESS " with the address of the web UI: "
                                 "the cluster has no http.public_url.");
        }
    }
    return EXIT_DONE;
}

static int add_outgoing(struct cluster *cluster, const struct arguments *arguments, const char *url)
{
    Raftogram__V1__CreateOutgoingHookRequest request =
        RAFTOGRAM__V1__CREATE_OUTGOING_HOOK_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__CreateOutgoingHookResponse *response = NULL;
    request.all_conversations = is_for_all(arguments);
    request.channel_id = field_of_text(request.all_conversations ? NULL : arguments->operands[1]);
    request.name = arguments->operands[arguments->operand_count - 2];
    request.url = field_of_text(url);
    const bool is_slack = arguments->format != NULL && strcmp(arguments->format, "slack") == 0;
    request.format =
        is_slack ? RAFTOGRAM__V1__HOOK_FORMAT__SLACK : RAFTOGRAM__V1__HOOK_FORMAT__JSON;
    int code = channel_call(cluster, CALL_ONCE, "CreateOutgoingHook", request.channel_id,
                            &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stdout, "%s", response->secret);
        (void)fflush(stdout);
        accounts_say(stderr, "Created hook %s. Its signing secret is not shown again.",
                     response->hook_id);
    }
    return EXIT_DONE;
}

static int run_add(struct cluster *cluster, const struct arguments *arguments)
{
    if (is_for_all(arguments) && arguments->operand_count != 3) {
        complain("hook add -all-conversations wants NAME and URL, and no CHANNEL");
        return EXIT_USAGE;
    }
    output_make_private();
    if (!is_for_all(arguments) && arguments->operand_count == 3) {
        if ((arguments->options & OPTION(FORMAT)) != 0) {
            complain("-format is for an outgoing hook: give its URL after the name");
            return EXIT_USAGE;
        }
        return add_incoming(cluster, arguments);
    }
    SCOPED(buf) url = {};
    int code =
        read_secret_operand(cluster, arguments->operands[arguments->operand_count - 1], &url);
    return code != 0 ? code : add_outgoing(cluster, arguments, buf_text(&url));
}

/* ---- list, remove, adopt ---- */

static const char *const headers[] = {"ID",        "NAME",  "KIND",   "RECEIVER",
                                      "DELIVERED", "STATE", "CHANNEL"};
enum { COLUMNS_MAX = sizeof(headers) / sizeof(headers[0]) };

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__Hook *hook = item;
    bool is_slack = hook->format == RAFTOGRAM__V1__HOOK_FORMAT__SLACK;
    table_add_text(table, hook->hook_id);
    table_add_text(table, hook->name);
    if (hook->is_incoming) {
        table_add_text(table, "incoming");
        table_add_text(table, "-");
        table_add_text(table, "-");
    } else if (hook->scope_case == RAFTOGRAM__V1__HOOK__SCOPE_ALL_CONVERSATIONS) {
        table_add_text(table, "all conversations");
        table_add_text(table, hook->url);
        table_add_text(table, "-");
    } else {
        table_add_text(table, is_slack ? "outgoing, slack" : "outgoing, json");
        table_add_text(table, hook->url);
        table_add_number(table, hook->delivered_sequence);
    }
    table_add_text(table, hook->is_paused               ? "paused"
                          : hook->last_error[0] != '\0' ? hook->last_error
                                                        : "ok");
    if (table->columns == COLUMNS_MAX) {
        table_add_text(table, hook->channel_id[0] != '\0' ? hook->channel_id : "-");
    }
}

/* With -o json, each page is a line. */
static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count < 2 && arguments->creator == NULL && !is_for_all(arguments)) {
        complain("hook list wants CHANNEL or -creator USER, or -all-conversations; see "
                 "raftogramctl hook -h");
        return EXIT_USAGE;
    }
    Raftogram__V1__ListHooksRequest request = RAFTOGRAM__V1__LIST_HOOKS_REQUEST__INIT;
    request.channel_id = field_of_text(arguments->operands[1]);
    request.creator_id = field_of_text(arguments->creator);
    request.all_conversations = is_for_all(arguments);
    const bool has_channel = request.channel_id[0] != '\0';
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListHooks",
                 .request = &request.base,
                 .what = has_channel ? "channel" : NULL,
                 .name = request.channel_id},
        .table = {.headers = headers, .columns = COLUMNS_MAX - has_channel},
        .add_row = add_row,
    };
    while (pager_next(&pager)) {
        if (arguments->is_json) {
            output_json(pager.page, NULL);
        } else {
            pager_print_page(&pager);
        }
    }
    if (pager.code == 0 && pager.count == 0 && arguments->creator != NULL) {
        accounts_warn_if_unknown(cluster, arguments, arguments->creator);
    }
    return pager.code;
}

static int run_remove(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__DeleteHookRequest request = RAFTOGRAM__V1__DELETE_HOOK_REQUEST__INIT;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    request.hook_id = arguments->operands[1];
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "DeleteHook", &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response, "Removed hook %s.", request.hook_id);
    return EXIT_DONE;
}

static int run_adopt(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__AdoptHookRequest request = RAFTOGRAM__V1__ADOPT_HOOK_REQUEST__INIT;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    SCOPED(buf) url = {};
    int code = arguments->operand_count > 2
                   ? read_secret_operand(cluster, arguments->operands[2], &url)
                   : 0;
    request.hook_id = arguments->operands[1];
    request.url = field_of_text(buf_text(&url));
    code =
        code != 0 ? code : CLUSTER_CALL(cluster, CALL_ONCE, "AdoptHook", &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response,
                    "Adopted hook %s. Its former creator may still know its secret.",
                    request.hook_id);
    return EXIT_DONE;
}

/* ---- test ---- */

static const char *text_of_test(const struct arguments *arguments)
{
    return arguments->operand_count > 2 ? arguments->operands[2] : TEST_TEXT;
}

/* With a key, the test can be retried without storing it twice. */
static char *make_key(char out[KEY_BYTES])
{
    uint64_t random;
    random_bytes(&random, sizeof(random));
    snprintf(out, KEY_BYTES, "%016" PRIx64, random);
    return out;
}

static int post(struct cluster *cluster, const struct arguments *arguments, const char *url)
{
    /* The path of http.public_url may contain the prefix too. */
    const char *slash = strrchr(url, '/');
    const char *secret = slash != NULL ? slash + 1 : url;
    size_t prefix = strlen(SECRET_PREFIX);
    if ((size_t)(secret - url) < prefix || strncmp(secret - prefix, SECRET_PREFIX, prefix) != 0) {
        complain("an incoming hook's URL ends with /hooks/SECRET; to test an outgoing hook, give "
                 "its id and -channel");
        return EXIT_USAGE;
    }
    char key[KEY_BYTES];
    Raftogram__V1__PostToHookRequest request = RAFTOGRAM__V1__POST_TO_HOOK_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__PostToHookResponse *response = NULL;
    request.secret = field_of_text(secret);
    request.content = field_of_text(text_of_test(arguments));
    request.idempotency_key = make_key(key);
    int code = channel_call(cluster, CALL_REPEATABLE, "PostToHook", "", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        printf("Posted as message %" PRIu64 ".\n", response->sequence);
    }
    return EXIT_DONE;
}

/* `*out` points into `*list`, which the caller frees, also on error. */
static int find_outgoing(struct cluster *cluster, const struct arguments *arguments,
                         Raftogram__V1__ListHooksResponse **list, const Raftogram__V1__Hook **out)
{
    Raftogram__V1__ListHooksRequest request = RAFTOGRAM__V1__LIST_HOOKS_REQUEST__INIT;
    request.channel_id = field_of_text(arguments->channel);
    request.limit = LIST_LIMIT;
    int code =
        channel_call(cluster, CALL_READ, "ListHooks", arguments->channel, &request.base, list);
    if (code != 0) {
        return code;
    }
    for (size_t i = 0; i < (*list)->n_hooks; i++) {
        const Raftogram__V1__Hook *hook = (*list)->hooks[i];
        if (hook->is_incoming || strcmp(hook->hook_id, arguments->operands[1]) != 0) {
            continue;
        }
        if (hook->is_paused) {
            complain("the hook is paused: its creator is disabled, or lacks a permission");
            return EXIT_REFUSED;
        }
        *out = hook;
        return 0;
    }
    complain("channel \"%s\" has no outgoing hook with this id; test an incoming hook by its URL, "
             "without -channel",
             arguments->channel);
    return EXIT_REFUSED;
}

static int send_test(struct cluster *cluster, const struct arguments *arguments, uint64_t *sequence)
{
    char key[KEY_BYTES];
    Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__SendMessageResponse *response = NULL;
    request.channel_id = field_of_text(arguments->channel);
    request.author_id = field_of_text(arguments_have_login(arguments) ? NULL : getenv("USER"));
    request.client_message_id = make_key(key);
    request.payload = field_of_bytes(bytes_of_text(text_of_test(arguments)));
    int code = channel_call(cluster, CALL_REPEATABLE, "SendMessage", request.channel_id,
                            &request.base, &response);
    if (code == 0) {
        *sequence = response->sequence;
    }
    return code;
}

static int report_delivery(const struct arguments *arguments, const Raftogram__V1__Hook *hook,
                           uint64_t sequence, bool is_delivered)
{
    if (arguments->is_json) {
        char before[80];
        snprintf(before, sizeof(before), "\"sequence\":\"%" PRIu64 "\",\"isDelivered\":%s,",
                 sequence, is_delivered ? "true" : "false");
        output_json(&hook->base, before);
    } else if (is_delivered) {
        accounts_say(stdout, "Delivered message %" PRIu64 " to %s.", sequence, hook->url);
    }
    if (!is_delivered) {
        complain("message %" PRIu64 " is stored, but not delivered to %s: %s", sequence, hook->url,
                 hook->last_error[0] != '\0' ? hook->last_error : "no result within -timeout");
    }
    return is_delivered ? EXIT_DONE : EXIT_REFUSED;
}

static uint64_t now_ms(void)
{
    return clock_monotonic_ns(clock_system()) / 1000000;
}

/* A last error may begin with a note about skipped messages, which stays after later deliveries. */
static struct bytes loss_of(const char *error)
{
    bool has_loss = bytes_has_prefix(bytes_of_text(error), bytes_of_text("skipped "));
    return (struct bytes){error, has_loss ? strcspn(error, ";") : 0};
}

/* An error from before the test does not end the wait: the receiver may be back. */
static int await_delivery(struct cluster *cluster, const struct arguments *arguments,
                          uint64_t sequence, const char *old_error)
{
    uint64_t end_ms =
        now_ms() + (arguments->has_timeout ? arguments->timeout_ms : DELIVERY_WAIT_MS_DEFAULT);
    for (;;) {
        SCOPED_PROTO Raftogram__V1__ListHooksResponse *list = NULL;
        const Raftogram__V1__Hook *hook = NULL;
        int code = find_outgoing(cluster, arguments, &list, &hook);
        if (code != 0) {
            return code;
        }
        struct bytes loss = loss_of(hook->last_error);
        bool is_failing = hook->last_error[loss.size] != '\0';
        bool is_past = hook->delivered_sequence >= sequence;
        bool is_delivered = is_past && bytes_equal(loss, loss_of(old_error));
        if (is_past || (is_failing && strcmp(hook->last_error, old_error) != 0) ||
            now_ms() >= end_ms) {
            return report_delivery(arguments, hook, sequence, is_delivered);
        }
        (void)poll(NULL, 0, DELIVERY_POLL_MS);
    }
}

static int test_outgoing(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__ListHooksResponse *list = NULL;
    const Raftogram__V1__Hook *hook = NULL;
    uint64_t sequence = 0;
    int code = find_outgoing(cluster, arguments, &list, &hook);
    if (code != 0) {
        return code;
    }
    code = send_test(cluster, arguments, &sequence);
    return code != 0 ? code : await_delivery(cluster, arguments, sequence, hook->last_error);
}

static int run_test(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->channel != NULL) {
        return test_outgoing(cluster, arguments);
    }
    SCOPED(buf) url = {};
    int code = read_secret_operand(cluster, arguments->operands[1], &url);
    return code != 0 ? code : post(cluster, arguments, buf_text(&url));
}

static int run_hook(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct action actions[] = {
        {"add", "CHANNEL NAME [URL|-]", 2, 3, OPTION(FORMAT) | OPTION(ALL_CONVERSATIONS), run_add},
        {"list", "CHANNEL or -creator USER", 0, 1, OPTION(CREATOR) | OPTION(ALL_CONVERSATIONS),
         run_list},
        {"remove", "ID", 1, 1, 0, run_remove},
        {"adopt", "ID [URL|-]", 1, 2, 0, run_adopt},
        {"test", "URL|- [TEXT], or ID [TEXT] -channel C", 1, 2, OPTION(CHANNEL), run_test},
    };
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("hook is followed by add, list, remove, adopt or test; see raftogramctl hook -h");
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_hook = {
    .name = "hook",
    .synopsis = "add|list|remove|adopt|test ARGUMENT... [-format F] [-channel C] [-creator U] "
                "[-all-conversations]",
    .summary = "Manages a channel's webhooks",
    .help =
        "  add CHANNEL NAME            creates an incoming hook, and prints its URL\n"
        "  add CHANNEL NAME URL|-      creates an outgoing hook that posts new messages to\n"
        "                              URL, and prints the secret that signs them\n"
        "    -format json|slack        what it posts (default json)\n"
        "  add -all-conversations NAME URL|-\n"
        "                              the same for every channel that you own or that has\n"
        "                              an end user; it needs `access`\n"
        "  list CHANNEL                the hooks, and how far each has delivered\n"
        "  list -creator USER          a person's hooks in all channels; another's need `users`\n"
        "  list -all-conversations     your hooks for all conversations; with `users`, "
        "everybody's\n"
        "  remove ID                   ends a hook\n"
        "  adopt ID [URL|-]            makes a paused hook yours, with the same secret; an\n"
        "                              outgoing one posts to URL from then on\n"
        "  test URL|PATH|- [TEXT]      posts through an incoming hook, at the cluster of -addr\n"
        "  test ID [TEXT] -channel C   sends a message, and waits until the outgoing hook has\n"
        "                              delivered it or failed (-timeout, default 15s)\n"
        "\n"
        "A URL or secret is shown only once. - reads a URL from stdin, which keeps it out of\n"
        "the list of processes and the shell's history.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl hook add alerts Alertmanager > alerts.url\n"
        "  raftogramctl hook test - < alerts.url\n"
        "  raftogramctl hook add general archive https://archive.example.com/in\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options = OPTION(FORMAT) | OPTION(CHANNEL) | OPTION(CREATOR) | OPTION(ALL_CONVERSATIONS),
    .first_operand = "add|list|remove|adopt|test",
    .formats = {"json", "slack"},
    .run = run_hook,
};
