/* Keys that the environment sets: the same keys and checks as in the file, and errors that name the
 * variable. */
#include "config_testing.h"

#define PEERS "RAFTOGRAM_CLUSTER__PEERS=[{node_id: pod-0, raft_addr: p0:7000, grpc_addr: p0:9000}]"

static struct config *expect_taken(const char *text, const char *const *environment)
{
    struct config *config = NULL;
    error[0] = '\0';
    int rc = config_parse_with("c.yaml", bytes_of_text(text), environment, &config, error,
                               sizeof(error));
    assert_string_equal(error, "");
    assert_int_equal(rc, 0);
    return config;
}

static void expect_refused(const char *text, const char *const *environment, const char *expected)
{
    struct config *config = NULL;
    assert_int_equal(config_parse_with("c.yaml", bytes_of_text(text), environment, &config, error,
                                       sizeof(error)),
                     ERR_INVALID);
    if (strncmp(error, expected, strlen(expected)) != 0) {
        fail_msg("expected \"%s...\", got \"%s\"", expected, error);
    }
}

static void test_a_variable_wins_over_the_file(void **state)
{
    const char *environment[] = {"PATH=/bin",
                                 "RAFTOGRAM_CLUSTER__NODE_ID=node3",
                                 "RAFTOGRAM_RAFT__ELECTION_TIMEOUT=2s",
                                 "RAFTOGRAM_LIMITS__PER_CLIENT__CALLS=7",
                                 "RAFTOGRAM_DEV=1",
                                 NULL};
    struct config *config = expect_taken(CLUSTER "raft: {election_timeout: 1s}\n", environment);
    assert_string_equal(config->cluster.node_id, "node3");
    assert_string_equal(config->cluster.data_dir, "./data/node2");
    assert_int_equal(config->raft.election_timeout_ns, 2000000000);
    assert_int_equal(config->limits.per_client.calls, 7);
    config_destroy(config);
}

static void test_the_environment_alone_is_enough(void **state)
{
    const char *environment[] = {"RAFTOGRAM_CLUSTER__NODE_ID=pod-0",
                                 "RAFTOGRAM_CLUSTER__RAFT_BIND_ADDR=0.0.0.0:7000",
                                 "RAFTOGRAM_CLUSTER__GRPC_BIND_ADDR=[::]:9000",
                                 "RAFTOGRAM_CLUSTER__HEALTH_BIND_ADDR=0.0.0.0:8080",
                                 "RAFTOGRAM_CLUSTER__DATA_DIR=/data",
                                 PEERS,
                                 "RAFTOGRAM_HTTP__ALLOWED_HOSTS=[chat.example.com]",
                                 NULL};
    struct config *config = expect_taken("", environment);
    assert_string_equal(config->cluster.members[0].node_id, "pod-0");
    assert_string_equal(config->http_allowed_hosts[0], "chat.example.com");
    config_destroy(config);
}

static void test_text_is_text_whatever_it_looks_like(void **state)
{
    const char *environment[] = {
        "RAFTOGRAM_CLUSTER__NODE_ID=7",
        "RAFTOGRAM_CLUSTER__PEERS=[{node_id: '7', raft_addr: a:1, grpc_addr: a:2}]",
        "RAFTOGRAM_HTTP__WEB_ROOT=", NULL};
    struct config *config = expect_taken(CLUSTER, environment);
    assert_string_equal(config->cluster.node_id, "7");
    config_destroy(config);
}

static void test_a_fault_names_its_variable(void **state)
{
    static const struct {
        const char *setting;
        const char *expected;
    } cases[] = {
        {"RAFTOGRAM_RAFT__ELECTION_TIMEOUT=soon",
         "RAFTOGRAM_RAFT__ELECTION_TIMEOUT: raft.election_timeout: \"soon\" must be a duration"},
        {"RAFTOGRAM_RAFT__ELECTION=1s", "RAFTOGRAM_RAFT__ELECTION: raft.election: unknown key"},
        {"RAFTOGRAM_RAFTS__ELECTION_TIMEOUT=1s",
         "RAFTOGRAM_RAFTS__ELECTION_TIMEOUT: rafts: unknown"},
        {"RAFTOGRAM_CLUSTER__NODE_ID__X=1", "RAFTOGRAM_CLUSTER__NODE_ID__X: node_id: has no keys"},
        {"RAFTOGRAM_CLUSTER__NODE_ID=", "RAFTOGRAM_CLUSTER__NODE_ID: cluster.node_id: is empty"},
        {"RAFTOGRAM_CLUSTER__NODE_ID=node9",
         "RAFTOGRAM_CLUSTER__NODE_ID: cluster.node_id: \"node9\" is not among cluster.peers"},
        {"RAFTOGRAM_CLUSTER__PEERS=[{node_id",
         "RAFTOGRAM_CLUSTER__PEERS: peers: is not valid YAML"},
        {"RAFTOGRAM_CLUSTER__PEERS=[]", "RAFTOGRAM_CLUSTER__PEERS: cluster.peers: is empty"},
        {"RAFTOGRAM_CLUSTER__PEERS=[[[[[[[[[[[1]]]]]]]]]]]",
         "RAFTOGRAM_CLUSTER__PEERS: cluster.peers[0]: is a list"},
        {"RAFTOGRAM_CLUSTER__PEERS=[{node_id: a, raft_addr: h:1, grpc_addr: h:1}]",
         "RAFTOGRAM_CLUSTER__PEERS: cluster.peers[0].grpc_addr: duplicate address h:1, already "
         "cluster.peers[0].raft_addr in RAFTOGRAM_CLUSTER__PEERS"},
        {"RAFTOGRAM___=1", "RAFTOGRAM___: "},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *environment[] = {cases[i].setting, NULL};
        expect_refused(CLUSTER, environment, cases[i].expected);
    }
    const char *environment[] = {"RAFTOGRAM_RAFT__ELECTION_TIMEOUT=1s", NULL};
    expect_refused("- a list\n", environment, "c.yaml:1: file: is a list");
    expect_refused("", environment, "RAFTOGRAM_RAFT__ELECTION_TIMEOUT: cluster: is missing");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_variable_wins_over_the_file),
        cmocka_unit_test(test_the_environment_alone_is_enough),
        cmocka_unit_test(test_text_is_text_whatever_it_looks_like),
        cmocka_unit_test(test_a_fault_names_its_variable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
