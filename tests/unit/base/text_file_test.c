/* Tests of base/text_file.h and base/text_decoder.h. */
#include "base/text_file.h"

#include "base/errors.h"
#include "base/text_decoder.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <unistd.h>

#define SAVED(literal) ((struct bytes){(literal), sizeof(literal) - 1})
#define BOM "\xef\xbb\xbf"
/* "aé€😀" and CRLF. */
#define UTF16_LE "\xff\xfe\x61\0\xe9\0\xac\x20\x3d\xd8\0\xde\r\0\n\0"
#define UTF16_BE "\xfe\xff\0\x61\0\xe9\x20\xac\xd8\x3d\xde\0\0\r\0\n"

static char error[256];

static int read_saved(struct bytes saved, size_t max_bytes, struct buf *out)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    assert_int_equal(write(ends[1], saved.data, saved.size), saved.size);
    close(ends[1]);
    int rc = text_file_read_fd(ends[0], "saved", max_bytes, out, error, sizeof(error));
    close(ends[0]);
    return rc;
}

static void expect_text(struct bytes saved, const char *text)
{
    struct buf out = {0};
    assert_int_equal(read_saved(saved, saved.size, &out), 0);
    assert_string_equal(buf_text(&out), text);
    buf_finish(&out);
}

static void expect_refusal(struct bytes saved, size_t max_bytes, const char *cause)
{
    struct buf out = {0};
    buf_append_text(&out, "before");
    assert_int_equal(read_saved(saved, max_bytes, &out), ERR_INVALID);
    assert_non_null(strstr(error, cause));
    assert_string_equal(buf_text(&out), "before");
    buf_finish(&out);
}

static void test_clean_text_is_unchanged(void **state)
{
    expect_text(SAVED(""), "");
    expect_text(SAVED("a"), "a");
    expect_text(SAVED("a \n\n\tb\n"), "a \n\n\tb\n");
    expect_text(SAVED("# caf\xe9\n"), "# caf\xe9\n");
}

static void test_line_ends_become_lf(void **state)
{
    expect_text(SAVED("a\r\n\r\nb\r\n"), "a\n\nb\n");
    expect_text(SAVED("a\rb\r"), "a\nb\n");
    expect_text(SAVED("a\r\r\nb"), "a\nb");
}

static void test_byte_order_marks_are_dropped(void **state)
{
    expect_text(SAVED(BOM), "");
    expect_text(SAVED(BOM "x\n" BOM "y\n"), "x\ny\n");
}

static void test_utf16_is_converted(void **state)
{
    expect_text(SAVED(UTF16_LE), "aé€😀\n");
    expect_text(SAVED(UTF16_BE), "aé€😀\n");
    expect_text(SAVED("\xff\xfe"), "");
    expect_text(SAVED("\xff\xfe\x3d\xd8\0\xde"), "😀");
}

static void test_chunk_boundaries_do_not_change_the_result(void **state)
{
    const struct bytes inputs[] = {SAVED(UTF16_LE), SAVED(UTF16_BE), SAVED(BOM "aé€😀\r\n")};
    for (size_t i = 0; i < sizeof(inputs) / sizeof(inputs[0]); i++) {
        struct text_decoder decoder = {0};
        struct buf out = {0};
        for (size_t at = 0; at < inputs[i].size; at++) {
            struct bytes chunk = {(const char *)inputs[i].data + at, 1};
            assert_null(text_decoder_feed(&decoder, chunk, false, &out));
        }
        assert_null(text_decoder_feed(&decoder, (struct bytes){0}, true, &out));
        assert_string_equal(buf_text(&out), "aé€😀\r\n");
        buf_finish(&out);
    }
}

static void test_long_utf16_is_converted_whole(void **state)
{
    struct buf saved = {0};
    struct buf text = {0};
    buf_append_u16(&saved, 0xfeff);
    for (size_t i = 0; i < 5000; i++) {
        buf_append(&saved, "\xac\x20\x3d\xd8\0\xde", 6);
        buf_append_text(&text, "€😀");
    }
    expect_text(buf_bytes(&saved), buf_text(&text));
    buf_finish(&saved);
    buf_finish(&text);
}

static void test_invalid_utf16_is_marked_on_request(void **state)
{
    struct text_decoder decoder = {.marks_invalid = true};
    struct buf out = {0};
    assert_null(text_decoder_feed(&decoder, SAVED("\xff\xfe\x3d\xd8x\0\x01\xdey\0z"), true, &out));
    assert_string_equal(buf_text(&out), "\xffx\xffy\xff");
    buf_finish(&out);
}

static void test_a_short_first_line_is_not_held_back(void **state)
{
    struct text_decoder decoder = {0};
    struct buf out = {0};
    assert_null(text_decoder_feed(&decoder, SAVED("a\n"), false, &out));
    assert_string_equal(buf_text(&out), "a\n");
    buf_finish(&out);
}

static void test_refusals_name_the_cause(void **state)
{
    expect_refusal(SAVED("12345"), 4, "larger than 4 bytes");
    expect_refusal(SAVED("one\ntw\0o"), 99, "saved:2: contains a NUL");
    expect_refusal(SAVED("a\0b\0"), 99, "UTF-16 without a byte order mark");
    expect_refusal(SAVED("\0a\0b"), 99, "UTF-16 without a byte order mark");
    expect_refusal(SAVED("\xff\xfe\0\0a\0\0\0"), 99, "UTF-32");
    expect_refusal(SAVED("\xff\xfe\x61\0b"), 99, "incomplete character");
    expect_refusal(SAVED("\xff\xfe\x3d\xd8\x61\0"), 99, "incomplete character");
    expect_refusal(SAVED("\xff\xfe\x01\xde\x01\xde"), 99, "incomplete character");
}

static void test_paths_that_are_not_text_files_are_refused(void **state)
{
    struct buf out = {0};
    assert_int_equal(text_file_read("/", 99, &out, error, sizeof(error)), ERR_INVALID);
    assert_non_null(strstr(error, "is a directory"));
    assert_int_equal(text_file_read("/dev/zero", 99, &out, error, sizeof(error)), ERR_INVALID);
    assert_non_null(strstr(error, "larger than"));
    assert_int_equal(text_file_read("/dev/null/x", 99, &out, error, sizeof(error)), ERR_NOT_FOUND);
    buf_finish(&out);
}

static void test_trim_removes_invisible_characters_at_both_ends(void **state)
{
    assert_true(bytes_equal(text_trim(SAVED("\u00a0 a b\t\u200b\r\n")), SAVED("a b")));
    assert_true(bytes_equal(text_trim(SAVED("à")), SAVED("à")));
    assert_int_equal(text_trim(SAVED(" \n")).size, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_clean_text_is_unchanged),
        cmocka_unit_test(test_line_ends_become_lf),
        cmocka_unit_test(test_byte_order_marks_are_dropped),
        cmocka_unit_test(test_utf16_is_converted),
        cmocka_unit_test(test_long_utf16_is_converted_whole),
        cmocka_unit_test(test_invalid_utf16_is_marked_on_request),
        cmocka_unit_test(test_chunk_boundaries_do_not_change_the_result),
        cmocka_unit_test(test_a_short_first_line_is_not_held_back),
        cmocka_unit_test(test_refusals_name_the_cause),
        cmocka_unit_test(test_paths_that_are_not_text_files_are_refused),
        cmocka_unit_test(test_trim_removes_invisible_characters_at_both_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
