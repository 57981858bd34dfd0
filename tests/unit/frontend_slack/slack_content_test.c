/* Blocks, buttons and mentions in blocks/content.h. In the JSON, an apostrophe stands for a
 * quotation mark. */
#include "blocks/content.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define PLAIN(text) "{'type':'plain_text','text':'" text "'}"
#define BUTTON(label, more) "{'type':'button','text':" PLAIN(label) more "}"
#define ACTIONS(more, elements) "{'type':'actions'" more ",'elements':[" elements "]}"

static struct slack_content content;

static json_t *parse(const char *text)
{
    struct buf json = {0};
    json_t *value = NULL;
    for (; *text != '\0'; text++) {
        buf_append_byte(&json, (uint8_t)(*text == '\'' ? '"' : *text));
    }
    assert_int_equal(json_parse(buf_bytes(&json), &value, NULL), 0);
    buf_finish(&json);
    return value;
}

static const char *read_content(const char *text)
{
    json_t *arguments = parse(text);
    slack_content_finish(&content);
    const char *error = slack_content_read(&content, arguments);
    json_decref(arguments);
    return error != NULL ? error : "";
}

static void assert_json(json_t *value, const char *expected)
{
    json_t *wanted = parse(expected);
    if (!json_equal(value, wanted)) {
        fail_msg("%s", json_dumps(value, JSON_ENCODE_ANY));
    }
    json_decref(wanted);
    json_decref(value);
}

static json_t *press(size_t index)
{
    const Raftogram__V1__Interaction interaction = {.action_id = content.buttons[index].action_id,
                                                    .value = content.buttons[index].value};
    return slack_action_json(&interaction, content.button_list, content.button_count);
}

static void test_a_simple_button_is_stored_as_it_is(void **state)
{
    assert_string_equal(
        read_content(
            "{'text':'fallback','blocks':[{'type':'section','text':{'type':'mrkdwn','text':'*"
            "Deploy?*'},"
            "'accessory':" BUTTON("Go :tada:",
                                  ",'action_id':'go','value':' v\\r\\n','style':'primary'") "}]}"),
        "");
    assert_string_equal(buf_text(&content.text), "**Deploy?**");
    assert_int_equal(content.button_count, 1);
    assert_string_equal(content.buttons[0].action_id, "go");
    assert_string_equal(content.buttons[0].label, "Go 🎉");
    assert_string_equal(content.buttons[0].value, " v\r\n");
    assert_int_equal(content.buttons[0].style, RAFTOGRAM__V1__BUTTON__STYLE__PRIMARY);
    assert_null(content.warnings);
}

static void test_block_ids_and_repeated_action_ids_come_back(void **state)
{
    static const char blocks[] = "[" ACTIONS(
        ",'block_id':'row1'",
        "{'type':'button','action_id':'"
        "ok','value':'1','text':{'type':"
        "'plain_text','text':'A','emoji'"
        ":true}}") "," ACTIONS(",'block_id':'row2'",
                               "{'type':'button','action_id':'ok','style':'danger','text':{'type':'"
                               "plain_text','text':'B',"
                               "'emoji':true}}") "," ACTIONS(",'block_id':'buttons'",
                                                             "{'type':'button','action_id':'odd','"
                                                             "value':'slack:[]','text'"
                                                             ":{'type':'plain_text','text':'C','"
                                                             "emoji':true}}") "]";
    struct buf body = {0};
    buf_printf(&body, "{'blocks':%s}", blocks);
    assert_string_equal(read_content(buf_text(&body)), "");
    assert_string_equal(content.buttons[0].action_id, "ok");
    assert_string_equal(content.buttons[1].action_id, "button-2");
    assert_json(press(1), "{'type':'button','block_id':'row2','action_id':'ok','style':'danger','"
                          "text':{'type':'plain_text','text':'B','emoji':true}}");
    json_t *list = json_array();
    assert_true(slack_append_button_blocks(list, content.button_list, content.button_count));
    assert_json(list, blocks);
    buf_finish(&body);
}

static void test_what_is_left_out_is_named(void **state)
{
    assert_string_equal(
        read_content("{'text':'t','blocks':[" ACTIONS(
            "",
            "{'type':'static_select'},{'type':'static_select'}," BUTTON(
                "Docs",
                ",'url':'https://a.example/'") "," BUTTON("Sure",
                                                          ",'confirm':{}")) ",{'type':'input','"
                                                                            "element':{'type':'"
                                                                            "datepicker'}}],'"
                                                                            "attachments':[{'"
                                                                            "actions':[{'type':'"
                                                                            "button','name':'n','"
                                                                            "text':'Old'}]}]}"),
        "");
    assert_non_null(strstr(buf_text(&content.text), "[Docs](https://a.example/)"));
    assert_int_equal(content.button_count, 1);
    assert_json(json_incref(content.warnings),
                "['ignored_static_select','ignored_confirm','ignored_input','ignored_datepicker','"
                "ignored_attachment_actions']");

    struct buf body = {0};
    buf_printf(&body,
               "{'blocks':[{'type':'actions','block_id':'b','elements':[" BUTTON(
                   "Long", ",'value':'%02000d'"),
               0);
    for (int i = 0; i < SLACK_BUTTONS_MAX; i++) {
        buf_append_text(&body, "," BUTTON("More", ""));
    }
    buf_append_text(&body, "]}]}");
    assert_string_equal(read_content(buf_text(&body)), "");
    assert_int_equal(content.button_count, SLACK_BUTTONS_MAX);
    assert_int_equal(strlen(content.buttons[0].value), 2000);
    assert_json(json_incref(content.warnings), "['ignored_block_id','ignored_further_buttons']");
    buf_finish(&body);
}

static void test_errors_have_slacks_names(void **state)
{
    assert_string_equal(read_content("{}"), "no_text");
    assert_string_equal(read_content("{'text':' ','blocks':'[]','attachments':null}"), "no_text");
    assert_string_equal(read_content("{'blocks':'[{'}"), "invalid_blocks_format");
    assert_string_equal(read_content("{'blocks':{}}"), "invalid_blocks_format");
    assert_string_equal(read_content("{'blocks':[{}]}"), "invalid_blocks");
    assert_string_equal(read_content("{'blocks':[" ACTIONS("", BUTTON("", "")) "]}"),
                        "invalid_blocks");
    assert_string_equal(read_content("{'text':'t','attachments':[1]}"), "invalid_attachments");
}

static void test_only_references_mention(void **state)
{
    static const struct {
        const char *arguments;
        size_t count;
        bool is_everyone;
    } cases[] = {
        {"{'text':'<@UMFXG4> <@ann> <!subteam^SN5YHG> <!channel>'}", 2, true},
        {"{'text':'@ann @channel'}", 0, false},
        {"{'text':'@Ann, `@bob`','link_names':'1'}", 1, false},
        {"{'markdown_text':'**hi** <@UMFXG4> @bob @here'}", 1, false},
        {"{'blocks':[{'type':'header','text':" PLAIN("<@UMFXG4> <!here>") "}]}", 0, false},
        {"{'attachments':[{'is_share':true,'text':'<@UMFXG4> <!channel>'}]}", 0, false},
        {"{'blocks':[{'type':'rich_text','elements':[{'type':'rich_text_section','elements':["
         "{'type':'usergroup','usergroup_id':'SN5YHG'},{'type':'broadcast','range':'channel'}]}]}]"
         "}",
         1, true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        Raftogram__V1__SendMessageRequest request = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
        assert_string_equal(read_content(cases[i].arguments), "");
        slack_content_fill(&content, &request);
        assert_int_equal(request.mentioned->n_user_ids, cases[i].count);
        assert_int_equal(request.mentioned->is_everyone, cases[i].is_everyone);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_simple_button_is_stored_as_it_is),
        cmocka_unit_test(test_block_ids_and_repeated_action_ids_come_back),
        cmocka_unit_test(test_what_is_left_out_is_named),
        cmocka_unit_test(test_errors_have_slacks_names),
        cmocka_unit_test(test_only_references_mention),
    };
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    slack_content_finish(&content);
    return failures;
}
