/* status and transfer-leader. */
#include "backups/backup_status.h"
#include "base/clock.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/stop.h"
#include "cli/text.h"
#include "cluster/differences.h"
#include "cluster/statuses.h"
#include "cluster/warnings.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "verbs.h"
#include "json/json.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define WATCH_MS 1000
#define WATCH_PICTURE_BYTES 65536
#define TERMINAL_CLEAR "\x1b[H\x1b[J" /* moves the cursor to the top left, erases the rest */
#define NODES_MAX CLUSTER_ADDRESSES_MAX
#define CONTACT_NEVER UINT64_MAX /* Member.last_contact_ms without any contact */

/* One row: a node by its id. */
struct node {
    const char *id;
    const char *address;
    const struct node_answer *answer;       /* its own; NULL: not asked, its address is invalid */
    const Raftogram__V1__Member *by_leader; /* the leader's view of it; NULL without a leader */
    const char *role;                       /* shown if it gave no status itself */
    bool is_replica;
};

/* ---- nodes ---- */

static size_t list_nodes(const struct node_answer *answers, size_t count,
                         const Raftogram__V1__StatusResponse *best, bool has_leader,
                         bool is_forwarding, struct node *out)
{
    size_t nodes = 0;
    for (size_t i = 0; i < best->n_members && nodes < NODES_MAX; i++) {
        const Raftogram__V1__Member *member = best->members[i];
        out[nodes++] = (struct node){
            .id = member->node_id,
            .address = member->grpc_addr,
            .answer = statuses_find_member(answers, count, member),
            .by_leader = has_leader ? member : NULL,
            .role = is_forwarding ? member->state : "unreachable",
            .is_replica = member->is_replica,
        };
    }
    return nodes;
}

static const char *role_of(const struct node *node)
{
    bool has_status = node->answer != NULL && node->answer->status != NULL;
    return has_status ? node->answer->status->role : node->role;
}

static bool is_reached(const struct node *node)
{
    return strcmp(role_of(node), "unreachable") != 0;
}

static bool is_refused_by(const struct node *nodes, size_t count, const char *id)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(nodes[i].id, id) == 0) {
            return warnings_is_refusal(nodes[i].answer) ||
                   (nodes[i].answer != NULL && nodes[i].answer->answer.is_wrong_port);
        }
    }
    return false;
}

/* ---- the table ---- */

static const char *const node_headers[] = {"NODE",    "ROLE",   "TERM",     "COMMIT",
                                           "APPLIED", "LAST",   "SNAPSHOT", "LAG",
                                           "CONTACT", "UPTIME", "VERSION",  "ADDRESS"};
#define NODE_COLUMNS (sizeof(node_headers) / sizeof(node_headers[0]))

/* Adds the node's lag behind the leader and the time since the leader's last contact. */
static void add_leader_view(struct table *table, const struct node *node,
                            const Raftogram__V1__StatusResponse *best)
{
    const Raftogram__V1__Member *member = node->by_leader;
    if (member == NULL || strcmp(member->node_id, best->node_id) == 0) {
        table_add_text(table, "-");
        table_add_text(table, "-");
        return;
    }
    char contact[32] = "never";
    if (member->last_contact_ms != CONTACT_NEVER) {
        snprintf(contact, sizeof(contact), "%llu ms", (unsigned long long)member->last_contact_ms);
    }
    /* A new leader knows nothing of a node's log until that has acknowledged an append. */
    const bool has_status = node->answer != NULL && node->answer->status != NULL;
    const uint64_t index = member->match_index == 0 && has_status
                               ? node->answer->status->applied_index
                               : member->match_index;
    table_add_number(table, best->last_index > index ? best->last_index - index : 0);
    table_add_text(table, contact);
}

static void add_node(struct table *table, const struct node *node,
                     const Raftogram__V1__StatusResponse *best)
{
    const Raftogram__V1__StatusResponse *status =
        node->answer == NULL ? NULL : node->answer->status;
    table_add_text(table, node->id);
    table_add_text(table, node->is_replica && is_reached(node) ? "replica" : role_of(node));
    if (status == NULL) {
        for (size_t i = 0; i < 5; i++) {
            table_add_text(table, "-");
        }
        add_leader_view(table, node, best);
        table_add_text(table, "-");
        table_add_text(table, "-");
    } else {
        char uptime[32];
        output_format_seconds(status->uptime_seconds, uptime, sizeof(uptime));
        table_add_number(table, status->term);
        table_add_number(table, status->commit_index);
        table_add_number(table, status->applied_index);
        table_add_number(table, status->last_index);
        table_add_number(table, status->snapshot_index);
        add_leader_view(table, node, best);
        table_add_text(table, uptime);
        char version[128];
        snprintf(version, sizeof(version), "%s%s%s", status->version,
                 status->commit[0] != '\0' ? "+" : "", status->commit);
        table_add_text(table, version);
    }
    table_add_text(table, node->address);
}

/* Only an isolated node reports on backups without having a destination. */
static bool is_isolated(const Raftogram__V1__StatusResponse *status)
{
    return status->backups != NULL && status->backups->destination[0] == '\0';
}

static void print_certificate(const Raftogram__V1__StatusResponse *status)
{
    const Raftogram__V1__AcmeStatus *acme = status->acme;
    SCOPED(buf) line = {};
    char time[64];
    text_append_printable(&line, bytes_of_text(status->node_id));
    if (acme->expires_unix_ms > 0) {
        output_format_time((uint64_t)acme->expires_unix_ms, time, sizeof(time));
        buf_printf(&line, ": ACME certificate expires %s", time);
    } else {
        buf_append_text(&line, ": NO ACME CERTIFICATE yet");
    }
    output_format_time((uint64_t)acme->next_order_unix_ms, time, sizeof(time));
    buf_printf(&line, ", next order %s", is_isolated(status) ? "only without -isolated" : time);
    if (acme->failures > 0) {
        buf_printf(&line, ", %u FAILED: ", acme->failures);
        text_append_printable(&line, bytes_of_text(acme->error));
    }
    puts(buf_text(&line));
}

/* The table shows a replica that is down like a voter that is, though it endangers nothing. */
static void print_missing_replicas(const struct node *nodes, size_t count)
{
    SCOPED(buf) line = {};
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].is_replica && !is_reached(&nodes[i])) {
            buf_append_text(&line, line.size == 0 ? "" : ", ");
            text_append_printable(&line, bytes_of_text(nodes[i].id));
        }
    }
    if (line.size > 0) {
        printf("unreachable read replicas, which do not count toward the quorum: %s\n",
               buf_text(&line));
    }
}

/* Each node checks the bucket by itself. */
static void print_missing_objects(const struct node *nodes, size_t count)
{
    uint64_t most = 0;
    for (size_t i = 0; i < count; i++) {
        const struct node_answer *answer = nodes[i].answer;
        if (answer != NULL && answer->status != NULL &&
            answer->status->missing_object_count > most) {
            most = answer->status->missing_object_count;
        }
    }
    if (most > 0) {
        printf("%llu file%s MISSING from S3: run raftogramctl file verify\n",
               (unsigned long long)most, most == 1 ? " is" : "s are");
    }
}

static void print_isolation(const Raftogram__V1__StatusResponse *status)
{
    SCOPED(buf) id = {};
    text_append_printable(&id, bytes_of_text(status->node_id));
    printf("%s: ISOLATED: it runs with -isolated, so without peers, mail, push, outgoing hooks and "
           "backups\n",
           buf_text(&id));
}

static void print_backups(const struct node *nodes, size_t count)
{
    const Raftogram__V1__StatusResponse *statuses[NODES_MAX] = {0};
    size_t status_count = 0;
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__StatusResponse *status =
            nodes[i].answer != NULL ? nodes[i].answer->status : NULL;
        if (status != NULL && is_isolated(status)) {
            print_isolation(status);
        } else if (status != NULL) {
            statuses[status_count++] = status;
        }
    }
    if (status_count > 0) {
        backup_status_print(statuses, status_count);
    }
}

static void print_unfinished_upgrade(const Raftogram__V1__StatusResponse *status)
{
    if (status->upgrade != NULL && status->upgrade->is_unfinished) {
        puts("the upgrade is UNFINISHED: raftogramctl upgrade finalize enables the new features, "
             "and ends the rollback");
    }
}

static void print_status(const struct node *nodes, size_t count,
                         const Raftogram__V1__StatusResponse *best, const char *leader_id)
{
    SCOPED(table) table = {.headers = node_headers, .columns = NODE_COLUMNS};
    for (size_t i = 0; i < count; i++) {
        add_node(&table, &nodes[i], best);
    }
    table_print(&table);
    SCOPED(buf) line = {};
    text_append_printable(&line, bytes_of_text(best->cluster_id));
    printf("\ncluster %s, ", line.size == 0 ? "not formed yet" : buf_text(&line));
    buf_reset(&line);
    text_append_printable(&line, bytes_of_text(leader_id != NULL ? leader_id : best->node_id));
    if (leader_id != NULL) {
        printf("has a quorum, led by %s\n", buf_text(&line));
    } else if (best->has_quorum && is_refused_by(nodes, count, best->leader_id)) {
        printf("%s hears a leader, which does not show its status\n", buf_text(&line));
    } else if (best->has_quorum) {
        printf("NO LEADER answers here, but %s hears one: give its address in -addr\n",
               buf_text(&line));
    } else {
        printf("has NO QUORUM: there is NO LEADER\n");
    }
    for (size_t i = 0; i < count; i++) {
        warnings_print(nodes[i].id, nodes[i].answer, leader_id != NULL);
    }
    print_missing_replicas(nodes, count);
    differences_print(best);
    print_unfinished_upgrade(best);
    print_missing_objects(nodes, count);
    if (best->is_bucket_unowned) {
        puts("removed files are NOT DELETED from S3: if no other cluster needs them, run "
             "raftogramctl file own");
    }
    print_backups(nodes, count);
    for (size_t i = 0; i < count; i++) {
        const struct node_answer *answer = nodes[i].answer;
        if (answer != NULL && answer->status != NULL && answer->status->acme != NULL) {
            print_certificate(answer->status);
        }
    }
}

/* ---- JSON ---- */

static void append_member(struct buf *out, const char *name, const char *text)
{
    buf_printf(out, "\"%s\":", name);
    json_append_string(out, bytes_of_text(text));
}

/* Appends one node. If it answers, the object has all members of its StatusResponse. */
static void append_node(struct buf *out, const struct node *node)
{
    const Raftogram__V1__StatusResponse *status =
        node->answer == NULL ? NULL : node->answer->status;
    SCOPED(buf) own = {};
    buf_append_byte(out, '{');
    append_member(out, "grpcAddr", node->address);
    buf_printf(out, ",\"isReachable\":%s,", status != NULL ? "true" : "false");
    if (status != NULL) {
        Raftogram__V1__StatusResponse alone = *status;
        alone.n_peer_reports = 0; /* each node has its own object */
        json_encode(&alone.base, JSON_NAMES_CAMEL, &own);
        buf_append_text(out, buf_text(&own) + 1);
    } else {
        append_member(out, "nodeId", node->id);
        buf_append_byte(out, ',');
        append_member(out, "role", node->role);
        buf_printf(out, ",\"isReplica\":%s,", node->is_replica ? "true" : "false");
        append_member(out, "error", node->answer == NULL ? "" : node->answer->answer.message);
        buf_append_byte(out, '}');
    }
}

static void print_status_json(const struct node *nodes, size_t count,
                              const Raftogram__V1__StatusResponse *best, const char *leader_id)
{
    SCOPED(buf) text = {};
    buf_append_byte(&text, '{');
    append_member(&text, "clusterId", best->cluster_id);
    buf_append_byte(&text, ',');
    append_member(&text, "leaderId", leader_id != NULL ? leader_id : "");
    buf_printf(&text, ",\"term\":\"%llu\",\"hasQuorum\":%s,\"nodes\":[",
               (unsigned long long)best->term, leader_id != NULL ? "true" : "false");
    for (size_t i = 0; i < count; i++) {
        if (i > 0) {
            buf_append_byte(&text, ',');
        }
        append_node(&text, &nodes[i]);
    }
    buf_append_text(&text, "],\"configDifferences\":");
    differences_append_json(best, &text);
    buf_append_text(&text, "}\n");
    output_json_text(buf_text(&text));
}

/* ---- status ---- */

/* Returns NULL without a leader. With -forward, -addr need not reach the leader, so a follower's
 * report counts. */
static const char *find_leader_id(const struct node_answer *answers, size_t count,
                                  bool is_forwarding)
{
    const struct node_answer *leader = cluster_find_leader(answers, count);
    if (leader != NULL) {
        return leader->status->node_id;
    }
    for (size_t i = 0; i < count && is_forwarding; i++) {
        const Raftogram__V1__StatusResponse *status = answers[i].status;
        if (status != NULL && status->has_quorum && status->leader_id[0] != '\0') {
            return status->leader_id;
        }
    }
    return NULL;
}

static int show_status(struct cluster *cluster, const struct arguments *arguments,
                       uint64_t timeout_ms)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = cluster_ask_members(cluster, timeout_ms, answers);
    const struct node_answer *leader = cluster_find_leader(answers, count);
    const Raftogram__V1__StatusResponse *best = statuses_choose(answers, count);
    if (best == NULL) {
        return cluster_report_failures(cluster, answers, count);
    }
    struct node nodes[NODES_MAX];
    size_t node_count =
        list_nodes(answers, count, best, leader != NULL, arguments->is_forwarding, nodes);
    const char *leader_id = find_leader_id(answers, count, arguments->is_forwarding);
    int code = leader_id != NULL ? EXIT_DONE : EXIT_UNAVAILABLE;
    if (arguments->is_json) {
        print_status_json(nodes, node_count, best, leader_id);
    } else {
        print_status(nodes, node_count, best, leader_id);
    }
    /* The exit code says only whether there is a leader, since health checks rely on it. */
    for (size_t i = 0; i < node_count && arguments->is_forwarding; i++) {
        if (nodes[i].answer == NULL) {
            fflush(stdout);
            (void)statuses_report_left_out(best->members[i], NULL);
        }
    }
    cluster_free_answers(answers, count);
    return code;
}

/* Shows the status each second. On a terminal each picture is one write and replaces the last one.
 */
static int watch_status(struct cluster *cluster, const struct arguments *arguments,
                        uint64_t timeout_ms)
{
    static char picture[WATCH_PICTURE_BYTES];
    bool is_json = arguments->is_json;
    bool is_redrawn = !is_json && isatty(STDOUT_FILENO);
    if (is_redrawn) {
        setvbuf(stdout, picture, _IOFBF, sizeof(picture));
    }
    int code = stop_catch();
    bool is_first = true;
    while (code == 0 && !stop_is_wanted()) {
        uint64_t next_ns = clock_monotonic_ns(clock_system()) + WATCH_MS * NS_PER_MS;
        if (is_redrawn) {
            fputs(TERMINAL_CLEAR, stdout);
        } else if (!is_json && !is_first) {
            putchar('\n');
        }
        is_first = false;
        int shown = show_status(cluster, arguments, timeout_ms);
        fflush(stdout);
        if (shown == EXIT_USAGE) {
            return shown;
        }
        uint64_t now = 0;
        while (!stop_is_wanted() && (now = clock_monotonic_ns(clock_system())) < next_ns) {
            stop_wait((int)((next_ns - now) / NS_PER_MS) + 1);
        }
    }
    return code;
}

static int run_status(struct cluster *cluster, const struct arguments *arguments)
{
    bool is_watch = (arguments->options & OPTION(WATCH)) != 0;
    uint64_t max_ms = is_watch ? WATCH_MS : STATUS_MS_MAX;
    uint64_t timeout_ms = arguments->timeout_ms < max_ms ? arguments->timeout_ms : max_ms;
    return is_watch ? watch_status(cluster, arguments, timeout_ms)
                    : show_status(cluster, arguments, timeout_ms);
}

const struct verb verb_status = {
    .name = "status",
    .synopsis = "[-watch]",
    .summary = "Shows all nodes of the cluster",
    .help = "  -watch      once a second, until Ctrl-C\n"
            "\n"
            "Asks each member itself. A node that does not answer within 2 s (with -watch 1 s)\n"
            "is shown as unreachable. With -forward, a member that -addr does not reach has only\n"
            "the ROLE that another node reports.\n"
            "\n"
            "  ROLE      leader, follower or candidate, as the node reports; or replica\n"
            "  COMMIT    the highest log index that the node knows to be on a majority\n"
            "  APPLIED   the highest log index that the node has applied\n"
            "  LAST      the last index of the node's log\n"
            "  SNAPSHOT  entries of the log up to this index may be deleted\n"
            "  LAG       entries that the node is behind the leader, at most\n"
            "  CONTACT   time since the leader heard of the node; never: not since the start\n"
            "  VERSION   the node's version, and after a + its commit\n"
            "\n"
            "Lines below the table warn of full disks, expiring certificates and wrong clocks.\n"
            "Each node that has tls.acme adds a line on its certificate, and on failed orders.\n"
            "SETTINGS DIFFER names configuration keys that must be the same on all nodes, and\n"
            "groups the nodes by their values.\n"
            "\n"
            "The exit code is 3 without a quorum; the nodes that answer are shown. -watch ends\n"
            "with 0.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl status\n"
            "  raftogramctl status -o json | jq -r .leaderId\n"
            "  raftogramctl status -watch -addr 10.0.0.1:9000,10.0.0.2:9000\n",
    .options = OPTION(WATCH),
    .run = run_status,
};

/* ---- transfer-leader ---- */

static int run_transfer_leader(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__TransferLeadershipRequest request =
        RAFTOGRAM__V1__TRANSFER_LEADERSHIP_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__TransferLeadershipResponse *response = NULL;
    if (arguments->operand_count > 0) {
        request.target_node_id = arguments->operands[0];
    }
    const struct cluster_call call = {
        /* Without a target, each call moves leadership again. */
        .kind = arguments->operand_count > 0 ? CALL_REPEATABLE : CALL_ONCE,
        .method = "TransferLeadership",
        .what = arguments->operand_count > 0 ? "node" : NULL,
        .name = request.target_node_id,
        .request = &request.base,
    };
    int code = cluster_call(cluster, &call, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(table) table = TABLE("LEADER", "TERM");
        table_add_text(&table, response->leader_id);
        table_add_number(&table, response->term);
        table_print(&table);
    }
    return EXIT_DONE;
}

const struct verb verb_transfer_leader = {
    .name = "transfer-leader",
    .synopsis = "[NODE]",
    .summary = "Hands leadership to NODE, or to the best follower",
    .help =
        "Writes wait meanwhile. Use it before maintenance of the leader. A leader that stops by\n"
        "SIGTERM hands over by itself.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl transfer-leader\n"
        "  raftogramctl transfer-leader node2\n",
    .operands_max = 1,
    .first_operand = "node",
    .run = run_transfer_leader,
};
