/* Tests of who may do what: every method against every right, and what a caller is called. */
#include "dispatch_testing.h"
#include "services/messages/messages.h"

#include "auth/auth.h"

#include <string.h>

/* A role for each right, named as in the configuration, on the channel `a` and the key `k`. */
static const struct right_row {
    const char *name;
    uint32_t right;
} rights[] = {
    {"read", AUTH_READ},
    {"send", AUTH_SEND},
    {"create", AUTH_CREATE},
    {"send_as", AUTH_SEND_AS},
    {"moderate", AUTH_MODERATE},
    {"manage", AUTH_MANAGE},
    {"kv_read", AUTH_KV_READ},
    {"kv_write", AUTH_KV_WRITE},
    {"status", AUTH_STATUS},
    {"operate", AUTH_OPERATE},
    {"backup", AUTH_BACKUP},
    {"users", AUTH_USERS},
    {"conversations", AUTH_PRIVATE_CREATE},
};
#define RIGHTS (sizeof(rights) / sizeof(rights[0]))

/* A good request for each method, on the channel `a` or the key `k`, and the right that the
 * contract names. A method without a row fails the test. */
static const struct method_case {
    enum dispatch_method_id id;
    const char *json;
    uint32_t right; /* 0: open to everybody who is known */
} cases[] = {
    {DISPATCH_CREATE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_CREATE},
    {DISPATCH_SEND_MESSAGE, "{\"channelId\":\"a\"}", AUTH_SEND},
    {DISPATCH_SEND_MESSAGES, "{\"messages\":[{\"channelId\":\"a\"}]}", AUTH_SEND},
    {DISPATCH_PUBLISH, "", AUTH_SEND}, /* test_publishing_needs_the_right_to_send */
    {DISPATCH_READ_HISTORY, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_LIST_CHANNELS, "{}", 0},
    {DISPATCH_SUBSCRIBE, "", AUTH_READ}, /* test_subscribing_needs_the_right_to_read */
    /* {"op":"SET","key":"k"} */
    {DISPATCH_PROPOSE, "{\"data\":\"eyJvcCI6IlNFVCIsImtleSI6ImsifQ==\"}", AUTH_KV_WRITE},
    {DISPATCH_READ, "{\"key\":\"k\"}", AUTH_KV_READ},
    {DISPATCH_STATUS, "{}", AUTH_STATUS},
    {DISPATCH_TRANSFER_LEADERSHIP, "{}", AUTH_OPERATE},
    {DISPATCH_LIST_KEYS, "{}", 0},
    {DISPATCH_GET_PRESENCE, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_SEND_SIGNAL, "{\"channelId\":\"a\"}", AUTH_SEND},
    {DISPATCH_BACKUP, "", AUTH_BACKUP}, /* test_a_backup_needs_its_right */
    /* These two: tests/integration/accounts/access.test.mjs. */
    {DISPATCH_BACKUP_FILES, "", AUTH_BACKUP},
    {DISPATCH_EXPORT, "", AUTH_BACKUP},
    {DISPATCH_VERIFY, "",
     AUTH_STATUS}, /* it waits for seconds: tests/integration/cluster/backup.test.mjs */
    {DISPATCH_UPDATE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_PURGE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MODERATE},
    {DISPATCH_DELETE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MANAGE},
    {DISPATCH_COMPACT, "{}", AUTH_OPERATE},
    {DISPATCH_MARK_READ, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_LIST_UNREAD, "{}", 0},
    {DISPATCH_READ_RELATED, "{\"channelId\":\"a\",\"targetSequences\":[1]}", AUTH_READ},
    {DISPATCH_JOIN_CHANNEL, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_LEAVE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_SET_CHANNEL_SETTINGS, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_SET_CHANNEL_DEFAULT, "{\"channelId\":\"a\"}", AUTH_MANAGE},
    {DISPATCH_ARCHIVE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_READ_THREAD, "{\"channelId\":\"a\",\"rootSequence\":1}", AUTH_READ},
    {DISPATCH_GET_THREADS, "{\"channelId\":\"a\",\"rootSequences\":[1]}", AUTH_READ},
    {DISPATCH_LIST_THREADS, "{}", 0},
    {DISPATCH_FOLLOW_THREAD, "{\"channelId\":\"a\",\"rootSequence\":1}", AUTH_READ},
    {DISPATCH_LIST_INBOX, "{}", 0},
    {DISPATCH_SET_PINNED, "{\"channelId\":\"a\",\"sequence\":1}", AUTH_SEND},
    {DISPATCH_LIST_PINS, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_ADD_MEMBER, "{\"nodeId\":\"n\",\"raftAddr\":\"h:1\",\"grpcAddr\":\"h:2\"}",
     AUTH_OPERATE},
    {DISPATCH_REMOVE_MEMBER, "{\"nodeId\":\"n\"}", AUTH_OPERATE},
    {DISPATCH_REPLACE_MEMBER,
     "{\"oldNodeId\":\"o\",\"new\":{\"nodeId\":\"n\",\"raftAddr\":\"h:1\",\"grpcAddr\":\"h:2\"}}",
     AUTH_OPERATE},
    {DISPATCH_UPDATE_MEMBER, "{\"nodeId\":\"n\",\"raftAddr\":\"h:1\",\"grpcAddr\":\"h:2\"}",
     AUTH_OPERATE},
    {DISPATCH_ADD_REPLICA, "{\"nodeId\":\"n\",\"raftAddr\":\"h:1\",\"grpcAddr\":\"h:2\"}",
     AUTH_OPERATE},
    {DISPATCH_PROMOTE_MEMBER, "{\"nodeId\":\"n\"}", AUTH_OPERATE},
    {DISPATCH_DEMOTE_MEMBER, "{\"nodeId\":\"n\"}", AUTH_OPERATE},
    /* A row without a request needs no credential, or one of an account. */
    {DISPATCH_REGISTER, "", 0},
    {DISPATCH_LOGIN, "", 0},
    {DISPATCH_LOGOUT, "", 0},
    {DISPATCH_WHO_AM_I, "{}", 0},
    {DISPATCH_SET_PROFILE, "", 0},
    {DISPATCH_CHANGE_PASSWORD, "", 0},
    {DISPATCH_CONFIRM_LOGIN, "", 0},
    {DISPATCH_GET_USERS, "{\"userIds\":[\"bob\"]}", 0},
    {DISPATCH_LIST_USERS, "{}", AUTH_USERS | AUTH_PRIVATE_CREATE | AUTH_PRIVATE_ACCESS},
    {DISPATCH_CREATE_INVITE, "{}", AUTH_USERS},
    {DISPATCH_CREATE_BOT, "{\"userId\":\"bot\"}", AUTH_USERS},
    {DISPATCH_SET_ROLES, "{\"userId\":\"bob\"}", AUTH_USERS},
    {DISPATCH_SET_DISABLED, "{\"userId\":\"bob\"}", AUTH_USERS | AUTH_PRIVATE_ACCESS},
    {DISPATCH_CREATE_TOKEN, "", 0},
    {DISPATCH_LIST_TOKENS, "{}", 0},
    {DISPATCH_REVOKE_TOKEN, "{\"tokenId\":\"0123456789abcdef01234567\"}", 0},
    {DISPATCH_ADOPT_TOKEN, "{\"userId\":\"ci\",\"tokenId\":\"0123456789abcdef01234567\"}",
     AUTH_USERS},
    {DISPATCH_CREATE_PRIVATE_CHANNEL, "{}", AUTH_PRIVATE_CREATE},
    {DISPATCH_OPEN_DIRECT, "{}", AUTH_PRIVATE_CREATE},
    {DISPATCH_ADD_CHANNEL_MEMBERS, "{\"channelId\":\"a\",\"userIds\":[\"bob\"]}",
     AUTH_READ | AUTH_SEND},
    {DISPATCH_REMOVE_CHANNEL_MEMBER, "{\"channelId\":\"a\",\"userId\":\"bob\"}",
     AUTH_READ | AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_LIST_CHANNEL_MEMBERS, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_SET_CHANNEL_OWNER, "{\"channelId\":\"a\",\"userId\":\"bob\"}", AUTH_READ},
    {DISPATCH_SET_TOPIC, "{\"channelId\":\"a\"}", AUTH_SEND},
    {DISPATCH_WATCH_CHANNELS, "", 0},
    {DISPATCH_READ_REPLIES, "{\"channelId\":\"a\",\"targetSequences\":[1]}", AUTH_READ},
    {DISPATCH_DISCARD_UPLOAD,
     "{\"channelId\":\"a\",\"fileId\":\"00000000000000000000000000000000\"}", AUTH_SEND},
    /* These need an index or a stream: tests/integration/accounts/access.test.mjs. */
    {DISPATCH_SEARCH_MESSAGES, "", AUTH_READ},
    {DISPATCH_UPLOAD_FILE, "", AUTH_SEND},
    {DISPATCH_DOWNLOAD_FILE, "", AUTH_READ},
    /* These need two rights, or a hook: tests/integration/hooks/hooks_incoming.test.mjs. */
    {DISPATCH_CREATE_INCOMING_HOOK, "", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_CREATE_OUTGOING_HOOK, "", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_LIST_HOOKS, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_DELETE_HOOK, "", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_ADOPT_HOOK, "", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_POST_TO_HOOK, "", 0},
    /* These need accounts: tests/integration/accounts/access.test.mjs. */
    {DISPATCH_LIST_HANDOVERS, "", AUTH_USERS},
    {DISPATCH_ERASE_USER, "", AUTH_USERS | AUTH_PRIVATE_ACCESS},
    {DISPATCH_DISCOVER, "{}", 0},
    /* These take several steps: tests/integration/accounts/access.test.mjs. */
    {DISPATCH_LIST_FILE_USAGE, "", AUTH_USERS},
    {DISPATCH_DELETE_USER_FILES, "", AUTH_USERS},
    {DISPATCH_MOVE_FILES, "", AUTH_OPERATE},
    {DISPATCH_OWN_FILES, "", AUTH_OPERATE},
    {DISPATCH_VERIFY_FILES, "", AUTH_OPERATE},
    {DISPATCH_SET_PREFERENCE, "{\"key\":\"theme\"}", 0},
    {DISPATCH_LIST_PREFERENCES, "{}", 0},
    {DISPATCH_SUGGEST_USER_ID, "{}", 0},
    {DISPATCH_GET_LOGIN_OPTIONS, "{}", 0},
    {DISPATCH_CREATE_USER, "{\"userId\":\"bob\"}", AUTH_USERS},
    /* These need an OpenID provider, an account or a picture: tests/integration/people/. */
    {DISPATCH_LINK_IDENTITY, "", AUTH_USERS},
    {DISPATCH_CONNECT_IDENTITY, "", 0},
    {DISPATCH_SET_STATUS, "", 0},
    {DISPATCH_SET_AVATAR, "", 0},
    {DISPATCH_GET_AVATAR, "{}", 0},
    {DISPATCH_GET_ONLINE, "", 0},
    /* These need a session: tests/integration/push/. */
    {DISPATCH_GET_PUSH_KEY, "", 0},
    {DISPATCH_REGISTER_PUSH, "", 0},
    {DISPATCH_UNREGISTER_PUSH, "", 0},
    {DISPATCH_TEST_PUSH, "", 0},
    {DISPATCH_IMPORT_USER, "{\"sourceKey\":\"u\",\"userId\":\"bob\"}", AUTH_USERS},
    {DISPATCH_IMPORT_CHANNEL, "", AUTH_USERS},
    {DISPATCH_IMPORT_MESSAGES, "", AUTH_USERS},
    {DISPATCH_FIND_IMPORTED, "", AUTH_USERS},
    {DISPATCH_FINALIZE_UPGRADE, "{}", AUTH_OPERATE},
    {DISPATCH_SET_CHANNEL_POLICY, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    /* It needs three rights: tests/integration/accounts/access.test.mjs. */
    {DISPATCH_MAKE_CHANNEL_PRIVATE, "", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_TRASH_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_RESTORE_CHANNEL, "{\"channelId\":\"a\"}", AUTH_MANAGE | AUTH_CREATE},
    {DISPATCH_LIST_TRASH, "{}", 0},
    {DISPATCH_SET_GUEST, "{\"userId\":\"bob\"}", AUTH_USERS},
    {DISPATCH_SET_GROUP, "{\"groupId\":\"ops\"}", AUTH_USERS},
    {DISPATCH_DELETE_GROUP, "{\"groupId\":\"ops\"}", AUTH_USERS},
    {DISPATCH_LIST_GROUPS, "{}", 0},
    {DISPATCH_SET_GROUP_CHANNELS, "{\"groupId\":\"ops\"}", AUTH_USERS},
    {DISPATCH_PROVISION_USER, "{\"user\":{\"userId\":\"bob\"}}", AUTH_USERS},
    {DISPATCH_DEPROVISION_USER, "{\"userId\":\"bob\"}", AUTH_USERS},
    {DISPATCH_LIST_PROVISIONED_USERS, "{}", AUTH_USERS},
    {DISPATCH_PROVISION_GROUP, "{\"group\":{\"groupId\":\"ops\"}}", AUTH_USERS},
    {DISPATCH_LIST_PROVISIONED_GROUPS, "{}", AUTH_USERS},
    {DISPATCH_GET_PROVISIONING_STATUS, "{}", AUTH_USERS},
    {DISPATCH_GET_ACTIVITY, "{}", AUTH_USERS},
    {DISPATCH_SET_ORGANIZATION, "{}", AUTH_USERS},
    {DISPATCH_SET_LINKS, "{}", AUTH_USERS},
    {DISPATCH_SET_RETENTION_POLICY, "{}", AUTH_USERS},
    {DISPATCH_GET_RETENTION_POLICY, "{}", 0},
    {DISPATCH_PREVIEW_RETENTION_POLICY, "{}", AUTH_USERS},
    {DISPATCH_SET_HOLD, "", AUTH_USERS}, /* these two: tests/integration/holds/ */
    {DISPATCH_RELEASE_HOLD, "", AUTH_USERS},
    {DISPATCH_LIST_HOLDS, "{}", AUTH_USERS},
    {DISPATCH_GET_HOLD, "{\"holdId\":\"case\"}", AUTH_USERS},
    {DISPATCH_GET_ORGANIZATION, "{}", 0},
    {DISPATCH_GET_LOGO, "", 0}, /* it needs a picture: tests/integration/organization/ */
    {DISPATCH_LIST_ADMIN_EVENTS, "{}", AUTH_USERS},
    {DISPATCH_TAKE_BACKUP, "{}", AUTH_BACKUP},
    {DISPATCH_REQUEST_PASSWORD_RESET, "", 0}, /* these four need a relay: tests/integration/mail/ */
    {DISPATCH_SET_EMAIL, "", 0},
    {DISPATCH_CONFIRM_EMAIL, "", 0},
    {DISPATCH_TEST_MAIL, "", AUTH_USERS},
    {DISPATCH_GET_MAIL_STATUS, "{}", AUTH_USERS},
    {DISPATCH_SET_NOTIFICATIONS, "", 0}, /* these three: tests/integration/notifications/ */
    {DISPATCH_GET_NOTIFICATIONS, "", 0},
    {DISPATCH_STOP_MAIL, "", 0},
    {DISPATCH_BEGIN_TOTP, "", 0}, /* these three: tests/integration/second_factor/ */
    {DISPATCH_CONFIRM_TOTP, "", 0},
    {DISPATCH_REMOVE_TOTP, "", 0},
    {DISPATCH_RENEW_SESSION, "", 0}, /* tests/integration/renewal/ */
    {DISPATCH_SET_COMMANDS, "{\"botId\":\"robot\"}", AUTH_USERS},
    {DISPATCH_LIST_COMMANDS, "{}", 0},
    {DISPATCH_RUN_COMMAND, "{\"channelId\":\"a\",\"name\":\"x\"}", AUTH_SEND},
    {DISPATCH_PRESS_BUTTON, "{\"channelId\":\"a\",\"sequence\":1,\"actionId\":\"x\"}", AUTH_READ},
    {DISPATCH_GET_INTERACTION, "{\"channelId\":\"a\",\"sequence\":1}", AUTH_READ},
    {DISPATCH_SCHEDULE_MESSAGE, "", AUTH_SEND}, /* these three: tests/integration/scheduled/ */
    {DISPATCH_LIST_SCHEDULED, "", 0},
    {DISPATCH_CANCEL_SCHEDULED, "", 0},
    {DISPATCH_SET_EMOJI, "", 0}, /* these two: tests/integration/emoji/ */
    {DISPATCH_DELETE_EMOJI, "", 0},
    {DISPATCH_LIST_EMOJI, "{}", 0},
    {DISPATCH_GET_EMOJI, "{}", 0},
    {DISPATCH_SET_APP_FEATURES, "{\"botId\":\"robot\"}", AUTH_USERS},
    {DISPATCH_LIST_APPS, "{}", 0},
    {DISPATCH_USE_ELEMENT,
     "{\"channelId\":\"a\",\"sequence\":1,\"blockId\":\"b\",\"actionId\":\"x\"}", AUTH_READ},
    {DISPATCH_RUN_SHORTCUT,
     "{\"botId\":\"b\",\"callbackId\":\"x\",\"channelId\":\"a\",\"sequence\":1}", AUTH_READ},
    {DISPATCH_OPEN_HOME, "{\"botId\":\"b\"}", 0},
    {DISPATCH_SET_VIEW, "{\"trigger\":{}}", 0},
    {DISPATCH_GET_VIEWS, "{\"botId\":\"b\"}", 0},
    {DISPATCH_USE_VIEW, "{}", 0},
    {DISPATCH_READ_INTERACTION, "{\"channelId\":\"a\",\"sequence\":1}", AUTH_READ},
    {DISPATCH_APPEND_STREAM, "", AUTH_SEND}, /* it needs an account */
    {DISPATCH_STOP_STREAM, "{\"channelId\":\"a\"}", AUTH_SEND},
    {DISPATCH_READ_STREAMS, "{\"channelId\":\"a\",\"cursors\":[{}]}", AUTH_READ},
    {DISPATCH_START_ASSISTANT_THREAD, "", AUTH_SEND}, /* it needs an account */
    {DISPATCH_SET_ASSISTANT_THREAD, "", AUTH_SEND},   /* it needs an account */
    {DISPATCH_GET_ASSISTANT_THREADS, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_FIND_CHANNEL_NAME, "{}", 0},
    {DISPATCH_BIND_CHANNEL_NAME, "", 0}, /* tests/integration/slack/names.test.mjs */
    {DISPATCH_SET_END_USER, "{\"subject\":\"customer\"}", AUTH_PRIVATE_ACCESS},
    {DISPATCH_GET_END_USER, "{\"subject\":\"customer\"}", AUTH_USERS | AUTH_PRIVATE_ACCESS},
    {DISPATCH_SET_CHANNEL_METADATA, "", AUTH_READ}, /* tests/integration/metadata/ */
    {DISPATCH_LIST_CONVERSATIONS, "{}", 0},
    {DISPATCH_GET_CALL, "{\"channelId\":\"a\"}", AUTH_READ},
    {DISPATCH_READ_CALLS, "{\"channelId\":\"a\",\"sequences\":[1]}", AUTH_READ},
    {DISPATCH_JOIN_CALL, "", AUTH_SEND}, /* these seven: tests/integration/calls/ */
    {DISPATCH_LEAVE_CALL, "", 0},
    {DISPATCH_DECLINE_CALL, "", 0},
    {DISPATCH_SET_CALL_MEDIA, "", 0},
    {DISPATCH_SEND_CALL_SIGNAL, "", 0},
    {DISPATCH_WAIT_FOR_CALL, "", 0},
    {DISPATCH_TEST_CALLS, "", AUTH_USERS},
    {DISPATCH_SET_LINK_PREVIEWS, "{}", AUTH_USERS},
    {DISPATCH_PREVIEW_LINK, "{}", 0},
};

/* ---- the fixture: roles by name, and callers who have one ---- */

static struct auth_settings *make_settings(void)
{
    struct auth_settings *settings = calloc(1, sizeof(*settings));
    assert_non_null(settings);
    settings->mode = AUTH_MODE_REQUIRED;
    settings->certificate_count = 1; /* somebody must be able to log in */
    snprintf(settings->certificates[0].name, sizeof(settings->certificates[0].name), "ann");
    for (size_t i = 0; i < RIGHTS; i++) {
        struct auth_role *role = &settings->roles[settings->role_count++];
        snprintf(role->name, sizeof(role->name), "%s", rights[i].name);
        role->cluster = rights[i].right & (AUTH_CLUSTER_RIGHTS | AUTH_PRIVATE_RIGHTS);
        if ((rights[i].right & AUTH_CHANNEL_RIGHTS) != 0) {
            role->channels[role->channel_count++] =
                (struct auth_pattern){.text = "a", .rights = rights[i].right};
        }
        if ((rights[i].right & AUTH_KV_RIGHTS) != 0) {
            role->kv[role->kv_count++] =
                (struct auth_pattern){.text = "k", .rights = rights[i].right};
        }
    }
    return settings;
}

static void open_guarded_with(struct testing *testing, bool has_accounts)
{
    char error[AUTH_ERROR_BYTES_MAX];
    struct auth_settings *settings = make_settings();
    settings->accounts.is_enabled = has_accounts;
    struct auth *auth;
    assert_int_equal(auth_open(settings, &auth, error, sizeof(error)), 0);
    free(settings);
    testing->auth = auth;
    testing_open_with(testing, ELECTION_TIMEOUT_NS);
    (void)apply(&testing->chat, create_command("a", ""));
}

static void open_guarded(struct testing *testing)
{
    open_guarded_with(testing, false);
}

static void close_guarded(struct testing *testing)
{
    struct auth *auth = testing->auth;
    testing_close(testing);
    auth_close(auth);
}

/* A caller `ann` with these roles; for principal_drop(). `second` may be NULL. */
static struct dispatch_caller caller_with(struct testing *testing, const char *role,
                                          const char *second)
{
    const struct bytes roles[] = {bytes_of_text(role), bytes_of_text(second == NULL ? "" : second)};
    struct dispatch_caller caller = {.address = "127.0.0.1"};
    struct auth_rules *rules = auth_acquire(testing->auth);
    assert_int_equal(auth_from_forward(rules, bytes_of_text("ann"), roles, second == NULL ? 1 : 2,
                                       &caller.principal),
                     0);
    auth_release(rules);
    return caller;
}

/* ---- methods against rights ---- */

/* The call must be allowed: it reaches the node, or was answered. */
static void assert_allowed(struct testing *testing, struct answered *answered)
{
    AWAIT(answered->dones > 0 || !list_is_empty(&testing->node.requests));
    if (answered->dones == 0) {
        end_request(take_request(testing), NODE_OVERLOADED);
        if (answered->call.method != dispatch_method(DISPATCH_GET_ORGANIZATION)) {
            assert_refused(answered, DISPATCH_RESOURCE_EXHAUSTED, "OVERLOADED");
            return;
        }
    }
    free_message(assert_ok(answered));
}

static void assert_denied(struct answered *answered, uint32_t right, uint32_t held)
{
    bool is_on_channel = (right & AUTH_CHANNEL_RIGHTS) != 0;
    bool is_hidden = is_on_channel && right != AUTH_CREATE && (held & AUTH_CHANNEL_RIGHTS) == 0;
    if (is_hidden) {
        assert_refused(answered, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND");
    } else {
        assert_refused(answered, DISPATCH_PERMISSION_DENIED, "FORBIDDEN");
    }
}

static void test_each_method_needs_its_right_and_no_other(void **state)
{
    struct testing testing = {0};
    open_guarded_with(&testing, true);
    (void)apply(&testing.chat, (struct command){.kind = COMMAND_FINALIZE_14, .value = {"\16", 1}});
    assert_int_equal(sizeof(cases) / sizeof(cases[0]), DISPATCH_METHOD_COUNT);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        const struct method_case *row = &cases[i];
        assert_int_equal(row->id, i);
        assert_true(row->right == 0 || row->right == dispatch_method(row->id)->right);
        for (size_t j = 0; j < RIGHTS && row->json[0] != '\0'; j++) {
            struct dispatch_caller caller = caller_with(&testing, rights[j].name, NULL);
            struct answered answered;
            submit_as(&testing, &caller, &answered, row->id, row->json, false);
            if (row->right == 0 || (row->right & rights[j].right) != 0) {
                assert_allowed(&testing, &answered);
            } else {
                assert_denied(&answered, row->right, rights[j].right);
            }
            principal_drop(caller.principal);
        }
    }
    close_guarded(&testing);
}

static void test_nobody_may_call_without_a_credential(void **state)
{
    struct testing testing = {0};
    open_guarded(&testing);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        struct answered answered;
        submit(&testing, &answered, (enum dispatch_method_id)i, "{}");
        if (i == DISPATCH_REGISTER || i == DISPATCH_LOGIN || i == DISPATCH_SUGGEST_USER_ID ||
            i == DISPATCH_GET_LOGIN_OPTIONS || i == DISPATCH_GET_ORGANIZATION ||
            i == DISPATCH_REQUEST_PASSWORD_RESET || i == DISPATCH_CONFIRM_EMAIL ||
            i == DISPATCH_STOP_MAIL || i == DISPATCH_GET_LOGO) {
            assert_refused(&answered, DISPATCH_FAILED_PRECONDITION, "ACCOUNTS_DISABLED");
        } else if (i == DISPATCH_POST_TO_HOOK) {
            assert_allowed(&testing, &answered); /* its secret is the credential */
        } else {
            assert_refused(&answered, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING");
        }
    }
    close_guarded(&testing);
}

static void test_a_faulty_field_is_told_before_a_missing_right(void **state)
{
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_caller caller = caller_with(&testing, "status", NULL);
    struct answered answered;
    submit_as(&testing, &caller, &answered, DISPATCH_SEND_MESSAGE, "{}", false);
    assert_refused(&answered, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD");
    principal_drop(caller.principal);
    close_guarded(&testing);
}

static void test_the_message_of_a_batch_that_is_not_allowed_is_named(void **state)
{
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_caller caller = caller_with(&testing, "send", NULL);
    struct answered answered;
    submit_as(&testing, &caller, &answered, DISPATCH_SEND_MESSAGES,
              "{\"messages\":[{\"channelId\":\"a\"},{\"channelId\":\"b\"}]}", false);
    await_answer(&answered);
    assert_true(answered.status.has_item);
    assert_int_equal(answered.status.item, 1);
    assert_refused(&answered, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND");
    principal_drop(caller.principal);
    close_guarded(&testing);
}

/* ---- authors ---- */

static void test_an_empty_author_becomes_the_caller(void **state)
{
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_caller caller = caller_with(&testing, "send", NULL);
    struct answered answered;
    submit_as(&testing, &caller, &answered, DISPATCH_SEND_MESSAGE, "{\"channelId\":\"a\"}", false);
    struct node_request *request = take_request(&testing);
    struct command command;
    assert_int_equal(
        command_decode((struct bytes){request->command, request->command_size}, &command), 0);
    assert_true(bytes_equal(command.author_id, bytes_of_text("ann")));
    apply_request(&testing, request);
    free_message(assert_ok(&answered));
    principal_drop(caller.principal);
    close_guarded(&testing);
}

static void test_another_author_needs_the_right_to_send_as(void **state)
{
    static const char as_bob[] = "{\"channelId\":\"a\",\"authorId\":\"bob\"}";
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_caller caller = caller_with(&testing, "send", NULL);
    struct answered answered;
    submit_as(&testing, &caller, &answered, DISPATCH_SEND_MESSAGE, as_bob, false);
    assert_refused(&answered, DISPATCH_PERMISSION_DENIED, "AUTHOR_MISMATCH");
    principal_drop(caller.principal);
    caller = caller_with(&testing, "send", "send_as");
    submit_as(&testing, &caller, &answered, DISPATCH_SEND_MESSAGE, as_bob, false);
    assert_allowed(&testing, &answered);
    principal_drop(caller.principal);
    close_guarded(&testing);
}

/* ---- streams ---- */

struct watched {
    struct dispatch_status status; /* of `opened` */
    int opened;                    /* under the watch, as `closed` */
    int closed;
};

static void on_opened(void *context, const struct dispatch_status *status, uint64_t last_sequence,
                      const char *cluster_id)
{
    struct watched *watched = context;
    watched->status = *status;
    CHANGE(watched->opened++);
}

static void on_closed(void *context)
{
    struct watched *watched = context;
    CHANGE(watched->closed++);
}

static struct dispatch_status subscribe_as(struct testing *testing,
                                           const struct dispatch_caller *caller, const char *json)
{
    struct watched watched = {0};
    const struct dispatch_subscription_events events = {
        .opened = on_opened, .closed = on_closed, .context = &watched};
    struct dispatch_subscription *subscription;
    struct dispatch_status status = {0};
    ProtobufCMessage *request;
    assert_int_equal(dispatch_decode(dispatch_method(DISPATCH_SUBSCRIBE), bytes_of_text(json),
                                     &request, &status),
                     0);
    assert_int_equal(
        dispatch_subscribe(testing->dispatch, caller, request, UINT64_MAX, &events, &subscription),
        0);
    AWAIT(watched.opened > 0 || !list_is_empty(&testing->node.requests));
    if (watched.opened == 0) {
        end_request(take_request(testing), NODE_OK);
    }
    AWAIT(watched.opened > 0);
    dispatch_subscription_close(subscription);
    AWAIT(watched.closed > 0);
    return watched.status;
}

static void test_subscribing_needs_the_right_to_read(void **state)
{
    static const char to_a[] = "{\"channelId\":\"a\"}";
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_status status = subscribe_as(&testing, &nobody, to_a);
    assert_status(&status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING");
    for (size_t i = 0; i < RIGHTS; i++) {
        struct dispatch_caller caller = caller_with(&testing, rights[i].name, NULL);
        status = subscribe_as(&testing, &caller, to_a);
        if (rights[i].right == AUTH_READ) {
            assert_status(&status, DISPATCH_OK, NULL);
        } else if ((rights[i].right & AUTH_CHANNEL_RIGHTS) != 0) {
            assert_status(&status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN");
        } else {
            assert_status(&status, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND");
        }
        principal_drop(caller.principal);
    }
    close_guarded(&testing);
}

/* The test's node makes no backups: who may have one is told so. */
static struct dispatch_status backup_as(struct testing *testing,
                                        const struct dispatch_caller *caller)
{
    const struct dispatch_method *method = dispatch_method(DISPATCH_BACKUP);
    const struct dispatch_stream_events events = {0};
    struct dispatch_stream *stream;
    struct dispatch_status status = {0};
    ProtobufCMessage *request;
    assert_int_equal(dispatch_decode(method, bytes_of_text("{}"), &request, &status), 0);
    assert_int_equal(dispatch_stream_open(testing->dispatch, caller, method, request, UINT64_MAX,
                                          &events, &stream, &status),
                     ERR_CLOSED);
    return status;
}

static void test_a_backup_needs_its_right(void **state)
{
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_status status = backup_as(&testing, &nobody);
    assert_status(&status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING");
    for (size_t i = 0; i < RIGHTS; i++) {
        struct dispatch_caller caller = caller_with(&testing, rights[i].name, NULL);
        status = backup_as(&testing, &caller);
        if (rights[i].right == AUTH_BACKUP) {
            assert_int_equal(status.code, DISPATCH_UNIMPLEMENTED);
        } else {
            assert_status(&status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN");
        }
        principal_drop(caller.principal);
    }
    close_guarded(&testing);
}

static void on_changed(void *context)
{
    struct watched *watched = context;
    CHANGE(watched->opened++);
}

/* Returns the status with which a stream of one frame ends; OK: the frame reached the node. */
static struct dispatch_status publish_as(struct testing *testing,
                                         const struct dispatch_caller *caller, const char *json)
{
    struct watched watched = {0};
    const struct dispatch_publish_events events = {
        .changed = on_changed, .closed = on_closed, .context = &watched};
    struct dispatch_publish *publish;
    struct dispatch_status status = {0};
    const ProtobufCMessage *response;
    ProtobufCMessage *request;
    assert_int_equal(dispatch_publish_open(testing->dispatch, caller, true, &events, &publish), 0);
    assert_int_equal(
        dispatch_decode(dispatch_method(DISPATCH_PUBLISH), bytes_of_text(json), &request, &status),
        0);
    assert_int_equal(dispatch_publish_frame(publish, request, 1), 0);
    if (dispatch_publish_take(publish, &response, &status) == DISPATCH_PUBLISH_NOTHING) {
        end_request(take_request(testing), NODE_OVERLOADED);
    }
    dispatch_publish_close(publish);
    AWAIT(watched.closed > 0);
    return status;
}

static void test_publishing_needs_the_right_to_send(void **state)
{
    static const char to_a[] = "{\"frame\":1,\"messages\":[{\"channelId\":\"a\"}]}";
    struct testing testing = {0};
    open_guarded(&testing);
    struct dispatch_status status = publish_as(&testing, &nobody, to_a);
    assert_status(&status, DISPATCH_UNAUTHENTICATED, "TOKEN_MISSING");
    for (size_t i = 0; i < RIGHTS; i++) {
        struct dispatch_caller caller = caller_with(&testing, rights[i].name, NULL);
        status = publish_as(&testing, &caller, to_a);
        if (rights[i].right == AUTH_SEND) {
            assert_status(&status, DISPATCH_OK, NULL);
        } else if ((rights[i].right & AUTH_CHANNEL_RIGHTS) != 0) {
            assert_status(&status, DISPATCH_PERMISSION_DENIED, "FORBIDDEN");
        } else {
            assert_status(&status, DISPATCH_NOT_FOUND, "CHANNEL_NOT_FOUND");
        }
        principal_drop(caller.principal);
    }
    close_guarded(&testing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_method_needs_its_right_and_no_other),
        cmocka_unit_test(test_nobody_may_call_without_a_credential),
        cmocka_unit_test(test_a_faulty_field_is_told_before_a_missing_right),
        cmocka_unit_test(test_the_message_of_a_batch_that_is_not_allowed_is_named),
        cmocka_unit_test(test_an_empty_author_becomes_the_caller),
        cmocka_unit_test(test_another_author_needs_the_right_to_send_as),
        cmocka_unit_test(test_subscribing_needs_the_right_to_read),
        cmocka_unit_test(test_publishing_needs_the_right_to_send),
        cmocka_unit_test(test_a_backup_needs_its_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
