/* Tests of the reader of Slack's exports. */
#include "../../../ctl/import/read/slack_address.h"
#include "fixture.h"

#define USERS "[{'id':'U1','name':'ann','team_id':'T1'},{'id':'U2','name':'bob','team_id':'T1'}]"
#define CHANNELS "[{'id':'C1','name':'ops','members':['U1','U2']}]"

static void read_day(const char *messages)
{
    fixture_put("users.json", USERS);
    fixture_put("channels.json", CHANNELS);
    fixture_put("ops/2024-01-01.json", messages);
    (void)fixture_read("slack", "", NULL);
}

static void test_people_keep_their_kind(void **state)
{
    fixture_put(
        "users.json",
        "[{'id':'U9','name':'ext','team_id':'T2'},"
        "{'id':'U1','name':'ann','team_id':'T1','profile':{'real_name':'Ann A','email':'a@b.c'}},"
        "{'id':'U2','name':'old','team_id':'T1','deleted':true},{'name':'no id'},"
        "{'id':'U3','name':'temp','team_id':'T1','is_restricted':true},"
        "{'id':'U4','name':'ci','is_bot':true,'profile':{'bot_id':'B4'}}]");
    fixture_put("channels.json", "[{'id':'C1','name':'ops','members':null}]");
    fixture_put(
        "ops/2024-01-01.json",
        "[{'ts':'1.0','bot_id':'B4','text':'a'},{'ts':'2.0','user':'U7','text':'b'},"
        "{'ts':'3.0','user':'U8','user_team':'T3','user_profile':{'name':'eve'},'text':'c'},"
        "{'ts':'4.0','bot_id':'B5','username':'pager','attachments':[{'title':'d'}]},"
        "{'ts':'5.0','bot_id':'B5','username':'cron','text':'e'}]");
    assert_string_equal(
        fixture_read("slack", "", NULL),
        "person ext () <> guest\nperson ann (Ann A) <a@b.c>\nperson old () <> left\n"
        "person temp () <> guest\nperson ci () <> bot\n"
        "person U7 () <> left unlisted\nperson eve () <> guest unlisted\n"
        "person pager (pager) <> bot unlisted\npublic ops:\n"
        "  1.000000 ci: a\n  2.000000 U7: b\n  3.000000 eve: c\n"
        "  4.000000 pager: **d**\n  5.000000 pager: **cron:** e\n"
        "skipped 1 people without an id of their own: users.json, record 4: no id\n");
}

static void test_only_people_of_this_workspace_are_members(void **state)
{
    fixture_put("users.json",
                "[{'id':'a','team_id':'T1','is_primary_owner':true,"
                "'enterprise_user':{'enterprise_id':'E1','teams':['T1']}},"
                "{'id':'b','team_id':'T2','enterprise_user':{'teams':['T2','T1']}},"
                "{'id':'c','team_id':'T1','enterprise_user':{'enterprise_id':'E1','teams':['T2']}},"
                "{'id':'d','team_id':'T1','enterprise_user':{'enterprise_id':'E1','teams':[]}},"
                "{'id':'e','team_id':'T3','enterprise_user':{'enterprise_id':'E2'}},"
                "{'id':'f','is_external':true},{'id':'g','is_invited_user':true},"
                "{'id':'h','is_forgotten':true},{'id':'i','suspended':true},"
                "{'id':'j','is_profile_only_user':true},"
                "{'id':'k','is_restricted':true,'profile':{'guest_expiration_ts':1600000000}}]");
    fixture_put("channels.json", "[]");
    (void)fixture_read("slack", "", NULL);
    assert_has("person a () <>\nperson b () <>\nperson c () <> guest\nperson d () <> guest\n"
               "person e () <> guest\nperson f () <> guest\nperson g () <> left\n"
               "person h () <> left\nperson i () <> left\nperson j () <> left\n"
               "person k () <> left guest\n");
}

static void test_each_list_has_its_kind_of_conversation(void **state)
{
    fixture_put("users.json", USERS);
    fixture_put("channels.json",
                "[{'id':'C1','name':'ops','is_archived':true,'members':['U2','U1','U2'],"
                "'topic':{'value':'ask <@U1> &amp; go'},'purpose':{'value':'*why*'}}]");
    fixture_put("groups.json", "[{'id':'G1','name':'hr','members':['U1']}]");
    fixture_put("dms.json",
                "[{'id':'D1','members':['U1','U2']},{'id':'D2','members':['U1','U1']}]");
    fixture_put("mpims.json", "[{'id':'G2','name':'mpdm-1','members':['U2','U1']}]");
    fixture_put("hr/2024-01-01.json", "[{'ts':'1.0','user':'U1','text':'a'}]");
    fixture_put("D1/2024-01-01.json", "[{'ts':'3.0','user':'U1','text':'c'}]");
    fixture_put("mpdm-1/2024-01-01.json", "[{'ts':'2.0','user':'U2','text':'b'}]");
    fixture_put("stray/2024-01-01.json", "[{'ts':'1.0','user':'U1','text':'secret'}]");
    (void)fixture_read("slack", "", NULL);
    assert_has("public ops: ann bob archived | ask @ann & go · **why**\n"
               "private hr: ann\n  1.000000 ann: a\n"
               "direct mpdm-1: ann bob\n  2.000000 bob: b\n  3.000000 ann: c\ndirect : ann\n"
               "skipped 1 folders that belong to no listed conversation: stray\n");
}

static void test_a_reply_follows_its_parent_from_any_file(void **state)
{
    fixture_put(
        "ops/2023-12-31.json",
        "[{'ts':'1700000099.000002','thread_ts':'999999999.000100','user':'U2','text':'late',"
        "'subtype':'thread_broadcast'}]");
    read_day(
        "[{'ts':999999999.0001,'thread_ts':'999999999.000100','user':'U1','text':'root',"
        "'pinned_to':['C1'],'edited':{}},{'ts':'999999999.000100','user':'U1','text':'again'}]");
    assert_has("  999999999.000100 ann: root pinned edited\n"
               "  1700000099.000002 ^999999999.000100 bob: late broadcast\n"
               "skipped 1 repeated records of a message: ops, message 999999999.000100\n");
}

static void test_only_references_to_people_of_the_export_are_mentions(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','text':'<@U2> <@U2|x> <@U7|zed> @ann <!channel> <#C1> "
             "<#C9|gone>'},"
             "{'ts':'2.0','user':'U1','text':'x','blocks':[{'type':'rich_text','elements':[{'type':"
             "'rich_text_section','elements':[{'type':'user','user_id':'U1'}]}]}]}]");
    assert_has(
        "ann: @U2-2 @U2-2 @zed @ann @channel #id0 #gone (bob)\n  2.000000 ann: @U1-2 (ann)\n");
}

static void test_emoji_are_converted_outside_code(void **state)
{
    read_day(
        "[{'ts':'1.0','user':'U1','text':':wave::skin-tone-6::+1: :ours: 1:100:2 `:x: "
        "<http://a.b|a.b>`"
        " <http://a/:x:/b?t=xoxe-1>','reactions':[{'name':'+1','users':['U1']},{'name':'thumbsup',"
        "'users':['U1']},{'name':'+1::skin-tone-2','users':['U2']},{'name':'ours','users':['U2'],"
        "'count':3}]}]");
    assert_has("ann: 👋🏿👍 :ours: 1:100:2 `:x: a.b` http://a/:x:/b {ann 👍} {bob 👍🏻} {bob "
               ":ours:}\n");
    assert_has("skipped 1 reactions whose people the export does not all list");
}

static void test_a_file_is_in_the_export_or_has_an_address_or_is_gone(void **state)
{
    fixture_put("__uploads/F1/a.txt", "a");
    fixture_put("__uploads/F2/b_c.txt", "b");
    read_day(
        "[{'ts':'1.0','user':'U1','files':[{'id':'F1','name':'a.txt'},{'id':'F2','name':'b:c.txt'},"
        "{'id':'F3','name':'d','url_private':'https://f/d'},{'id':'F4','mode':'tombstone'},"
        "{'id':'F5','mode':'hidden_by_limit'},{'name':'doc','is_external':true,'url_private':'"
        "https://g'},"
        "{'id':'..','name':'users.json'}]},"
        "{'ts':'2.0','subtype':'file_comment','comment':{'user':'U2'},'text':'ok','file':{'name':'"
        "d'}}]");
    assert_has("ann:  [a.txt here] [b:c.txt here] [d https://f/d] [F4 ] [F5 ] [doc "
               "[doc](https://g)] [users.json ]\n"
               "  2.000000 bob: ok\n");
}

static void test_the_files_of_a_shared_message_are_named_and_reported(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','attachments':[{'is_share':true,'text':'a',"
             "'files':[{'name':'b.pdf','url_private':'https://f/b'}]}]}]");
    assert_has("File of the shared message: `b.pdf`\nskipped 1 files of shared messages");
}

static void test_a_bad_record_spoils_only_itself(void **state)
{
    fixture_put("ops/2024-01-02.json", "[{'ts':'8.0','user':'U1','text':'kept'},{'ts':'9.0','us");
    fixture_put("ops/2024-01-03.json", "<html>");
    read_day("\xef\xbb\xbf[7,{'ts':'x','user':'U1','text':'a'},{'ts':'1.0','text':'a'},{'ts':oops},"
             "{'ts':'2.0','user':'U1','text':''},{'ts':'3.0','user':'U1','subtype':'channel_join'},"
             "{'ts':'4.0','user':'U1','text':'],\\\\\\' \\ud83d \\ud83d\\ude00 \xe9\nb'}]");
    assert_has("  4.000000 ann: ],\\\" \uFFFD 😀 \uFFFD\nb\n  8.000000 ann: kept\n"
               "skipped 1 records that are not JSON objects: ops/2024-01-01.json, record 1\n"
               "skipped 1 messages without a valid time: ops/2024-01-01.json, record 2\n"
               "skipped 1 messages without an author: ops/2024-01-01.json, record 3\n"
               "skipped 1 records that are not valid JSON: ops/2024-01-01.json, record 4\n"
               "skipped 1 messages without text or files: ops/2024-01-01.json, record 5\n"
               "skipped 1 join and leave notices: ops/2024-01-01.json, record 6\n"
               "altered 1 records with invalid characters, which became U+FFFD: "
               "ops/2024-01-01.json, record 7\n"
               "skipped 2 the rest of files that are cut off, damaged or unreadable: "
               "ops/2024-01-02.json, record 2: the file is cut off in record 2\n");
}

static void test_records_beyond_the_limits_are_skipped(void **state)
{
    const size_t depth = 5000;
    const size_t size = 17U << 20;
    struct buf day = {0};
    buf_append_text(&day, "[{'a':");
    memset(buf_extend(&day, depth), '[', depth);
    memset(buf_extend(&day, depth), ']', depth);
    buf_append_text(&day, "},{'text':'");
    memset(buf_extend(&day, size), ']', size);
    buf_append_text(&day, "'},{'ts':'1.0','user':'U1','text':'kept'}]");
    read_day(buf_text(&day));
    assert_has("ann: kept\nskipped 1 records that are not valid JSON");
    assert_has("skipped 1 records over 16 MiB");
    buf_finish(&day);
}

static void test_an_incomplete_export_is_rejected(void **state)
{
    fixture_put("channels.json", "[{'id':'C1'");
    (void)fixture_read("slack", "", NULL);
    assert_has("error: the export is incomplete: it has no users.json");
    fixture_put("users.json", USERS);
    (void)fixture_read("slack", "", NULL);
    assert_has("error: channels.json: the file is cut off in record 1");
}

static void test_slackdump_keeps_files_at_the_top_or_with_any_channel(void **state)
{
    fixture_put("ops/attachments/F1-a_b.json", "a");
    fixture_put("attachments/F2-b.txt", "b");
    fixture_put("other/attachments/F3-c.txt", "c");
    fixture_put("attachments/F44-d.txt", "d");
    fixture_put("elsewhere/F5-e.txt", "e");
    fixture_put("attachments/F6-f.txt", "");
    read_day("[{'ts':'1.0','user':'U1','files':[{'id':'F1','name':'a:b.json'},"
             "{'id':'F2','name':'b','size':7},{'id':'F3','name':'c'},"
             "{'id':'F4','name':'d','url_private':'attachments/F4-d'},{'id':'F5','name':'e'},"
             "{'id':'F6','name':'f','size':9,'url_private':'https://f/f'}]}]");
    assert_has("[a:b.json here] [b here] [c here] [d ] [e ] [f https://f/f]\n"
               "altered 1 files whose size is not that in their record");
    assert_lacks("skipped");
}

static void test_each_workspace_of_an_organization_is_read(void **state)
{
    fixture_put("org_users.json", "[{'id':'U1','name':'ann','team_id':'T1'}]");
    fixture_put("channels.json", "[{'id':'C0','name':'all','members':['U1']}]");
    fixture_put("all/2024-01-01.json", "[{'ts':'1.0','user':'U2','text':'a'}]");
    fixture_put("teams/one/users.json", "[{'id':'U1','name':'ann','team_id':'T1'}]");
    fixture_put("teams/one/channels.json", "[{'id':'C1','name':'general'}]");
    fixture_put("teams/one/general/2024-01-01.json", "[{'ts':'2.0','user':'U1','text':'b'}]");
    fixture_put("teams/Two B/users.json",
                "[{'id':'U2','name':'bob','team_id':'T2'},{'id':'U3','name':'cy','team_id':'T2'},"
                "{'id':'U9','name':'ext','team_id':'T9'}]");
    fixture_put("teams/Two B/channels.json",
                "[{'id':'C2','name':'general'},{'id':'C0','name':'all','members':['U2']}]");
    fixture_put("teams/Two B/groups.json", "[{'id':'G2','name':'hr','members':['U2']}]");
    fixture_put("teams/Two B/all/2024-01-02.json", "[{'ts':'5.0','user':'U2','text':'e'}]");
    fixture_put("teams/Two B/general/2024-01-01.json", "[{'ts':'3.0','user':'U2','text':'c'}]");
    fixture_put("teams/Two B/hr/2024-01-01.json", "[{'ts':'4.0','user':'U2','text':'d'}]");
    (void)fixture_read("slack", "", NULL);
    assert_has("person ann () <>\nperson bob () <>\nperson cy () <>\nperson ext () <> guest\n"
               "public all: ann bob\n  1.000000 bob: a\n  5.000000 bob: e\n"
               "public general:\n  3.000000 bob: c\nprivate hr: bob\n  4.000000 bob: d\n"
               "public general-one:\n  2.000000 ann: b\n"
               "altered 2 public channels of one workspace");
    assert_has("altered 1 channels whose name was taken");
    assert_lacks("skipped");
}

static void test_an_organization_needs_no_list_of_people_at_the_top(void **state)
{
    fixture_put("zip/dms.json", "[{'id':'D1','members':['U1','U2']}]");
    fixture_put("zip/D1/2024-01-01.json", "[{'ts':'1.0','user':'U2','text':'direct'}]");
    fixture_put("zip/teams/one/users.json", "[{'id':'U1','name':'ann'},{'id':'U2','name':'bob'}]");
    fixture_put("zip/teams/two/users.json", "[{'id':'U2','name':'bob','is_restricted':true}]");
    fixture_put("zip/teams/stray/2024-01-01.json", "[{'ts':'2.0','user':'U1','text':'b'}]");
    (void)fixture_read("slack", "", NULL);
    assert_has("person bob () <> guest\n");
    assert_has("bob: direct\n");
    assert_has("skipped 1 folders that belong to no listed conversation");
}

static void test_an_old_upload_and_its_comment_have_their_own_reactions(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','text':'a','file':{'name':'f','pinned_to':['C1'],"
             "'reactions':[{'name':'+1','users':['U2']}]}},"
             "{'ts':'2.0','text':'b','comment':{'user':'U2','reactions':[{'name':'tada','users':"
             "['U1']}]},'file':{'name':'f','reactions':[{'name':'+1','users':['U2']}]}}]");
    assert_has("ann: a {bob 👍} [f ] pinned\n  2.000000 bob: b {ann 🎉}\n");
}

static void test_permalinks_are_found_outside_code(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','text':'<https://a.slack.com/archives/C1/p2000003?thread_ts="
             "1.000000&amp;cid=C1>'},"
             "{'ts':'2.0','user':'U1','text':'see https://a.slack.com/archives/ops/p1000000.'},"
             "{'ts':'3.0','user':'U1','text':'`https://a.slack.com/archives/C1/p1000000` "
             "https://notslack.com/archives/C1/p1000000 https://a.slack.com/archives/C7'}]");
    assert_has(" ->ops/2.000003/1.000000@0+66\n");
    assert_has("p1000000. ->ops/1.000000/@4+41\n");
    assert_has("archives/C7 ->?//@");
}

static void test_links_from_the_address_bar_are_permalinks(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','text':'https://app.slack.com/client/T1/C1'},"
             "{'ts':'2.0','user':'U1','text':"
             "'https://app.slack.com/client/T1/C7/thread/C1-1.000000.'},"
             "{'ts':'3.0','user':'U1','text':'https://a.slack.com/messages/C1/p2000000'},"
             "{'ts':'4.0','user':'U1','text':'https://app.slack.com/client/T1/ops'},"
             "{'ts':'5.0','user':'U1','text':'https://app.slack.com/client/T1/C1/thread/C1-1'}]");
    assert_has("T1/C1 ->ops//@0+34\n");
    assert_has("C1-1.000000. ->ops/1.000000/@0+53\n");
    assert_has("p2000000 ->ops/2.000000/@0+40\n");
    assert_has("T1/ops\n");
    assert_has("thread/C1-1\n");
}

static void test_the_token_follows_a_redirect_only_within_its_domain(void **state)
{
    static const char files[] = "https://files.slack.com";
    static const struct {
        const char *origin;
        const char *target;
        enum slack_trust named;
        enum slack_trust redirected;
    } cases[] = {
        {files, "https://files-origin.slack.com", SLACK_WITH_TOKEN, SLACK_WITH_TOKEN},
        {files, "https://files-edge.slack.com", SLACK_FOREIGN, SLACK_WITH_TOKEN},
        {files, "https://slack-files.com", SLACK_FOREIGN, SLACK_WITHOUT_TOKEN},
        {files, "http://files-origin.slack.com", SLACK_FOREIGN, SLACK_FOREIGN},
        {files, "https://files-origin.slack.com:444", SLACK_FOREIGN, SLACK_FOREIGN},
        {files, "https://files-origin.slack.com.example", SLACK_FOREIGN, SLACK_FOREIGN},
        {files, "https://notslack.com", SLACK_FOREIGN, SLACK_FOREIGN},
        {files, "https://files.slack-gov.com", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://a.example", "https://b.example", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://files.a.example", "https://files-origin.a.example", SLACK_FOREIGN,
         SLACK_WITH_TOKEN},
        {"https://files.a.example:8443", "https://b.a.example:8443", SLACK_FOREIGN,
         SLACK_WITH_TOKEN},
        {"https://files.a.example:8443", "https://b.a.example", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://files.a.example", "https://nota.example", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://files.example", "https://b.example", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://ann.a.example", "https://bob.a.example", SLACK_FOREIGN, SLACK_WITHOUT_TOKEN},
        {"https://files.co.uk", "https://files-origin.co.uk", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://FILES.CO.UK.", "https://B.CO.UK.", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://ann.github.io", "https://bob.github.io", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://files.a.co.uk", "https://b.a.co.uk", SLACK_FOREIGN, SLACK_WITH_TOKEN},
        {"https://127.0.0.1", "https://192.0.0.1", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://localhost", "https://b.localhost", SLACK_FOREIGN, SLACK_FOREIGN},
        {"https://a.example", files, SLACK_FOREIGN, SLACK_FOREIGN},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_int_equal(slack_trust_host(cases[i].origin, cases[i].target, false), cases[i].named);
        assert_int_equal(slack_trust_host(cases[i].origin, cases[i].target, true),
                         cases[i].redirected);
    }
}

static void test_a_nul_is_replaced_and_reported(void **state)
{
    read_day("[{'ts':'1600000000.0','user':'U1','text':'a\\u0000b'},"
             "{'ts':'1600000001.0','user':'U1','text':'`\\\\u0000` is text'}]");
    assert_has("ann: a\uFFFDb\n");
    assert_has("altered 1 records with invalid characters");
}

static void test_files_that_are_not_utf8_are_listed(void **state)
{
    static const uint16_t half[] =
        u"\ufeff[{\"ts\":\"3.0\",\"user\":\"U1\",\"text\":\"a\xd83dz\"}]";
    exports_write(fixture.folder, "ops/2024-01-02.json", (struct bytes){half, sizeof(half) - 2});
    exports_write(fixture.folder, "ops/2024-01-03.json",
                  (struct bytes){half + 1, sizeof(half) - 4});
    fixture_put("ops/2024-01-04.json", "[{'text':'\x95\x5c'}]"); /* Shift JIS */
    read_day("[{'ts':'1.0','user':'U1','text':'é'},{'ts':'2.0','user':'U1','text':'Micha\xb3'},"
             "{'not JSON':\xb3}]");
    assert_has("invalid 2 in ops/2024-01-01.json, record 2: \":\"U1\",\"text\":\"Micha\\xb3\"\n");
    assert_has("invalid 1 in ops/2024-01-02.json, record 1: ");
    assert_has(
        "invalid 1 in ops/2024-01-03.json, which would be left out, since it looks like UTF-16");
    assert_has("invalid 1 in ops/2024-01-04.json, record 1: {\"text\":\"\\x95");
    assert_has("ann: Micha\uFFFD\n");
    assert_has("ann: a\uFFFDz\n");
}

static void test_a_cut_character_is_no_other_encoding(void **state)
{
    read_day("[{'ts':'1.0','user':'U1','text':'half \\ud83d'},{'text':'cut off \xf0\x9f");
    assert_has("ann: half \uFFFD\n");
    assert_lacks("invalid 1 in");
}

static void test_an_implausible_value_is_read_as_meant_and_reported(void **state)
{
    read_day("[{'ts':'1600000000123','user':'U1','text':'Gr\xfc\xdf\x65 \x80'},"
             "{'ts':1600000001000002,'thread_ts':1600000000123,'user':'U1','text':'cut \xf0\x9f'},"
             "{'ts':'1600000002.0','thread_ts':'May 1','user':'U1','text':'c','files':{}},"
             "{'ts':'31600000000.0','user':'U1','text':'d'}]");
    assert_has("  1600000000.123000 ann: Gr\uFFFD\uFFFDe \uFFFD\n"
               "  1600000001.000002 ^1600000000.123000 ann: cut \uFFFD\uFFFD\n");
    assert_has("ann: d\n"); /* exports_describe() checks that it has the last time */
    assert_has("altered 2 records with invalid characters");
    assert_has("altered 2 times in another unit");
    assert_has("altered 1 replies in no thread, because their thread_ts is invalid");
    assert_has("skipped 1 fields that are not lists");
    assert_has("altered 1 messages dated in the future");
    fixture_put("channels.json",
                "[{'id':'C1','name':' ops ','is_private':'true','is_archived':1}]");
    (void)fixture_read("slack", "", NULL);
    assert_has("private ops: archived\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(test_people_keep_their_kind),
        FIXTURE_TEST(test_only_people_of_this_workspace_are_members),
        FIXTURE_TEST(test_each_list_has_its_kind_of_conversation),
        FIXTURE_TEST(test_a_reply_follows_its_parent_from_any_file),
        FIXTURE_TEST(test_only_references_to_people_of_the_export_are_mentions),
        FIXTURE_TEST(test_emoji_are_converted_outside_code),
        FIXTURE_TEST(test_a_file_is_in_the_export_or_has_an_address_or_is_gone),
        FIXTURE_TEST(test_the_files_of_a_shared_message_are_named_and_reported),
        FIXTURE_TEST(test_a_bad_record_spoils_only_itself),
        FIXTURE_TEST(test_records_beyond_the_limits_are_skipped),
        FIXTURE_TEST(test_an_incomplete_export_is_rejected),
        FIXTURE_TEST(test_slackdump_keeps_files_at_the_top_or_with_any_channel),
        FIXTURE_TEST(test_each_workspace_of_an_organization_is_read),
        FIXTURE_TEST(test_an_organization_needs_no_list_of_people_at_the_top),
        FIXTURE_TEST(test_an_old_upload_and_its_comment_have_their_own_reactions),
        FIXTURE_TEST(test_permalinks_are_found_outside_code),
        FIXTURE_TEST(test_links_from_the_address_bar_are_permalinks),
        FIXTURE_TEST(test_the_token_follows_a_redirect_only_within_its_domain),
        FIXTURE_TEST(test_a_nul_is_replaced_and_reported),
        FIXTURE_TEST(test_files_that_are_not_utf8_are_listed),
        FIXTURE_TEST(test_a_cut_character_is_no_other_encoding),
        FIXTURE_TEST(test_an_implausible_value_is_read_as_meant_and_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
