/* Text on its way to a Slack program and back: slack/message_json.h and blocks/content.h. */
#include "base/random.h"
#include "base/unconst.h"
#include "blocks/content.h"
#include "slack/message_json.h"
#include "slack/objects.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define J "\u2060"
#define ANN "UMFXG4"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static char *user_ids[] = {(char[]){"ann"}};
static char *group_ids[] = {(char[]){"ops"}};
static Raftogram__V1__Mentioned nobody = RAFTOGRAM__V1__MENTIONED__INIT;
static Raftogram__V1__Mentioned everybody = {.n_user_ids = 1,
                                             .user_ids = user_ids,
                                             .n_group_ids = 1,
                                             .group_ids = group_ids,
                                             .is_everyone = true};

static void to_slack(const char *text, Raftogram__V1__Mentioned *mentioned, struct buf *out)
{
    Raftogram__V1__StoredMessage message = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    json_t *channels = json_pack("{ss}", "dev", "#CMRSXM|dev");
    message.payload = (ProtobufCBinaryData){strlen(text), unconst(text)};
    message.decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    message.mentioned = mentioned;
    buf_reset(out);
    slack_append_text(&message, channels, out);
    assert_false(buf_failed(out));
    json_decref(channels);
}

static void from_slack(const char *text, struct slack_content *out)
{
    json_t *arguments = json_pack("{ss}", "text", text);
    slack_content_finish(out);
    assert_null(slack_content_read(out, arguments));
    json_decref(arguments);
}

static void assert_ways(const char *const (*pairs)[2], size_t count, bool goes_there,
                        bool comes_back)
{
    struct buf slack = {0};
    struct slack_content content = {0};
    for (size_t i = 0; i < count; i++) {
        const char *theirs = pairs[i][1] != NULL ? pairs[i][1] : pairs[i][0];
        if (goes_there) {
            to_slack(pairs[i][0], &everybody, &slack);
            assert_string_equal(buf_text(&slack), theirs);
        }
        if (comes_back) {
            from_slack(theirs, &content);
            assert_string_equal(buf_text(&content.text), pairs[i][0]);
        }
    }
    buf_finish(&slack);
    slack_content_finish(&content);
}

static void test_each_piece_goes_there_and_back(void **state)
{
    static const char *const pairs[][2] = {
        {"**bold** _italic_ ~~struck~~", "*bold* _italic_ ~struck~"},
        {"**a _b_ c**", "*a _b_ c*"},
        {"un**believ**able", "un" J "*believ*" J "able"},
        {"a < b && c > d &amp;", "a &lt; b &amp;&amp; c &gt; d &amp;amp;"},
        {"@ann, @ops: @channel @here @everyone",
         "<@" ANN ">, <!subteam^SN5YHG|@ops>: <!channel> <!here> <!everyone>"},
        {"@bob and ann@example.org", NULL},
        {"see #dev, not #other or #12", "see <#CMRSXM|dev>, not #other or #12"},
        {"[the docs](https://a.example/?x=1&y=2)", "<https://a.example/?x=1&amp;y=2|the docs>"},
        {"at https://a.example/a_b_c.", "at <https://a.example/a_b_c>."},
        {"www.example.org", NULL},
        {"`a <b> *c* @ann`", "`a &lt;b&gt; *c* @ann`"},
        {"run ```ls -l``` now", NULL},
        {"before\n```sh\na && **b**\n\n@ann\n```\nafter",
         "before\n```sh\na &amp;&amp; **b**\n\n@ann\n```\nafter"},
        {"> **quoted** @ann\n> > deeper\n\nreply", "&gt; *quoted* @ann\n&gt; &gt; deeper\n\nreply"},
        {"## Plan\n- a\n  - b\n* c\n1. d\n2) e", NULL},
        {"| a | b |\n| --- | --- |\n| 1 | 2 |", NULL},
        {":tada: 10:30:00", NULL},
        {"rm *.o *.a; 2 * 3 * 4; snake_case_name __init__ ~/bin C:\\dir", NULL},
        {"select count(*), sum(*) from t", NULL},
        {"a.**b.** (**c**)", "a." J "*b.* (*c*)"},
        {"\\*plain\\*", J "*" J "plain" J "*" J},
        {"~5~", J "~" J "5" J "~" J},
        {"\\`plain\\`", J "`plain" J "`"},
        {"\\@channel \\#dev \\:tada:", J "@channel " J "#dev " J ":tada:"},
        {"\\- a\n\\> b\n1\\. c", J "- a\n" J "&gt; b\n1" J ". c"},
    };
    assert_ways(pairs, COUNT(pairs), true, true);
}

static void test_other_spellings_keep_their_meaning(void **state)
{
    static const char *const ours[][2] = {
        {"*a* ***b***", "_a_ *_b_*"},
        {"grep \".*foo.*\" [a-z]*[0-9]*", NULL},
        {"\"*\" or \"*\"", NULL},
        {"@Ann @all", "<@" ANN "> <!channel>"},
        {"``a`b``", "```a`b```"},
        {"~~~\ncode\n~~~", "```\ncode\n```"},
        {"[**a** <b>](<https://a.example/|>)", "<https://a.example/%7C|a &lt;b&gt;>"},
        {">>> deep", "&gt; &gt;&gt; deep"},
        {"a\r\nb \xff", "a\nb \uFFFD"},
    };
    static const char *const theirs[][2] = {
        {"@ann @ann @ann", "<@" ANN "|Ann> <@ann> <@BMFXG4>"},
        {"#dev #secret", "<#CMRSXM> <#GOB3A|secret>"},
        {"@U0123ABC", "<@U0123ABC>"},
        {"a@example.org", "<mailto:a@example.org|a@example.org>"},
        {"> a\n> b", "&gt;&gt;&gt; a\nb"},
        {"👋🏽", ":wave::skin-tone-4:"},
    };
    assert_ways(ours, COUNT(ours), true, false);
    assert_ways(theirs, COUNT(theirs), false, true);
}

static void test_a_text_beyond_the_reader_is_escaped_and_whole(void **state)
{
    struct buf text = {0};
    struct buf slack = {0};
    while (text.size < 100000) {
        buf_append_text(&text, "words, ");
    }
    const size_t size = text.size;
    buf_append_text(&text, "<!channel>");
    to_slack(buf_text(&text), &everybody, &slack);
    assert_string_equal(buf_text(&slack) + size, "&lt;!channel&gt;");
    buf_finish(&text);
    buf_finish(&slack);
}

/* ---- properties ---- */

static const char *pick(struct random *random, const char *const *list, size_t count)
{
    return list[random_below(random, count)];
}

/* Lines of pieces, in the spelling that either side writes itself. */
static void make_text(struct random *random, bool is_slack, struct buf *out)
{
    static const char *const starts[][2] = {
        {"", ""}, {"", ""}, {"- ", "- "}, {"3. ", "3. "}, {"# ", "# "}};
    static const char *const pieces[][2] = {
        {"word", "word"},
        {"größe", "größe"},
        {"日本語", "日本語"},
        {"a_b", "a_b"},
        {"1<2", "1&lt;2"},
        {"R&D", "R&amp;D"},
        {"&lt;", "&amp;lt;"},
        {"(x)", "(x)"},
        {":tada:", ":tada:"},
        {"👍🏽", ":+1::skin-tone-4:"},
        {"@ann", "<@" ANN ">"},
        {"@here", "<!here>"},
        {"@bob", "@bob"},
        {"#dev", "<#CMRSXM|dev>"},
        {"<!channel>", "&lt;!channel&gt;"},
        {"<@" ANN ">", "&lt;@" ANN "&gt;"},
        {"`*x* <y>`", "`*x* &lt;y&gt;`"},
        {"at https://a.example/b", "at <https://a.example/b>"},
        {"[a b](https://a.example/?c&d)", "<https://a.example/?c&amp;d|a b>"}};
    static const char *const marks[][2] = {
        {"", ""}, {"", ""}, {"**", "*"}, {"_", "_"}, {"~~", "~"}};
    static const char *const gaps[] = {" ", " ", ", ", ". ", "  "};
    buf_reset(out);
    for (uint64_t lines = 1 + random_below(random, 3); lines > 0; lines--) {
        buf_append_text(out, starts[random_below(random, COUNT(starts))][is_slack]);
        for (uint64_t count = 1 + random_below(random, 6); count > 0; count--) {
            const char *mark = marks[random_below(random, COUNT(marks))][is_slack];
            const char *piece = pieces[random_below(random, COUNT(pieces))][is_slack];
            buf_printf(out, "%s%s%s%s%s", mark, piece, mark[0] != '\0' ? " x" : "", mark,
                       count > 1 ? pick(random, gaps, COUNT(gaps)) : "");
        }
        buf_append_text(out, lines == 1 ? "" : random_below(random, 2) == 0 ? "\n" : "\n\n");
    }
}

static void test_made_up_texts_return_unchanged_in_both_directions(void **state)
{
    struct random random;
    struct buf text = {0};
    struct buf slack = {0};
    struct slack_content content = {0};
    random_seed(&random, 41);
    for (int i = 0; i < 3000; i++) {
        make_text(&random, false, &text);
        to_slack(buf_text(&text), &everybody, &slack);
        from_slack(buf_text(&slack), &content);
        assert_string_equal(buf_text(&content.text), buf_text(&text));

        make_text(&random, true, &text);
        from_slack(buf_text(&text), &content);
        to_slack(buf_text(&content.text), &content.mentioned, &slack);
        assert_string_equal(buf_text(&slack), buf_text(&text));
    }
    buf_finish(&text);
    buf_finish(&slack);
    slack_content_finish(&content);
}

static void test_an_echo_mentions_nobody_whom_the_original_did_not(void **state)
{
    static const char *const pieces[] = {"<!channel>", "<!here>",
                                         "<@UMFXG4>",  "<!subteam^SN5YHG>",
                                         "@channel",   "@ann",
                                         "<",          ">",
                                         "|",          "&lt;",
                                         "&",          "`",
                                         "```",        "\n",
                                         " ",          "*",
                                         "_",          "\\",
                                         "[",          "](https://a.example/",
                                         ")",          "https://a.example/",
                                         "\u2060",     "!channel",
                                         "@UMFXG4",    "#dev",
                                         "&gt;"};
    struct random random;
    struct buf text = {0};
    struct buf slack = {0};
    struct slack_content content = {0};
    random_seed(&random, 66);
    for (int i = 0; i < 10000; i++) {
        buf_reset(&text);
        for (uint64_t count = 1 + random_below(&random, 10); count > 0; count--) {
            buf_append_text(&text, pick(&random, pieces, COUNT(pieces)));
        }
        buf_append_text(&text, "x");
        to_slack(buf_text(&text), &nobody, &slack);
        from_slack(buf_text(&slack), &content);
        if (content.mentioned.is_everyone || content.mentioned.n_user_ids > 0) {
            fail_msg("%s became %s", buf_text(&text), buf_text(&slack));
        }
    }
    buf_finish(&text);
    buf_finish(&slack);
    slack_content_finish(&content);
}

static void test_here_does_not_become_channel(void **state)
{
    Raftogram__V1__Mentioned here = {.is_everyone = true, .is_here = true};
    struct buf slack = {0};
    struct slack_content content = {0};
    to_slack("@here, not @channel", &here, &slack);
    assert_string_equal(buf_text(&slack), "<!here>, not @channel");
    from_slack(buf_text(&slack), &content);
    assert_true(content.mentioned.is_everyone && content.mentioned.is_here);
    from_slack("<!here> <!channel>", &content);
    assert_true(content.mentioned.is_everyone && !content.mentioned.is_here);
    buf_finish(&slack);
    slack_content_finish(&content);
}

static void test_reactions_have_slacks_names(void **state)
{
    static const char *const cases[][2] = {{"👍", "+1"},
                                           {"👍🏽", "+1::skin-tone-4"},
                                           {"❤️", "heart"},
                                           {"❤", "heart"},
                                           {"👍\uFE0F", "+1"},
                                           {"🤔", "thinking_face"},
                                           {":party_parrot:", "party_parrot"},
                                           {"ok?", "ok?"}};
    for (size_t i = 0; i < COUNT(cases); i++) {
        json_t *name = slack_reaction_json(bytes_of_text(cases[i][0]));
        assert_string_equal(json_string_value(name), cases[i][1]);
        json_decref(name);
    }
}

static void test_emoji_become_their_codes(void **state)
{
    static const char *const there[][2] = {
        {"🎉 ❤️ ✅✅", ":tada: :heart: :white_check_mark::white_check_mark:"},
        {"🇨🇭🇨🇭 1️⃣ 👨‍👩‍👦", ":flag-ch::flag-ch: :one: :man-woman-boy:"},
        {"**🎉**", "*:tada:*"}};
    static const char *const both[][2] = {{"thanks🎉🎉", "thanks:tada::tada:"},
                                          {"🎉done", ":tada:done"},
                                          {"great🎉thanks", "great:tada:thanks"},
                                          {"a👍b😂😂c", "a:+1:b:joy::joy:c"},
                                          {"faces::joy::new"},
                                          {"好🎉好", "好:tada:好"},
                                          {"👍🏽", ":+1::skin-tone-4:"},
                                          {"`🎉` ™ →"},
                                          {"std::thread::id a:key:b main.c:100: x"}};
    assert_ways(there, COUNT(there), true, false);
    assert_ways(both, COUNT(both), true, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_piece_goes_there_and_back),
        cmocka_unit_test(test_other_spellings_keep_their_meaning),
        cmocka_unit_test(test_a_text_beyond_the_reader_is_escaped_and_whole),
        cmocka_unit_test(test_made_up_texts_return_unchanged_in_both_directions),
        cmocka_unit_test(test_an_echo_mentions_nobody_whom_the_original_did_not),
        cmocka_unit_test(test_here_does_not_become_channel),
        cmocka_unit_test(test_reactions_have_slacks_names),
        cmocka_unit_test(test_emoji_become_their_codes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
