/* Shows and changes a channel's policy. */
#include "policy/policy.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "channels/conversations.h"
#include "cli/complain.h"

#include <string.h>

#define RULE_COUNT 4
#define RESTRICTED RAFTOGRAM__V1__CHANNEL_POLICY__RULE__RESTRICTED
#define ANYONE RAFTOGRAM__V1__CHANNEL_POLICY__RULE__ANYONE

static const char *const rule_names[RULE_COUNT] = {"posting", "replying", "everyone", "curating"};

static Raftogram__V1__ChannelPolicy__Rule *rule_at(Raftogram__V1__ChannelPolicy *policy, size_t i)
{
    Raftogram__V1__ChannelPolicy__Rule *rules[RULE_COUNT] = {
        &policy->posting, &policy->replying, &policy->mentioning_everyone, &policy->curating};
    return rules[i];
}

static Raftogram__V1__ChannelPolicy policy_of(const Raftogram__V1__Channel *channel)
{
    return channel != NULL && channel->policy != NULL
               ? *channel->policy
               : (Raftogram__V1__ChannelPolicy)RAFTOGRAM__V1__CHANNEL_POLICY__INIT;
}

static void show(const struct arguments *arguments, const Raftogram__V1__Channel *channel)
{
    Raftogram__V1__ChannelPolicy policy = policy_of(channel);
    if (arguments->is_json) {
        output_json(&policy.base, NULL);
        return;
    }
    SCOPED(table) table = TABLE("RULE", "VALUE");
    for (size_t i = 0; i < RULE_COUNT; i++) {
        table_add_text(&table, rule_names[i]);
        table_add_text(&table, *rule_at(&policy, i) == ANYONE ? "anyone" : "restricted");
    }
    table_add_text(&table, "posters");
    conversation_add_users_cell(&table, policy.poster_ids, policy.n_poster_ids);
    table_print(&table);
}

/* Returns what follows "NAME=", or NULL. */
static char *value_of(char *operand, const char *name)
{
    const size_t size = strlen(name);
    return strncmp(operand, name, size) == 0 && operand[size] == '=' ? operand + size + 1 : NULL;
}

/* The posters become a view of `posters`. Returns 0, or an exit code after a line on stderr. */
static int read_change(char *operand, Raftogram__V1__ChannelPolicy *policy, struct users *posters)
{
    char *value = value_of(operand, "posters");
    if (value != NULL) {
        buf_finish(&posters->text);
        int code = conversation_read_users(&value, value[0] != '\0' ? 1 : 0, posters);
        policy->poster_ids = posters->ids;
        policy->n_poster_ids = posters->count;
        return code;
    }
    for (size_t i = 0; i < RULE_COUNT; i++) {
        value = value_of(operand, rule_names[i]);
        if (value != NULL && (strcmp(value, "anyone") == 0 || strcmp(value, "restricted") == 0)) {
            *rule_at(policy, i) = strcmp(value, "anyone") == 0 ? ANYONE : RESTRICTED;
            return 0;
        }
    }
    complain(
        "channel policy takes posting, replying, everyone or curating with =anyone or "
        "=restricted, posters=USER[,...], or only none, not \"%s\"; see raftogramctl channel -h",
        operand);
    return EXIT_USAGE;
}

static int read_changes(const struct arguments *arguments, Raftogram__V1__ChannelPolicy *policy,
                        struct users *posters)
{
    int code = 0;
    for (size_t i = 2; code == 0 && i < arguments->operand_count; i++) {
        code = read_change(arguments->operands[i], policy, posters);
    }
    return code;
}

/* NULL removes it. */
static int set(struct cluster *cluster, const struct arguments *arguments,
               Raftogram__V1__ChannelPolicy *policy)
{
    Raftogram__V1__SetChannelPolicyRequest request =
        RAFTOGRAM__V1__SET_CHANNEL_POLICY_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ChannelResponse *response = NULL;
    request.channel_id = arguments->operands[1];
    request.policy = policy;
    int code = channel_call(cluster, CALL_ONCE, "SetChannelPolicy", request.channel_id,
                            &request.base, &response);
    if (code == 0) {
        show(arguments, response->channel);
    }
    return code;
}

/* The subject of a JWT or a certificate needs no account, so this is only a warning. Without
 * accounts the call fails. */
static void warn_of_strangers(struct cluster *cluster, const struct arguments *arguments,
                              struct users *posters)
{
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found =
        accounts_try_users(cluster, arguments, posters->ids, posters->count);
    (void)fflush(stdout);
    for (size_t i = 0; found != NULL && i < posters->count; i++) {
        bool has_account = false;
        for (size_t j = 0; j < found->n_users; j++) {
            has_account |= strcmp(found->users[j]->user_id, posters->ids[i]) == 0;
        }
        if (!has_account) {
            accounts_say(stderr, "No account has the id \"%.256s\". Check its spelling and case.",
                         posters->ids[i]);
        }
    }
}

/* Rules that are not named stay: the service takes a policy as a whole. */
int policy_run(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 3 && strcmp(arguments->operands[2], "none") == 0) {
        return set(cluster, arguments, NULL);
    }
    SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
    Raftogram__V1__ChannelPolicy policy = policy_of(NULL);
    SCOPED(users) posters = {};
    /* Wrong usage is reported without a cluster. */
    int code = read_changes(arguments, &policy, &posters);
    code = code == 0 ? channel_find(cluster, arguments->operands[1], &page) : code;
    if (code == 0 && page == NULL) {
        code = channel_report_absent(arguments, arguments->operands[1]);
    } else if (code == 0 && arguments->operand_count == 2) {
        show(arguments, page->channels[0]);
    } else if (code == 0) {
        policy = policy_of(page->channels[0]);
        code = read_changes(arguments, &policy, &posters);
        code = code == 0 ? set(cluster, arguments, &policy) : code;
    }
    if (code == 0 && posters.count > 0) {
        warn_of_strangers(cluster, arguments, &posters);
    }
    return code;
}
