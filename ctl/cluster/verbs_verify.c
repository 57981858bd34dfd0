/* verify: compares the contents of all nodes. */
#include "cli/complain.h"
#include "cli/output.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "verbs.h"

#include <inttypes.h>
#include <stdio.h>

static void print_table(const Raftogram__V1__VerifyResponse *response)
{
    SCOPED(table) table = TABLE("NODE", "INDEX", "STATE HASH", "LAST SCRUB");
    for (size_t i = 0; i < response->n_members; i++) {
        const Raftogram__V1__VerifiedMember *member = response->members[i];
        char scrubbed[64] = "not since its start";
        if (member->last_scrub_unix_ms != 0) {
            output_format_time(member->last_scrub_unix_ms, scrubbed, sizeof(scrubbed));
        }
        table_add_text(&table, member->node_id);
        if (member->error[0] != '\0') {
            table_add_text(&table, "-");
            table_add_text(&table, "-");
            table_add_text(&table, member->error);
        } else {
            table_add_number(&table, member->index);
            table_add_text(&table, member->state_hash);
            table_add_text(&table, scrubbed);
        }
    }
    table_print(&table);
}

static int run_verify(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__VerifyResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "Verify", NULL, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_table(response);
    }
    size_t missing = 0;
    for (size_t i = 0; i < response->n_members; i++) {
        missing += response->members[i]->error[0] != '\0';
    }
    if (!response->is_consistent) {
        complain("the nodes hold different contents at entry %" PRIu64, response->index);
        code = EXIT_REFUSED;
    } else if (missing > 0) {
        complain("%zu of %zu nodes did not answer; the others agree", missing, response->n_members);
        code = EXIT_UNAVAILABLE;
    }
    return code;
}

const struct verb verb_verify = {
    .name = "verify",
    .synopsis = "",
    .summary = "Compares the contents of all nodes",
    .help =
        "Every node hashes what it holds at one common entry of the log. Each also reads all its\n"
        "rows again and again by itself: LAST SCRUB is when it was through.\n"
        "\n"
        "Exit codes: 0 all nodes agree, 1 they differ, 3 a node did not answer.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl verify\n"
        "  raftogramctl verify -o json | jq .isConsistent\n",
    .run = run_verify,
};
