/* blocks/blocks.h. In the JSON, an apostrophe stands for a quotation mark. */
#include "base/errors.h"
#include "blocks/blocks.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define OPTIONS "'options':[{'value':'a'},{'value':'b'}]"

static json_t *parse(const char *before, const char *middle, const char *after)
{
    struct buf text = {0};
    json_t *tree = NULL;
    buf_printf(&text, "%s%s%s", before, middle, after);
    for (size_t i = 0; i < text.size; i++) {
        text.data[i] = text.data[i] == '\'' ? '"' : text.data[i];
    }
    assert_int_equal(blocks_parse(buf_bytes(&text), &tree), 0);
    buf_finish(&text);
    return tree;
}

static void test_each_input_accepts_only_its_values(void **state)
{
    /* The element, the value (NULL: none is given), and its state (NULL: it is refused). */
    static const char *const cases[][3] = {
        {"'static_select'," OPTIONS, "'b'", "'selected_option':{'value':'b'}"},
        {"'static_select','option_groups':[{" OPTIONS "}]", "'a'",
         "'selected_option':{'value':'a'}"},
        {"'radio_buttons'," OPTIONS, "'c'"},
        {"'radio_buttons'," OPTIONS, "['a','b']"},
        {"'checkboxes'," OPTIONS, "['b','a']", "'selected_options':[{'value':'b'},{'value':'a'}]"},
        {"'checkboxes'," OPTIONS, "['a','a']"},
        {"'checkboxes'," OPTIONS, "[]"},
        {"'multi_static_select','max_selected_items':1," OPTIONS, "['a','b']"},
        {"'users_select'", "'ann'", "'selected_user':'UMFXG4'"},
        {"'users_select','initial_user':'ann'", NULL, "'selected_user':'UMFXG4'"},
        {"'conversations_select','initial_conversation':'DMRSXM'", "'dev'",
         "'selected_conversation':'DMRSXM'"},
        {"'multi_channels_select'", "['dev']", "'selected_channels':['CMRSXM']"},
        {"'datepicker'", "'2028-02-29'", "'selected_date':'2028-02-29'"},
        {"'datepicker'", "'2100-02-29'"},
        {"'timepicker','initial_time':'23:59'", NULL, "'selected_time':'23:59'"},
        {"'timepicker'", "'24:00'"},
        {"'datetimepicker','initial_date_time':1700000000", NULL,
         "'selected_date_time':1700000000"},
        {"'plain_text_input','max_length':2", "'éé'", "'value':'éé'"},
        {"'plain_text_input','max_length':2", "'abc'"},
        {"'plain_text_input','min_length':2", "'a'"},
        {"'plain_text_input','initial_value':'a'", "''"},
        {"'plain_text_input'", "'a\\u0000'"},
        {"'plain_text_input'", "1"},
        {"'number_input','is_decimal_allowed':true,'min_value':'-2'", "'-1.5'", "'value':'-1.5'"},
        {"'number_input'", "'1.5'"},
        {"'number_input'", "'0x10'"},
        {"'number_input','max_value':'0'", "'1'"},
        {"'email_text_input'", "'a@example.com'", "'value':'a@example.com'"},
        {"'email_text_input'", "'a@'"},
        {"'url_text_input'", "'https://example.com'", "'value':'https://example.com'"},
        {"'url_text_input'", "'javascript:x'"},
        {"'external_select'", NULL, "'selected_option':null"},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        json_t *root =
            parse("{'blocks':[{'type':'input','block_id':'b','element':{'action_id':'a','type':",
                  cases[i][0], "}}]}");
        json_t *given =
            cases[i][1] != NULL ? parse("{'gone':{},'b':{'a':", cases[i][1], "}}") : NULL;
        json_t *values = NULL;
        struct blocks_error error = {0};
        assert_int_equal(blocks_check_values(root, given, NULL, true, &values, &error),
                         cases[i][2] != NULL ? 0 : ERR_INVALID);
        if (cases[i][2] == NULL) { /* before a submission, it counts as empty */
            assert_string_equal(error.block_id, "b");
            assert_int_equal(blocks_check_values(root, given, NULL, false, &values, &error), 0);
            const json_t *value = json_object_get(json_object_get(values, "b"), "a");
            assert_int_equal(json_string_length(value) + json_array_size(value), 0);
        } else {
            json_t *expected = parse("{'values':{'b':{'a':{", cases[i][2], "}}}}");
            json_t *actual = blocks_state_json(root, values);
            assert_int_equal(
                json_object_del(
                    json_object_get(json_object_get(json_object_get(actual, "values"), "b"), "a"),
                    "type"),
                0);
            assert_true(json_equal(actual, expected));
            json_decref(actual);
            json_decref(expected);
        }
        json_decref(values);
        json_decref(given);
        json_decref(root);
    }
}

static void test_ids_must_tell_elements_apart(void **state)
{
    static const struct {
        const char *elements;
        int rc;
    } cases[] = {
        {"{'type':'button','value':'v'},{'type':'button','value':'v'},{'type':'future'},1", 0},
        {"{'type':'button','action_id':'a'},{'type':'overflow','action_id':'a'}", ERR_INVALID},
        {"{'type':'button','action_id':1}", ERR_INVALID},
    };
    for (size_t i = 0; i < COUNT(cases); i++) {
        json_t *root =
            parse("{'blocks':[{'type':'actions','elements':[", cases[i].elements, "]}]}");
        struct blocks_error error;
        assert_int_equal(blocks_normalize(root, &error), cases[i].rc);
        json_decref(root);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_input_accepts_only_its_values),
        cmocka_unit_test(test_ids_must_tell_elements_apart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
