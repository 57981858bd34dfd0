/* Private channels: who may do what, what members see, and what the store keeps. */
#include "unit/chat/private_fixture.h"

#include "base/random.h"

static int open_fixture(void **state)
{
    static struct fixture fixture;
    fixture_open(&fixture);
    *state = &fixture;
    return 0;
}

static int close_fixture(void **state)
{
    fixture_close(*state);
    return 0;
}

static void check_refused(struct fixture *f, struct command command, enum command_outcome outcome)
{
    struct store_meta before;
    struct store_meta after;
    chat_get_meta(f->chat, &before);
    NO_EFFECT_OF(f, command, outcome);
    chat_get_meta(f->chat, &after);
    assert_int_equal(after.message_count, before.message_count);
    assert_int_equal(after.channel_count, before.channel_count);
}

static struct conversation conversation_in(struct command_result result)
{
    struct conversation conversation;
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_int_equal(RECORD_DECODE(conversation_record, result.items, &conversation), 0);
    return conversation;
}

static struct message_page *read_as(struct fixture *f, const struct channel_info *info)
{
    const struct channel_key key = channel_key_of(info);
    struct message_page *page = NULL;
    assert_int_equal(chat_read_oldest_page(f->chat, &key, 100, &page), 0);
    return page;
}

/* ---- creation ---- */

static void test_creation_is_repeatable_and_hidden_from_public_queries(void **state)
{
    struct fixture *f = *state;
    struct command command = creation(ROOM, LIST("ann\0bob\0ann\0bob"), 0);
    command.value = bytes_of_text("plans");
    assert_false(chat_has_conversations(f->chat));
    for (int i = 0; i < 2; i++) {
        struct command_result result = apply(f, command);
        struct conversation made = conversation_in(result);
        assert_true(result.created);
        assert_bytes(result.channel_id, ROOM);
        assert_bytes(made.topic, "plans");
        assert_int_equal(made.member_count, 2);
        assert_true(is_key_of(made.owner, "ann"));
        flush(f);
        fixture_restart(f);
        assert_true(chat_has_conversations(f->chat));
    }
    struct channel_info info;
    size_t count;
    bool has_more;
    const struct bytes none = {0};
    assert_int_equal(seen_by(f, "bob").last_sequence, 0);
    assert_false(seen_by(f, "eve").is_member);
    assert_int_equal(chat_find_channel(f->chat, bytes_of_text(ROOM), &info), ERR_NOT_FOUND);
    assert_int_equal(chat_list_channels(f->chat, none, none, 1, &info, &count, &has_more), 0);
    assert_int_equal(count, 0);
    assert_false(has_more);
    check_refused(f, creation(ROOM, LIST("eve"), 0), COMMAND_CHANNEL_NOT_FOUND);
}

static void test_an_id_is_private_or_public_for_ever(void **state)
{
    struct fixture *f = *state;
    DONE(f, create_command(ROOM2, "public"));
    check_refused(f, creation(ROOM2, LIST("ann"), 0), COMMAND_REFUSED);
    DONE(f, creation(ROOM, LIST("ann"), 0));
    check_refused(f, create_command(ROOM, ""), COMMAND_FORBIDDEN);
    DONE(f, removal("ann", "ann"));
    flush(f);
    fixture_restart(f);
    check_refused(f, create_command(ROOM, ""), COMMAND_FORBIDDEN);
    check_refused(f, creation(ROOM, LIST("ann"), 0), COMMAND_CHANNEL_NOT_FOUND);
    check_refused(f, create_command(PRIVATE_MARK ROOM3, ""), COMMAND_REFUSED);
}

static void test_the_same_people_have_one_direct_channel(void **state)
{
    struct fixture *f = *state;
    assert_true(apply(f, creation(ROOM, LIST("ann\0bob"), CONVERSATION_IS_DIRECT)).created);
    flush(f);
    fixture_restart(f);
    const struct command again = creation(ROOM2, LIST("ann\0bob"), CONVERSATION_IS_DIRECT);
    struct command_result result = apply(f, again);
    assert_false(result.created);
    assert_bytes(result.channel_id, ROOM);
    assert_int_equal(conversation_in(result).owner.size, 0);
    assert_true(bytes_equal(conversation_in(result).people, LIST("ann\0bob")));
    assert_true(seen_by(f, "bob").is_direct);
    assert_true(apply(f, creation(ROOM3, LIST("ann"), CONVERSATION_IS_DIRECT)).created);
    for (unsigned reach = 0; reach <= REACH_ACCESS; reach += REACH_MANAGE) {
        check_refused(f, with(reach, adding("ann", LIST("cat"))), COMMAND_DIRECT_CHANNEL);
        check_refused(f, with(reach, removal("ann", "ann")), COMMAND_DIRECT_CHANNEL);
        check_refused(f, with(reach, handover("ann", "bob")), COMMAND_DIRECT_CHANNEL);
    }
    check_refused(f, plain("ann", COMMAND_DELETE_CHANNEL), COMMAND_FORBIDDEN);
    DONE(f, with(REACH_MANAGE, plain("eve", COMMAND_DELETE_CHANNEL)));
    assert_int_equal(count_records(f, "pd"), 1);
    assert_true(apply(f, again).created);
}

static void test_malformed_commands_are_refused(void **state)
{
    struct fixture *f = *state;
    char long_topic[CONVERSATION_TOPIC_BYTES_MAX + 2] = "";
    memset(long_topic, 'x', sizeof(long_topic) - 1);
    DONE(f, creation(ROOM, LIST("ann"), 0));
    const struct command commands[] = {
        creation("pv1", LIST("ann"), 0),
        creation("pv0000000000000000000000000000000G", LIST("ann"), 0),
        creation(ROOM2, LIST("bob\0ann"), CONVERSATION_IS_DIRECT),
        creation(ROOM2, LIST("ann\0ann"), CONVERSATION_IS_DIRECT),
        creation(ROOM2, LIST("a\0b\0c\0d\0e\0f\0g\0h\0i\0j"), CONVERSATION_IS_DIRECT),
        adding("ann", (struct bytes){0}),
        adding("ann", bytes_of_text("unterminated")),
        adding("ann", LIST("bob\0\0cat")),
        adding("ann", LIST("\xff")),
        removal("ann", ""),
        handover("ann", ""),
        topic("ann", long_topic),
        about("ann", MESSAGE_JOINED, 0),
        about("ann", MESSAGE_LEFT, 0),
    };
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        check_refused(f, commands[i], COMMAND_REFUSED);
    }
    DONE(f, topic("ann", long_topic + 1));
}

static void test_members_are_accounts_and_keep_their_ids(void **state)
{
    (void)state;
    struct fixture f;
    open_team(&f);
    check_refused(&f, creation(ROOM, LIST("sso\0ann\0bob"), CONVERSATION_NEEDS_ACCOUNTS),
                  COMMAND_USER_NOT_FOUND);
    DONE(&f, creation(ROOM, LIST("sso\0ann"), CONVERSATION_NEEDS_ACCOUNTS));
    struct command command = adding("ann", LIST("root\0bob"));
    command.flags = CONVERSATION_NEEDS_ACCOUNTS;
    check_refused(&f, command, COMMAND_USER_NOT_FOUND);
    DONE(&f, removal("sso", "sso"));
    NO_EFFECT(&f, new_bot("sso", ""), COMMAND_USER_EXISTS);
    fixture_close(&f);
}

/* ---- permissions ---- */

/* Each letter is the outcome for one sender: done, forbidden or not found. */
static void test_who_may_do_what(void **state)
{
    (void)state;
    static const struct {
        const char *id;
        unsigned reach;
    } senders[] = {{"ann", 0}, {"bob", 0}, {"eve", REACH_MANAGE}, {"eve", REACH_ACCESS},
                   {"eve", 0}, {"dan", 0}};
    const struct {
        enum command_kind kind;
        struct bytes payload;
        const char *outcomes; /* owner, member, manage, access, outsider, removed */
    } rows[] = {
        {COMMAND_SEND_MESSAGE, LIST("hi"), "ddfdnn"},
        {COMMAND_MARK_READ, {0}, "ddfdnn"},
        {COMMAND_SET_TOPIC, bytes_of_text("hi"), "ddfdnn"},
        {COMMAND_ADD_MEMBERS, LIST("new"), "ddddnn"},
        {COMMAND_ADD_MEMBERS, LIST("eve"), "ddfdnn"},
        {COMMAND_REMOVE_MEMBER, bytes_of_text("cat"), "dfddnn"},
        {COMMAND_REMOVE_MEMBER, bytes_of_text("bob"), "ddddnn"},
        {COMMAND_SET_OWNER, bytes_of_text("bob"), "dfddnn"},
        {COMMAND_UPDATE_CHANNEL, {0}, "dffdnn"},
        {COMMAND_PURGE_CHANNEL, {0}, "dffdnn"},
        {COMMAND_DELETE_CHANNEL, {0}, "dfddnn"},
    };
    for (size_t i = 0;
         i < (sizeof(rows) / sizeof(rows[0])) * (sizeof(senders) / sizeof(senders[0])); i++) {
        size_t row = i / (sizeof(senders) / sizeof(senders[0]));
        size_t column = i % (sizeof(senders) / sizeof(senders[0]));
        struct command command =
            with(senders[column].reach, by(senders[column].id, rows[row].kind, rows[row].payload));
        char expected = rows[row].outcomes[column];
        struct fixture f;
        fixture_open(&f);
        DONE(&f, creation(ROOM, LIST("ann\0bob\0cat\0dan"), 0));
        DONE(&f, removal("ann", "dan"));
        if (expected == 'd') {
            DONE(&f, command);
        } else {
            check_refused(&f, command,
                          expected == 'f' ? COMMAND_FORBIDDEN : COMMAND_CHANNEL_NOT_FOUND);
        }
        fixture_close(&f);
    }
}

static void test_other_refusals(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    check_refused(f, send_command(ROOM, "", "of an older format"), COMMAND_CHANNEL_NOT_FOUND);
    check_refused(f, handover("ann", "eve"), COMMAND_NOT_MEMBER);
    check_refused(f, with(REACH_NAMES_OTHER, saying("ann", "")), COMMAND_AUTHOR_MISMATCH);
    check_refused(f, with(REACH_NAMES_OTHER, saying("eve", "")), COMMAND_CHANNEL_NOT_FOUND);
    check_refused(f, adding("bob", LIST("ann")), COMMAND_OK);
    check_refused(f, removal("ann", "eve"), COMMAND_OK);
    DONE(f, with(REACH_NAMES_OTHER | REACH_ACCESS, saying("eve", "")));

    struct command edit = about("bob", MESSAGE_EDIT, 1);
    edit.is_moderator = true; /* by a pattern of its roles */
    check_refused(f, edit, COMMAND_NOT_AUTHOR);
    DONE(f, about("ann", MESSAGE_EDIT, 1));
    uint64_t joined = apply(f, adding("ann", LIST("cat"))).channel.last_sequence;
    check_refused(f, about("ann", MESSAGE_DELETE, joined), COMMAND_TARGET_NOT_FOUND);
    check_refused(f, about("ann", MESSAGE_PLAIN, joined), COMMAND_TARGET_NOT_FOUND);
}

static void test_a_public_channel_has_a_topic_and_no_members(void **state)
{
    struct fixture *f = *state;
    DONE(f, create_command(ROOM, "looks private"));
    DONE(f, saying("eve", "hi"));
    check_refused(f, with(REACH_NOT_PUBLIC, saying("eve", "hi")), COMMAND_CHANNEL_NOT_FOUND);
    check_refused(f, adding("eve", LIST("bob")), COMMAND_NOT_PRIVATE);
    assert_bytes(conversation_in(apply(f, topic("eve", "news"))).topic, "news");
    DONE(f, topic("eve", ""));
    assert_int_equal(count_records(f, "pc"), 0);
    DONE(f, topic("eve", "news"));
    DONE(f, plain("eve", COMMAND_DELETE_CHANNEL));
    assert_int_equal(count_records(f, "pc"), 0);
}

static void test_a_batch_with_one_foreign_channel_stores_nothing(void **state)
{
    struct fixture *f = *state;
    DONE(f, create_command("public", ""));
    DONE(f, creation(ROOM, LIST("ann"), 0));
    DONE(f, creation(ROOM2, LIST("bob"), 0));
    struct command messages[] = {send_command("public", "", "a"), saying("ann", "b"),
                                 saying("ann", "c")};
    messages[2].channel_id = bytes_of_text(ROOM2);
    for (size_t count = 3; count >= 2; count--) {
        struct command_batch batch;
        struct command command;
        struct buf encoded = {0};
        command_batch_begin(&batch, &encoded);
        for (size_t i = 0; i < count; i++) {
            command_batch_add(&batch, &messages[i]);
        }
        command_batch_end(&batch, &messages[1].guard);
        assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
        assert_int_equal(apply(f, command).outcome,
                         count == 3 ? COMMAND_CHANNEL_NOT_FOUND : COMMAND_OK);
        assert_int_equal(seen_by(f, "ann").last_sequence, count == 2);
        assert_int_equal(find_channel(f, "public").last_sequence, count == 2);
        buf_finish(&encoded);
    }
}

/* ---- what members see ---- */

static void test_a_late_member_sees_nothing_from_before(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann"), CONVERSATION_SINCE_JOIN));
    DONE(f, saying("ann", "secret"));
    DONE(f, adding("ann", LIST("bob\0cat")));
    DONE(f, about("ann", MESSAGE_EDIT, 1));
    for (int i = 0; i < 2; i++) {
        const struct channel_info late = seen_by(f, "cat");
        const struct channel_key key = channel_key_of(&late);
        struct message_page *page = read_as(f, &late);
        assert_int_equal(seen_by(f, "bob").first_sequence, 2);
        assert_int_equal(late.first_sequence, 3);
        assert_int_equal(late.stored_bytes, strlen("anncatannnew"));
        assert_int_equal(page->count, 2);
        assert_int_equal(page->messages[0]->kind, MESSAGE_JOINED);
        assert_bytes(message_payload(page->messages[0]), "cat");
        assert_bytes(message_payload(page->messages[1]), "");
        page_unref(page);
        assert_int_equal(chat_read_page(f->chat, &key, 1, 10, &page), ERR_TRIMMED);
        const struct channel_info whole = seen_by(f, "ann");
        page = read_as(f, &whole);
        assert_bytes(message_payload(page->messages[3]), "new");
        page_unref(page);
        flush(f);
        fixture_restart(f);
    }
    DONE(f, handover("ann", "cat"));
    for (enum message_kind kind = MESSAGE_PLAIN; kind <= MESSAGE_REACTION; kind++) {
        check_refused(f, about("cat", kind, 1), COMMAND_TARGET_NOT_FOUND);
    }
    assert_int_equal(apply(f, topic("cat", "")).channel.first_sequence, 3);
    DONE(f, removal("ann", "ann"));
    DONE(f, adding("cat", LIST("ann")));
    assert_int_equal(seen_by(f, "ann").first_sequence, 6);
}

static void test_a_limited_history_is_passed_on(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann"), 0));
    DONE(f, saying("ann", "secret"));
    DONE(f, with(REACH_MANAGE, adding("eve", LIST("bob"))));
    DONE(f, adding("bob", LIST("cat")));
    DONE(f, adding("ann", LIST("dan")));
    assert_int_equal(seen_by(f, "bob").first_sequence, 2);
    assert_int_equal(seen_by(f, "cat").first_sequence, 3);
    assert_int_equal(seen_by(f, "dan").first_sequence, 1);
}

static void test_a_page_ends_where_the_membership_was_checked(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    DONE(f, saying("ann", "before"));
    const struct channel_info info = seen_by(f, "bob");
    DONE(f, removal("ann", "bob"));
    DONE(f, saying("ann", "after"));
    struct message_page *page = read_as(f, &info);
    assert_int_equal(page->count, 1);
    assert_false(page->has_more);
    page_unref(page);
}

static void check_list(struct fixture *f, const char *person, const char *after, const char *prefix,
                       size_t limit, struct bytes expected)
{
    uint8_t key[ACCOUNT_KEY_BYTES];
    struct buf ids = {0};
    account_subject_key(bytes_of_text(person != NULL ? person : ""), key);
    assert_int_equal(chat_list_private(f->chat, person != NULL ? key : NULL, bytes_of_text(after),
                                       bytes_of_text(prefix), limit, &ids),
                     0);
    assert_true(bytes_equal(buf_bytes(&ids), expected));
    buf_finish(&ids);
}

static void test_lists_of_channels(void **state)
{
    struct fixture *f = *state;
    const struct bytes none = {0};
    DONE(f, create_command("public", ""));
    DONE(f, creation(ROOM3, LIST("ann\0bob"), 0));
    flush(f);
    DONE(f, creation(ROOM, LIST("ann"), 0));
    DONE(f, creation(ROOM2, LIST("bob"), 0));
    check_list(f, "ann", "", "", 9, LIST(ROOM "\0" ROOM3));
    check_list(f, "eve", "", "", 9, none);
    check_list(f, NULL, "", "", 9, LIST(ROOM "\0" ROOM2 "\0" ROOM3));
    for (int i = 0; i < 2; i++) {
        const char *person = i == 0 ? "bob" : NULL;
        check_list(f, person, ROOM, "p", 1, LIST(ROOM2));
        check_list(f, person, ROOM2 "xx", "", 9, LIST(ROOM3));
        check_list(f, person, "a", ROOM3, 9, LIST(ROOM3));
        check_list(f, person, "", ROOM3 "xx", 9, none);
        check_list(f, person, "q", "", 9, none);
    }
}

/* ---- the list of members ---- */

enum { PEOPLE = 12 };

struct model {
    char ids[PEOPLE][2];
    unsigned order[PEOPLE]; /* of joining */
    size_t count;
    unsigned owner;
};

static size_t position_of(const struct model *model, unsigned person)
{
    size_t at = 0;
    while (at < model->count && model->order[at] != person) {
        at++;
    }
    return at;
}

static int check_links(void *context, const uint8_t key[ACCOUNT_KEY_BYTES],
                       const struct channel_member *member)
{
    const struct model *model = context;
    size_t at = position_of(model, (unsigned)(*(const char *)member->subject.data - 'a'));
    assert_true(at < model->count);
    assert_true(is_key_of((struct bytes){key, ACCOUNT_KEY_BYTES}, model->ids[model->order[at]]));
    assert_true(at == 0 ? member->older.size == 0
                        : is_key_of(member->older, model->ids[model->order[at - 1]]));
    assert_true(at + 1 == model->count
                    ? member->newer.size == 0
                    : is_key_of(member->newer, model->ids[model->order[at + 1]]));
    return 0;
}

static struct command_result change_at_random(struct fixture *f, struct model *model,
                                              struct random *random)
{
    const char *owner = model->ids[model->owner];
    size_t at = random_below(random, model->count);
    unsigned person = model->order[at];
    uint64_t dice = random_below(random, 6);
    if (dice == 0) {
        model->owner = person;
        return apply(f, handover(owner, model->ids[person]));
    }
    if (dice <= 3 && model->count > 1) {
        memmove(&model->order[at], &model->order[at + 1], (--model->count - at) * sizeof(person));
        model->owner = model->owner == person ? model->order[0] : model->owner;
        return apply(f, removal(owner, model->ids[person]));
    }
    char list[3][2];
    for (size_t i = 0; i < sizeof(list) / sizeof(list[0]); i++) {
        unsigned added = (unsigned)random_below(random, PEOPLE);
        memcpy(list[i], model->ids[added], sizeof(list[i]));
        if (position_of(model, added) == model->count) {
            model->order[model->count++] = added;
        }
    }
    return apply(f, adding(model->ids[person], (struct bytes){list, sizeof(list)}));
}

static void test_the_list_follows_a_model(void **state)
{
    struct fixture *f = *state;
    struct model model = {.count = 1};
    struct random random;
    random_seed(&random, 1);
    for (int i = 0; i < PEOPLE; i++) {
        model.ids[i][0] = (char)('a' + i);
    }
    DONE(f, creation(ROOM, LIST("a"), 0));
    for (int step = 0; step < 1500; step++) {
        const struct conversation found = conversation_in(change_at_random(f, &model, &random));
        assert_int_equal(found.member_count, model.count);
        assert_true(is_key_of(found.owner, model.ids[model.owner]));
        assert_true(is_key_of(found.oldest, model.ids[model.order[0]]));
        assert_true(is_key_of(found.newest, model.ids[model.order[model.count - 1]]));
        uint64_t dice = random_below(&random, 20);
        if (dice < 2) {
            flush(f);
        }
        if (dice == 0) {
            fixture_restart(f);
        }
        const struct channel_info info = seen_by(f, NULL);
        assert_int_equal(chat_walk_members(f->chat, &info, check_links, &model), 0);
        assert_int_equal(count_records(f, "pm"), model.count);
        assert_int_equal(count_records(f, "pu"), model.count);
    }
}

static enum command_outcome add_many(struct fixture *f, unsigned first, unsigned count)
{
    struct buf list = {0};
    for (unsigned i = first; i < first + count; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "u%u", i);
        account_list_add(&list, bytes_of_text(id));
    }
    enum command_outcome outcome = apply(f, adding("ann", buf_bytes(&list))).outcome;
    buf_finish(&list);
    return outcome;
}

static void check_nothing_is_left(struct fixture *f)
{
    struct channel_info info;
    struct store_meta meta;
    chat_get_meta(f->chat, &meta);
    assert_int_equal(meta.message_count + meta.channel_count, 0);
    assert_int_equal(count_records(f, "pc") + count_records(f, "pm") + count_records(f, "pu"), 0);
    assert_int_equal(chat_find_private(f->chat, bytes_of_text(ROOM), NULL, &info), ERR_NOT_FOUND);
}

static void test_the_largest_channel(void **state)
{
    struct fixture *f = *state;
    const unsigned most = CONVERSATION_ADDED_MAX;
    DONE(f, creation(ROOM, LIST("ann"), 0));
    assert_int_equal(add_many(f, 0, most + 1), COMMAND_REFUSED);
    for (unsigned first = 0; first < CONVERSATION_MEMBERS_MAX - most; first += most) {
        assert_int_equal(add_many(f, first, most), COMMAND_OK);
    }
    assert_int_equal(add_many(f, CONVERSATION_MEMBERS_MAX, most), COMMAND_TOO_MANY_MEMBERS);
    assert_int_equal(add_many(f, CONVERSATION_MEMBERS_MAX, most - 1), COMMAND_OK);
    assert_int_equal(add_many(f, 0, most), COMMAND_OK); /* all are members */
    assert_int_equal(count_records(f, "pm"), CONVERSATION_MEMBERS_MAX);
    assert_int_equal(seen_by(f, "u0").last_sequence, CONVERSATION_MEMBERS_MAX - 1);
    DONE(f, plain("ann", COMMAND_DELETE_CHANNEL));
    check_nothing_is_left(f);
}

static void test_the_last_member_takes_the_channel_along(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    DONE(f, removal("ann", "ann"));
    flush(f);
    DONE(f, removal("bob", "bob"));
    check_nothing_is_left(f);
    flush(f);
    fixture_restart(f);
    check_nothing_is_left(f);
}

static void test_a_membership_counts_at_once_within_a_batch(void **state)
{
    struct fixture *f = *state;
    DONE(f, creation(ROOM, LIST("ann\0bob"), 0));
    DONE(f, creation(ROOM2, LIST("ann"), 0));
    struct command elsewhere = saying("bob", "m");
    elsewhere.channel_id = bytes_of_text(ROOM2);
    const struct {
        struct command command;
        enum command_outcome outcome;
    } steps[] = {
        {saying("bob", "m"), COMMAND_OK},
        {saying("bob", "m"), COMMAND_OK},
        {saying("eve", "m"), COMMAND_CHANNEL_NOT_FOUND},
        {saying("bob", "m"), COMMAND_OK},
        {elsewhere, COMMAND_CHANNEL_NOT_FOUND},
        {saying("bob", "m"), COMMAND_OK},
        {removal("bob", "bob"), COMMAND_OK},
        {saying("bob", "m"), COMMAND_CHANNEL_NOT_FOUND},
        {adding("ann", LIST("bob")), COMMAND_OK},
        {saying("bob", "m"), COMMAND_OK},
    };
    uint64_t index = next_index(f);
    chat_apply_begin(f->chat);
    for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
        struct command_result result;
        assert_int_equal(try_apply_at(f, index++, &steps[i].command, &result), 0);
        assert_int_equal(result.outcome, steps[i].outcome);
    }
    chat_apply_end(f->chat);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_fixture, close_fixture)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_creation_is_repeatable_and_hidden_from_public_queries),
        TEST(test_an_id_is_private_or_public_for_ever),
        TEST(test_the_same_people_have_one_direct_channel),
        TEST(test_malformed_commands_are_refused),
        TEST(test_members_are_accounts_and_keep_their_ids),
        TEST(test_who_may_do_what),
        TEST(test_other_refusals),
        TEST(test_a_membership_counts_at_once_within_a_batch),
        TEST(test_a_public_channel_has_a_topic_and_no_members),
        TEST(test_a_batch_with_one_foreign_channel_stores_nothing),
        TEST(test_a_late_member_sees_nothing_from_before),
        TEST(test_a_limited_history_is_passed_on),
        TEST(test_a_page_ends_where_the_membership_was_checked),
        TEST(test_lists_of_channels),
        TEST(test_the_list_follows_a_model),
        TEST(test_the_largest_channel),
        TEST(test_the_last_member_takes_the_channel_along),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
