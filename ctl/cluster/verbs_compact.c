/* compact: gives back the disk space of what was deleted, one node after the other. */
#include "cli/complain.h"
#include "cli/output.h"
#include "cli/plural.h"
#include "cluster/statuses.h"
#include "verbs.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ASK_TIMEOUT_MS 2000
#define COMPACT_TIMEOUT_MS (60 * 60 * 1000) /* of one node, unless -timeout is given */

/* Warns of the folders that a node has not erased, and of what backups have lost. */
static void report(const char *node_id, const Raftogram__V1__CompactResponse *response)
{
    for (size_t i = 0; i < response->n_damaged_folders; i++) {
        complain("%s: %s is not erased and may hold deleted data: remove it by hand", node_id,
                 response->damaged_folders[i]);
    }
    const uint64_t count = response->deleted_object_count;
    if (count > 0) {
        complain("%s: deleted %" PRIu64 " removed or moved file%s from S3, which earlier backups "
                 "cannot restore if they were saved with -without-s3-files or by 0.4.0 or earlier",
                 node_id, count, plural(count));
    }
}

/* `index` is that of the node's address. Returns an exit code. */
static int compact_node(struct cluster *cluster, const struct arguments *arguments, size_t index,
                        const char *node_id)
{
    const struct cluster_call call = {.method = "Compact"};
    struct answer answer;
    uint64_t timeout_ms = arguments->has_timeout ? arguments->timeout_ms : COMPACT_TIMEOUT_MS;
    SCOPED_PROTO Raftogram__V1__CompactResponse *response =
        cluster_call_at(cluster, index, &call, timeout_ms, &answer);
    if (response == NULL) {
        char subject[CLUSTER_SUBJECT_BYTES_MAX];
        cluster_describe("node", node_id, subject);
        complain("%s%s%s%s%s", subject, answer.message, answer.reason[0] != '\0' ? " (" : "",
                 answer.reason, answer.reason[0] != '\0' ? ")" : "");
        if (!answer.is_unconnected && answer.code == GRPC_STATUS_DEADLINE_EXCEEDED) {
            complain("%snot finished in time; run compact again with a longer -timeout", subject);
        }
        return answer.is_unconnected ? EXIT_UNAVAILABLE : EXIT_REFUSED;
    }
    report(node_id, response);
    if (!arguments->is_json) {
        printf("%s compacted\n", node_id);
        fflush(stdout);
    }
    return EXIT_DONE;
}

/* The leader comes last: by then the others are at their best. A node that fails does not keep the
 * rest from erasing. Returns the first failure. */
static int compact_all(struct cluster *cluster, const struct arguments *arguments,
                       const Raftogram__V1__StatusResponse *status,
                       const struct node_answer *answers, size_t count)
{
    int code = EXIT_DONE;
    for (int is_leader = 0; is_leader < 2; is_leader++) {
        for (size_t i = 0; i < status->n_members; i++) {
            const Raftogram__V1__Member *member = status->members[i];
            bool is_wanted = arguments->operand_count == 0 ||
                             strcmp(arguments->operands[0], member->node_id) == 0;
            if (is_wanted &&
                (strcmp(member->node_id, status->leader_id) == 0) == (is_leader == 1)) {
                const struct node_answer *own = statuses_find_member(answers, count, member);
                int result =
                    own != NULL && own->status != NULL
                        ? compact_node(cluster, arguments, (size_t)(own - answers), member->node_id)
                        : statuses_report_left_out(member, own);
                code = code != EXIT_DONE ? code : result;
            }
        }
    }
    return code;
}

static bool is_member(const Raftogram__V1__StatusResponse *status, const char *node_id)
{
    for (size_t i = 0; i < status->n_members; i++) {
        if (strcmp(status->members[i]->node_id, node_id) == 0) {
            return true;
        }
    }
    return false;
}

/* Without the permission for Status the members are unknown, so only -addr can be compacted. */
static int compact_addresses(struct cluster *cluster, const struct arguments *arguments)
{
    complain("without the permission status, only the nodes in -addr are compacted");
    int code = EXIT_DONE;
    for (size_t i = 0; i < cluster_address_count(cluster); i++) {
        int result = compact_node(cluster, arguments, i, cluster_address(cluster, i));
        code = code != EXIT_DONE ? code : result;
    }
    return code;
}

static int run_compact(struct cluster *cluster, const struct arguments *arguments)
{
    /* A response does not name its node, so erasure on every node could not be confirmed. */
    if (arguments->is_forwarding) {
        complain("compact must address each node itself, so it cannot work with -forward; run it "
                 "without, from a host that reaches every member's grpc_addr");
        return EXIT_USAGE;
    }
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = cluster_ask_all(cluster, ASK_TIMEOUT_MS, answers);
    const Raftogram__V1__StatusResponse *best = statuses_choose(answers, count);
    const bool has_status = best != NULL;
    bool is_forbidden = false;
    for (size_t i = 0; i < count; i++) {
        is_forbidden = is_forbidden || answers[i].answer.code == GRPC_STATUS_PERMISSION_DENIED;
    }
    int code;
    if (!has_status && is_forbidden && arguments->operand_count == 0) {
        code = compact_addresses(cluster, arguments);
    } else if (!has_status && is_forbidden) {
        complain("finding a node by its id needs the permission status; leave out the id, and name "
                 "the node with -addr");
        code = EXIT_REFUSED;
    } else if (!has_status) {
        code = cluster_report_failures(cluster, answers, count);
    } else if (!best->has_quorum) {
        complain(NO_QUORUM_TEXT "nothing is compacted while no node leads");
        code = EXIT_UNAVAILABLE;
    } else if (arguments->operand_count > 0 && !is_member(best, arguments->operands[0])) {
        complain("\"%s\" is not a member of the cluster", arguments->operands[0]);
        code = EXIT_REFUSED;
    } else {
        code = compact_all(cluster, arguments, best, answers, count);
    }
    cluster_free_answers(answers, count);
    if (arguments->is_json && code == EXIT_DONE) {
        puts("{}");
    }
    return code;
}

const struct verb verb_compact = {
    .name = "compact",
    .synopsis = "[NODE]",
    .summary = "Erases deleted data and gives back its disk space",
    .help =
        "Each node rewrites its store and cuts its log while it serves: one after the other, the\n"
        "leader last. Afterwards none of its files holds what was deleted, purged or trimmed\n"
        "before, except damaged-* folders, which are reported. A node needs space for a second\n"
        "copy of the live data. It rewrites its store by itself when more than half of 1 GiB or\n"
        "more is free, and after a purge that leaves it full.\n"
        "\n"
        "It also deletes the objects of removed files from S3, without waiting for keep_deleted.\n"
        "A backup saved with -without-s3-files, or by 0.4.0 or earlier, then lacks those files.\n"
        "\n"
        "It connects to every member's own address, so it does not work with -forward.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl compact\n"
        "  raftogramctl compact node2\n",
    .operands_max = 1,
    .first_operand = "node",
    .run = run_compact,
};
