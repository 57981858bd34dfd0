/* Every outcome of the provider's changes, and of a first single sign-on that meets them.
 * tests/integration/provisioning has what callers see. */
#include "unit/chat/provisioning_fixture.h"

#include "base/sha256.h"
#include "chat/provisioning/lookup.h"
#include "chat/record_codec.h"

/* Valid until the next call. */
static struct account account_of(const char *id)
{
    static struct buf memory;
    struct account account;
    assert_int_equal(chat_find_account(f->chat, bytes_of_text(id), &memory, &account), 0);
    return account;
}

static bool has_flag(const char *id, enum account_flag flag)
{
    return (account_of(id).flags & flag) != 0;
}

/* Returns the id with which the result begins. */
static const char *id_of(struct command command)
{
    const struct command_result result = apply(f, command);
    assert_int_equal(result.outcome, COMMAND_OK);
    return result.items.data;
}

static void create_user(const char *id, const char *email)
{
    ACCEPT(f, ((struct account_change){.operation = ACCOUNT_CREATE_USER,
                                       .user_id = bytes_of_text(id),
                                       .email = bytes_of_text(email),
                                       .is_extended = true}));
}

/* A login of the identity `number`, whose session has that number too. The address is verified. */
static struct account_change sign_on(unsigned number, const char *oid, const char *email)
{
    static uint8_t hashes[2][ACCOUNT_HASH_BYTES];
    sha256(bytes_of_text("sub"), hashes[0]);
    sha256(bytes_of_text(oid), hashes[1]);
    return (struct account_change){.operation = ACCOUNT_ENROL,
                                   .options = ACCOUNT_WITH_CLAIM,
                                   .user_id = bytes_of_text("new"),
                                   .proof = hash_of(number),
                                   .token = hash_of(number),
                                   .is_extended = true,
                                   .email = bytes_of_text(email),
                                   .external_ids = {hashes, sizeof(hashes)}};
}

static void assert_signs_on(struct account_change change, const char *id)
{
    const struct command_result result = apply(f, account_command(change));
    struct account account;
    assert_int_equal(result.outcome, COMMAND_OK);
    assert_int_equal(RECORD_DECODE(account_record, result.items, &account), 0);
    assert_bytes(account.id, id);
}

/* ---- people ---- */

static void test_a_new_person_gets_a_free_id_and_a_repeat_changes_nothing(void **state)
{
    assert_string_equal(id_of(HIRE("ann", "a@corp", .display_name = "other ann")), "ann2");
    assert_bytes(account_of("ann2").name, "other ann");
    assert_true(bytes_equal(account_of("ann2").roles, LIST("member")));
    assert_true(has_flag("ann2", ACCOUNT_IS_UNCLAIMED));
    REFUSED_FOR(HIRE("ann", .user_name = "A@CORP"), COMMAND_USER_NAME_TAKEN, "ann2");

    struct command later =
        PATCH("ann2", "a@corp", .display_name = "other ann", .state = PROVIDED_ACTIVE);
    later.timestamp_ms++;
    NO_EFFECT_OF(f, later, COMMAND_OK);
    assert_int_equal(apply(f, HIRE("dan", "dan", .state = PROVIDED_INACTIVE)).sequence, 0);
    assert_int_equal(apply(f, PATCH("dan", .state = PROVIDED_ACTIVE)).sequence, 1);
}

static void test_a_flush_waits_while_people_keep_coming(void **state)
{
    const uint64_t durable = chat_durable_applied(f->chat);
    for (unsigned i = 0; i < 50; i++) {
        char id[16];
        (void)snprintf(id, sizeof(id), "new%u", i);
        (void)id_of(HIRE(id, id, .display_name = "a name with many prefixes"));
    }
    for (uint64_t age = 0; age <= 1; age++) {
        assert_int_equal(chat_flush(f->chat, CHAT_FLUSH_IF_DUE, age * CHAT_GENERATION_AGE_NS), 0);
        assert_int_equal(chat_durable_applied(f->chat), durable);
    }
    assert_int_equal(chat_flush(f->chat, CHAT_FLUSH_IF_DUE, 2 * CHAT_GENERATION_AGE_NS), 0);
    assert_int_equal(chat_durable_applied(f->chat), chat_applied(f->chat));
}

static void test_a_user_name_is_unique_also_among_those_who_exist_already(void **state)
{
    create_user("dan", "dan@mail");
    REFUSED_FOR(HIRE("x", .user_name = "Ann"), COMMAND_USER_NAME_TAKEN, "ann");
    REFUSED_FOR(HIRE("x", .user_name = "DAN@mail"), COMMAND_USER_NAME_TAKEN, "dan");
    REFUSED_FOR(PATCH("cat", .user_name = "bob@corp"), COMMAND_USER_NAME_TAKEN, "bob");
    DONE(f, PATCH("bob", .user_name = "robert@corp"));
    DONE(f, PATCH("cat", .user_name = "bob@corp"));
    DONE(f, PATCH("cat", .user_name = "BOB@corp"));
}

static void test_the_address_of_a_member_a_guest_or_a_leaver_is_refused(void **state)
{
    create_user("guest", "guest@mail");
    create_user("left", "left@mail");
    create_user("gone", "gone@mail");
    make_guest("guest");
    ACCEPT(f, disabling("left", true));
    erase("gone");
    REFUSED_FOR(HIRE("x", "x", .email = "BOB@mail"), COMMAND_ADDRESS_TAKEN, "bob");
    REFUSED_FOR(HIRE("x", "x", .email = "guest@mail"), COMMAND_ADDRESS_TAKEN, "guest");
    REFUSED_FOR(PATCH("cat", .email = "left@mail"), COMMAND_ADDRESS_TAKEN, "left");
    NO_EFFECT_OF(f, HIRE("x", "x", .email = "gone@mail"), COMMAND_ADDRESS_TAKEN);
    DONE(f, PATCH("bob", .email = "robert@mail"));
    DONE(f, PATCH("cat", .email = "bob@mail"));
    assert_bytes(account_of("cat").email, "bob@mail");
    assert_true(has_flag("cat", ACCOUNT_NEEDS_EMAIL_PROOF));
}

static void test_an_address_that_the_provider_removes_leaves_the_account(void **state)
{
    create_user("own", "own@mail");
    DONE(f, PATCH("own", .display_name = "other", .email = ""));
    assert_bytes(account_of("own").email, "own@mail");
    DONE(f, HIRE("x", "x", .email = "x@mail"));
    DONE(f, PATCH("x", .email = ""));
    assert_bytes(account_of("x").email, "");
    DONE(f, HIRE("y", "y", .email = "x@mail"));
}

static void test_bots_guests_and_the_erased_are_absent(void **state)
{
    static const char *const ids[] = {"nobody", "bot", "bob", "cat"};
    ACCEPT(f, new_bot("bot", "bot"));
    make_guest("bob");
    erase("cat");
    for (size_t i = 0; i < RECORD_COUNT(ids); i++) {
        NO_EFFECT_OF(f, PATCH(ids[i], .state = PROVIDED_INACTIVE), COMMAND_USER_NOT_FOUND);
        NO_EFFECT_OF(f, deprovision(ids[i]), COMMAND_USER_NOT_FOUND);
    }
    assert_int_equal(count_records(f, "Pu"), 1);
    assert_string_equal(id_of(HIRE("cat", .user_name = "cat@corp")), "cat2");
}

static void test_the_provider_enables_only_whom_it_has_disabled(void **state)
{
    DONE(f, PATCH("ann", .state = PROVIDED_INACTIVE));
    NO_EFFECT(f, login("ann", 2), COMMAND_USER_DISABLED);
    NO_EFFECT_OF(f, PATCH("ann", .state = PROVIDED_INACTIVE), COMMAND_OK);
    DONE(f, PATCH("ann", .state = PROVIDED_ACTIVE));
    ACCEPT(f, login("ann", 2));

    DONE(f, PATCH("ann", .state = PROVIDED_INACTIVE));
    ACCEPT(f, disabling("ann", true));
    NO_EFFECT_OF(f, PATCH("ann", "new", .state = PROVIDED_ACTIVE), COMMAND_DISABLED_BY_ADMIN);
    DONE(f, deprovision("ann"));
    NO_EFFECT_OF(f, HIRE("x", .user_name = "ann"), COMMAND_DISABLED_BY_ADMIN);
    ACCEPT(f, disabling("ann", false));
    DONE(f, PATCH("ann", .state = PROVIDED_INACTIVE));
}

static void test_the_last_admin_and_the_creator_of_the_token_stay(void **state)
{
    struct account_change bot = new_bot("scim", "scim");
    bot.roles = LIST("admin");
    ACCEPT(f, bot);
    ACCEPT(f, ((struct account_change){.operation = ACCOUNT_CREATE_TOKEN,
                                       .actor = bytes_of_text("ann"),
                                       .user_id = bot.user_id,
                                       .token = hash_of(7),
                                       .is_extended = true}));
    NO_EFFECT_OF(f, PATCH("root", .state = PROVIDED_INACTIVE), COMMAND_LAST_ADMIN);
    NO_EFFECT_OF(f, deprovision("root"), COMMAND_LAST_ADMIN);
    ACCEPT(f, new_roles("ann", LIST("admin")));

    struct command command = deprovision("ann");
    command.guard.as_of = next_index(f) - 1;
    account_subject_key(bot.user_id, command.guard.subject);
    memcpy(command.guard.token, hash_of(7).data, sizeof(command.guard.token));
    NO_EFFECT_OF(f, command, COMMAND_TOKEN_CREATOR);
    DONE(f, deprovision("root"));
}

static void test_a_deleted_person_returns_without_the_groups_of_the_provider(void **state)
{
    DONE(f, PATCH("ann", .user_name = "ann@corp", .external_id = "id-ann"));
    DONE(f, new_group("sales", "Sales", LIST("ann\0bob")));
    DONE(f, group_command(GROUP_SET, "own", LIST("ann")));
    DONE(f, deprovision("ann"));
    assert_true(has_flag("ann", ACCOUNT_IS_DISABLED));
    NO_EFFECT_OF(f, PATCH("ann", .state = PROVIDED_ACTIVE), COMMAND_USER_NOT_FOUND);
    REFUSED_FOR(PATCH("cat", .user_name = "ann@corp"), COMMAND_USER_NAME_TAKEN, "ann");

    assert_string_equal(id_of(HIRE("x", .user_name = "Ann@corp", .external_id = "id-ann")), "ann");
    ACCEPT(f, login("ann", 2));
    assert_members("sales", LIST("bob"));
    assert_members("own", LIST("ann"));
}

static void test_whoever_had_a_user_name_before_cannot_log_in_to_its_account(void **state)
{
    DONE(f, PATCH("ann", .user_name = "ann@corp", .external_id = "id-ann"));
    DONE(f, deprovision("ann"));
    assert_string_equal(id_of(HIRE("x", .user_name = "ann@corp", .external_id = "somebody else")),
                        "ann");
    assert_false(has_token(f, 1));
    NO_EFFECT(f, login("ann", 2), COMMAND_LOGIN_FAILED);
    NO_EFFECT(f, sign_on(3, "somebody else", ""), COMMAND_NOT_CONNECTED);

    struct account_change reset = invitation("root", 4, 1);
    reset.user_id = bytes_of_text("ann");
    ACCEPT(f, reset);
    ACCEPT(f, registration(4, "ann", 5));
}

static void test_a_leavers_credentials_end_when_a_change_names_somebody_else(void **state)
{
    DONE(f, PATCH("ann", .external_id = "former"));
    DONE(f, PATCH("ann", .external_id = "id-ann", .state = PROVIDED_INACTIVE));
    DONE(f, PATCH("ann", .external_id = "id-ann", .state = PROVIDED_ACTIVE));
    assert_true(has_token(f, 1));

    DONE(f, PATCH("ann", .state = PROVIDED_INACTIVE));
    DONE(f, PATCH("ann", .external_id = "somebody else", .state = PROVIDED_ACTIVE));
    assert_false(has_token(f, 1));
    NO_EFFECT(f, login("ann", 2), COMMAND_LOGIN_FAILED);
}

static void test_a_leavers_identity_does_not_open_the_account_of_their_successor(void **state)
{
    assert_signs_on(sign_on(3, "id-bob", ""), "bob");
    DONE(f, deprovision("bob"));
    const struct provision_change same = {.id = {"x", 1}, .is_new = 1, .identity = hash_of(3)};
    DONE(f, provide(same, (struct provided){"bob@corp", .external_id = "bob's sub"}));
    assert_true(has_token(f, 3));

    DONE(f, deprovision("bob"));
    DONE(f, HIRE("x", "bob@corp", .external_id = "successor", .email = "bob@mail"));
    NO_EFFECT(f, sign_on(3, "id-bob", "bob@mail"), COMMAND_NOT_CONNECTED);
    NO_EFFECT(f, sign_on(4, "successor", ""), COMMAND_NOT_CONNECTED);
}

static void test_a_creation_takes_the_account_to_which_its_external_id_logs_in(void **state)
{
    const struct provision_change change = {.id = {"x", 1}, .is_new = 1, .identity = hash_of(3)};
    assert_signs_on(sign_on(3, "", ""), "new");
    assert_string_equal(id_of(provide(change, (struct provided){"one", .external_id = "sub"})),
                        "new");
    assert_true(has_token(f, 3));
    assert_string_equal(id_of(provide(change, (struct provided){"two", .external_id = "sub"})),
                        "x");
}

static void test_a_malformed_change_is_refused(void **state)
{
    const struct bytes id = bytes_of_text("bob");
    const struct provision_change changes[] = {
        {0, .id = id},
        {PROVISION_GROUP + 1, .id = id},
        {PROVISION_DELETE_USER, .id = bytes_of_text("no id")},
        {PROVISION_DELETE_USER, id, .is_new = 1},
        {PROVISION_USER, id, .user = bytes_of_text("x")},
        {PROVISION_GROUP, id, .is_new = 1},
        {PROVISION_GROUP, id, .fields = PROVISION_GROUP_NAME},
        {PROVISION_GROUP, id, .external_id = bytes_of_text("\xff")},
        {PROVISION_GROUP, id, .added = LIST("bob\0ann")},
        {PROVISION_GROUP, id, .removed = LIST("ann\0ann")},
    };
    for (size_t i = 0; i < RECORD_COUNT(changes); i++) {
        NO_EFFECT_OF(f, provision(changes[i]), COMMAND_REFUSED);
    }
    NO_EFFECT_OF(f, HIRE("x", .external_id = "x"), COMMAND_REFUSED);
    NO_EFFECT_OF(f, PATCH("bob", .user_name = ""), COMMAND_REFUSED);
    NO_EFFECT_OF(f, PATCH("bob", .display_name = "\xff"), COMMAND_REFUSED);
    NO_EFFECT_OF(f,
                 provide((struct provision_change){.id = id, .identity = id}, (struct provided){0}),
                 COMMAND_REFUSED);
}

/* ---- a first single sign-on ---- */

static void test_a_login_takes_the_account_with_its_external_id_once(void **state)
{
    struct account_change with_token = sign_on(3, "id-bob", "");
    with_token.token = NONE;
    NO_EFFECT(f, with_token, COMMAND_IDENTITY_TAKEN);
    assert_signs_on(sign_on(3, "id-bob", "other@mail"), "bob");
    assert_bytes(account_of("bob").email, "bob@mail");
    NO_EFFECT(f, sign_on(4, "id-bob", ""), COMMAND_NOT_CONNECTED);
    assert_signs_on(sign_on(4, "ID-BOB", ""), "new");
}

static void test_only_a_proven_address_takes_an_account(void **state)
{
    struct account_change change = sign_on(3, "", "bob@mail");
    change.options = 0;
    NO_EFFECT(f, change, COMMAND_NOT_MATCHED);
    change.options = ACCOUNT_WITH_CLAIM | ACCOUNT_WITH_UNVERIFIED_EMAIL;
    NO_EFFECT(f, change, COMMAND_NOT_MATCHED);
    NO_EFFECT(f, sign_on(3, "", "cat@corp"), COMMAND_NOT_MATCHED);
    assert_signs_on(sign_on(3, "", "BOB@mail"), "bob");
}

static void test_a_leaver_or_a_doubtful_match_gets_no_second_account(void **state)
{
    DONE(f, PATCH("cat", .external_id = "id-bob"));
    NO_EFFECT(f, sign_on(3, "id-bob", ""), COMMAND_NOT_MATCHED);
    DONE(f, PATCH("cat", .state = PROVIDED_INACTIVE));
    DONE(f, deprovision("bob"));
    NO_EFFECT(f, sign_on(3, "id-bob", ""), COMMAND_USER_DISABLED);
    NO_EFFECT(f, sign_on(3, "", "bob@mail"), COMMAND_USER_DISABLED);
    NO_EFFECT(f, sign_on(3, "", "cat@corp"), COMMAND_USER_DISABLED);
}

static void test_the_address_of_a_leaver_takes_no_duplicate(void **state)
{
    DONE(f, PATCH("ann", .email = "ann@mail"));
    create_user("twin", "ann@mail");
    ACCEPT(f, disabling("ann", true));
    DONE(f, PATCH("twin", .user_name = "twin"));
    NO_EFFECT(f, sign_on(3, "", "ann@mail"), COMMAND_USER_DISABLED);
}

/* ---- groups ---- */

static void test_a_group_has_a_unique_name_and_a_free_id(void **state)
{
    assert_string_equal(id_of(new_group("bob", "Sales", LIST("ann\0bob"))), "bob2");
    REFUSED_FOR(new_group("x", "SALES", NONE), COMMAND_GROUP_NAME_TAKEN, "bob2");
    NO_EFFECT_OF(f, regroup("none", LIST("ann"), NONE), COMMAND_GROUP_NOT_FOUND);
    REFUSED_FOR(regroup("bob2", LIST("cat\0nobody"), LIST("ann")), COMMAND_USER_NOT_FOUND,
                "nobody");
    struct command later = regroup("bob2", LIST("ann"), LIST("cat\0nobody"));
    later.timestamp_ms++;
    NO_EFFECT_OF(f, later, COMMAND_OK);
    for (int i = 1; i < GROUPS_MAX; i++) {
        char id[16];
        snprintf(id, sizeof(id), "g%d", i);
        DONE(f, group_command(GROUP_SET, id, NONE));
    }
    NO_EFFECT_OF(f, new_group("more", "More", NONE), COMMAND_TOO_MANY_GROUPS);
}

static void test_replacing_the_members_keeps_those_whom_the_provider_cannot_see(void **state)
{
    ACCEPT(f, new_bot("bot", "bot"));
    DONE(f, group_command(GROUP_SET, "ops", LIST("ann\0bob\0bot\0cat")));
    erase("cat"); /* it is still a member when the group gets its count */
    DONE(f, provision((struct provision_change){PROVISION_GROUP, bytes_of_text("ops"),
                                                .fields = PROVISION_GROUP_MEMBERS,
                                                .added = LIST("bob\0root")}));
    assert_members("ops", LIST("bob\0bot\0root"));
    erase("bob");
    assert_members("ops", LIST("bot\0root"));
}

static void test_a_member_who_has_become_a_guest_can_be_removed_by_id(void **state)
{
    DONE(f, new_group("sales", "Sales", LIST("ann\0bob")));
    make_guest("bob");
    DONE(f, regroup("sales", NONE, LIST("bob")));
    assert_members("sales", LIST("ann"));
}

static void test_one_more_member_of_a_large_group_costs_what_it_does_in_a_small_one(void **state)
{
    struct buf ids = {0};
    hire_many(GROUP_LARGE_MEMBERS_MAX - 1, &ids);
    DONE(f, new_group("all", "All", buf_bytes(&ids)));
    DONE(f, new_group("few", "Few", LIST("u00000")));
    const struct command_result small = apply(f, regroup("few", LIST("ann"), NONE));
    const struct command_result large = apply(f, regroup("all", LIST("ann"), NONE));
    assert_int_equal(large.outcome, COMMAND_OK);
    assert_true(large.cost.weight <= small.cost.weight + 1);
    NO_EFFECT_OF(f, regroup("all", LIST("bob"), NONE), COMMAND_GROUP_TOO_LARGE);
    DONE(f, regroup("all", LIST("bob"), LIST("ann")));
    NO_EFFECT_OF(f, group_command(GROUP_SET, "all", LIST("ann")), COMMAND_GROUP_TOO_LARGE);

    struct group_change group;
    assert_int_equal(
        group_result_decode(apply(f, group_command(GROUP_DELETE, "all", NONE)).items, &group), 0);
    assert_int_equal(group.member_count, GROUP_LARGE_MEMBERS_MAX);
    assert_int_equal(group.members.size, 0);
    assert_int_equal(count_records(f, "gm"), 2);
    buf_finish(&ids);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEAM_TEST(test_a_new_person_gets_a_free_id_and_a_repeat_changes_nothing),
        TEAM_TEST(test_a_flush_waits_while_people_keep_coming),
        TEAM_TEST(test_a_user_name_is_unique_also_among_those_who_exist_already),
        TEAM_TEST(test_the_address_of_a_member_a_guest_or_a_leaver_is_refused),
        TEAM_TEST(test_an_address_that_the_provider_removes_leaves_the_account),
        TEAM_TEST(test_bots_guests_and_the_erased_are_absent),
        TEAM_TEST(test_the_provider_enables_only_whom_it_has_disabled),
        TEAM_TEST(test_the_last_admin_and_the_creator_of_the_token_stay),
        TEAM_TEST(test_a_deleted_person_returns_without_the_groups_of_the_provider),
        TEAM_TEST(test_whoever_had_a_user_name_before_cannot_log_in_to_its_account),
        TEAM_TEST(test_a_leavers_credentials_end_when_a_change_names_somebody_else),
        TEAM_TEST(test_a_leavers_identity_does_not_open_the_account_of_their_successor),
        TEAM_TEST(test_a_creation_takes_the_account_to_which_its_external_id_logs_in),
        TEAM_TEST(test_a_malformed_change_is_refused),
        TEAM_TEST(test_a_login_takes_the_account_with_its_external_id_once),
        TEAM_TEST(test_only_a_proven_address_takes_an_account),
        TEAM_TEST(test_a_leaver_or_a_doubtful_match_gets_no_second_account),
        TEAM_TEST(test_the_address_of_a_leaver_takes_no_duplicate),
        TEAM_TEST(test_a_group_has_a_unique_name_and_a_free_id),
        TEAM_TEST(test_replacing_the_members_keeps_those_whom_the_provider_cannot_see),
        TEAM_TEST(test_a_member_who_has_become_a_guest_can_be_removed_by_id),
        TEAM_TEST(test_one_more_member_of_a_large_group_costs_what_it_does_in_a_small_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
