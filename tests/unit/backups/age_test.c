/* age's files and keys. tests/integration/backups/age.test.mjs compares them with the real age. */
#include "backups/age.h"
#include "base/check.h"
#include "base/errors.h"
#include "lib/scratch.h"

#include <openssl/crypto.h>
#include <sys/stat.h>

/* The specification's example, whose bytes are all 0x42. */
#define KEY_START "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ"
#define KEY KEY_START "4EGAEX"
#define PUBLIC_KEY "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"
#define CHUNK_BYTES ((size_t)65536)
#define PAYLOAD_START 184

static struct age_identity identity;
static struct buf file, opened;
static uint8_t plain[3 * CHUNK_BYTES];
static char error[512];
static int countdown = -1; /* OpenSSL's allocations until one fails */

static void *allocate(size_t size, const char *source, int line)
{
    const bool fails = countdown == 0;
    countdown -= countdown >= 0;
    return fails ? NULL : malloc(size);
}

static int parse(struct bytes saved, struct age_identity *out)
{
    return age_parse_identity("key", saved, out, error, sizeof(error));
}

static void seal(size_t size)
{
    assert_int_equal(age_encrypt(&identity, (struct bytes){plain, size}, &file), 0);
}

static void expect_intact(size_t size)
{
    assert_int_equal(age_decrypt(&identity, buf_bytes(&file), &opened), 0);
    assert_true(bytes_equal(buf_bytes(&opened), (struct bytes){plain, size}));
}

static void expect_damaged(size_t size)
{
    assert_int_equal(age_decrypt(&identity, (struct bytes){file.data, size}, &opened), ERR_CORRUPT);
    assert_int_equal(opened.size, 0);
}

static void test_files_open_at_each_chunk_boundary(void **state)
{
    const size_t cases[][2] = {{0, 1}, {1, 1}, {65535, 1}, {65536, 1}, {65537, 2}, {131072, 2}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        seal(cases[i][0]);
        assert_int_equal(file.size, PAYLOAD_START + cases[i][0] + 16 * cases[i][1]);
        expect_intact(cases[i][0]);
    }
}

static void test_each_file_has_its_own_share_and_nonce(void **state)
{
    uint8_t first[PAYLOAD_START];
    seal(1);
    memcpy(first, file.data, sizeof(first));
    seal(1);
    assert_memory_not_equal(first + 32, file.data + 32, 43);
    assert_memory_not_equal(first + PAYLOAD_START - 16, file.data + PAYLOAD_START - 16, 16);
}

static void test_every_flipped_bit_and_every_cut_is_damage(void **state)
{
    for (size_t size = 0; size < 2; size++) {
        seal(size);
        for (size_t i = size * PAYLOAD_START; i < file.size; i++) {
            expect_damaged(i);
            for (unsigned bit = 1; bit < 256; bit *= 2) {
                file.data[i] ^= (uint8_t)bit;
                expect_damaged(file.size);
                file.data[i] ^= (uint8_t)bit;
            }
        }
        expect_intact(size);
    }
}

static void test_lost_added_and_repeated_chunks_are_damage(void **state)
{
    const size_t stored = CHUNK_BYTES + 16;
    seal(sizeof(plain));
    expect_damaged(file.size - stored);
    expect_damaged(file.size - stored + 16);
    buf_append_byte(&file, 0);
    expect_damaged(file.size);
    memcpy(file.data + PAYLOAD_START + stored, file.data + PAYLOAD_START, stored);
    expect_damaged(file.size - 1);
}

static void test_a_share_of_low_order_is_damage(void **state)
{
    seal(1);
    memset(file.data + 32, 'A', 43);
    expect_damaged(file.size);
}

static void test_lack_of_memory_is_never_damage(void **state)
{
    int failures = 0;
    for (int n = 0, left = -1; left < 0; n++) {
        countdown = n;
        int rc = age_encrypt(&identity, (struct bytes){plain, 100}, &file);
        const bool is_sealed = rc == 0;
        if (is_sealed) {
            rc = age_decrypt(&identity, buf_bytes(&file), &opened);
        }
        left = countdown;
        countdown = -1;
        assert_true(rc == 0 || rc == ERR_NOMEM);
        if (is_sealed) {
            failures += rc != 0;
            expect_intact(100);
        }
    }
    assert_true(failures > 0);
    struct buf small = {.max_bytes = 99};
    assert_int_equal(age_decrypt(&identity, buf_bytes(&file), &small), ERR_NOMEM);
    assert_int_equal(age_encrypt(&identity, (struct bytes){0}, &small), ERR_NOMEM);
    buf_finish(&small);
}

static void test_a_key_is_read_however_it_was_saved(void **state)
{
    static const char *const texts[] = {
        "# created: 2026-01-01T00:00:00Z\n# public key: " PUBLIC_KEY "\n" KEY "\n",
        "Public key: " PUBLIC_KEY "\r\n\r\n" KEY "\r\n",
        "\xef\xbb\xbf" KEY,
        "\t\"" KEY "\" \r\n",
        "'" KEY "' # S\xf8ren's copy",
        KEY "\xc2\xa0\n",
        "age-secret-key-1gfpyysjzgfpyysjzgfpyysjzgfpyysjzgfpyysjzgfpyysjzgfpq4egaex",
    };
    struct age_identity found;
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_int_equal(parse(bytes_of_text(texts[i]), &found), 0);
        assert_memory_equal(found.secret, "BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB", AGE_KEY_BYTES);
    }
    static const uint16_t utf16[] = u"\ufeff# PowerShell\r\n" KEY "\r\n";
    assert_int_equal(parse((struct bytes){utf16, sizeof(utf16) - 2}, &found), 0);
    assert_memory_equal(&found, &identity, sizeof(found));
}

static void test_a_refusal_names_the_cause_and_not_the_key(void **state)
{
    static const char *const cases[][2] = {
        {"", "key: holds no key"},
        {PUBLIC_KEY, "key:1: is a public key"},
        {"Public key: " PUBLIC_KEY, "or a public key"},
        {KEY "\n\n" KEY, "key:3: is a second key"},
        {KEY_START "\n4EGAEX", "wrapped"},
        {KEY_START "4EGAEY", "checksum"},
        {KEY ",", "longer"},
        {"AGE_KEY=" KEY, "before the key"},
        {"age-encryption.org/v1\n-> scrypt ", "passphrase"},
        {"-----BEGIN AGE ENCRYPTED FILE-----\n", "passphrase"},
        {"-----BEGIN OPENSSH PRIVATE KEY-----\n", "SSH"},
        {"ssh-ed25519 AAAA", "SSH"},
        {"AGE-PLUGIN-YUBIKEY-1GFPY", "plugin"},
        {"AGE-SECRET-KEY-PQ-1GFPY", "post-quantum"},
        {"GFPY", "neither"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct age_identity found;
        assert_int_equal(parse(bytes_of_text(cases[i][0]), &found), ERR_INVALID);
        assert_non_null(strstr(error, cases[i][1]));
        assert_null(strstr(error, "GFPY"));
    }
}

static void test_a_new_key_must_be_private_and_opens_no_other_file(void **state)
{
    char path[PATH_MAX];
    int fd = scratch_make_file(path, sizeof(path), "age");
    CHECK(fd >= 0);
    buf_reset(&file);
    assert_int_equal(age_generate_identity(&file), 0);
    assert_int_equal(write(fd, file.data, file.size), file.size);
    struct age_identity other;
    assert_int_equal(age_read_identity(path, &other, error, sizeof(error)), 0);
    assert_int_equal(fchmod(fd, 0644), 0);
    assert_int_equal(age_read_identity(path, &other, error, sizeof(error)), ERR_ACCESS);
    close(fd);
    unlink(path);
    seal(1);
    assert_int_equal(age_decrypt(&other, buf_bytes(&file), &opened), ERR_CORRUPT);
}

int main(void)
{
    if (CRYPTO_set_mem_functions(allocate, NULL, NULL) != 1 ||
        parse(bytes_of_text(KEY), &identity) != 0) {
        return 1;
    }
    for (size_t i = 0; i < sizeof(plain); i++) {
        plain[i] = (uint8_t)(i % 251);
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files_open_at_each_chunk_boundary),
        cmocka_unit_test(test_each_file_has_its_own_share_and_nonce),
        cmocka_unit_test(test_every_flipped_bit_and_every_cut_is_damage),
        cmocka_unit_test(test_lost_added_and_repeated_chunks_are_damage),
        cmocka_unit_test(test_a_share_of_low_order_is_damage),
        cmocka_unit_test(test_lack_of_memory_is_never_damage),
        cmocka_unit_test(test_a_key_is_read_however_it_was_saved),
        cmocka_unit_test(test_a_refusal_names_the_cause_and_not_the_key),
        cmocka_unit_test(test_a_new_key_must_be_private_and_opens_no_other_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
