/* The method table, made from the service descriptors of proto/. */
#include "base/check.h"
#include "dispatch/dispatch_internal.h"
#include "phalanx/kv.pb-c.h"
#include "raftogram/v1/hooks.pb-c.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static struct dispatch_method methods[DISPATCH_METHOD_COUNT];
static char method_paths[DISPATCH_METHOD_COUNT][80];
static pthread_once_t methods_once = PTHREAD_ONCE_INIT;

enum streams { UNARY, ANSWERS, BOTH };

/* Beside a right: the method lists what the caller has this right on, and is open to everybody. */
#define LISTING (1u << 31)
/* In place of a right: any caller may call it, or anybody at all. */
#define ANY (1u << 30)
#define OPEN (1u << 29)
/* Beside a right: the request's user_id may be anybody. */
#define OTHERS (1u << 28)

struct method_row {
    enum dispatch_method_id id;
    const ProtobufCServiceDescriptor *service;
    const char *name;
    enum streams streams;
    bool is_mutation;
    uint32_t right; /* one of enum auth_right, on the request's channel_id or key */
};

static void make_methods(void)
{
    const ProtobufCServiceDescriptor *messenger = &raftogram__v1__messenger__descriptor;
    const ProtobufCServiceDescriptor *cluster = &raftogram__v1__cluster__descriptor;
    const ProtobufCServiceDescriptor *kv = &phalanx__kv__descriptor;
    const ProtobufCServiceDescriptor *accounts = &raftogram__v1__accounts__descriptor;
    const ProtobufCServiceDescriptor *hooks = &raftogram__v1__hooks__descriptor;
    const struct method_row rows[] = {
        {DISPATCH_CREATE_CHANNEL, messenger, "CreateChannel", UNARY, true, AUTH_CREATE},
        {DISPATCH_SEND_MESSAGE, messenger, "SendMessage", UNARY, true, AUTH_SEND},
        {DISPATCH_SEND_MESSAGES, messenger, "SendMessages", UNARY, true, AUTH_SEND},
        {DISPATCH_PUBLISH, messenger, "Publish", BOTH, true, AUTH_SEND},
        {DISPATCH_READ_HISTORY, messenger, "ReadHistory", UNARY, false, AUTH_READ},
        {DISPATCH_LIST_CHANNELS, messenger, "ListChannels", UNARY, false, AUTH_READ | LISTING},
        {DISPATCH_SUBSCRIBE, messenger, "Subscribe", ANSWERS, false, AUTH_READ},
        {DISPATCH_PROPOSE, kv, "Propose", UNARY, true, AUTH_KV_WRITE},
        {DISPATCH_READ, kv, "Read", UNARY, false, AUTH_KV_READ},
        {DISPATCH_STATUS, cluster, "Status", UNARY, false, AUTH_STATUS},
        {DISPATCH_TRANSFER_LEADERSHIP, cluster, "TransferLeadership", UNARY, false, AUTH_OPERATE},
        {DISPATCH_LIST_KEYS, cluster, "ListKeys", UNARY, false, AUTH_KV_READ | LISTING},
        {DISPATCH_GET_PRESENCE, messenger, "GetPresence", UNARY, false, AUTH_READ},
        {DISPATCH_SEND_SIGNAL, messenger, "SendSignal", UNARY, true, AUTH_SEND},
        {DISPATCH_BACKUP, cluster, "Backup", ANSWERS, false, AUTH_BACKUP},
        {DISPATCH_VERIFY, cluster, "Verify", UNARY, false, AUTH_STATUS},
        {DISPATCH_UPDATE_CHANNEL, messenger, "UpdateChannel", UNARY, true, AUTH_MANAGE},
        {DISPATCH_PURGE_CHANNEL, messenger, "PurgeChannel", UNARY, true, AUTH_MODERATE},
        {DISPATCH_DELETE_CHANNEL, messenger, "DeleteChannel", UNARY, true, AUTH_MANAGE},
        {DISPATCH_COMPACT, cluster, "Compact", UNARY, true, AUTH_OPERATE},
        {DISPATCH_MARK_READ, messenger, "MarkRead", UNARY, true, AUTH_READ},
        {DISPATCH_LIST_UNREAD, messenger, "ListUnread", UNARY, false, AUTH_READ | LISTING},
        {DISPATCH_READ_RELATED, messenger, "ReadRelated", UNARY, false, AUTH_READ},
        {DISPATCH_ADD_MEMBER, cluster, "AddMember", UNARY, false, AUTH_OPERATE},
        {DISPATCH_REMOVE_MEMBER, cluster, "RemoveMember", UNARY, false, AUTH_OPERATE},
        {DISPATCH_REPLACE_MEMBER, cluster, "ReplaceMember", UNARY, false, AUTH_OPERATE},
        {DISPATCH_UPDATE_MEMBER, cluster, "UpdateMember", UNARY, false, AUTH_OPERATE},
        {DISPATCH_REGISTER, accounts, "Register", UNARY, true, OPEN},
        {DISPATCH_LOGIN, accounts, "Login", UNARY, true, OPEN},
        {DISPATCH_LOGOUT, accounts, "Logout", UNARY, true, ANY},
        {DISPATCH_WHO_AM_I, accounts, "WhoAmI", UNARY, false, ANY},
        {DISPATCH_SET_PROFILE, accounts, "SetProfile", UNARY, true, ANY},
        {DISPATCH_CHANGE_PASSWORD, accounts, "ChangePassword", UNARY, true, ANY},
        {DISPATCH_GET_USERS, accounts, "GetUsers", UNARY, false, ANY},
        {DISPATCH_LIST_USERS, accounts, "ListUsers", UNARY, false,
         AUTH_USERS | AUTH_PRIVATE_CREATE},
        {DISPATCH_CREATE_INVITE, accounts, "CreateInvite", UNARY, true, AUTH_USERS},
        {DISPATCH_CREATE_BOT, accounts, "CreateBot", UNARY, true, AUTH_USERS},
        {DISPATCH_SET_ROLES, accounts, "SetRoles", UNARY, true, AUTH_USERS},
        {DISPATCH_SET_DISABLED, accounts, "SetDisabled", UNARY, true, AUTH_USERS},
        {DISPATCH_CREATE_TOKEN, accounts, "CreateToken", UNARY, true, ANY},
        {DISPATCH_LIST_TOKENS, accounts, "ListTokens", UNARY, false, ANY},
        {DISPATCH_REVOKE_TOKEN, accounts, "RevokeToken", UNARY, true, ANY},
        {DISPATCH_CREATE_PRIVATE_CHANNEL, messenger, "CreatePrivateChannel", UNARY, true,
         AUTH_PRIVATE_CREATE},
        {DISPATCH_OPEN_DIRECT, messenger, "OpenDirect", UNARY, true, AUTH_PRIVATE_CREATE},
        {DISPATCH_ADD_CHANNEL_MEMBERS, messenger, "AddChannelMembers", UNARY, true, AUTH_READ},
        {DISPATCH_REMOVE_CHANNEL_MEMBER, messenger, "RemoveChannelMember", UNARY, true,
         AUTH_READ | OTHERS},
        {DISPATCH_LIST_CHANNEL_MEMBERS, messenger, "ListChannelMembers", UNARY, false, AUTH_READ},
        {DISPATCH_SET_CHANNEL_OWNER, messenger, "SetChannelOwner", UNARY, true, AUTH_READ | OTHERS},
        {DISPATCH_SET_TOPIC, messenger, "SetTopic", UNARY, true, AUTH_SEND},
        {DISPATCH_WATCH_CHANNELS, messenger, "WatchChannels", ANSWERS, false, AUTH_READ | LISTING},
        {DISPATCH_READ_REPLIES, messenger, "ReadReplies", UNARY, false, AUTH_READ},
        {DISPATCH_DISCARD_UPLOAD, messenger, "DiscardUpload", UNARY, true, AUTH_SEND},
        {DISPATCH_SEARCH_MESSAGES, messenger, "SearchMessages", UNARY, false,
         AUTH_READ | LISTING | OTHERS},
        {DISPATCH_UPLOAD_FILE, messenger, "UploadFile", BOTH, true, AUTH_SEND},
        {DISPATCH_DOWNLOAD_FILE, messenger, "DownloadFile", ANSWERS, false, AUTH_READ | LISTING},
        {DISPATCH_CREATE_INCOMING_HOOK, hooks, "CreateIncomingHook", UNARY, true, AUTH_MANAGE},
        {DISPATCH_CREATE_OUTGOING_HOOK, hooks, "CreateOutgoingHook", UNARY, true, AUTH_MANAGE},
        {DISPATCH_LIST_HOOKS, hooks, "ListHooks", UNARY, false, AUTH_MANAGE},
        {DISPATCH_DELETE_HOOK, hooks, "DeleteHook", UNARY, true, AUTH_MANAGE | LISTING},
        {DISPATCH_POST_TO_HOOK, hooks, "PostToHook", UNARY, true, OPEN},
        {DISPATCH_DISCOVER, cluster, "Discover", UNARY, false, ANY},
        {DISPATCH_LIST_FILE_USAGE, messenger, "ListFileUsage", UNARY, false, AUTH_USERS},
        {DISPATCH_DELETE_USER_FILES, messenger, "DeleteUserFiles", UNARY, true,
         AUTH_USERS | OTHERS},
    };
    static_assert(sizeof(rows) / sizeof(rows[0]) == DISPATCH_METHOD_COUNT, "a row for each method");
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        const struct method_row *row = &rows[i];
        const ProtobufCMethodDescriptor *descriptor =
            protobuf_c_service_descriptor_get_method_by_name(row->service, row->name);
        CHECK(descriptor != NULL);
        CHECK(row->id == i);
        CHECK((row->right & ~LISTING) != 0);
        int length = snprintf(method_paths[i], sizeof(method_paths[i]), "/%s/%s",
                              row->service->name, row->name);
        CHECK(length < (int)sizeof(method_paths[i]));
        methods[i] = (struct dispatch_method){
            .id = row->id,
            .name = row->name,
            .path = method_paths[i],
            .service = row->service->name,
            .input = descriptor->input,
            .output = descriptor->output,
            .is_streaming = row->streams != UNARY,
            .is_client_streaming = row->streams == BOTH,
            .is_mutation = row->is_mutation,
            .is_snake_case = strcmp(row->service->package, "phalanx") == 0,
            .right = row->right & ~(LISTING | ANY | OPEN | OTHERS),
            .is_listing = (row->right & LISTING) != 0,
            .is_open = row->right == OPEN,
            .is_of_accounts = row->service == accounts,
            .names_others = row->service == accounts || (row->right & OTHERS) != 0,
            .is_subscription = row->id == DISPATCH_SUBSCRIBE || row->id == DISPATCH_WATCH_CHANNELS,
        };
    }
}

const struct dispatch_method *dispatch_method(enum dispatch_method_id id)
{
    CHECK(id < DISPATCH_METHOD_COUNT);
    pthread_once(&methods_once, make_methods);
    return &methods[id];
}

const struct dispatch_method *dispatch_method_by_path(const char *path)
{
    pthread_once(&methods_once, make_methods);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        if (strcmp(methods[i].path, path) == 0) {
            return &methods[i];
        }
    }
    return NULL;
}

const struct dispatch_method *dispatch_method_by_name(const char *name)
{
    pthread_once(&methods_once, make_methods);
    for (size_t i = 0; i < DISPATCH_METHOD_COUNT; i++) {
        if (strcmp(methods[i].name, name) == 0) {
            return &methods[i];
        }
    }
    return NULL;
}
