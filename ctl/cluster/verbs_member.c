/* member: who belongs to the cluster. */
#include "base/address.h"
#include "base/unconst.h"
#include "cli/complain.h"
#include "cli/output.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>

#define STATUS_MS_MAX 2000

/* ID=RAFT,GRPC[,HTTP]; the texts are parts of one copy. */
struct member_text {
    struct buf copy;
    char *node_id;
    char *addresses[3]; /* raft, gRPC, HTTP; the last may be "" */
};

static void member_text_finish(struct member_text *text)
{
    buf_finish(&text->copy);
}

/* Returns 0, or an exit code after a line on stderr. Finish `out` in every case. */
static int read_member(const char *operand, struct member_text *out)
{
    static char none[] = "";
    static const char *const names[] = {"raft", "gRPC", "HTTP"};
    *out = (struct member_text){.addresses = {none, none, none}};
    buf_append(&out->copy, operand, strlen(operand) + 1);
    require_memory(!buf_failed(&out->copy));
    out->node_id = (char *)out->copy.data;
    char *next = strchr(out->node_id, '=');
    size_t count = 0;
    if (next != NULL) {
        *next++ = '\0';
    }
    while (next != NULL && count < 3) {
        out->addresses[count++] = next;
        next = strchr(next, ',');
        if (next != NULL) {
            *next++ = '\0';
        }
    }
    if (count < 2 || next != NULL || out->node_id[0] == '\0') {
        complain("%s: write ID=RAFT,GRPC or ID=RAFT,GRPC,HTTP, with addresses as host:port",
                 operand);
        return EXIT_USAGE;
    }
    for (size_t i = 0; i < count; i++) {
        struct address address;
        const char *reason = "";
        if (address_split(out->addresses[i], &address, &reason) != 0) {
            complain("%s: the %s address \"%s\" %s", operand, names[i], out->addresses[i], reason);
            return EXIT_USAGE;
        }
    }
    return 0;
}

/* ---- output ---- */

static void print_members(Raftogram__V1__Member **members, size_t count)
{
    SCOPED(table) table = TABLE("NODE", "ROLE", "STATE", "PROGRESS", "RAFT", "GRPC", "HTTP");
    for (size_t i = 0; i < count; i++) {
        char progress[16];
        snprintf(progress, sizeof(progress), "%u %%", (unsigned)members[i]->progress);
        table_add_text(&table, members[i]->node_id);
        table_add_text(&table, members[i]->is_replica ? "REPLICA" : members[i]->role);
        table_add_text(&table, members[i]->state);
        table_add_text(&table, progress);
        table_add_text(&table, members[i]->raft_addr);
        table_add_text(&table, members[i]->grpc_addr);
        table_add_text(&table, members[i]->http_addr);
    }
    table_print(&table);
}

static void print_response(const Raftogram__V1__MembersResponse *response, bool is_json)
{
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        print_members(response->members, response->n_members);
    }
}

static int list(struct cluster *cluster, const struct arguments *arguments)
{
    struct node_answer answers[CLUSTER_ADDRESSES_MAX];
    size_t count = cluster_ask_members(cluster, STATUS_MS_MAX, answers);
    const struct node_answer *leader = cluster_find_leader(answers, count);
    for (size_t i = 0; i < count && leader == NULL; i++) {
        leader = answers[i].status != NULL ? &answers[i] : NULL;
    }
    int code = EXIT_DONE;
    if (leader == NULL) {
        code = cluster_report_failures(cluster, answers, count);
    } else {
        Raftogram__V1__MembersResponse response = RAFTOGRAM__V1__MEMBERS_RESPONSE__INIT;
        response.members = leader->status->members;
        response.n_members = leader->status->n_members;
        print_response(&response, arguments->is_json);
    }
    cluster_free_answers(answers, count);
    return code;
}

/* ---- changes ---- */

static void warn_of_sole_voter(const Raftogram__V1__MembersResponse *response)
{
    const char *voter = "";
    size_t voters = 0;
    for (size_t i = 0; i < response->n_members; i++) {
        if (strcmp(response->members[i]->role, "VOTER") == 0) {
            voter = response->members[i]->node_id;
            voters++;
        }
    }
    if (voters == 1 && response->n_members > 1) {
        complain("warning: %s is the only voter. If its data_dir is lost or wiped, it copies "
                 "nothing from a replica or learner, and you must salvage one of them",
                 voter);
        complain("warning: if its cluster.peers names only itself, it would also serve an empty "
                 "cluster until another member reaches it. To prevent that, replace cluster.peers "
                 "with a cluster.join that lists the other members. Put cluster.peers back before "
                 "a -restore");
    }
}

/* The last answer of several is printed. */
static int change(struct cluster *cluster, const struct arguments *arguments, const char *method,
                  enum call_kind kind, const char *node_id, const ProtobufCMessage *request,
                  bool is_last)
{
    SCOPED_PROTO Raftogram__V1__MembersResponse *response = NULL;
    int code =
        CLUSTER_CALL(cluster, kind, method, request, &response, .what = "node", .name = node_id);
    if (code != 0) {
        return code;
    }
    if (is_last) {
        print_response(response, arguments->is_json);
        warn_of_sole_voter(response);
    }
    return EXIT_DONE;
}

static Raftogram__V1__AddMemberRequest request_of(const struct member_text *text)
{
    Raftogram__V1__AddMemberRequest request = RAFTOGRAM__V1__ADD_MEMBER_REQUEST__INIT;
    request.node_id = text->node_id;
    request.raft_addr = text->addresses[0];
    request.grpc_addr = text->addresses[1];
    request.http_addr = text->addresses[2];
    return request;
}

static int add(struct cluster *cluster, const struct arguments *arguments, const char *operand,
               bool is_last)
{
    SCOPED(member_text) text = {};
    int code = read_member(operand, &text);
    if (code != 0) {
        return code;
    }
    const Raftogram__V1__AddMemberRequest request = request_of(&text);
    const char *method = (arguments->options & OPTION(REPLICA)) != 0 ? "AddReplica" : "AddMember";
    return change(cluster, arguments, method, CALL_ONCE, text.node_id, &request.base, is_last);
}

static int update(struct cluster *cluster, const struct arguments *arguments, const char *operand,
                  bool is_last)
{
    SCOPED(member_text) text = {};
    int code = read_member(operand, &text);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__UpdateMemberRequest request = RAFTOGRAM__V1__UPDATE_MEMBER_REQUEST__INIT;
    request.node_id = text.node_id;
    request.raft_addr = text.addresses[0];
    request.grpc_addr = text.addresses[1];
    request.http_addr = text.addresses[2];
    return change(cluster, arguments, "UpdateMember", CALL_REPEATABLE, text.node_id, &request.base,
                  is_last);
}

static int take_out(struct cluster *cluster, const struct arguments *arguments, const char *operand,
                    bool is_last)
{
    Raftogram__V1__RemoveMemberRequest request = RAFTOGRAM__V1__REMOVE_MEMBER_REQUEST__INIT;
    request.node_id = unconst(operand);
    return change(cluster, arguments, "RemoveMember", CALL_ONCE, operand, &request.base, is_last);
}

static int promote(struct cluster *cluster, const struct arguments *arguments, const char *operand,
                   bool is_last)
{
    Raftogram__V1__PromoteMemberRequest request = RAFTOGRAM__V1__PROMOTE_MEMBER_REQUEST__INIT;
    request.node_id = unconst(operand);
    return change(cluster, arguments, "PromoteMember", CALL_ONCE, operand, &request.base, is_last);
}

static int demote(struct cluster *cluster, const struct arguments *arguments, const char *operand,
                  bool is_last)
{
    Raftogram__V1__DemoteMemberRequest request = RAFTOGRAM__V1__DEMOTE_MEMBER_REQUEST__INIT;
    request.node_id = unconst(operand);
    return change(cluster, arguments, "DemoteMember", CALL_ONCE, operand, &request.base, is_last);
}

static int replace(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count != 3) {
        complain("member replace takes OLD and ID=RAFT,GRPC[,HTTP]; see raftogramctl member -h");
        return EXIT_USAGE;
    }
    SCOPED(member_text) text = {};
    int code = read_member(arguments->operands[2], &text);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__AddMemberRequest new = request_of(&text);
    Raftogram__V1__ReplaceMemberRequest request = RAFTOGRAM__V1__REPLACE_MEMBER_REQUEST__INIT;
    request.old_node_id = arguments->operands[1];
    request.new_ = &new;
    return change(cluster, arguments, "ReplaceMember", CALL_ONCE, arguments->operands[1],
                  &request.base, true);
}

/* A slip in the second of a pair must not leave the first one added. */
static int check_members(const struct arguments *arguments)
{
    for (size_t i = 1; i < arguments->operand_count; i++) {
        SCOPED(member_text) text = {};
        int code = read_member(arguments->operands[i], &text);
        if (code != 0) {
            return code;
        }
    }
    return EXIT_DONE;
}

static int run_member(struct cluster *cluster, const struct arguments *arguments)
{
    static const struct {
        const char *name;
        int (*run)(struct cluster *cluster, const struct arguments *arguments, const char *operand,
                   bool is_last);
        bool takes_addresses;
    } changes[] = {{"add", add, true},
                   {"remove", take_out, false},
                   {"update", update, true},
                   {"promote", promote, false},
                   {"demote", demote, false}};
    const char *what = arguments->operands[0];
    if ((arguments->options & OPTION(REPLICA)) != 0 && strcmp(what, "add") != 0) {
        complain("-replica is for member add; see raftogramctl member -h");
        return EXIT_USAGE;
    }
    if (strcmp(what, "list") == 0 && arguments->operand_count == 1) {
        return list(cluster, arguments);
    }
    if (strcmp(what, "replace") == 0) {
        return replace(cluster, arguments);
    }
    for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
        if (strcmp(what, changes[i].name) != 0 || arguments->operand_count < 2) {
            continue;
        }
        int code = changes[i].takes_addresses ? check_members(arguments) : EXIT_DONE;
        for (size_t j = 1; j < arguments->operand_count && code == EXIT_DONE; j++) {
            code = changes[i].run(cluster, arguments, arguments->operands[j],
                                  j + 1 == arguments->operand_count);
            for (size_t done = 1; done < j && code != EXIT_DONE; done++) {
                complain("member %s %s was done before that, and stays in effect", what,
                         arguments->operands[done]);
            }
        }
        return code;
    }
    complain("member takes list, add, remove, replace, update, promote or demote; see raftogramctl "
             "member -h");
    return EXIT_USAGE;
}

const struct verb verb_member = {
    .name = "member",
    .synopsis = "list|add|remove|replace|update|promote|demote [NODE]... [-replica]",
    .summary = "Lists and changes the members of the cluster",
    .help =
        "  list                             who belongs to it, and how far each has come\n"
        "  add ID=RAFT,GRPC[,HTTP]...       adds nodes that were started with cluster.join\n"
        "  remove ID...                     removes nodes: they end, and their data is refused\n"
        "  replace OLD ID=RAFT,GRPC[,HTTP]  adds a node, and removes OLD once it has caught up\n"
        "  update ID=RAFT,GRPC[,HTTP]...    gives members new addresses\n"
        "  promote ID...                    makes replicas voters\n"
        "  demote ID...                     makes voters replicas\n"
        "\n"
        "A new node is a learner until it has caught up. Then the leader makes it a voter, two at\n"
        "a time while the number of voters is odd: add and remove nodes in pairs.\n"
        "With -replica it serves clients, but does not vote or lead.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl member list\n"
        "  raftogramctl member add node4=10.0.0.4:7000,10.0.0.4:9000 "
        "node5=10.0.0.5:7000,10.0.0.5:9000\n"
        "  raftogramctl member add -replica edge1=10.0.1.1:7000,10.0.1.1:9000,10.0.1.1:8080\n"
        "  raftogramctl member replace node2 node6=10.0.0.6:7000,10.0.0.6:9000,10.0.0.6:8080\n"
        "  raftogramctl member remove node4 node5\n",
    .options = OPTION(REPLICA),
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .first_operand = "list|add|remove|replace|update|promote|demote",
    .run = run_member,
};
