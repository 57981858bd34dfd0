/* Properties of channel_check() over all facts, and the manual's table, which this file writes with
 * RAFTOGRAM_RECORD=1. tests/integration/channels/permissions.test.mjs has the single cases. */
#include "base/check.h"
#include "chat/policy/policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#define PAGE TESTS_DIR "/../docs/admin/channels.md"
#define TABLE_BEGIN "<!-- written by permissions_test: begin -->\n"
#define TABLE_END "<!-- permissions_test: end -->"
#define ALL_RULES (RULES_ARE_SET | RULE_POSTING | RULE_REPLYING | RULE_EVERYONE | RULE_CURATING)
#define ALL_IN_PUBLIC (GRANTS_PUBLIC | GRANT_PRIVATE_CREATE)
#define ALL_BUT_MANAGE (ALL_IN_PUBLIC & ~(uint32_t)GRANT_MANAGE)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const struct channel_facts public = {0};
static const struct channel_facts private = {.is_private = true};

/* ---- properties ---- */

static const struct channel_facts states[] = {
    {0},
    {.is_default = true},
    {.is_archived = true, .is_archived_by_manage = true},
    {.rules = ALL_RULES | RULES_BY_MANAGE},
    {.is_trashed = true, .is_trashed_by_manage = true},
    {.is_private = true},
    {.is_private = true, .is_direct = true},
    {.is_private = true, .is_archived = true},
    {.is_private = true, .rules = ALL_RULES},
    {.is_private = true, .is_trashed = true},
};

#define CALLER_COUNT (1u << 14)

static struct caller_facts caller_of(unsigned bits)
{
    return (struct caller_facts){
        .grants = (bits & GRANTS_PUBLIC) | (bits >> 6 & 7) * GRANT_PRIVATE_CREATE,
        .is_guest = bits >> 9 & 1,
        .is_member = bits >> 10 & 1,
        .is_owner = bits >> 11 & 1,
        .is_poster = bits >> 12 & 1,
        .names_other = bits >> 13 & 1,
    };
}

static void for_all(bool (*holds)(struct channel_facts, struct caller_facts, enum channel_action))
{
    for (size_t i = 0; i < COUNT(states); i++) {
        for (unsigned bits = 0; bits < CALLER_COUNT; bits++) {
            for (enum channel_action action = CHANNEL_SEE; action < CHANNEL_ACTION_COUNT;
                 action++) {
                if (!holds(states[i], caller_of(bits), action)) {
                    fail_msg("state %zu, caller %#x, action %d", i, bits, action);
                }
            }
        }
    }
}

static bool is_hidden_from_outsiders(struct channel_facts channel, struct caller_facts caller,
                                     enum channel_action action)
{
    return !channel.is_private || caller.is_member || caller.grants >= GRANT_PRIVATE_MANAGE ||
           channel_check(&channel, &caller, action) == COMMAND_CHANNEL_NOT_FOUND;
}

static void test_no_permission_on_public_channels_reveals_a_private_one(void **state)
{
    for_all(is_hidden_from_outsiders);
}

static bool is_same_without_record(struct channel_facts channel, struct caller_facts caller,
                                   enum channel_action action)
{
    const struct channel_facts known = {channel.is_private, .is_trashed = channel.is_trashed};
    struct caller_facts stranger = caller;
    stranger.is_owner = stranger.is_poster = false;
    return channel_action_needs_record(action, channel.is_private) ||
           channel_check(&known, &stranger, action) == channel_check(&channel, &caller, action);
}

static void test_a_look_up_is_saved_only_where_it_changes_nothing(void **state)
{
    for_all(is_same_without_record);
}

/* Apply asks for CHANNEL_WRITE, refuses an archived channel, and asks for more only under a rule.
 */
static bool matches_shortcut(struct channel_facts channel, struct caller_facts caller,
                             enum channel_action action)
{
    if ((action != CHANNEL_POST && action != CHANNEL_REPLY) ||
        (channel.rules & channel_action_rule(action)) != 0) {
        return true;
    }
    const enum command_outcome outcome = channel_check(&channel, &caller, CHANNEL_WRITE);
    return channel_check(&channel, &caller, action) ==
           (outcome == COMMAND_OK && channel.is_archived ? COMMAND_CHANNEL_ARCHIVED : outcome);
}

static void test_the_shortcut_of_sends_decides_as_the_function_does(void **state)
{
    for_all(matches_shortcut);
}

/* ---- the manual ---- */

struct line {
    struct buf *out;
    enum channel_action action;
    const char *separator;
};

static bool may(const struct line *line, struct channel_facts channel, struct caller_facts caller)
{
    return channel_allows(&channel, &caller, line->action);
}

static void add_if(struct line *line, bool is_so, const char *text)
{
    if (is_so) {
        buf_printf(line->out, "%s%s", line->separator, text);
        line->separator = ", ";
    }
}

static void begin_cell(struct line *line)
{
    buf_append_text(line->out, " |");
    line->separator = " ";
}

static const struct caller_facts admin = {.grants = ALL_IN_PUBLIC};
static const struct caller_facts creator = {ALL_BUT_MANAGE, .is_owner = true};
static const struct caller_facts owner = {.is_member = true, .is_owner = true};

static void add_public(struct line *line)
{
    static const struct {
        uint32_t grant;
        const char *name;
    } grants[] = {{GRANT_PRIVATE_CREATE, "`conversations: [create]`"},
                  {GRANT_READ, "`read`"},
                  {GRANT_SEND, "`send`"},
                  {GRANT_MODERATE, "`moderate`"}};
    begin_cell(line);
    if (!may(line, public, admin)) {
        return;
    }
    for (size_t i = 0; i < COUNT(grants); i++) {
        add_if(
            line,
            !may(line, public, (struct caller_facts){.grants = ALL_IN_PUBLIC & ~grants[i].grant}),
            grants[i].name);
    }
    add_if(line, !may(line, public, (struct caller_facts){.grants = ALL_BUT_MANAGE}),
           may(line, public, creator) ? "`manage` or the creator" : "`manage`");
}

static void add_private(struct line *line)
{
    const bool is_for_members = may(line, private, (struct caller_facts){.is_member = true});
    begin_cell(line);
    add_if(line, may(line, private, owner), is_for_members ? "members" : "the owner");
    add_if(line,
           !is_for_members &&
               may(line, private, (struct caller_facts){.is_member = true, .is_heir = true}),
           "the heir");
    const struct caller_facts adder = {GRANT_PRIVATE_CREATE, .is_member = true};
    const struct caller_facts bot = {.is_member = true, .is_bot = true};
    add_if(line, !is_for_members && may(line, private, adder), "members with `create`");
    add_if(line, !is_for_members && may(line, private, bot), "bots that are members");
    add_if(line, may(line, private, (struct caller_facts){.grants = GRANT_PRIVATE_MANAGE}),
           "`manage`");
    add_if(line, may(line, private, (struct caller_facts){.grants = GRANT_PRIVATE_ACCESS}),
           "`access`");
}

/* Adds the text if this state alone takes the action from the caller. */
static void add_state(struct line *line, struct channel_facts channel, struct caller_facts caller,
                      const char *text)
{
    add_if(line,
           may(line, channel.is_private ? private : public, caller) && !may(line, channel, caller),
           text);
}

static void add_creator(struct line *line, struct channel_facts channel, const char *text)
{
    if (may(line, channel, admin)) {
        add_state(line, channel, creator, text);
    }
}

static void add_exceptions(struct line *line)
{
    const struct caller_facts guest = {.is_guest = true, .is_member = true, .is_owner = true};
    begin_cell(line);
    add_if(line, may(line, private, owner) && !may(line, private, guest), "a guest");
    add_state(line, (struct channel_facts){true, .is_direct = true}, owner, "direct");
    add_state(line, (struct channel_facts){.is_archived = true}, admin, "archived");
    add_state(line, (struct channel_facts){.is_default = true}, admin, "default");
    add_state(line, (struct channel_facts){.rules = ALL_RULES},
              (struct caller_facts){.grants = ALL_BUT_MANAGE}, "restricted");
    begin_cell(line);
    add_creator(line, (struct channel_facts){.is_default = true}, "made it a default");
    add_creator(line, (struct channel_facts){.is_archived_by_manage = true}, "archived it");
    add_creator(line, (struct channel_facts){.rules = RULES_BY_MANAGE}, "set its policy");
    add_creator(line, (struct channel_facts){.is_trashed_by_manage = true}, "trashed it");
}

static void write_table(struct buf *out)
{
    buf_append_text(out, TABLE_BEGIN "\n| action | public: all of | private: any of | not if | "
                                     "not the creator if `manage` has |\n|---|---|---|---|---|\n");
    for (enum channel_action action = CHANNEL_SEE; action < CHANNEL_ACTION_COUNT; action++) {
        struct line line = {out, action, ""};
        if (channel_action_text(action) != NULL) {
            buf_printf(out, "| %s", channel_action_text(action));
            add_public(&line);
            add_private(&line);
            add_exceptions(&line);
            buf_append_text(out, " |\n");
        }
    }
    buf_append_text(out, "\n");
}

static void test_the_manual_has_the_table_of_the_function(void **state)
{
    static char page[1 << 16];
    FILE *file = fopen(PAGE, "re");
    CHECK(file != NULL);
    assert_true(fread(page, 1, sizeof(page) - 1, file) < sizeof(page) - 1);
    assert_int_equal(fclose(file), 0);
    const char *begin = strstr(page, TABLE_BEGIN);
    const char *end = strstr(page, TABLE_END);
    CHECK(begin != NULL);
    CHECK(end != NULL);
    struct buf wanted = {0};
    buf_append(&wanted, page, (size_t)(begin - page));
    write_table(&wanted);
    buf_append_text(&wanted, end);
    if (getenv("RAFTOGRAM_RECORD") != NULL) {
        file = fopen(PAGE, "we");
        CHECK(file != NULL);
        assert_true(fputs(buf_text(&wanted), file) >= 0);
        assert_int_equal(fclose(file), 0);
    } else if (strcmp(page, buf_text(&wanted)) != 0) {
        fail_msg("%s is out of date: run this test with RAFTOGRAM_RECORD=1", PAGE);
    }
    buf_finish(&wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_no_permission_on_public_channels_reveals_a_private_one),
        cmocka_unit_test(test_a_look_up_is_saved_only_where_it_changes_nothing),
        cmocka_unit_test(test_the_shortcut_of_sends_decides_as_the_function_does),
        cmocka_unit_test(test_the_manual_has_the_table_of_the_function),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
