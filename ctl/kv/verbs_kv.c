/* get, put, del, keys. phalanx.KV reports its errors inside answers whose gRPC status is OK. */
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/text.h"
#include "client/input.h"
#include "client/pager.h"
#include "phalanx/kv.pb-c.h"
#include "raftogram/v1/cluster.pb-c.h"
#include "verbs.h"
#include "json/json.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Turns an error text of phalanx.KV into a status. The texts are those of its document. */
static void judge_error(const char *error, const char *leader, struct answer *answer)
{
    static const char unknown[] = "outcome unknown";
    static const char lost_quorum[] = "leader lost quorum";
    if (error[0] == '\0') {
        return;
    }
    snprintf(answer->message, sizeof(answer->message), "%s", error);
    if (strcmp(error, "not leader") == 0) {
        answer->code = GRPC_STATUS_FAILED_PRECONDITION;
        answer->is_not_leader = true;
        snprintf(answer->leader, sizeof(answer->leader), "%s", leader);
        snprintf(answer->reason, sizeof(answer->reason), "NOT_LEADER");
    } else if (strncmp(error, unknown, sizeof(unknown) - 1) == 0) {
        answer->code = GRPC_STATUS_ABORTED;
        snprintf(answer->reason, sizeof(answer->reason), "COMMIT_UNKNOWN");
    } else if (strncmp(error, lost_quorum, sizeof(lost_quorum) - 1) == 0) {
        answer->code = GRPC_STATUS_UNAVAILABLE;
        snprintf(answer->reason, sizeof(answer->reason), "NO_QUORUM");
    } else {
        answer->code = GRPC_STATUS_INVALID_ARGUMENT;
    }
}

static void judge_read(const ProtobufCMessage *response, struct answer *answer)
{
    const Phalanx__ReadResponse *read = (const Phalanx__ReadResponse *)response;
    judge_error(read->error, read->leader_addr, answer);
}

static void judge_propose(const ProtobufCMessage *response, struct answer *answer)
{
    const Phalanx__ProposeResponse *propose = (const Phalanx__ProposeResponse *)response;
    if (!propose->success) {
        judge_error(propose->error[0] == '\0' ? "refused" : propose->error, propose->leader_addr,
                    answer);
    }
}

/* Prints a value: escaped on a terminal, byte by byte elsewhere. */
static void print_value(const char *value)
{
    if (!isatty(STDOUT_FILENO)) {
        puts(value);
        return;
    }
    SCOPED(buf) text = {};
    text_append_printable(&text, bytes_of_text(value));
    puts(buf_text(&text));
}

static int run_get(struct cluster *cluster, const struct arguments *arguments)
{
    Phalanx__ReadRequest request = PHALANX__READ_REQUEST__INIT;
    SCOPED_PROTO Phalanx__ReadResponse *response = NULL;
    request.key = arguments->operands[0];
    int code = CLUSTER_CALL(cluster, CALL_READ, "Read", &request.base, &response, .what = "key",
                            .name = request.key, .judge = judge_read);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (response->found) {
        print_value(response->value);
    }
    if (!response->found) {
        complain("no such key: %s", request.key);
        code = EXIT_REFUSED;
    }
    return code;
}

const struct verb verb_get = {
    .name = "get",
    .synopsis = "KEY",
    .summary = "Prints the value of a key",
    .help =
        "The read is linearizable: it sees every earlier put. The exit code is 1 when there is no\n"
        "such key.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl get config.ttl\n"
        "  raftogramctl get config.ttl -o json\n",
    .operands_min = 1,
    .operands_max = 1,
    .first_operand = "key",
    .run = run_get,
};

static int propose(struct cluster *cluster, const struct arguments *arguments, struct bytes data)
{
    Phalanx__ProposeRequest request = PHALANX__PROPOSE_REQUEST__INIT;
    SCOPED_PROTO Phalanx__ProposeResponse *response = NULL;
    request.data = field_of_bytes(data);
    const struct cluster_call call = {
        /* A repeated write could undo what another client wrote in between. */
        .kind = CALL_ONCE,
        .method = "Propose",
        .what = "key",
        .name = arguments->operands[0],
        .request = &request.base,
        .judge = judge_propose,
    };
    int code = cluster_call(cluster, &call, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        puts("OK");
    }
    return EXIT_DONE;
}

static bool is_text(struct bytes text)
{
    return text.size == 0 || (bytes_is_utf8(text) && memchr(text.data, 0, text.size) == NULL);
}

/* Proposes a SET, or a DELETE when `value` is NULL. */
static int run_command(struct cluster *cluster, const struct arguments *arguments, const char *op,
                       const struct bytes *value)
{
    struct bytes key = bytes_of_text(arguments->operands[0]);
    if (!is_text(key) || (value != NULL && !is_text(*value))) {
        complain(
            "keys and values are UTF-8 text without NUL; convert UTF-16 or Latin-1 with iconv, "
            "and binary data with base64");
        return EXIT_USAGE;
    }
    SCOPED(buf) data = {};
    buf_printf(&data, "{\"op\":\"%s\",\"key\":", op);
    json_append_string(&data, key);
    if (value != NULL) {
        buf_append_text(&data, ",\"value\":");
        json_append_string(&data, *value);
    }
    buf_append_byte(&data, '}');
    require_memory(!buf_failed(&data));
    return propose(cluster, arguments, buf_bytes(&data));
}

static int run_put(struct cluster *cluster, const struct arguments *arguments)
{
    struct bytes value = bytes_of_text(arguments->operands[1]);
    if (!bytes_equal(value, bytes_of_text("-"))) {
        return run_command(cluster, arguments, "SET", &value);
    }
    SCOPED(buf) input = {};
    const int code = input_read(cluster, &input, "a value");
    value = buf_bytes(&input);
    return code != 0 ? code : run_command(cluster, arguments, "SET", &value);
}

const struct verb verb_put = {
    .name = "put",
    .synopsis = "KEY VALUE|-",
    .summary = "Sets the value of a key",
    .help =
        "  VALUE       UTF-8 text; - reads it from stdin\n"
        "\n"
        "Prints OK once the value is on disk on a majority. If the answer is lost, the write is\n"
        "not repeated: the outcome is unknown (exit code 3), and get shows it.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl put config.ttl 3600\n"
        "  raftogramctl put motd - < motd.txt\n"
        "  raftogramctl put offset -- -5\n",
    .operands_min = 2,
    .operands_max = 2,
    .first_operand = "key",
    .run = run_put,
};

static int run_del(struct cluster *cluster, const struct arguments *arguments)
{
    return run_command(cluster, arguments, "DELETE", NULL);
}

const struct verb verb_del = {
    .name = "del",
    .synopsis = "KEY",
    .summary = "Deletes a key",
    .help = "Deleting a key that does not exist is no error.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl del config.ttl\n",
    .operands_min = 1,
    .operands_max = 1,
    .first_operand = "key",
    .run = run_del,
};

/* ---- keys ---- */

static void add_key(struct table *table, const void *key)
{
    table_add_text(table, key);
}

static int run_keys(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListKeysRequest request = RAFTOGRAM__V1__LIST_KEYS_REQUEST__INIT;
    request.prefix = field_of_text(arguments->prefix);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListKeys", .request = &request.base},
        .limit = arguments->limit,
        .is_json = arguments->is_json,
        .table = TABLE("KEY"),
        .add_row = add_key,
    };
    return pager_print(&pager);
}

const struct verb verb_keys = {
    .name = "keys",
    .synopsis = "[-prefix P] [-limit N]",
    .summary = "Lists the keys",
    .help = "  -prefix P   only those that begin with P\n"
            "  -limit N    at most N (default: all)\n"
            "\n"
            "The read is linearizable: it sees every earlier put, whichever node is asked.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl keys\n"
            "  raftogramctl keys -prefix config. -o json | jq -r '.keys[]'\n",
    .options = OPTION(PREFIX) | OPTION(LIMIT),
    .run = run_keys,
};
