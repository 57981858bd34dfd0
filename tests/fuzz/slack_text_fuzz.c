/* Any bytes as the text of one of our messages, and as a Slack program's text or blocks.
 *
 * - An echo of a text that mentions nobody mentions nobody.
 * - Words, references, links and emphasis between spaces return unchanged, in both directions.
 * - Buttons are valid for SendMessage. */
#include "base/check.h"
#include "base/unconst.h"
#include "base/utf8.h"
#include "blocks/content.h"
#include "slack/message_json.h"
#include "slack/objects.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void to_slack(struct bytes text, Raftogram__V1__Mentioned *mentioned, struct buf *out)
{
    Raftogram__V1__StoredMessage message = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    message.payload = (ProtobufCBinaryData){text.size, unconst(text.data)};
    message.decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    message.mentioned = mentioned;
    slack_append_text(&message, NULL, out);
    CHECK(!buf_failed(out));
    CHECK(bytes_is_utf8(buf_bytes(out)));
}

static void from_slack(const char *name, struct bytes text, struct slack_content *out)
{
    json_t *arguments = json_pack("{so}", name, slack_string_json(text));
    const char *error = slack_content_read(out, arguments);
    CHECK(error == NULL || strcmp(error, "internal_error") != 0);
    CHECK(bytes_is_utf8(buf_bytes(&out->text)));
    json_decref(arguments);
}

static void check_echo(struct bytes text)
{
    Raftogram__V1__Mentioned nobody = RAFTOGRAM__V1__MENTIONED__INIT;
    struct buf slack = {0};
    struct slack_content echo = {0};
    to_slack(text, &nobody, &slack);
    from_slack("text", buf_bytes(&slack), &echo);
    CHECK(!echo.mentioned.is_everyone);
    CHECK(echo.mentioned.n_user_ids == 0);
    slack_content_finish(&echo);
    buf_finish(&slack);
}

/* Each byte chooses a piece, its emphasis, and whether a line begins. */
static void check_round_trip(const uint8_t *data, size_t size)
{
    static const char *const pieces[][2] = {
        {"word", "word"},
        {"größe", "größe"},
        {"a_b", "a_b"},
        {"1<2", "1&lt;2"},
        {"&amp;", "&amp;amp;"},
        {":tada:", ":tada:"},
        {"@ann", "<@UMFXG4>"},
        {"@channel", "<!channel>"},
        {"@bob", "@bob"},
        {"<!here>", "&lt;!here&gt;"},
        {"`*x* <y>`", "`*x* &lt;y&gt;`"},
        {"(x)", "(x)"},
        {"👍🏽", ":+1::skin-tone-4:"},
        {"<@UMFXG4>", "&lt;@UMFXG4&gt;"},
        {"https://a.example/b", "<https://a.example/b>"},
        {"[a b](https://a.example/?c&d)", "<https://a.example/?c&amp;d|a b>"}};
    static const char *const marks[][2] = {{"", ""}, {"**", "*"}, {"_", "_"}, {"~~", "~"}};
    static const char *const gaps[] = {" ", ", ", "\n", "\n- "};
    struct buf texts[2] = {{0}};
    for (size_t side = 0; side < 2; side++) {
        buf_append_text(&texts[side], "x");
        for (size_t i = 0; i < size && i < 64; i++) {
            const char *mark = marks[data[i] >> 4 & 3][side];
            buf_printf(&texts[side], "%s%sa %s z%s", gaps[data[i] >> 6], mark,
                       pieces[data[i] & 15][side], mark);
        }
    }
    struct slack_content content = {0};
    struct buf slack = {0};
    from_slack("text", buf_bytes(&texts[1]), &content);
    CHECK(bytes_equal(buf_bytes(&content.text), buf_bytes(&texts[0])));
    to_slack(buf_bytes(&content.text), &content.mentioned, &slack);
    CHECK(bytes_equal(buf_bytes(&slack), buf_bytes(&texts[1])));
    slack_content_finish(&content);
    buf_finish(&slack);
    buf_finish(&texts[0]);
    buf_finish(&texts[1]);
}

static void check_content(const char *name, struct bytes text)
{
    struct slack_content content = {0};
    from_slack(name, text, &content);
    for (size_t i = 0; i < content.button_count; i++) {
        const Raftogram__V1__Button *button = &content.buttons[i];
        CHECK(button->action_id[0] != '\0' && button->label[0] != '\0');
        CHECK(utf8_count(bytes_of_text(button->value)) <= 2000);
        for (size_t k = 0; k < i; k++) {
            CHECK(strcmp(content.buttons[k].action_id, button->action_id) != 0);
        }
    }
    json_t *blocks = json_array();
    CHECK(slack_append_button_blocks(blocks, content.button_list, content.button_count));
    json_decref(blocks);
    slack_content_finish(&content);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"text", "markdown_text", "blocks", "attachments"};
    const struct bytes text = {data, size};
    check_echo(text);
    check_round_trip(data, size);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        check_content(names[i], text);
    }
    return 0;
}
