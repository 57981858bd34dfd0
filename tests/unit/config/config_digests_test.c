/* The digests by which nodes compare their settings. */
#include "config_testing.h"

#include "base/write.h"
#include "config/digests.h"
#include "config/tables.h"

#include <fcntl.h>
#include <unistd.h>

static void expect_differing(const struct config *a, const struct config *b, const char *expected)
{
    static struct config_digests digests[2];
    struct buf keys = {0};
    config_digest_keys(a, &digests[0]);
    config_digest_keys(b, &digests[1]);
    for (size_t i = 0; i < digests[0].count; i++) {
        if (digests[0].items[i].value != digests[1].items[i].value) {
            buf_printf(&keys, "%s%s", keys.size > 0 ? " " : "", digests[0].items[i].key);
        }
    }
    assert_string_equal(buf_text(&keys), expected);
    buf_finish(&keys);
}

static void expect_between(const char *a_text, const char *b_text, const char *expected)
{
    struct config *a = expect_good(a_text);
    struct config *b = expect_good(b_text);
    expect_differing(a, b, expected);
    config_destroy(a);
    config_destroy(b);
}

static void change_and_compare(void *context, const struct config_leaf *leaf)
{
    struct config **configs = context;
    const struct config_key *key = leaf->key;
    const bool has_items = key->kind == CONFIG_LIST || key->kind == CONFIG_MAP;
    uint8_t *field = (uint8_t *)configs[1] + leaf->base + key->offset;
    uint8_t *count = (uint8_t *)configs[1] + leaf->base + key->count_offset;
    const bool gets_item = has_items && *count == 0;
    *count ^= gets_item;
    *field ^= 1;
    expect_differing(configs[0], configs[1], config_must_agree(key) ? leaf->name : "");
    *field ^= 1;
    *count ^= gets_item;
}

static void test_each_changed_key_differs_if_it_must_agree(void **state)
{
    struct config *configs[] = {expect_good(CLUSTER), expect_good(CLUSTER)};
    config_walk_keys(&config_root_section, change_and_compare, configs);
    config_destroy(configs[0]);
    config_destroy(configs[1]);
}

static void test_spelling_defaults_order_and_paths_do_not_count(void **state)
{
    expect_between(CLUSTER, CLUSTER "backups: {every: 60m}\nfiles: {max_bytes: 26214400}\n", "");
    expect_between(CLUSTER "http: {public_url: 'https://h'}\n",
                   CLUSTER "http: {public_url: 'HTTPS://h/'}\n", "");
    expect_between(CLUSTER "search: {channels: [a, b]}\n",
                   CLUSTER "search: {channels: [b, a, b]}\n", "");
    expect_between(
        CLUSTER "auth: {roles: {a: {channels: {x: [read, send], y: []}}, b: {}}}\n",
        CLUSTER "auth: {roles: {b: {kv: {}}, a: {channels: {y: [], x: [send, read]}}}}\n", "");
    expect_between(CLUSTER "push: {ca_file: /a}\n", CLUSTER "push: {ca_file: /b}\n", "");
}

static void test_what_changes_the_meaning_counts(void **state)
{
    static const char *const others[] = {
        CLUSTER "auth: {roles: {a: {channels: {x: [send], y: [read]}}}}\n",
        CLUSTER "auth: {roles: {a: {channels: {x: [read], y: [send], z: []}}}}\n",
        CLUSTER "auth: {roles: {b: {channels: {x: [read], y: [send]}}}}\n",
        CLUSTER "auth: {roles: {a: {channels: {x: [read], y: [send]}}, b: {}}}\n",
    };
    for (size_t i = 0; i < ARRAY_SIZE(others); i++) {
        expect_between(CLUSTER "auth: {roles: {a: {channels: {x: [read], y: [send]}}}}\n",
                       others[i], "auth.roles");
    }
    expect_between(CLUSTER "auth: {oidc: {username_claims: [a, b]}}\n",
                   CLUSTER "auth: {oidc: {username_claims: [b, a]}}\n",
                   "auth.oidc.username_claims");
}

/* Other releases compute the same. */
static void test_digests_never_change(void **state)
{
    static struct config_digests digests;
    struct config *config =
        expect_good(CLUSTER "auth: {roles: {a: {channels: {x: [read]}, cluster: [status]}}}\n");
    config_digest_keys(config, &digests);
    struct buf text = {0};
    for (size_t i = 0; i < digests.count; i++) {
        const char *key = digests.items[i].key;
        if (strstr(" mail.url backups.every auth.mode auth.oidc.username_claims auth.roles ",
                   key) != NULL) {
            buf_printf(&text, "%llx ", (unsigned long long)digests.items[i].value);
        }
    }
    assert_string_equal(buf_text(&text),
                        "34630b8a000 0 6b0700c96c664a92 c86fb9fe4828f9c7 98d3c03199f38bbb ");
    buf_finish(&text);
    config_destroy(config);
}

static uint64_t digest_saved(const char *folder, const char *name, const char *text, bool is_folder)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write_all(fd, text, strlen(text)), 0);
    assert_int_equal(close(fd), 0);
    const uint64_t digest = config_digest_file(is_folder ? folder : path);
    assert_int_equal(unlink(path), 0);
    return digest;
}

static void test_files_are_compared_by_their_lines_and_folders_by_their_keys(void **state)
{
    char folder[] = "/tmp/raftogram-digests-XXXXXX";
    assert_non_null(mkdtemp(folder));
    const uint64_t users = digest_saved(folder, "a", "ann:1\nbob:2\n", false);
    assert_true(users ==
                digest_saved(folder, "b", "\xef\xbb\xbf# all\r\nbob:2\r\n\r\nann:1", false));
    assert_true(users != digest_saved(folder, "a", "ann:2\nbob:1\n", false));
    const uint64_t keys = digest_saved(folder, "a.pem", "key", true);
    assert_true(keys != digest_saved(folder, "b.pem", "key", true));
    assert_true(keys != digest_saved(folder, "a.pem", "other", true));
    assert_true(config_digest_file(folder) == digest_saved(folder, "a.pem~", "key", true));
    assert_int_equal(rmdir(folder), 0);
    assert_true(config_digest_file(folder) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_changed_key_differs_if_it_must_agree),
        cmocka_unit_test(test_spelling_defaults_order_and_paths_do_not_count),
        cmocka_unit_test(test_what_changes_the_meaning_counts),
        cmocka_unit_test(test_digests_never_change),
        cmocka_unit_test(test_files_are_compared_by_their_lines_and_folders_by_their_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
