/* Tests of file_headers.h. */
#include "http/file_headers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

static void assert_disposition(const char *name, const char *type, const char *expected)
{
    struct buf out = {0};
    file_headers_append_disposition(&out, name, type);
    assert_string_equal(buf_text(&out), expected);
    buf_finish(&out);
}

static void test_only_four_image_types_are_inline(void **state)
{
    static const char *const images[] = {"image/png", "IMAGE/JPEG", "image/gif", "image/webp;a=b"};
    static const char *const others[] = {
        "image/svg+xml", "text/html", "application/pdf",         "image/pngx",
        "image/pn",      "",          "image/png;a=b,text/html", "image/png, text/html"};
    for (size_t i = 0; i < sizeof(images) / sizeof(images[0]); i++) {
        assert_disposition("a", images[i], "inline; filename=\"a\"; filename*=UTF-8''a");
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        assert_disposition("a", others[i], "attachment; filename=\"a\"; filename*=UTF-8''a");
    }
}

static void test_a_name_cannot_leave_its_parameter(void **state)
{
    assert_disposition("\xe2\x82\xac 1.txt", "",
                       "attachment; filename=\"_ 1.txt\"; filename*=UTF-8''%E2%82%AC%201.txt");
    assert_disposition("../a\\\";b='%\r\n", "",
                       "attachment; filename=\".._a___b='___\"; "
                       "filename*=UTF-8''..%2Fa%5C%22%3Bb%3D%27%25%0D%0A");
}

static void test_scripts_and_styles_lose_their_type(void **state)
{
    static const char *const types[] = {"text/javascript",
                                        "Application/X-ECMAScript",
                                        "text/css; charset=utf-8",
                                        "text/plain, text/jscript",
                                        "a/b\r\nc: d",
                                        ""};
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        assert_string_equal(file_headers_type(types[i]), "application/octet-stream");
    }
    assert_string_equal(file_headers_type("application/postscript"), "application/postscript");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_four_image_types_are_inline),
        cmocka_unit_test(test_a_name_cannot_leave_its_parameter),
        cmocka_unit_test(test_scripts_and_styles_lose_their_type),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
