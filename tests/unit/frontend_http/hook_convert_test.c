/* Tests of hooks/convert.h. In the bodies, an apostrophe stands for a quotation mark. */
#include "http/hooks/convert.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define TEXT_BYTES_MAX 4096
#define CLUSTER "0123456789abcdef0123456789abcdef"

static struct hook_post convert(const char *body, size_t bytes_max)
{
    struct buf quoted = {0};
    struct hook_post post = {0};
    for (; *body != '\0'; body++) {
        buf_append_byte(&quoted, *body == '\'' ? '"' : (uint8_t)*body);
    }
    assert_int_equal(hook_convert(buf_bytes(&quoted), HOOK_SOURCE_ANY, bytes_max, &post), 0);
    buf_finish(&quoted);
    return post;
}

static void assert_text(const char *body, const char *expected)
{
    struct hook_post post = convert(body, TEXT_BYTES_MAX);
    assert_string_equal(buf_text(&post.text), expected);
    assert_null(post.refusal);
    buf_finish(&post.text);
}

static void assert_mrkdwn(const char *text, const char *expected)
{
    struct buf body = {0};
    buf_printf(&body, "{'text':'%s'}", text);
    assert_text(buf_text(&body), expected);
    buf_finish(&body);
}

static void assert_refused(const char *body, const char *cause)
{
    struct hook_post post = convert(body, TEXT_BYTES_MAX);
    assert_int_equal(post.text.size, 0);
    assert_non_null(post.refusal);
    assert_non_null(strstr(post.refusal, cause));
    buf_finish(&post.text);
}

static void test_code_cannot_end_its_own_marks(void **state)
{
#define RICH(type, element) \
    "{'blocks':[{'type':'rich_text','elements':[{'type':'" type "','elements':[" element "]}]}]}"
    assert_text(RICH("rich_text_preformatted", "{'type':'text','text':'```\\n@ann\\n```'}"),
                "````\n```\n@ann\n```\n````");
    assert_text("{'type':'AdaptiveCard','body':[{'codeSnippet':'````\\n@ann'}]}",
                "`````\n````\n@ann\n`````");
    assert_text(
        RICH("rich_text_section", "{'type':'text','text':'a`` @ann','style':{'code':true}}"),
        "` a`` @ann `");
    assert_text("{'alerts':[{'labels':{'a':'``b'}}]}", "🔴 **[FIRING]** ` a=``b `");
}

static void test_plain_text_is_never_decoded(void **state)
{
    static const char *const texts[] = {"a+b=c&d 100% %41",
                                        "*a* <http://a|b> &amp;",
                                        "42",
                                        "null",
                                        "[INFO] up",
                                        "{broken",
                                        "payload",
                                        " two\r\nlines\n",
                                        "--- a",
                                        "see http://a/?b&payload=c",
                                        "failed: http://a/?b=1&payload=%7B%22text%22%3A%22c%22%7D"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        assert_text(texts[i], texts[i]);
    }
}

static void test_a_byte_order_mark_is_dropped(void **state)
{
    assert_text("\xef\xbb\xbfhi", "hi");
    assert_text("\xef\xbb\xbf\r\n {'text':'hi'}\r\n", "hi");
}

static void test_the_form_field_payload_holds_json(void **state)
{
    assert_text("a=1&payload=%7B%22text%22%3A+%22a+%2B+%C3%A9%22%7D&b=2", "a + é");
    assert_text("payload={'text': '100% & more'}", "100% & more");
    assert_text("user=Ann Lee&payload=%7B%22text%22%3A%22a%22%7D", "a");
    assert_text(
        "--x\r\nContent-Disposition: form-data; name='payload'\r\n\r\n{'text':'hi'}\r\n--x--",
        "hi");
    assert_refused("payload=%7B%22text%22%3A%22%E9%22%7D", "not UTF-8");
    assert_text("payload_json=%7B%22content%22%3A%22hi%22%7D", "hi");
    assert_refused("payload=large", "not JSON");
    assert_refused("a=1&payload=%zz", "not JSON");
    assert_refused("payload=%7B%22text%22%3A%22a%22b%22%7D", "not JSON");
    assert_refused("--x\r\nContent-Disposition: form-data; name='payload'\r\n\r\nhi\r\n--x--",
                   "not JSON");
}

static void test_json_is_read_as_a_script_has_meant_it(void **state)
{
    assert_text("{\n'text': 'a\r\nb\tc \\\nd \\' \\\\'\n}", "a\nb\tc \\\nd \" \\");
    assert_text("payload=%7B%22text%22%3A%22a%0Ab%22%7D", "a\nb");
    assert_text("payload={'text':'a\nb'}", "a\nb");
    assert_mrkdwn("\\ud83d\\ud83d\\uDE00\\ude00 \\\\ud83d \\ud83d",
                  "\uFFFD😀\uFFFD \\ud83d \uFFFD");
    assert_text("{'text':'a\n\\", "{\"text\":\"a\n\\");
}

static void test_a_post_for_a_person_is_refused(void **state)
{
    assert_refused("{'text':'a','channel':'@ann'}", "names a person");
    assert_refused("{'text':'a','channel':'U024BE7LH'}", "names a person");
    assert_refused("{'text':'a','channel':'@ann','themeColor':'ff0000'}", "names a person");
    assert_text("{'text':'a','channel':'DEPLOY2024'}", "a");
    assert_text("{'text':'a','channel':'C024BE7LH'}", "a");
}

static void test_a_part_of_a_word_lets_no_quotation_mention_everyone(void **state)
{
    static const char *const bodies[] = {
        "{'content':'ops@here.example @everyones','embeds':[{'description':'@channel'}]}",
        "{'text':'ops@here.example @channels','link_names':1,'attachments':[{'text':'@all'}]}",
        "{'content':'@here-team @everyone_eu','embeds':[{'description':'@channel'}]}",
        "[{'text':'a 'broken' @channel'}]"};
    for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
        struct hook_post post = convert(bodies[i], TEXT_BYTES_MAX);
        assert_false(post.may_mention_everyone);
        buf_finish(&post.text);
    }
}

static void test_a_refusal_names_its_cause(void **state)
{
    assert_refused("", "empty");
    assert_refused("\xef\xbb\xbf \r\n", "empty");
    assert_refused("caf\xe9", "not UTF-8");
    assert_refused("\xff\xfeh", "UTF-16");
    assert_refused("\x1f\x8b\x08", "gzip");
    assert_refused("{}", "no text");
    assert_refused("[]", "no text");
    assert_refused("{'text':' ','username':'ann'}", "no text");
    assert_refused("{'text':null,'attachments':[{},7,{'fields':[[]]}],'blocks':[{}]}", "no text");
    struct hook_post post = {0};
    assert_int_equal(
        hook_convert((struct bytes){"h\0i\0", 4}, HOOK_SOURCE_ANY, TEXT_BYTES_MAX, &post), 0);
    assert_non_null(strstr(post.refusal, "NUL"));
}

static void test_scalars_stand_in_for_strings(void **state)
{
    assert_text("{'text':1.50}", "1.50");
    assert_text("{'content':123456789012345678901234567890}", "123456789012345678901234567890");
    assert_text("{'attachments':[{'title':7,'fields':[{'title':true,'value':-2}]}]}",
                "**7**\n**true:** -2");
    assert_mrkdwn("a\\u0000b\\r\\nc", "a\uFFFDb\nc");
}

static void test_emphasis_is_doubled_outside_code(void **state)
{
    assert_mrkdwn("*a* _b_ ~c~ *d ~e~*", "**a** _b_ ~~c~~ **d ~~e~~**");
    assert_mrkdwn("**a** ~~b~~ 2*3*4 * c * *d\\ne*", "**a** ~~b~~ 2*3*4 * c * *d\ne*");
    assert_mrkdwn("`*a* &lt;` *b*", "`*a* <` **b**");
    assert_mrkdwn("see ```*a* &amp;\\nb``` done", "see \n```\n*a* &\nb\n```\ndone");
    assert_mrkdwn("```sh\\nls\\n```", "```sh\nls\n```");
    assert_text("{'text':'*a*','mrkdwn':false}", "\\*a\\*");
}

static void test_links_and_escapes_become_markup(void **state)
{
    assert_mrkdwn("<https://a/?b=1&amp;c=(2)|x &amp; y>", "[x & y](https://a/?b=1&c=(2))");
    assert_mrkdwn("*<http://a/b>* <http://a/*b*>", "**http://a/b** <http://a/*b*>");
    assert_mrkdwn("<http://a|[1] b>", "[[1] b](http://a)");
    assert_mrkdwn("<www.a.org/menu|the menu> <a.org:81?b|c> <www.a.org>",
                  "[the menu](https://www.a.org/menu) [c](https://a.org:81?b) https://www.a.org");
    assert_mrkdwn("<a.txt> <on|off> <1.5|2> <a.org b|c>", "<a.txt> <on|off> <1.5|2> <a.org b|c>");
    assert_mrkdwn("<mailto:a@b.c|Ann> <ssh://a|b>", "Ann (a@b.c) b (ssh://a)");
    assert_mrkdwn("<!here> <!everyone> <@U1|ann> <#C1|ops> <!date^1^{date}|May 1>",
                  "@here @channel @ann #ops May 1");
    assert_mrkdwn("&lt;!here&gt; &amp;lt; a < b > c <nil> &x", "<!here> &lt; a < b > c <nil> &x");
}

static void test_attachments_become_cards(void **state)
{
    assert_text("{'text':'t','attachments':[{'pretext':'p','title':'T','title_link':'http://a',"
                "'color':'good','text':'*x*','fields':[{'title':'k','value':'v'}],"
                "'fallback':'unused'},{'fallback':'f'}]}",
                "t\n\np\n🟢 **[T](http://a)**\n**x**\n**k:** v\n\nf");
    assert_text("{'attachments':[{'title':'a','color':'#daa038'},{'title':'b','color':'#3aa3e3'}]}",
                "🟡 **a**\n\n**b**");
    assert_text("{'attachments':[{'color':'danger','pretext':'p','text':'3 failed'},"
                "{'color':'#0f0','fallback':'b'},{'color':'#3aa3e3','text':'> c'},{'text':'d'}]}",
                "p\n🔴 3 failed\n\n🟢 b\n\n🔵 \n> c\n\nd");
    assert_text("{'embeds':[{'color':16711680,'description':'a'}]}", "🔴 a");
    assert_text("{'themeColor':'cccccc','text':'a'}", "⚪ a");
}

static void test_blocks_replace_their_fallback(void **state)
{
    assert_text("{'text':'unused','blocks':[{'type':'header','text':{'type':'plain_text','text':"
                "'H'}},{'type':'divider'},{'type':'section','text':{'type':'mrkdwn','text':'*s*'}},"
                "{'type':'context','elements':[{'type':'image'},{'text':'a'},{'text':'b'}]}]}",
                "**H**\n**s**\na · b");
    assert_text("{'text':'used','blocks':[{'type':'rich_text'}]}", "used");
}

static void test_lists_and_objects_keep_their_values(void **state)
{
    assert_text("{'attachments':[{'fields':[{'title':'k','value':['a',{'b':1,'c':[2,3]}]}]}]}",
                "**k:** a, (b: 1, c: (2, 3))");
    assert_text("{'embeds':[{'fields':[{'name':'k','value':{'a':1}}]}]}", "**k:** a: 1");
    assert_text("{'sections':[{'facts':[{'name':'k','value':['a','b']}]}]}", "**k:** a, b");
    assert_text("{'alerts':[{'labels':{'a':[1,2]},'annotations':{'summary':['s'],'b':{'c':3}}}]}",
                "🔴 **[FIRING]** s — b: c: 3 `a=1, 2`");
    assert_text("{'text':['a','b'],'attachments':[{'text':'c'}]}", "c\na, b");
}

static void test_each_format_of_a_mixed_post_is_read(void **state)
{
#define CARD "{'contentType':'application/vnd.microsoft.card.hero','content':{'text':'card'}}"
    assert_text("{'title':'T','text':'*a*','alerts':[{'labels':{}}]}",
                "**T**\n🔴 **[FIRING]**\n\n**a**");
    assert_text("{'message':'a','text':'a','alerts':[{'labels':{}}]}", "🔴 **[FIRING]**\n\na");
    assert_text("{'title':'T','text':'a','sections':[{'text':'b'}],'attachments':[{'text':'c'}]}",
                "**T**\na\n\nc\n\nb");
    assert_text("{'text':'a','content':'a','themeColor':'','embeds':[{'description':'b'}]}",
                "a\n\nb");
    assert_text("{'attachments':[{'text':'a'}," CARD "]}", "a\n\ncard");
    assert_text("{'title':'T','attachments':[" CARD
                ",{'contentType':'image/png','contentUrl':'http://a','name':'b'}]}",
                "**T**\n\ncard\n\n[b](http://a)");
}

static void test_a_video_keeps_its_address(void **state)
{
    assert_text("{'blocks':[{'type':'video','title':{'text':'T'},'video_url':'http://a'}]}",
                "**T**\n[video](http://a)");
}

static void test_the_tags_of_discord_and_teams_are_converted(void **state)
{
    assert_text("{'content':'<t:1700000000:R> <t:0> `<t:0>` <t:x> <t:1 <:ok:12> <a:go:3> <:a:>'}",
                "2023-11-14 22:13:20 UTC 1970-01-01 00:00:00 UTC `<t:0>` <t:x> <t:1 :ok: :go: "
                "<:a:>");
    assert_text("{'themeColor':'','text':'<a id=1 href=\\'http://a?b&amp;c\\'>d</a> </a> <a b> "
                "<A href=http://e>http://e</A> <a href=http://f>g'}",
                "[d](http://a?b&c) </a> <a b> http://e [g](http://f)");
}

static void test_a_text_is_markdown_only_if_it_shows_that(void **state)
{
    assert_mrkdwn("# of jobs: 3\\n+ a\\n- b", "\\# of jobs: 3\n\\+ a\n\\- b");
    assert_mrkdwn("# A\\n[b](http://c)", "# A\n[b](http://c)");
    assert_mrkdwn("- a\\n- b", "- a\n- b");
    assert_mrkdwn("status=down url=http://a/b", "status=down url=http://a/b");
    assert_mrkdwn("&gt;&gt;&gt; a\\n*b*", "> a\n> **b**");
}

static void test_no_text_stands_twice(void **state)
{
#define SAID(elements)                                                                            \
    "'blocks':[{'type':'rich_text','elements':[{'type':'rich_text_section','elements':[" elements \
    "]}]}]"
    assert_text("{'text':'as <http://a>'," SAID("{'type':'text','text':'as '},{'type':'new'}") "}",
                "as http://a");
    assert_text("{'text':'a'," SAID("{'type':'text','text':'a b'},{'type':'new'}") "}", "a b");
    assert_text("{'attachments':[{'text':'a'," SAID("{'type':'text','text':'a'}") "}]}", "a");
    assert_text("{'text':'a','attachments':[{'pretext':'a','text':'b'},{'fallback':'a'}]}",
                "a\n\nb");
}

static void test_what_a_card_hides_is_left_out(void **state)
{
    assert_text(
        "{'type':'AdaptiveCard','body':[{'text':'a<!-- b -->'},{'text':'c','isVisible':false}]}",
        "a");
    assert_text("{'content':'a ||b|| c || d || `||e||`'}", "a (spoiler) c (spoiler) `||e||`");
    assert_text("{'content':'a || b'}", "a || b");
    assert_text("{'text':'a','attachments':[{'from_url':'http://b','fallback':'[no preview]'}]}",
                "a");
}

static void test_each_alert_has_one_line(void **state)
{
    assert_text("{'status':'firing','truncatedAlerts':2,'alerts':[{'labels':{'alertname':'A','job':"
                "'a\\nb'},'annotations':{'summary':'s\\nt','description':'d'},'generatorURL':"
                "'http://p'},{'status':'resolved','labels':{'alertname':'B'}}]}",
                "🔴 **[FIRING] A** s t — d `job=a b` · [source](http://p)\n"
                "🟢 **[RESOLVED] B**\n… and 2 more");
}

static void test_a_mirrored_message_names_its_author(void **state)
{
    assert_text("{'text':'a &lt; b','username':'ann'}", "**ann:** a < b");
    assert_text("{'text':'&gt; a','username':'ann'}", "**ann:**\n> a");
    assert_text("{'text':'a','username':'tool','channel':'#ops'}", "a");
    assert_text("{'type':'message','clusterId':'c','message':{'authorId':'ann','text':'*a*'}}",
                "**ann:** *a*");
    assert_text("{'type':'message','clusterId':'c','message':{'authorId':'ann','kind':'DELETE'}}",
                "**ann:** _deleted a message_");
    struct hook_post post = convert("{'text':'a','clusterId':'" CLUSTER "'}", TEXT_BYTES_MAX);
    assert_string_equal(post.cluster_id, CLUSTER);
    buf_finish(&post.text);
}

static void test_other_json_stays_in_its_code_block(void **state)
{
    assert_text("{'a\\n```':[1.0,'\\n```\\n\\u00e9',{}],'attachments':[]}",
                "```json\n{\n  \"a\\n```\": [\n    1.0,\n    \"\\n```\\né\",\n    {}\n  ],\n"
                "  \"attachments\": []\n}\n```");
    assert_text("{'text':['a']}", "```json\n{\n  \"text\": [\n    \"a\"\n  ]\n}\n```");
    struct hook_post post = convert("['éééééééééééééééééééééééééééééééééééééééé']", 55);
    assert_string_equal(buf_text(&post.text),
                        "```json\n[\n  \"éé\n```\n… (cut: the text was too long)");
    buf_finish(&post.text);
}

static void test_deep_nesting_stays_within_the_limit(void **state)
{
    for (size_t depth = 2040; depth < 200000; depth *= 4) {
        struct buf body = {0};
        memset(buf_extend(&body, depth), '[', depth);
        memset(buf_extend(&body, depth), ']', depth);
        struct hook_post post = convert(buf_text(&body), TEXT_BYTES_MAX);
        assert_in_range(post.text.size, TEXT_BYTES_MAX, TEXT_BYTES_MAX + 1);
        buf_finish(&post.text);
        buf_finish(&body);
    }
}

/* In quadratic time, any one of these would take longer than the test may. */
static void test_the_time_grows_with_the_length_only(void **state)
{
    static const char *const parts[] = {"<*a>", "_a ",        "1.", "@a",
                                        "www.", "http://a/(", "- ", ":a"};
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        struct buf body = {0};
        buf_append_text(&body, "{'text':'");
        while (body.size < 500000) {
            buf_append_text(&body, parts[i]);
        }
        buf_append_text(&body, "'}");
        struct hook_post post = convert(buf_text(&body), TEXT_BYTES_MAX);
        assert_true(bytes_is_utf8(buf_bytes(&post.text)));
        buf_finish(&post.text);
        buf_finish(&body);
    }
}

static void test_a_long_text_keeps_one_character_too_many(void **state)
{
    struct hook_post post = convert("ééééé", 4);
    assert_string_equal(buf_text(&post.text), "ééé");
    buf_finish(&post.text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_code_cannot_end_its_own_marks),
        cmocka_unit_test(test_plain_text_is_never_decoded),
        cmocka_unit_test(test_a_byte_order_mark_is_dropped),
        cmocka_unit_test(test_the_form_field_payload_holds_json),
        cmocka_unit_test(test_json_is_read_as_a_script_has_meant_it),
        cmocka_unit_test(test_a_post_for_a_person_is_refused),
        cmocka_unit_test(test_a_part_of_a_word_lets_no_quotation_mention_everyone),
        cmocka_unit_test(test_a_refusal_names_its_cause),
        cmocka_unit_test(test_scalars_stand_in_for_strings),
        cmocka_unit_test(test_emphasis_is_doubled_outside_code),
        cmocka_unit_test(test_links_and_escapes_become_markup),
        cmocka_unit_test(test_attachments_become_cards),
        cmocka_unit_test(test_blocks_replace_their_fallback),
        cmocka_unit_test(test_lists_and_objects_keep_their_values),
        cmocka_unit_test(test_each_format_of_a_mixed_post_is_read),
        cmocka_unit_test(test_a_video_keeps_its_address),
        cmocka_unit_test(test_the_tags_of_discord_and_teams_are_converted),
        cmocka_unit_test(test_a_text_is_markdown_only_if_it_shows_that),
        cmocka_unit_test(test_no_text_stands_twice),
        cmocka_unit_test(test_what_a_card_hides_is_left_out),
        cmocka_unit_test(test_each_alert_has_one_line),
        cmocka_unit_test(test_a_mirrored_message_names_its_author),
        cmocka_unit_test(test_other_json_stays_in_its_code_block),
        cmocka_unit_test(test_deep_nesting_stays_within_the_limit),
        cmocka_unit_test(test_the_time_grows_with_the_length_only),
        cmocka_unit_test(test_a_long_text_keeps_one_character_too_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
