/* The parser of IRC lines. The kinds of cases follow ircdocs/parser-tests. */
#include "irc/line.h"

#include "base/errors.h"

#include <setjmp.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

static struct irc_line line;

static int parse(const char *text)
{
    return irc_line_parse(bytes_of_text(text), &line);
}

/* `expected` is the source, the command and the parameters, each followed by "|". */
static void expect(const char *text, const char *expected)
{
    assert_int_equal(parse(text), 0);
    struct buf parts = {0};
    buf_printf(&parts, "%s|%s|", line.source, line.command);
    for (size_t i = 0; i < IRC_PARAMS_MAX; i++) {
        buf_printf(&parts, "%s%s", line.params[i], i < line.param_count ? "|" : "");
    }
    assert_string_equal(buf_text(&parts), expected);
    buf_finish(&parts);
}

static void expect_tag(const char *text, const char *key, const char *value)
{
    expect(text, "|GO|");
    assert_non_null(irc_line_tag(&line, key));
    assert_string_equal(irc_line_tag(&line, key), value);
}

static void test_words_are_split_at_runs_of_spaces(void **state)
{
    expect("join #a Key\r\n", "|JOIN|#a|Key|");
    expect("  mode   #a  +n  \n", "|MODE|#a|+n|");
    expect(":ann!a@h  privmsg b c", "ann!a@h|PRIVMSG|b|c|");
    expect("go a\tb \xff", "|GO|a\tb|\xff|");
    expect("go a:b @c", "|GO|a:b|@c|");
}

static void test_the_trailing_parameter_keeps_spaces_and_colons(void **state)
{
    expect("go a :  b :c  ", "|GO|a|  b :c  |");
    expect("go a ::b", "|GO|a|:b|");
    expect("go a :", "|GO|a||");
    expect("go : ", "|GO| |");
}

static void test_the_fifteenth_parameter_takes_the_rest(void **state)
{
    expect("go 1 2 3 4 5 6 7 8 9 a b c d e f g :h", "|GO|1|2|3|4|5|6|7|8|9|a|b|c|d|e|f g :h|");
    expect("go 1 2 3 4 5 6 7 8 9 a b c d e :f g", "|GO|1|2|3|4|5|6|7|8|9|a|b|c|d|e|f g|");
}

static void test_a_line_may_have_no_command(void **state)
{
    expect("", "||");
    expect("  \r\n", "||");
    expect("@", "||");
    expect("@a=b", "||");
    expect("@a=b :ann", "ann||");
    assert_int_equal(irc_line_parse((struct bytes){0}, &line), 0);
}

static void test_tags_are_found_by_their_whole_key(void **state)
{
    static const char text[] = "@ab=1;+a=2;;c;d=;example.com/e=x=y; go";
    expect_tag(text, "ab", "1");
    expect_tag(text, "+a", "2");
    expect_tag(text, "c", "");
    expect_tag(text, "d", "");
    expect_tag(text, "example.com/e", "x=y");
    assert_null(irc_line_tag(&line, "a"));
    assert_null(irc_line_tag(&line, "GO"));
    expect_tag("@a=1;b=2;a=3 go", "a", "3");
    expect("go", "|GO|");
    assert_null(irc_line_tag(&line, "a"));
}

static void test_tag_values_are_unescaped(void **state)
{
    expect_tag("@a=\\:\\s\\\\\\r\\n go", "a", "; \\\r\n");
    expect_tag("@a=\\\\n go", "a", "\\n");
    expect_tag("@a=x\\1 go", "a", "x1");
    expect_tag("@a=x\\ go", "a", "x");
    expect_tag("@a=x\\;b=y go", "a", "x");
    expect_tag("@a=x\\;b=y go", "b", "y");
    expect_tag("@a=1;b=x\\:a=2 go", "a", "1");
}

static void test_tag_values_are_escaped(void **state)
{
    struct buf out = {0};
    irc_tag_append_value(&out, (struct bytes){"a; \\\r\n\0=:", 9});
    assert_string_equal(buf_text(&out), "a\\:\\s\\\\\\r\\n=:");
    buf_finish(&out);
}

static int parse_sized(int tag_bytes, int rest_bytes)
{
    char text[2 * IRC_INPUT_BYTES_MAX];
    snprintf(text, sizeof(text), "@label=7;a=%0*d go :%0*d\r\n", tag_bytes - 10, 0, rest_bytes - 6,
             0);
    return parse(text);
}

static void test_the_tags_and_the_rest_each_have_a_limit(void **state)
{
    assert_int_equal(parse_sized(4094, 512), 0);
    assert_int_equal(strlen(line.params[0]), 506);
    assert_int_equal(parse_sized(4095, 20), ERR_FULL);
    assert_null(irc_line_tag(&line, "label"));
    assert_int_equal(parse_sized(20, 513), ERR_FULL);
    assert_string_equal(irc_line_tag(&line, "label"), "7");
    assert_string_equal(line.command, "");
}

static void test_nul_and_line_breaks_inside_a_line_are_invalid(void **state)
{
    assert_int_equal(parse("go :a\rb"), ERR_INVALID);
    assert_int_equal(parse("go :a\nb\r\n"), ERR_INVALID);
    assert_int_equal(parse("@a=\r go"), ERR_INVALID);
    assert_int_equal(irc_line_parse((struct bytes){"go a\0b", 6}, &line), ERR_INVALID);
    assert_int_equal(irc_line_parse((struct bytes){"@a\0b go", 7}, &line), ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_words_are_split_at_runs_of_spaces),
        cmocka_unit_test(test_the_trailing_parameter_keeps_spaces_and_colons),
        cmocka_unit_test(test_the_fifteenth_parameter_takes_the_rest),
        cmocka_unit_test(test_a_line_may_have_no_command),
        cmocka_unit_test(test_tags_are_found_by_their_whole_key),
        cmocka_unit_test(test_tag_values_are_unescaped),
        cmocka_unit_test(test_tag_values_are_escaped),
        cmocka_unit_test(test_the_tags_and_the_rest_each_have_a_limit),
        cmocka_unit_test(test_nul_and_line_breaks_inside_a_line_are_invalid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
