/* Tests of Slack's blocks in markup/markup.h. In the JSON, an apostrophe stands for a quotation
 * mark. hook_convert_test.c has those of plain texts and attachments. */
#include "markup/markup.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define RICH(parts) "{'type':'rich_text','elements':[" parts "]}"
#define SECTION(elements) "{'type':'rich_text_section','elements':[" elements "]}"
#define TEXT(text) "{'type':'text','text':'" text "'}"
#define STYLED(text, style) "{'type':'text','text':'" text "','style':{" style "}}"

static void assert_blocks(const char *blocks, const char *expected)
{
    struct buf body = {0};
    struct buf text = {0};
    json_t *root;
    buf_printf(&body, "{'text':'fallback <!subteam^S1|@devs>','blocks':[%s]}", blocks);
    for (size_t i = 0; i < body.size; i++) {
        body.data[i] = body.data[i] == '\'' ? '"' : body.data[i];
    }
    assert_int_equal(json_parse(buf_bytes(&body), &root, NULL), 0);
    slack_append_message(root, NULL, &text);
    assert_string_equal(buf_text(&text), expected);
    json_decref(root);
    buf_finish(&body);
    buf_finish(&text);
}

static void test_marks_touch_their_words_and_end_with_their_line(void **state)
{
    assert_blocks(
        RICH(SECTION(
            STYLED(" a \\nb ", "'bold':true") "," STYLED("c", "'bold':true,'italic':true") "," TEXT(
                " ") "," STYLED("d`", "'code':true") "," STYLED(" e", "'strike':true"))),
        " **a** \n**b _c_** `` d` `` ~~e~~\n");
}

static void test_lists_quotes_and_code_keep_their_shape(void **state)
{
    assert_blocks(
        RICH(SECTION(
            TEXT("a")) ","
                       "{'type':'rich_text_list','style':'ordered','offset':2,'elements':"
                       "[" SECTION(TEXT("b")) "," SECTION(TEXT(
                           "c")) "]},"
                                 "{'type':'rich_text_list','style':'bullet','indent':1,'"
                                 "elements':[" SECTION(TEXT(
                                     "d")) "]},"
                                           "{'type':'rich_text_quote','elements':[" TEXT(
                                               "e\\nf") "]},"
                                                        "{'type':'rich_text_preformatted','"
                                                        "elements':[" TEXT(
                                                            " *g* &lt; ") ",{'type':'link','url'"
                                                                          ":'http://h/(i)'}]}"),
        "a\n3. b\n4. c\n   - d\n> e\n> f\n```\n *g* &lt; http://h/(i)\n```\n");
}

static void test_each_element_has_its_words(void **state)
{
    assert_blocks(
        RICH(SECTION(
            "{'type':'link','url':'http://"
            "a','text':'b'},{'type':'emoji','name':'wave','skin_tone':3},"
            "{'type':'emoji','name':'ours'},{'type':'usergroup','usergroup_id':'S1'},"
            "{'type':'broadcast','range':'here'},{'type':'channel','channel_id':'C1'}," TEXT(
                " ") ","
                     "{'type':'date','timestamp':86400},{'type':'color','value':'#fff'}")),
        "[b](http://a)👋🏼:ours:@devs\u2060@here\u2060#C1 1970-01-02 00:00 UTC#fff\n");
}

static void test_a_table_stays_one(void **state)
{
    assert_blocks(
        "{'type':'table','rows':[[{'type':'raw_text','text':'a|b'},{'type':'raw_text','text':'c'}],"
        "[" RICH(SECTION(STYLED("d\\ne", "'bold':true"))) ",{'type':'raw_number','value':7}]]}",
        "| a\\|b | c |\n| --- | --- |\n| **d** **e** | 7 |\n");
}

static void test_an_image_has_its_title_and_description(void **state)
{
    assert_blocks("{'type':'image','title':{'text':'a'},'alt_text':'b','image_url':'http://c'}",
                  "a\n[b](http://c)\n");
}

static void test_the_fallback_follows_what_is_unknown(void **state)
{
    assert_blocks("{'type':'header','text':{'text':'a'}},{'type':'new'}", "**a**\nfallback @devs");
    assert_blocks(RICH(SECTION(TEXT("a") ",{'type':'new'}")), "a\nfallback @devs");
    assert_blocks("{'type':'divider'}," RICH(SECTION(TEXT("a"))), "a\n");
}

static void test_short_codes_give_the_emoji_of_the_web_ui(void **state)
{
    static const char *const cases[][2] = {{"+1", "👍"},
                                           {"zzz", "💤"},
                                           {"heart", "❤️"},
                                           {"heart::skin-tone-2", "❤️"},
                                           {"flag-de", "🇩🇪"},
                                           {"wave::skin-tone-6", "👋🏿"},
                                           {"wave_medium_dark_skin_tone", "👋🏾"},
                                           {"wav", ""},
                                           {"", ""}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_true(
            bytes_equal(markup_find_emoji(bytes_of_text(cases[i][0])), bytes_of_text(cases[i][1])));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_marks_touch_their_words_and_end_with_their_line),
        cmocka_unit_test(test_lists_quotes_and_code_keep_their_shape),
        cmocka_unit_test(test_each_element_has_its_words),
        cmocka_unit_test(test_a_table_stays_one),
        cmocka_unit_test(test_an_image_has_its_title_and_description),
        cmocka_unit_test(test_the_fallback_follows_what_is_unknown),
        cmocka_unit_test(test_short_codes_give_the_emoji_of_the_web_ui),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
