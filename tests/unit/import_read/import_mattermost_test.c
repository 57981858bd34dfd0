/* Tests of the reader of Mattermost's exports. */
#include "fixture.h"

#define TEAM                                                                                       \
    "{'type':'version','version':1}\n{'type':'team','team':{'name':'t'}}\n"                        \
    "{'type':'channel','channel':{'team':'t','name':'ops','type':'O'}}\n"                          \
    "{'type':'user','user':{'username':'ann','teams':[{'name':'t','channels':[{'name':'ops'}]}]}}" \
    "\n"                                                                                           \
    "{'type':'user','user':{'username':'bob.b','teams':[{'name':'t'}]}}\n"
#define POST(members) "{'type':'post','post':{'team':'t','channel':'ops'," members "}}\n"

static void read_lines(const char *lines, const char *team)
{
    fixture_put("import.jsonl", lines);
    (void)fixture_read("mattermost", "", team);
}

static void test_people_and_channels_keep_their_kind(void **state)
{
    read_lines(
        TEAM
        "{'type':'channel','channel':{'team':'t','name':'hr','type':'P','deleted_at':5,'header':'h'"
        "}}\n"
        "{'type':'user','user':{'username':'cy','first_name':'Cy','last_name':'C','email':'c@d.e',"
        "'delete_at':7,'roles':'system_guest','teams':[{'name':'t','channels':[{'name':'hr'}]}]}}\n"
        "{'type':'bot','bot':{'username':'ci','display_name':'CI'}}\n" POST(
            "'user':'erased','message':'a','create_at':1,'replies':null,'reactions':null"),
        NULL);
    assert_string_equal(
        buf_text(&fixture.description),
        "person ann () <>\nperson bob.b () <>\nperson cy (Cy C) <c@d.e> left guest\n"
        "person ci (CI) <> bot\nperson erased () <> left unlisted\n"
        "public ops: ann\n  1 erased erased: a\nprivate hr: cy archived | h\n");
}

static void test_posts_are_sorted_and_no_reply_precedes_its_parent(void **state)
{
    read_lines(
        TEAM POST("'user':'ann','message':'c','create_at':30,'is_pinned':true") POST(
            "'user':'bob.b','message':'a','create_at':20,'replies':[{'user':'ann','message':'d',"
            "'create_at':40},{'user':'ann','message':'b','create_at':10}]"),
        NULL);
    assert_has("  20 bob.b bob.b: a\n  20 bob.b > 10 ann ^20 bob.b ann: b\n  30 ann ann: c pinned\n"
               "  20 bob.b > 40 ann ^20 bob.b ann: d\n");
}

static void test_a_key_survives_an_edit(void **state)
{
    read_lines(TEAM POST("'user':'ann','message':'a','create_at':5"), NULL);
    assert_has("  5 ann ann: a\n");
    read_lines(TEAM POST("'user':'ann','message':'b','create_at':5,'edit_at':9"), NULL);
    assert_has("  5 ann ann: b edited\n");
}

static void test_posts_of_one_millisecond_stay_apart(void **state)
{
    read_lines(TEAM POST("'user':'ann','message':'a','create_at':5")
                   POST("'user':'ann','message':'a','create_at':5")
                       POST("'user':'ann','message':'b','create_at':5,'replies':[{'user':'ann','"
                            "message':'c','create_at':6}]"),
               NULL);
    assert_has("  5 ann ann: a\n  5 ann#2 ann: b\n  5 ann > 6 ann ^5 ann#2 ann: c\n"
               "skipped 1 repeated records of a message: ops, message 5 ann\n");
}

static void test_references_and_emoji_are_converted_outside_code(void **state)
{
    read_lines(
        TEAM POST(
            "'user':'ann','create_at':5,'message':'\\u0000\\u0002@Bob.b. @zed @anna @all "
            "x@ann `@ann` http://a/@ann ~ops ~~ops~~ *a* :+1_medium_light_skin_tone:',"
            "'reactions':[{'user':'ann','emoji_name':'tada'},{'user':'ann','emoji_name':'ours'}]"),
        NULL);
    assert_has("ann: @bob.b-2. @zed @anna @all x@ann `@ann` http://a/@ann #id0 ~~ops~~ *a* 👍🏼 "
               "(bob.b) "
               "{ann 🎉} {ann :ours:}\n");
}

static void test_a_webhook_keeps_its_name_and_cards(void **state)
{
    read_lines(
        TEAM POST("'user':'ann','create_at':5,'message':'','props':{'override_username':'ci',"
                  "'attachments':[{'title':'T','text':'*a*','fields':[{'title':'k','value':1}]}]}"),
        NULL);
    assert_has("ann: **ci:**\n**T**\n*a*\n**k:** 1\n");
}

static void test_files_come_only_from_the_export(void **state)
{
    fixture_put("data/1/a.txt", "a");
    assert_int_equal(symlink("../../import.jsonl", fixture_path("data/1/link")), 0);
    read_lines(
        TEAM POST(
            "'user':'ann','create_at':5,'attachments':[{'path':'1/a.txt'},{'path':'data/1/a.txt'},"
            "{'path':'1/b'},{'path':'1/link'},{'path':'../import.jsonl'},{'path':'import.jsonl'}]"),
        NULL);
    assert_has("[a.txt here] [a.txt here] [b ] [link ] [import.jsonl ] [import.jsonl ]\n");
    assert_has("skipped 1 symbolic links");
}

static void test_groups_with_the_same_members_are_one(void **state)
{
    read_lines(
        TEAM "{'type':'direct_channel','direct_channel':{'members':['bob.b','ann'],'header':'h'}}\n"
             "{'type':'direct_channel','direct_channel':{'participants':[{'username':'ann'},{'"
             "username':'bob.b'}]}}\n"
             "{'type':'direct_post','direct_post':{'channel_members':['ann','bob.b'],'user':'ann','"
             "message':'a','create_at':1}}\n"
             "{'type':'direct_post','direct_post':{'channel_members':['ann','ann'],'user':'ann','"
             "message':'b','create_at':1}}\n",
        NULL);
    assert_has("ops: ann\ndirect : ann bob.b | h\n  1 ann ann: a\ndirect : ann\n  1 ann ann: b\n");
}

static void test_one_of_several_teams_must_be_chosen(void **state)
{
    const char *lines = TEAM "{'type':'team','team':{'name':'u'}}\n"
                             "{'type':'channel','channel':{'team':'u','name':'ops','type':'O'}}\n"
                             "{'type':'user','user':{'username':'cy','teams':[{'name':'u'}]}}\n"
                             "{'type':'user','user':{'username':'di','teams':[{'name':'u'}]}}\n"
                             "{'type':'post','post':{'team':'u','channel':'ops','user':'di','"
                             "message':'other','create_at':1}}\n"
                             "{'type':'direct_channel','direct_channel':{'members':['cy','ann']}}\n"
                             "{'type':'direct_channel','direct_channel':{'members':['cy','di']}}\n";
    read_lines(lines, NULL);
    assert_has("error: the export has 2 teams; choose one with -team: t, u\n");
    read_lines(lines, "v");
    assert_has("error: the export has no team v");
    read_lines(lines, "t");
    assert_has("person cy () <> teamless\npublic ops: ann\ndirect : ann cy\nskipped");
    assert_has("skipped 1 posts of other teams");
    assert_has("skipped 1 people of other teams: di");
}

static void test_a_bad_line_spoils_only_itself(void **state)
{
    read_lines("\xef\xbb\xbf" TEAM
               "\r\n{'type':\n" POST("'user':'ann','message':'kept','create_at':'5'")
                   POST("'user':'ann','type':'"
                        "system_join_channel','"
                        "message':'x','create_at':"
                        "6") "{'type':'post','"
                             "post':{'team':'t','"
                             "channel':'hr','user'"
                             ":'ann','message':'x'"
                             ",'create_at':7}}\n"
                             "{'type':'post','po",
               NULL);
    assert_has(
        "  5 ann ann: kept\nskipped 1 records that are not valid JSON: import.jsonl, line 7\n"
        "skipped 1 join and leave notices: import.jsonl, line 9\n"
        "skipped 1 posts in channels that the export does not list: import.jsonl, line 10: hr\n"
        "skipped 1 the last line of a file that is cut off: import.jsonl, line 11\n");
}

static void test_a_long_thread_fits_its_line(void **state)
{
    struct buf lines = {0};
    buf_append_text(&lines, TEAM "{'type':'post','post':{'team':'t','channel':'ops','user':'ann',"
                                 "'message':'a','create_at':1,'replies':[");
    for (int i = 2; i < 10000; i++) {
        buf_printf(&lines, "{'user':'ann','message':'b','create_at':%d,'x':[1,2,3,4,5,6,7,8,9,0]},",
                   i);
    }
    buf_append_text(&lines, "{'user':'ann','message':'last','create_at':10000}]}}\n");
    read_lines(buf_text(&lines), NULL);
    assert_has("ann: last\n");
    buf_finish(&lines);
}

static void test_what_stays_in_memory_has_a_limit(void **state)
{
    static const char *const beginnings[] = {
        "{'type':'direct_channel','direct_channel':{'members':['ann'],'header':",
        "{'type':'user','user':{'teams':[{'name':'u'}],'username':",
        "{'type':'team','team':{'name':",
    };
    for (size_t i = 0; i < sizeof(beginnings) / sizeof(beginnings[0]); i++) {
        struct buf lines = {0};
        buf_append_text(&lines, TEAM);
        for (int number = 0; number < 300; number++) {
            buf_printf(&lines, "%s'%04000d'}}\n", beginnings[i], number);
        }
        fixture_put("import.jsonl", buf_text(&lines));
        buf_finish(&lines);
        buf_reset(&fixture.description);
        exports_describe(
            &(struct source_options){
                .format = "mattermost", .path = fixture.folder, .team = "t", .held_mib_max = 1},
            &fixture.description);
        assert_has("error: the export has more than 1 MiB of names");
    }
}

static void test_a_single_file_is_an_export_if_it_has_records(void **state)
{
    fixture_put("export.json", TEAM);
    (void)fixture_read("mattermost", "export.json", NULL);
    assert_has("public ops: ann\n");
    fixture_put("export.json", "name,mail\nann,a@b.c\n");
    (void)fixture_read("mattermost", "export.json", NULL);
    assert_has("error: it is not a Mattermost export: no line of export.json");
}

static void test_times_in_seconds_and_links_to_posts_are_reported(void **state)
{
    read_lines(TEAM POST("'user':'ann','message':'b','create_at':1600000001")
                   POST("'user':'ann','message':'https://m/t/pl/abcdefghijklmnopqrstuvwxyz',"
                        "'create_at':1600000000000"),
               NULL);
    assert_has("wxyz\n  1600000001 ann ann: b\naltered 1 times in another unit");
    assert_has("altered 1 links to posts, which still lead to Mattermost");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST(test_people_and_channels_keep_their_kind),
        FIXTURE_TEST(test_posts_are_sorted_and_no_reply_precedes_its_parent),
        FIXTURE_TEST(test_times_in_seconds_and_links_to_posts_are_reported),
        FIXTURE_TEST(test_a_key_survives_an_edit),
        FIXTURE_TEST(test_posts_of_one_millisecond_stay_apart),
        FIXTURE_TEST(test_references_and_emoji_are_converted_outside_code),
        FIXTURE_TEST(test_a_webhook_keeps_its_name_and_cards),
        FIXTURE_TEST(test_files_come_only_from_the_export),
        FIXTURE_TEST(test_groups_with_the_same_members_are_one),
        FIXTURE_TEST(test_one_of_several_teams_must_be_chosen),
        FIXTURE_TEST(test_a_bad_line_spoils_only_itself),
        FIXTURE_TEST(test_a_long_thread_fits_its_line),
        FIXTURE_TEST(test_what_stays_in_memory_has_a_limit),
        FIXTURE_TEST(test_a_single_file_is_an_export_if_it_has_records),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
