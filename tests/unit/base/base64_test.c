/* Tests of base/base64.h. */
#include "base/base64.h"

#include "base/errors.h"
#include "base/random.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

static void assert_base64(const char *text, const char *expected)
{
    struct buf out = {0};
    buf_append_text(&out, "kept:");
    int rc = base64_parse(bytes_of_text(text), BASE64_ANY, &out);
    assert_int_equal(rc, expected != NULL ? 0 : ERR_INVALID);
    struct bytes rest = {out.data + 5, out.size - 5};
    assert_true(bytes_equal(rest, bytes_of_text(expected != NULL ? expected : "")));
    buf_finish(&out);
}

static void test_base64_is_read_in_all_its_variants(void **state)
{
    assert_base64("", "");
    assert_base64("Zg==", "f");
    assert_base64("Zg", "f");
    assert_base64("Zm8=", "fo");
    assert_base64("Zm8", "fo");
    assert_base64("Zm9v", "foo");
    assert_base64("Zm9vYg==", "foob");
    assert_base64("Zm9vYmFy", "foobar");
    assert_base64("+/+/", "\xfb\xff\xbf");
    assert_base64("-_-_", "\xfb\xff\xbf");
    assert_base64("+_-/", "\xfb\xff\xbf");
    assert_base64("-_8", "\xfb\xff");
    assert_base64("-_8=", "\xfb\xff");
    assert_base64("Zh==", "f"); /* bits beyond the last byte are ignored */
}

static void test_bad_base64_is_refused_and_appends_nothing(void **state)
{
    static const char *const bad[] = {
        "Z",      "=",     "==",     "===",   "Z=",     "Zg=",   "Zg===",  "Zm9v=",
        "Zm9v==", "Zm9vY", "Zg==Zg", "Z g=",  "Zg=\n",  "Zm9\n", "Zm9v\n", "Zm9*",
        "é",      "Zg=g",  "=Zg=",   "Zm8==", "Zm9vY=", ".m9v",  "Z,==",   "ZmA,"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_base64(bad[i], NULL);
    }
}

static void test_base64_round_trips_at_every_length(void **state)
{
    struct random random;
    random_seed(&random, 5);
    uint8_t data[100];
    for (size_t size = 0; size <= sizeof(data); size++) {
        for (size_t i = 0; i < size; i++) {
            data[i] = (uint8_t)random_next(&random);
        }
        struct buf text = {0};
        base64_append(&text, (struct bytes){data, size}, BASE64_PADDED);
        assert_int_equal(text.size, (size + 2) / 3 * 4);
        struct buf back;
        buf_init(&back, size > 0 ? size : 1); /* not one byte more is asked for */
        assert_int_equal(base64_parse(buf_bytes(&text), BASE64_ANY, &back), 0);
        assert_true(bytes_equal(buf_bytes(&back), (struct bytes){data, size}));
        buf_finish(&back);
        buf_finish(&text);
    }
}

static void test_base64_does_not_exceed_a_bounded_buffer(void **state)
{
    struct buf out;
    buf_init(&out, 7);
    base64_append(&out, (struct bytes){"123456", 6}, BASE64_PADDED);
    assert_true(buf_failed(&out));
    assert_int_equal(out.size, 0);
    buf_finish(&out);
    buf_init(&out, 5);
    assert_int_equal(base64_parse(bytes_of_text("Zm9vYmFy"), BASE64_ANY, &out), ERR_NOMEM);
    buf_finish(&out);
}

static void test_a_strict_form_reads_only_what_it_writes(void **state)
{
    static const char *const written[] = {
        [BASE64_PADDED] = "+/8=", [BASE64_UNPADDED] = "+/8", [BASE64_URL] = "-_8"};
    static const char *const texts[] = {"+/8=", "+/8", "-_8", "-_8=", "+_8", "+/9=", "+/9", "-_9"};
    for (enum base64_form form = BASE64_PADDED; form < BASE64_ANY; form++) {
        struct buf out = {0};
        base64_append(&out, bytes_of_text("\xfb\xff"), form);
        assert_string_equal(buf_text(&out), written[form]);
        for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
            bool is_good = strcmp(texts[i], written[form]) == 0;
            buf_reset(&out);
            assert_int_equal(base64_parse(bytes_of_text(texts[i]), form, &out),
                             is_good ? 0 : ERR_INVALID);
            assert_string_equal(buf_text(&out), is_good ? "\xfb\xff" : "");
        }
        buf_reset(&out);
        base64_append(&out, bytes_of_text("foob"), form);
        assert_string_equal(buf_text(&out), form == BASE64_PADDED ? "Zm9vYg==" : "Zm9vYg");
        const char *stray_bits = form == BASE64_PADDED ? "Zh==" : "Zh";
        assert_int_equal(base64_parse(bytes_of_text(stray_bits), form, &out), ERR_INVALID);
        buf_finish(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_base64_is_read_in_all_its_variants),
        cmocka_unit_test(test_bad_base64_is_refused_and_appends_nothing),
        cmocka_unit_test(test_base64_round_trips_at_every_length),
        cmocka_unit_test(test_base64_does_not_exceed_a_bounded_buffer),
        cmocka_unit_test(test_a_strict_form_reads_only_what_it_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
