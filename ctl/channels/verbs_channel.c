/* channels, create, channel: the life of a channel. Its members and its topic are in
 * conversations.c. */
#include "accounts/accounts.h"
#include "attention/joining.h"
#include "base/clock.h"
#include "channels/channel.h"
#include "channels/channel_watch.h"
#include "channels/conversations.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/output.h"
#include "cli/prompt.h"
#include "client/pager.h"
#include "make_private/make_private.h"
#include "metadata/metadata.h"
#include "policy/policy.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "retention/policy.h"
#include "trash/trash.h"
#include "verbs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define KIND(name) RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__KIND__##name
#define KIND_COUNT 3
#define OPTIONS_OF_FILTER (OPTION(KINDS) | OPTION(DEFAULT_ONLY) | OPTION(MEMBER_ID))
#define OPTIONS_OF_LIST                                                                \
    (OPTION(PREFIX) | OPTION(LIMIT) | OPTION(WATCH) | OPTION(JOINED) | OPTION(QUERY) | \
     OPTIONS_OF_FILTER)
#define OPTIONS_OF_PRIVATE                                                                    \
    (OPTION(PRIVATE) | OPTION(MEMBERS) | OPTION(TOPIC) | OPTION(HISTORY) | OPTION(METADATA) | \
     OPTION(SHARES_READS))

/* ---- channels ---- */

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__Channel *channel = item;
    table_add_text(table, channel->channel_id);
    channel_add_name(table, channel);
    table_add_number(table, channel->last_sequence + 1 - channel->first_sequence);
    table_add_number(table, channel->first_sequence);
    table_add_number(table, channel->last_sequence);
}

/* `request->kinds` has space for all. */
static bool parse_kinds(const char *text, Raftogram__V1__ListChannelsRequest *request)
{
    static const char *const names[KIND_COUNT] = {
        [KIND(PUBLIC)] = "public", [KIND(PRIVATE)] = "private", [KIND(DIRECT)] = "direct"};
    bool is_listed[KIND_COUNT] = {false};
    while (text != NULL) {
        const size_t size = strcspn(text, ",");
        size_t kind = 0;
        while (kind < KIND_COUNT &&
               (strlen(names[kind]) != size || strncasecmp(text, names[kind], size) != 0)) {
            kind++;
        }
        if (kind == KIND_COUNT) {
            complain("-kinds takes public, private or direct, with commas between them");
            return false;
        }
        if (!is_listed[kind]) {
            request->kinds[request->n_kinds++] = (Raftogram__V1__ListChannelsRequest__Kind)kind;
        }
        is_listed[kind] = true;
        text = text[size] == ',' ? text + size + 1 : NULL;
    }
    return true;
}

static int check_filter(const struct arguments *arguments)
{
    if ((arguments->options & OPTION(WATCH)) != 0) {
        complain("-kinds, -default-only and -member-id cannot be used with -watch");
        return EXIT_USAGE;
    }
    if (arguments->member_id != NULL && arguments->member_id[0] == '\0') {
        complain("-member-id needs a user id");
        return EXIT_USAGE;
    }
    return 0;
}

static int run_channels(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListChannelsRequest__Kind kinds[KIND_COUNT];
    Raftogram__V1__ListChannelsRequest request = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    request.kinds = kinds;
    if (!parse_kinds(arguments->kinds, &request)) {
        return EXIT_USAGE;
    }
    int code = (arguments->options & OPTIONS_OF_FILTER) != 0 ? check_filter(arguments) : 0;
    if (code != 0) {
        return code;
    }
    if ((arguments->options & OPTION(WATCH)) != 0) {
        return channel_watch(cluster, arguments);
    }
    request.prefix = field_of_text(arguments->prefix);
    request.query = field_of_text(arguments->query);
    request.joined_only = (arguments->options & OPTION(JOINED)) != 0;
    request.default_only = (arguments->options & OPTION(DEFAULT_ONLY)) != 0;
    request.member_id = field_of_text(arguments->member_id);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListChannels", .request = &request.base},
        .limit = arguments->limit,
        .is_json = arguments->is_json,
        .table = TABLE("CHANNEL", "NAME", "MESSAGES", "FIRST", "LAST"),
        .add_row = add_row,
    };
    return pager_print(&pager);
}

const struct verb verb_channels = {
    .name = "channels",
    .synopsis = "[-prefix P] [-query WORD] [-joined] [-kinds KIND[,...]] [-limit N|-watch]",
    .summary = "Lists the channels",
    .help =
        "  -prefix P   only ids that begin with P\n"
        "  -query WORD only those with a word in the id, name or topic that begins with WORD;\n"
        "              not with -watch\n"
        "  -joined     only those that you have joined, without archived and hidden ones\n"
        "  -kinds KIND[,...]\n"
        "              only public, private or direct ones\n"
        "  -default-only\n"
        "              only those that new accounts join\n"
        "  -member-id USER\n"
        "              only those that USER has joined or is a member of; for admins\n"
        "  -limit N    at most N (default: all)\n"
        "  -watch      lists them with your unread counts, then prints each one that changes,\n"
        "              until Ctrl-C. If its node is lost, it continues at another, as tail does.\n"
        "\n"
        "The list includes your private and direct channels. Of the filters, -watch takes only\n"
        "-prefix and -joined.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl channels\n"
        "  raftogramctl channels -prefix team- -o json | jq -r '.channels[].channelId'\n",
    .options = OPTIONS_OF_LIST,
    .exclusive = {OPTION(LIMIT) | OPTION(WATCH), OPTION(QUERY) | OPTION(WATCH)},
    .run = run_channels,
};

/* ---- create ---- */

static void print_created(const Raftogram__V1__CreateChannelResponse *response)
{
    SCOPED(table) table = TABLE("CHANNEL", "NAME", "CREATED");
    table_add_text(&table, response->channel_id);
    table_add_text(&table, response->name);
    table_add_text(&table, response->created ? "yes" : "no, it was there");
    table_print(&table);
}

static int run_create_plain(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__CreateChannelRequest request = RAFTOGRAM__V1__CREATE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__CreateChannelResponse *response = NULL;
    request.channel_id = field_of_text(arguments->operands[0]);
    request.name = field_of_text(arguments->name);
    /* Without an id, every call creates another channel. */
    const enum call_kind kind = request.channel_id[0] == '\0' ? CALL_ONCE : CALL_REPEATABLE;
    int code =
        channel_call(cluster, kind, "CreateChannel", request.channel_id, &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        print_created(response);
    }
    return EXIT_DONE;
}

const struct verb verb_create = {
    .name = "create",
    .synopsis = "[CHANNEL] [-name NAME]",
    .summary = "Creates a channel",
    .help = "  CHANNEL     the id; without one the cluster chooses channel-<number>\n"
            "  -name NAME  the display name\n"
            "\n"
            "If the channel exists, it does not change, and its stored name is shown.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl create general -name \"General\"\n"
            "  id=$(raftogramctl create -o json | jq -r .channelId)\n",
    .operands_max = 1,
    .options = OPTION(NAME),
    .is_of_channel = true,
    .run = run_create_plain,
};

/* ---- info ---- */

static int explain_policy(struct cluster *cluster, const Raftogram__V1__Channel *channel)
{
    struct retention_view policy;
    const int code = retention_load(cluster, &policy);
    retention_explain(stdout, "", &policy,
                      channel->is_direct    ? RETENTION_DIRECT
                      : channel->is_private ? RETENTION_PRIVATE
                                            : RETENTION_PUBLIC);
    return code;
}

static int run_info(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
    int code = channel_find(cluster, arguments->operands[1], &page);
    if (code != 0) {
        return code;
    }
    if (page == NULL) {
        return channel_report_absent(arguments, arguments->operands[1]);
    }
    code = channel_show_with_owner(cluster, arguments, page->channels[0]);
    if (code != 0 || arguments->is_json || !arguments_have_login(arguments)) {
        return code;
    }
    return explain_policy(cluster, page->channels[0]);
}

/* ---- create, update ---- */

static int run_create(struct cluster *cluster, const struct arguments *arguments)
{
    if ((arguments->options & OPTION(PRIVATE)) != 0) {
        return conversation_create(cluster, arguments);
    }
    if ((arguments->options & OPTIONS_OF_PRIVATE) != 0) {
        complain("-%s needs -private; see raftogramctl channel -h",
                 flag_of_options(arguments->options & OPTIONS_OF_PRIVATE)->name);
        return EXIT_USAGE;
    }
    Raftogram__V1__CreateChannelRequest request = RAFTOGRAM__V1__CREATE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__CreateChannelResponse *response = NULL;
    Raftogram__V1__Retention retention = RAFTOGRAM__V1__RETENTION__INIT;
    request.channel_id = field_of_text(arguments->operands[1]);
    request.name = field_of_text(arguments->name);
    channel_set_retention(arguments, &retention);
    request.retention = (arguments->options & OPTIONS_OF_RETENTION) != 0 ? &retention : NULL;
    int code = channel_call(cluster, request.channel_id[0] == '\0' ? CALL_ONCE : CALL_REPEATABLE,
                            "CreateChannel", request.channel_id, &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, &response->base, "%s %s", response->channel_id,
                    response->created ? "created" : "was there");
    return code;
}

/* Finds the channel, which `*owner` holds. A caller who may manage the channel but not read it gets
 * it from an update that changes nothing. */
static int get_channel(struct cluster *cluster, const char *channel_id, ProtobufCMessage **owner,
                       const Raftogram__V1__Channel **out)
{
    Raftogram__V1__ListChannelsResponse *page;
    int code = channel_find(cluster, channel_id, &page);
    if (code != 0) {
        return code;
    }
    if (page != NULL) {
        *owner = &page->base;
        *out = page->channels[0];
        return 0;
    }
    Raftogram__V1__UpdateChannelRequest request = RAFTOGRAM__V1__UPDATE_CHANNEL_REQUEST__INIT;
    Raftogram__V1__UpdateChannelResponse *response;
    request.channel_id = field_of_text(channel_id);
    code = channel_call(cluster, CALL_REPEATABLE, "UpdateChannel", channel_id, &request.base,
                        &response);
    if (code == 0) {
        *owner = &response->base;
        *out = response->channel;
    }
    return code;
}

static bool is_tighter(uint64_t limit, uint64_t former)
{
    return limit != 0 && (former == 0 || limit < former);
}

static int confirm_limits(const struct arguments *arguments, const Raftogram__V1__Channel *channel,
                          const Raftogram__V1__Retention *limits)
{
    static const Raftogram__V1__Retention none = RAFTOGRAM__V1__RETENTION__INIT;
    const Raftogram__V1__Retention *former =
        channel->retention != NULL ? channel->retention : &none;
    const uint64_t count = channel->last_sequence + 1 - channel->first_sequence;
    const uint64_t now_ms = (uint64_t)clock_wall_ms(clock_system());
    const bool cuts_by_age = count > 0 && limits->max_age_ms < now_ms &&
                             is_tighter(limits->max_age_ms, former->max_age_ms);
    const bool cuts_by_count = limits->max_messages != 0 && limits->max_messages < count;
    const bool cuts_by_size = limits->max_bytes != 0 && limits->max_bytes < channel->stored_bytes;
    if (cuts_by_age) {
        char date[64];
        output_format_time(now_ms - limits->max_age_ms, date, sizeof(date));
        accounts_say(stderr, "This removes the messages of %s from before %s for good.",
                     channel->channel_id, date);
    }
    if (cuts_by_count || cuts_by_size) {
        accounts_say(stderr, "%s is over that limit. This removes its oldest messages for good.",
                     channel->channel_id);
    }
    const bool cuts = cuts_by_age || cuts_by_count || cuts_by_size;
    return cuts ? prompt_require_yes(arguments, "nothing was changed") : 0;
}

/* Limits that are not named stay: the service takes a retention as a whole. */
static int run_update(struct cluster *cluster, const struct arguments *arguments)
{
    const char *channel_id = arguments->operands[1];
    bool has_retention = (arguments->options & OPTIONS_OF_RETENTION) != 0;
    if (!has_retention && arguments->name == NULL) {
        complain("channel update wants -name or a limit; see raftogramctl channel -h");
        return EXIT_USAGE;
    }
    Raftogram__V1__Retention retention = RAFTOGRAM__V1__RETENTION__INIT;
    SCOPED_PROTO ProtobufCMessage *owner = NULL;
    const Raftogram__V1__Channel *channel = NULL;
    int code = has_retention ? get_channel(cluster, channel_id, &owner, &channel) : 0;
    if (code != 0) {
        return code;
    }
    if (channel != NULL && channel->retention != NULL) {
        retention = *channel->retention;
    }
    channel_set_retention(arguments, &retention);
    code = channel != NULL && !prompt_has_yes(arguments)
               ? confirm_limits(arguments, channel, &retention)
               : 0;
    if (code != 0) {
        return code;
    }
    Raftogram__V1__UpdateChannelRequest request = RAFTOGRAM__V1__UPDATE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__UpdateChannelResponse *response = NULL;
    request.channel_id = field_of_text(channel_id);
    request.name = field_of_text(arguments->name);
    request.retention = has_retention ? &retention : NULL;
    code = channel_call(cluster, CALL_REPEATABLE, "UpdateChannel", channel_id, &request.base,
                        &response);
    if (code == 0) {
        channel_show(arguments, response->channel);
    }
    return code;
}

/* ---- purge, delete ---- */

static bool read_sequence(const char *text, uint64_t *out)
{
    char *end;
    if (strcmp(text, "all") == 0) {
        *out = UINT64_MAX;
        return true;
    }
    *out = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0';
}

static int run_purge(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__PurgeChannelRequest request = RAFTOGRAM__V1__PURGE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__PurgeChannelResponse *response = NULL;
    request.channel_id = field_of_text(arguments->operands[1]);
    if (arguments->operand_count < 3 ||
        !read_sequence(arguments->operands[2], &request.up_to_sequence)) {
        complain("channel purge wants the last sequence to remove, or all; see raftogramctl "
                 "channel -h");
        return EXIT_USAGE;
    }
    int code = trash_confirm(arguments, "messages of", "");
    code = code != 0 ? code
                     : channel_call(cluster, CALL_REPEATABLE, "PurgeChannel", request.channel_id,
                                    &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, &response->base, "%s now begins at %" PRIu64, request.channel_id,
                    response->first_sequence);
    accounts_say(stderr, "Purged messages do not go to the trash: they are removed for good.");
    return EXIT_DONE;
}

static int run_delete(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__DeleteChannelRequest request = RAFTOGRAM__V1__DELETE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__DeleteChannelResponse *response = NULL;
    request.channel_id = field_of_text(arguments->operands[1]);
    int code = trash_confirm(arguments, "the channel", ", with its messages, files and hooks");
    code = code != 0 ? code
                     : channel_call(cluster, CALL_ONCE, "DeleteChannel", request.channel_id,
                                    &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, &response->base, "%s deleted", request.channel_id);
    accounts_say(stderr, "Its messages, files and hooks are removed for good.");
    return EXIT_DONE;
}

/* ---- the verb ---- */

#define AN_ID "a channel's id"
static const struct action actions[] = {
    {"list", "no channel", 0, 0, OPTIONS_OF_LIST, run_channels},
    {"info", AN_ID, 1, 1, 0, run_info},
    {"create", AN_ID, 0, 1, OPTION(NAME) | OPTIONS_OF_RETENTION | OPTIONS_OF_PRIVATE, run_create},
    {"update", AN_ID, 1, 1, OPTION(NAME) | OPTIONS_OF_RETENTION | OPTION(YES), run_update},
    {"purge", AN_ID, 1, 2, OPTION(YES), run_purge},
    {"delete", AN_ID, 1, 1, OPTION(YES), run_delete},
    {"trash", AN_ID, 1, 1, 0, trash_put},
    {"restore", AN_ID, 1, 1, 0, trash_restore},
    {"trashed", "no channel", 0, 0, 0, trash_list},
    {"topic", "CHANNEL TEXT", 2, 2, 0, conversation_set_topic},
    {"metadata", "CHANNEL KEY=VALUE...", 2, ARGUMENTS_OPERANDS_MAX - 1, 0, metadata_set_on_channel},
    {"members", AN_ID, 1, 1, 0, conversation_list_members},
    {"add", "CHANNEL USER[,...]", 2, ARGUMENTS_OPERANDS_MAX - 1, 0, conversation_add_members},
    {"remove", "CHANNEL USER", 2, 2, 0, conversation_remove_member},
    {"leave", AN_ID, 1, 1, 0, joining_leave},
    {"owner", "CHANNEL USER", 2, 2, 0, conversation_set_owner},
    {"join", AN_ID, 1, 1, 0, joining_join},
    {"archive", AN_ID, 1, 1, 0, joining_set_archived},
    {"unarchive", AN_ID, 1, 1, 0, joining_set_archived},
    {"policy", "CHANNEL [RULE=VALUE]...", 1, 6, 0, policy_run},
    {"private", AN_ID, 1, 1, OPTION(MEMBERS) | OPTION(YES), make_private_run},
    {"default", AN_ID, 1, 1, 0, joining_set_default},
    {"undefault", AN_ID, 1, 1, 0, joining_set_default},
};

static int run_channel(struct cluster *cluster, const struct arguments *arguments)
{
    const char *name = arguments->operands[0];
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain(
            "channel is followed by list, info, create, update, purge, delete, trash, restore, "
            "trashed, topic, metadata, members, add, remove, leave, owner, join, archive, "
            "unarchive, policy, "
            "private, default or undefault, not by \"%s\"; see raftogramctl channel -h",
            name);
        return EXIT_USAGE;
    }
    size_t operands = arguments->operand_count - 1;
    option_set excess = arguments->options & ~action->options;
    if (excess != 0) {
        complain("channel %s does not take -%s; see raftogramctl channel -h", name,
                 flag_of_options(excess)->name);
        return EXIT_USAGE;
    }
    if (operands < action->operands_min || operands > action->operands_max ||
        (operands > 0 && arguments->operands[1][0] == '\0')) {
        complain("channel %s wants %s; see raftogramctl channel -h", name, action->synopsis);
        return EXIT_USAGE;
    }
    return action->run(cluster, arguments);
}

const struct verb verb_channel = {
    .name = "channel",
    .synopsis =
        "list|info|create|update|purge|delete|topic|members|join|leave|archive|... [CHANNEL]",
    .summary = "Manages channels and their members",
    .help =
        "  list                      as the verb channels, with -prefix P, -query WORD, -joined,\n"
        "                            -kinds KIND[,...], -default-only, -member-id USER, -limit N,\n"
        "                            -watch\n"
        "  info CHANNEL              shows one, with its size and limits\n"
        "  create [CHANNEL]          creates one, with limits and -name NAME\n"
        "  create -private [NAME]    creates a private one, with limits, and prints its id\n"
        "    -members USER[,...]       its members, besides you, its owner\n"
        "    -topic TEXT               its topic\n"
        "    -history all|since-join   what later members can read (default: all)\n"
        "    -metadata KEY=VALUE       an entry of its metadata; may be repeated\n"
        "    -shares-reads             its members see how far the others have read\n"
        "  update CHANNEL            changes its name or limits\n"
        "  purge CHANNEL N|all       removes the messages up to sequence N, or all\n"
        "  delete CHANNEL            removes it with all that is in it, also from the trash\n"
        "    -yes                      these three do not ask before they remove messages;\n"
        "                              needed without a terminal\n"
        "  trash CHANNEL             hides it from everybody, and deletes it after defaults.trash\n"
        "  restore CHANNEL           brings it back from the trash\n"
        "  trashed                   lists the channels that you could restore\n"
        "  topic CHANNEL TEXT        sets the topic, also of a public channel; '' removes it\n"
        "  metadata CHANNEL KEY=VALUE...\n"
        "                            sets entries of a private one's metadata; KEY= removes one\n"
        "  members CHANNEL           lists the members, with their read marks if it shares them;\n"
        "                            of a public channel, who has joined\n"
        "  add CHANNEL USER[,...]    adds members; the owner, bots and members with "
        "conversations:\n"
        "                            [create] may, or in a public channel whoever may send\n"
        "  remove CHANNEL USER       removes a member; the owner may, or in a public channel\n"
        "                            its creator or a holder of manage\n"
        "  leave CHANNEL             undoes join, or removes you from a private channel, which\n"
        "                            goes to the trash with its last member\n"
        "  owner CHANNEL USER        makes another member the owner\n"
        "  join CHANNEL              adds a public channel to those that you follow\n"
        "  archive CHANNEL           makes it read-only; unarchive undoes that\n"
        "  default CHANNEL           has new accounts join it; undefault undoes that\n"
        "  policy CHANNEL            shows who may post, reply, mention everyone and curate\n"
        "    RULE=anyone|restricted    changes posting, replying, everyone or curating\n"
        "    posters=USER[,...]        who may beside the managers; empty: nobody\n"
        "    none                      removes the policy\n"
        "  private CHANNEL           makes a public one private for good, and prints its new id\n"
        "    -members USER[,...]       its members, besides you (default: who has joined it)\n"
        "    -yes                      does not ask first on a terminal\n"
        "Limits are -max-messages N, -max-bytes SIZE, -max-age AGE and -dedupe-window AGE;\n"
        "0 takes one away. An AGE is like 30s, 30min, 12h, 90d, 6w or 1y (365 days). Only\n"
        "-max-age removes the newest message, unless you pass -expire-newest=false. A channel\n"
        "that is created again with the id of a deleted one goes on after its last sequence.\n"
        "\n"
        "Examples:\n"
        "  raftogramctl channel create alerts -max-age 24h -max-messages 100000\n"
        "  raftogramctl channel update alerts -max-age 0\n"
        "  raftogramctl channel purge alerts all\n"
        "  raftogramctl channel policy news posting=restricted posters=ann,bob\n"
        "  raftogramctl channel create -private Plans -members bob,carol -topic Launch\n",
    .operands_min = 1,
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .options =
        OPTIONS_OF_LIST | OPTION(YES) | OPTION(NAME) | OPTIONS_OF_RETENTION | OPTIONS_OF_PRIVATE,
    .exclusive = {OPTION(LIMIT) | OPTION(WATCH), OPTION(QUERY) | OPTION(WATCH)},
    .first_operand =
        "list|info|create|update|purge|delete|trash|restore|trashed|topic|metadata|members|add|"
        "remove|leave|owner|"
        "join|archive|unarchive|policy|private|default|undefault",
    .run = run_channel,
};
