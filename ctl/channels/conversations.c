/* Private channels, their members, topics, and the subcommand dm. */
#include "channels/conversations.h"

#include "accounts/accounts.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/text_file.h"
#include "channels/channel.h"
#include "channels/member_pages.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "files/attachments.h"
#include "metadata/metadata.h"
#include "verbs.h"

#include <stdio.h>
#include <string.h>

/* ---- lists of users ---- */

static int refuse_empty_user(void)
{
    complain("a user id is empty");
    return EXIT_USAGE;
}

static int append_users(struct users *users, const char *list)
{
    for (;;) {
        size_t size = strcspn(list, ",");
        struct bytes id = text_trim((struct bytes){list, size});
        if (id.size == 0) {
            return refuse_empty_user();
        }
        if (users->count == USERS_MAX) {
            complain("more than %d users; add the others with another command", USERS_MAX);
            return EXIT_USAGE;
        }
        buf_append(&users->text, id.data, id.size);
        buf_append_byte(&users->text, 0);
        users->count++;
        if (list[size] == '\0') {
            return 0;
        }
        list += size + 1;
    }
}

int conversation_read_users(char *const *lists, size_t count, struct users *out)
{
    *out = (struct users){0};
    for (size_t i = 0; i < count; i++) {
        int code = append_users(out, lists[i]);
        if (code != 0) {
            return code;
        }
    }
    require_memory(!buf_failed(&out->text));
    char *id = (char *)out->text.data;
    for (size_t i = 0; i < out->count; i++) {
        out->ids[i] = id;
        id += strlen(id) + 1;
    }
    return 0;
}

void conversation_add_users_cell(struct table *table, char *const *ids, size_t count)
{
    SCOPED(buf) text = {};
    for (size_t i = 0; i < count; i++) {
        buf_printf(&text, "%s%s", i == 0 ? "" : ",", ids[i]);
    }
    table_add_text(table, count > 0 ? buf_text(&text) : "-");
}

/* ---- reading the members ---- */

/* Sets `is_member[i]` if `ids[i]` is a member. The service itself accepts a change that does
 * nothing, so only this can tell a mistyped id. Returns 0 or an exit code. */
static int find_members(struct cluster *cluster, char *channel_id, char *const *ids, size_t count,
                        bool *is_member)
{
    struct member_pages pages = {.channel_id = channel_id};
    while (member_pages_next(cluster, &pages)) {
        for (size_t i = 0; i < count; i++) {
            for (size_t row = 0; row < pages.page->n_members && !is_member[i]; row++) {
                is_member[i] = strcmp(ids[i], pages.page->members[row]->user_id) == 0;
            }
        }
    }
    return pages.code;
}

/* ---- changes ---- */

int conversation_change(struct cluster *cluster, const struct arguments *arguments,
                        enum call_kind kind, const char *method, const char *channel_id,
                        const ProtobufCMessage *request, const char *outcome)
{
    SCOPED_PROTO Raftogram__V1__ChannelResponse *response = NULL;
    int code = channel_call(cluster, kind, method, channel_id, request, &response);
    if (code != 0) {
        return code;
    }
    if (response->channel == NULL) {
        complain("the response has no channel");
        return EXIT_REFUSED;
    }
    accounts_report(arguments, &response->channel->base, "%s %s", response->channel->channel_id,
                    outcome);
    return EXIT_DONE;
}

int conversation_create(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count > 1 && arguments->name != NULL) {
        complain("the cluster chooses the id of a private channel; give only its name");
        return EXIT_USAGE;
    }
    Raftogram__V1__CreatePrivateChannelRequest request =
        RAFTOGRAM__V1__CREATE_PRIVATE_CHANNEL_REQUEST__INIT;
    Raftogram__V1__Retention retention = RAFTOGRAM__V1__RETENTION__INIT;
    SCOPED(users) users = {};
    char *list = field_of_text(arguments->members);
    int code = conversation_read_users(&list, list[0] == '\0' ? 0 : 1, &users);
    if (code != 0) {
        return code;
    }
    request.name =
        field_of_text(arguments->name != NULL ? arguments->name : arguments->operands[1]);
    request.topic = field_of_text(arguments->topic);
    uint8_t random[16];
    char request_id[2 * sizeof(random) + 1];
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), request_id);
    request.request_id = request_id;
    request.member_ids = users.ids;
    request.n_member_ids = users.count;
    request.history =
        arguments->is_since_join ? RAFTOGRAM__V1__HISTORY__SINCE_JOIN : RAFTOGRAM__V1__HISTORY__ALL;
    request.shares_reads = (arguments->options & OPTION(SHARES_READS)) != 0;
    SCOPED(arena) arena = {};
    metadata_take_flags(&arena, &request.base, arguments);
    channel_set_retention(arguments, &retention);
    request.retention = (arguments->options & OPTIONS_OF_RETENTION) != 0 ? &retention : NULL;
    return conversation_change(cluster, arguments, CALL_REPEATABLE, "CreatePrivateChannel", "",
                               &request.base, "created");
}

int conversation_set_topic(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetTopicRequest request = RAFTOGRAM__V1__SET_TOPIC_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.topic = arguments->operands[2];
    return conversation_change(cluster, arguments, CALL_ONCE, "SetTopic", request.channel_id,
                               &request.base,
                               request.topic[0] == '\0' ? "has no topic" : "has the new topic");
}

static void describe_addition(const struct users *users, const bool *was_member, struct buf *out)
{
    size_t new_count = 0;
    for (size_t i = 0; i < users->count; i++) {
        new_count += !was_member[i];
    }
    buf_append_text(out, new_count == 0   ? "has no new member"
                         : new_count == 1 ? "has the new member"
                                          : "has the new members");
    const char *separator = "; already in it: ";
    for (size_t i = 0; i < users->count; i++) {
        if (was_member[i]) {
            buf_printf(out, "%s%s", separator, users->ids[i]);
            separator = ", ";
        }
    }
}

int conversation_add_members(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__AddChannelMembersRequest request =
        RAFTOGRAM__V1__ADD_CHANNEL_MEMBERS_REQUEST__INIT;
    SCOPED(users) users = {};
    int code =
        conversation_read_users(arguments->operands + 2, arguments->operand_count - 2, &users);
    request.channel_id = arguments->operands[1];
    request.user_ids = users.ids;
    request.n_user_ids = users.count;
    bool was_member[USERS_MAX] = {false};
    if (code == 0 && !arguments->is_json) {
        code = find_members(cluster, request.channel_id, users.ids, users.count, was_member);
    }
    if (code != 0) {
        return code;
    }
    SCOPED(buf) outcome = {};
    describe_addition(&users, was_member, &outcome);
    return conversation_change(cluster, arguments, CALL_ONCE, "AddChannelMembers",
                               request.channel_id, &request.base, buf_text(&outcome));
}

int conversation_set_owner(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetChannelOwnerRequest request = RAFTOGRAM__V1__SET_CHANNEL_OWNER_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    request.user_id = arguments->operands[2];
    if (request.user_id[0] == '\0') {
        return refuse_empty_user();
    }
    /* A repeat would be refused, because the caller is no longer the owner. */
    const int code = conversation_change(cluster, arguments, CALL_ONCE, "SetChannelOwner",
                                         request.channel_id, &request.base, "has the new owner");
    if (code == 0) {
        accounts_say(stderr, "Any hooks of the former owner pause until the new one adopts them: "
                             "raftogramctl hook adopt ID [URL]");
    }
    return code;
}

static int require_member(struct cluster *cluster, char *channel_id, char *user_id)
{
    bool is_member = false;
    int code = find_members(cluster, channel_id, &user_id, 1, &is_member);
    if (code != 0 || is_member) {
        return code;
    }
    complain("user \"%.256s\" is not a member of %s, so nobody was removed; see raftogramctl "
             "channel members",
             user_id, channel_id);
    return EXIT_REFUSED;
}

int conversation_remove_member(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__RemoveChannelMemberRequest request =
        RAFTOGRAM__V1__REMOVE_CHANNEL_MEMBER_REQUEST__INIT;
    bool is_leaving = arguments->operand_count < 3;
    request.channel_id = arguments->operands[1];
    request.user_id = field_of_text(is_leaving ? NULL : arguments->operands[2]);
    /* To the service, an empty id means the caller. Here it is more likely an unset variable. */
    if (!is_leaving && request.user_id[0] == '\0') {
        return refuse_empty_user();
    }
    int code = is_leaving ? 0 : require_member(cluster, request.channel_id, request.user_id);
    if (code != 0) {
        return code;
    }
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    code = channel_call(cluster, CALL_ONCE, "RemoveChannelMember", request.channel_id,
                        &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(response, NULL);
    } else if (is_leaving) {
        accounts_say(stdout, "you left %s", request.channel_id);
    } else {
        accounts_say(stdout, "%s is no longer a member of %s", request.user_id, request.channel_id);
    }
    return EXIT_DONE;
}

/* ---- members ---- */

static bool has_read_mark(const Raftogram__V1__ChannelMember *member)
{
    return member->receipt_case == RAFTOGRAM__V1__CHANNEL_MEMBER__RECEIPT_READ_SEQUENCE;
}

/* Only a channel that shares reads has the last column. */
#define MEMBER_COLUMNS_WITHOUT_READS 3

static void add_member(struct table *table, const void *item)
{
    const Raftogram__V1__ChannelMember *member = item;
    table_add_text(table, member->user_id);
    table_add_text(table, member->is_owner ? "owner" : "member");
    table_add_number(table, member->first_sequence);
    if (table->columns > MEMBER_COLUMNS_WITHOUT_READS) {
        table_add_number(table, has_read_mark(member) ? member->read_sequence : 0);
    }
}

int conversation_list_members(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListChannelMembersRequest request =
        RAFTOGRAM__V1__LIST_CHANNEL_MEMBERS_REQUEST__INIT;
    request.channel_id = arguments->operands[1];
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListChannelMembers",
                 .request = &request.base,
                 .what = "channel",
                 .name = request.channel_id},
        .is_json = arguments->is_json,
        .table = TABLE("USER", "ROLE", "FIRST", "READ"),
        .add_row = add_member,
    };
    while (pager_next(&pager)) {
        const Raftogram__V1__ListChannelMembersResponse *page = pager.page;
        const bool is_first = pager.count == page->n_members;
        if (is_first && (page->n_members == 0 || !has_read_mark(page->members[0]))) {
            pager.table.columns = MEMBER_COLUMNS_WITHOUT_READS;
        }
        pager_print_page(&pager);
    }
    return pager_print_end(&pager, "");
}

/* ---- dm ---- */

static int open_direct(struct cluster *cluster, const struct arguments *arguments,
                       Raftogram__V1__OpenDirectResponse **out)
{
    Raftogram__V1__OpenDirectRequest request = RAFTOGRAM__V1__OPEN_DIRECT_REQUEST__INIT;
    SCOPED(users) users = {};
    int code = conversation_read_users(arguments->operands, 1, &users);
    request.user_ids = users.ids;
    request.n_user_ids = users.count;
    return code != 0 ? code
                     : CLUSTER_CALL(cluster, CALL_REPEATABLE, "OpenDirect", &request.base, out);
}

/* The message is stored already, so a failure of this call is not reported. */
static void warn_of_leavers(struct cluster *cluster, const struct arguments *arguments,
                            const Raftogram__V1__Channel *channel)
{
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found =
        accounts_try_users(cluster, arguments, channel->member_ids, channel->n_member_ids);
    (void)fflush(stdout);
    for (size_t i = 0; found != NULL && i < found->n_users; i++) {
        const Raftogram__V1__User *user = found->users[i];
        if (user->is_erased) {
            accounts_say(stderr, "%s is erased, and will never read this.", user->user_id);
        } else if (user->is_disabled) {
            accounts_say(stderr, "%s is disabled, and cannot read this now.", user->user_id);
        }
    }
}

static int run_dm(struct cluster *cluster, const struct arguments *arguments)
{
    bool has_text = arguments->operand_count > 1;
    bool has_files = arguments->file_count > 0;
    if (arguments->id != NULL && !has_text && !has_files) {
        complain("-id needs a TEXT; see raftogramctl dm -h");
        return EXIT_USAGE;
    }
    if (arguments->metadata.count > 0 && !has_text && !has_files) {
        complain("-metadata needs a TEXT; see raftogramctl dm -h");
        return EXIT_USAGE;
    }
    /* Checked first, so that the others do not get an empty conversation. */
    if (has_text && arguments->operands[1][0] == '\0' && arguments->id == NULL && !has_files) {
        complain("the text is empty; to send an empty message, give -id");
        return EXIT_USAGE;
    }
    int code = attachments_check(arguments);
    if (code != 0) {
        return code;
    }
    SCOPED_PROTO Raftogram__V1__OpenDirectResponse *response = NULL;
    code = open_direct(cluster, arguments, &response);
    if (code != 0) {
        return code;
    }
    if (response->channel == NULL) {
        complain("the response has no channel");
        code = EXIT_REFUSED;
    } else if (has_text || has_files) {
        struct arguments send = *arguments;
        send.operands[0] = response->channel->channel_id;
        code = verb_send.run(cluster, &send);
        if (code == 0) {
            warn_of_leavers(cluster, arguments, response->channel);
        }
    } else {
        accounts_report(arguments, &response->channel->base, "%s", response->channel->channel_id);
    }
    return code;
}

const struct verb verb_dm = {
    .name = "dm",
    .synopsis = "USER[,...] [TEXT|-] [-file FILE]... [-name NAME] [-id ID]",
    .summary = "Sends a direct message",
    .help = "  USER[,...]  up to 8 others; your own id for notes to yourself\n"
            "  TEXT        the message; - reads it from stdin. Without it, dm prints the id of\n"
            "              the direct channel, for history and tail.\n"
            "  -file FILE  attaches a file, and -name names it, as for send\n"
            "  -id ID      the client message id, as for send\n"
            "  -metadata KEY=VALUE  an entry of the message's metadata, as for send\n"
            "\n"
            "The same people always have the same channel. It is created on first use.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl dm bob \"Lunch?\"\n"
            "  raftogramctl tail \"$(raftogramctl dm bob)\"\n",
    .operands_min = 1,
    .operands_max = 2,
    .options = OPTION(ID) | OPTION(FILE) | OPTION(NAME) | OPTION(METADATA),
    .run = run_dm,
};
