/* Tests of configurations as people save and type them, and of the limits on YAML. */
#include "config_testing.h"

#include "base/clock.h"
#include "config/document.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static void expect_cause(const char *text, const char *variable, const char *cause)
{
    const char *const environment[] = {variable, NULL};
    struct config *config = NULL;
    assert_int_equal(config_parse_with("c.yaml", bytes_of_text(text), environment, &config, error,
                                       sizeof(error)),
                     ERR_INVALID);
    if (strstr(error, cause) == NULL) {
        fail_msg("expected \"%s\" in: %s", cause, error);
    }
}

static void repeat(struct buf *out, const char *text, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_append_text(out, text);
    }
}

static void test_durations_take_days_and_several_units(void **state)
{
    struct config *config =
        expect_good(CLUSTER "defaults: {retention: {max_age: 7d, dedupe_window: 1h30m}}\n");
    assert_true(config->default_retention.max_age_ns == 604800 * NS_PER_S);
    assert_true(config->default_retention.dedupe_window_ns == 5400 * NS_PER_S);
    config_destroy(config);
}

static void test_a_tilde_is_the_home_directory_in_paths_only(void **state)
{
    struct config *config =
        expect_good(replace(CLUSTER "tls: {cert_file: ~/c, key_file: ~/k}\n"
                                    "audit: {file: ~/a}\n"
                                    "auth: {users_file: ~/u, jwt: {keys_dir: ~/j, "
                                    "issuer: ~/i}}\n",
                            "./data/node2", "~/data"));
    assert_string_equal(config->cluster.data_dir, "/home/ann/data");
    assert_string_equal(config->tls.cert_file, "/home/ann/c");
    assert_string_equal(config->tls.key_file, "/home/ann/k");
    assert_string_equal(config->audit_file, "/home/ann/a");
    assert_string_equal(config->auth.users_file, "/home/ann/u");
    assert_string_equal(config->auth.jwt.keys_dir, "/home/ann/j");
    assert_string_equal(config->auth.jwt.issuer, "~/i");
    config_destroy(config);
}

static void test_mistakes_that_are_hard_to_see_are_named(void **state)
{
    static const char *const cases[][3] = {
        {"  data_dir", "\tdata_dir", ":6: not valid YAML: is indented with a tab"},
        {"  node_id", "\tnode_id", ":2: not valid YAML: is indented with a tab"},
        {"- {node_id: node2", "-\t{node_id: node2", ":9: not valid YAML: is indented with a tab"},
        {"  data_dir", "\u00a0\u00a0data_dir", ":6: not valid YAML: has a no-break space"},
        {"data_dir: ", "data_dir:\u00a0", ":6: not valid YAML: has a no-break space"},
        {"./data/node2", "./data\u00a0", ":6: not valid YAML: has a no-break space"},
        {"./data/node2", "\u201c./data\u201d", ":6: not valid YAML: has a curly (smart) quote"},
        {"./data/node2", "caf\xe9 x", "save it as UTF-8"},
        {"./data/node2", "$HOME/data", "$variable"},
        {"./data/node2", "~", "write ~/"},
        {"./data/node2", "~no-such-user/data", "begins with ~"},
        {"127.0.0.1:9001", "http://127.0.0.1:9001", "leave out the scheme (http://"},
        {"h2:1", "\"https://h2\"", "leave out the scheme (http://"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect_cause(cluster_with(cases[i][0], cases[i][1]), NULL, cases[i][2]);
    }
}

static void test_lookalikes_are_allowed_in_comments_and_in_quotes(void **state)
{
    struct config *config =
        expect_good(cluster_with("./data/node2", "\"a\u00a0b\" # \u201cours\u201d"));
    assert_string_equal(config->cluster.data_dir, "a\u00a0b");
    config_destroy(config);
    config = expect_good(cluster_with("./data/node2", "/データ\u3000保存"));
    assert_string_equal(config->cluster.data_dir, "/データ\u3000保存");
    config_destroy(config);
}

static void test_variables_are_trimmed_and_quotes_in_them_are_named(void **state)
{
    const char *const environment[] = {"RAFTOGRAM_CLUSTER__DATA_DIR=~/data\r",
                                       "RAFTOGRAM_RAFT__TRAILING_LOGS= 7\n", NULL};
    struct config *config = NULL;
    assert_int_equal(config_parse_with("c.yaml", bytes_of_text(CLUSTER), environment, &config,
                                       error, sizeof(error)),
                     0);
    assert_string_equal(config->cluster.data_dir, "/home/ann/data");
    assert_int_equal(config->raft.trailing_logs, 7);
    config_destroy(config);
    expect_cause(CLUSTER, "RAFTOGRAM_CLUSTER__DATA_DIR=\"/data\"", "quotes");
    expect_cause(CLUSTER, "RAFTOGRAM_CLUSTER__DATA_DIR=\u201c/data\u201d", "quote");
    expect_cause(CLUSTER, "RAFTOGRAM_CLUSTER__DATA_DIR=caf\xe9", "UTF-8");
}

static void test_each_limit_is_enforced_in_files_and_variables(void **state)
{
    static const char *const cases[][3] = {
        {"", "[", "nested too deeply"},  {"", "{a: ", "nested too deeply"},
        {"", "- ", "nested too deeply"}, {"[", "&a x,", "too many anchors"},
        {"[", "x,", "too many values"},  {"", "%TAG ! x\n", "%TAG"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct buf text = {0};
        buf_printf(&text, "RAFTOGRAM_AUTH__ROLES=%s", cases[i][0]);
        repeat(&text, cases[i][1], CONFIG_VALUES_MAX + 1);
        expect_cause(strchr(buf_text(&text), '=') + 1, NULL, cases[i][2]);
        expect_cause(CLUSTER, buf_text(&text), cases[i][2]);
        buf_finish(&text);
    }
}

static void test_aliases_are_not_expanded(void **state)
{
    struct buf text = {0};
    buf_append_text(&text, "RAFTOGRAM_HTTP__ALLOWED_HOSTS=[&a [x]");
    for (int level = 'b'; level <= 'g'; level++) {
        buf_printf(&text, ", &%c [", level);
        for (int i = 0; i < 100; i++) {
            buf_printf(&text, "*%c, ", level - 1);
        }
        buf_append_text(&text, "]");
    }
    buf_append_text(&text, "]");
    expect_cause(CLUSTER, buf_text(&text), "allowed_hosts[0]: is a list");
    buf_reset(&text);
    buf_append_text(&text, CLUSTER "auth: {roles: {a: {cluster: [");
    repeat(&text, "status, ", 65);
    buf_append_text(&text, "]}}}");
    expect_cause(buf_text(&text), NULL, "more than 64 items");
    buf_finish(&text);
}

static void test_sigterm_ends_the_wait_for_a_pipe(void **state)
{
    char path[64];
    snprintf(path, sizeof(path), "/tmp/raftogram-config-fifo-%d", (int)getpid());
    assert_int_equal(mkfifo(path, 0600), 0);
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    assert_int_equal(sigprocmask(SIG_BLOCK, &signals, NULL), 0);
    assert_int_equal(raise(SIGTERM), 0);
    struct config *config = NULL;
    int rc = config_load(path, &config, error, sizeof(error));
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rc, ERR_CLOSED);
    assert_int_equal(sigwaitinfo(&signals, NULL), SIGTERM);
}

int main(void)
{
    setenv("HOME", "/home/ann", 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_durations_take_days_and_several_units),
        cmocka_unit_test(test_a_tilde_is_the_home_directory_in_paths_only),
        cmocka_unit_test(test_mistakes_that_are_hard_to_see_are_named),
        cmocka_unit_test(test_lookalikes_are_allowed_in_comments_and_in_quotes),
        cmocka_unit_test(test_variables_are_trimmed_and_quotes_in_them_are_named),
        cmocka_unit_test(test_each_limit_is_enforced_in_files_and_variables),
        cmocka_unit_test(test_aliases_are_not_expanded),
        cmocka_unit_test(test_sigterm_ends_the_wait_for_a_pipe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
