/* Tests of the services' rows for commands: the leader's checks, and the statuses of refusals. */
#include "dispatch/command_rows.h"

#include "auth/auth.h"
#include "base/unconst.h"
#include "chat/command_type.h"
#include "dispatch_testing.h"
#include "phalanx/consensus.pb-c.h"
#include "json/json.h"

#include <string.h>

static struct buf event; /* of the last forward() */

/* The role `all` has every permission on everything, and `none` has none. */
static int setup(void **state)
{
    static struct testing testing;
    char error[AUTH_ERROR_BYTES_MAX];
    struct auth_settings *settings = calloc(1, sizeof(*settings));
    assert_non_null(settings);
    settings->mode = AUTH_MODE_REQUIRED;
    settings->accounts.is_enabled = true;
    settings->certificate_count = 1; /* somebody must be able to log in */
    (void)snprintf(settings->certificates[0].name, sizeof(settings->certificates[0].name), "ann");
    settings->role_count = 2;
    settings->roles[0] = (struct auth_role){
        .name = "all",
        .cluster = AUTH_CLUSTER_RIGHTS | AUTH_PRIVATE_RIGHTS,
        .channel_count = 1,
        .channels = {{.text = "*", .rights = AUTH_CHANNEL_RIGHTS}},
        .kv_count = 1,
        .kv = {{.text = "*", .rights = AUTH_KV_RIGHTS}},
    };
    settings->roles[1] = (struct auth_role){.name = "none"};
    assert_int_equal(auth_open(settings, &testing.auth, error, sizeof(error)), 0);
    free(settings);
    testing_open_with(&testing, ELECTION_TIMEOUT_NS);
    *state = &testing;
    return 0;
}

static int teardown(void **state)
{
    struct testing *testing = *state;
    struct auth *auth = testing->auth;
    testing_close(testing);
    auth_close(auth);
    buf_finish(&event);
    return 0;
}

/* What the leader decides about a command that `ann` sends with this role. NULL: nobody does. */
static enum node_outcome forward(struct testing *testing, const char *role, const char *method,
                                 struct command command)
{
    Phalanx__Caller caller = PHALANX__CALLER__INIT;
    char *roles[] = {unconst(role)};
    if (role != NULL) {
        caller.subject = unconst("ann");
        caller.n_roles = 1;
        caller.roles = roles;
    }
    caller.method = unconst(method);
    struct buf described = {0};
    struct buf encoded = {0};
    json_pack_protobuf(&caller.base, &described);
    command_encode(&command, &encoded);
    assert_int_equal(command_decode(buf_bytes(&encoded), &command), 0);
    buf_reset(&event);
    enum node_outcome outcome =
        dispatch_judge(testing->dispatch, buf_bytes(&described), buf_bytes(&encoded), &event);
    buf_finish(&described);
    buf_finish(&encoded);
    return outcome;
}

static struct command on_channel(unsigned kind)
{
    return (struct command){.kind = kind, .channel_id = bytes_of_text("a")};
}

static void test_a_forwarded_kind_without_a_rule_is_refused(void **state)
{
    assert_null(command_rule_find(COMMAND_TRIM_CHANNELS));
    assert_int_equal(forward(*state, "all", "PurgeChannel", on_channel(COMMAND_PURGE_CHANNEL)),
                     NODE_OK);
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        if (command_rule_find(type->number) == NULL) {
            assert_int_equal(forward(*state, "all", "PurgeChannel", on_channel(type->number)),
                             NODE_FORBIDDEN);
        }
    }
}

static void test_no_kind_passes_without_a_permission(void **state)
{
    static const char *const methods[] = {"PurgeChannel", "Propose", "EraseUser"};
    const struct command_type *type;
    for (size_t i = 0; (type = command_type_at(i)) != NULL; i++) {
        struct command command = on_channel(type->number);
        if (type->number == COMMAND_SEND_MESSAGES) {
            static const uint8_t message[17] = {1, 0, 0, 0, 'a'}; /* only a channel_id */
            command.messages = (struct bytes){message, sizeof(message)};
        }
        for (size_t j = 0; j < sizeof(methods) / sizeof(methods[0]); j++) {
            assert_int_not_equal(forward(*state, "none", methods[j], command), NODE_OK);
            assert_int_equal(forward(*state, NULL, methods[j], command), NODE_FORBIDDEN);
        }
    }
}

static enum node_outcome forward_as_outsider(struct testing *testing, bool is_ready,
                                             uint64_t applied_index)
{
    const struct command send = {.kind = COMMAND_SEND_MESSAGE,
                                 .channel_id = bytes_of_text("pv0123456789abcdef0123456789abcdef"),
                                 .reach = REACH_PRIVATE | REACH_NOT_PUBLIC};
    pthread_mutex_lock(&node_status_lock);
    testing->node.status.raft.role = RAFT_LEADER;
    testing->node.status.raft.is_ready = is_ready;
    testing->node.status.raft.commit_index = 9;
    testing->node.status.applied_index = applied_index;
    pthread_mutex_unlock(&node_status_lock);
    return forward(testing, "none", "SendMessage", send);
}

static void set_term(struct testing *testing, uint64_t term)
{
    pthread_mutex_lock(&node_status_lock);
    testing->node.status.raft.term = term;
    pthread_mutex_unlock(&node_status_lock);
}

static void test_a_new_leader_that_is_behind_leaves_membership_to_apply(void **state)
{
    struct testing *testing = *state;
    struct store_meta meta;
    chat_get_meta(testing->dispatch->chat, &meta);
    set_term(testing, meta.applied_term); /* it is only busy */
    assert_int_equal(forward_as_outsider(*state, true, 3), NODE_FORBIDDEN);
    set_term(testing, meta.applied_term + 1);
    assert_int_equal(forward_as_outsider(*state, false, 9), NODE_OK);
    assert_int_equal(forward_as_outsider(*state, true, 3), NODE_OK);
    assert_int_equal(forward_as_outsider(*state, true, 9), NODE_FORBIDDEN);
}

static void test_a_method_of_accounts_covers_only_its_own_kinds(void **state)
{
    assert_int_equal(forward(*state, "all", "ImportChannel", on_channel(COMMAND_IMPORT_CHANNEL)),
                     NODE_OK);
    assert_int_equal(forward(*state, "all", "ImportChannel", on_channel(COMMAND_DELETE_CHANNEL)),
                     NODE_FORBIDDEN);
}

static void test_the_upload_of_an_import_is_checked_as_an_import(void **state)
{
    struct command upload = {.kind = COMMAND_FILE, .is_import = true};
    assert_int_equal(forward(*state, "all", "UploadFile", upload), NODE_OK);
    assert_int_equal(forward(*state, "none", "UploadFile", upload), NODE_FORBIDDEN);
}

static void test_a_follower_cannot_avoid_an_event_by_naming_another_method(void **state)
{
    static const char *const methods[] = {"DeleteChannel", "PurgeChannel", "SetTopic"};
    for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
        struct admin_event found;
        assert_int_equal(forward(*state, "all", methods[i], on_channel(COMMAND_DELETE_CHANNEL)),
                         NODE_OK);
        assert_int_equal(admin_event_decode(buf_bytes(&event), &found), 0);
        assert_true(bytes_equal(found.method, bytes_of_text("DeleteChannel")));
        assert_true(bytes_equal(found.actor_id, bytes_of_text("ann")));
        assert_true(bytes_equal(found.target, bytes_of_text("a")));
        assert_int_equal(found.list, EVENTS_OF_ADMINS);
    }
    assert_int_equal(forward(*state, "all", "DeleteChannel", on_channel(COMMAND_SET_TOPIC)),
                     NODE_OK);
    assert_int_equal(event.size, 0);
}

static void test_every_rule_is_the_only_one_of_a_known_kind(void **state)
{
    for (size_t i = 0; services[i] != NULL; i++) {
        const struct command_rule *rule = services[i]->rules;
        for (; rule != NULL && rule->kind != 0; rule++) {
            assert_non_null(command_type_find(rule->kind));
            assert_ptr_equal(command_rule_find(rule->kind), rule);
            assert_true(rule->check != NULL);
        }
    }
}

static void test_every_refusal_has_one_status(void **state)
{
    unsigned counts[COMMAND_OUTCOME_LAST + 1] = {0};
    for (size_t i = 0; services[i] != NULL; i++) {
        const struct refusal_row *row = services[i]->refusals;
        for (; row != NULL && row->reason != NULL; row++) {
            struct dispatch_status status = {0};
            assert_in_range(row->outcome, 1, COMMAND_OUTCOME_LAST);
            counts[row->outcome]++;
            dispatch_status_of_refusal(row->outcome, &status);
            assert_status(&status, row->code, row->reason);
            assert_string_equal(status.message, row->text);
        }
    }
    for (unsigned outcome = 1; outcome <= COMMAND_OUTCOME_LAST; outcome++) {
        bool is_of_dispatch = outcome == COMMAND_CHANNEL_NOT_FOUND || outcome == COMMAND_REFUSED;
        if (counts[outcome] != (is_of_dispatch ? 0 : 1)) {
            fail_msg("outcome %u has %u rows", outcome, counts[outcome]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_forwarded_kind_without_a_rule_is_refused),
        cmocka_unit_test(test_no_kind_passes_without_a_permission),
        cmocka_unit_test(test_a_new_leader_that_is_behind_leaves_membership_to_apply),
        cmocka_unit_test(test_a_method_of_accounts_covers_only_its_own_kinds),
        cmocka_unit_test(test_the_upload_of_an_import_is_checked_as_an_import),
        cmocka_unit_test(test_a_follower_cannot_avoid_an_event_by_naming_another_method),
        cmocka_unit_test(test_every_rule_is_the_only_one_of_a_known_kind),
        cmocka_unit_test(test_every_refusal_has_one_status),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
