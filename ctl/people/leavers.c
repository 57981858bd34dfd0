/* Calls ListHandovers, AdoptToken and EraseUser. */
#include "people/leavers.h"

#include "cli/complain.h"
#include "cli/flags.h"
#include "cli/prompt.h"
#include "holds/holds.h"
#include "hooks/affected_hooks.h"

#include <poll.h>
#include <strings.h>

#define ERASURE_POLL_MS 250

/* ---- what is to be handed over ---- */

static void print_hooks(FILE *out, const Raftogram__V1__SetDisabledResponse *response)
{
    if (response->n_paused_hooks > 0) {
        accounts_say(
            out, "These hooks are paused. Take one over with: raftogramctl hook adopt ID [URL]");
    }
    for (size_t i = 0; i < response->n_paused_hooks; i++) {
        const Raftogram__V1__Hook *hook = response->paused_hooks[i];
        accounts_say(out, "  %s  %s (%s%s) in %s", hook->hook_id, hook->name,
                     hook->is_incoming ? "incoming" : "to ", hook->url,
                     hook->channel_id[0] != '\0' ? hook->channel_id : "a hidden channel");
    }
    if (response->has_more) {
        accounts_say(out, "  There are more: see raftogramctl hook list -creator");
    }
}

static void print_handovers(FILE *out, const Raftogram__V1__ListHandoversResponse *list)
{
    if (list->n_channels + list->hidden_channel_count > 0) {
        accounts_say(
            out,
            "These private channels need another owner: raftogramctl channel owner CHANNEL USER");
    }
    for (size_t i = 0; i < list->n_channels; i++) {
        const Raftogram__V1__OwnedChannel *channel = list->channels[i];
        const char *nobody = channel->member_count > 1
                                 ? "nobody; only guests or disabled people are left"
                                 : "nobody";
        accounts_say(out, "  %s  %s (next in line: %s)", channel->channel_id, channel->name,
                     channel->successor_id[0] != '\0' ? channel->successor_id : nobody);
    }
    if (list->hidden_channel_count > 0) {
        accounts_say(out, "  %u that only their members and conversations: [manage] can see",
                     (unsigned)list->hidden_channel_count);
    }
    if (list->has_more) {
        accounts_say(out, "There are more: run this again after handing these over.");
    }
}

/* Returns NULL if the call has failed. */
static Raftogram__V1__ListHandoversResponse *list_handovers(struct cluster *cluster,
                                                            const struct arguments *arguments,
                                                            char *user_id, struct answer *answer)
{
    Raftogram__V1__ListHandoversRequest request = RAFTOGRAM__V1__LIST_HANDOVERS_REQUEST__INIT;
    request.user_id = user_id;
    return cluster_try(cluster, "ListHandovers", &request.base, arguments->timeout_ms, answer);
}

void leavers_report(struct cluster *cluster, const struct arguments *arguments, char *user_id,
                    const Raftogram__V1__SetDisabledResponse *response)
{
    struct answer answer;
    FILE *out = arguments->is_json ? stderr : stdout;
    if (response->has_ended_invite) {
        accounts_say(out, "The shared invite link by which they came has ended. Create a new one "
                          "for whoever still needs it.");
    }
    print_hooks(out, response);
    SCOPED_PROTO Raftogram__V1__ListHandoversResponse *list =
        list_handovers(cluster, arguments, user_id, &answer);
    if (list != NULL) {
        print_handovers(out, list);
    } else {
        (void)fflush(stdout);
        accounts_say(stderr, "Owned channels and tokens of bots are not listed: %s",
                     answer.message);
    }
}

/* ---- tokens of bots ---- */

int leavers_adopt_token(struct cluster *cluster, char *bot_id, char *token_id, FILE *out)
{
    Raftogram__V1__AdoptTokenRequest request = RAFTOGRAM__V1__ADOPT_TOKEN_REQUEST__INIT;
    request.user_id = bot_id;
    request.token_id = token_id;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "AdoptToken", &request.base, &response,
                                  .what = "token", .name = token_id);
    if (code != 0) {
        return code;
    }
    if (out == NULL) {
        output_json(response, NULL);
    } else {
        accounts_say(out, "Adopted %s of %s.", token_id, bot_id);
    }
    return EXIT_DONE;
}

/* Prints those whose creator is known, or the others. Returns their number. */
static size_t print_tokens(FILE *out, const Raftogram__V1__ListHandoversResponse *list,
                           bool is_creator_known, const char *title)
{
    size_t count = 0;
    for (size_t i = 0; i < list->n_bot_tokens; i++) {
        const Raftogram__V1__BotToken *item = list->bot_tokens[i];
        if (item->token == NULL || (bool)item->is_creator_known != is_creator_known) {
            continue;
        }
        if (count++ == 0) {
            accounts_say(out, "%s", title);
        }
        accounts_say(out, "  %s  %s of %s", item->token->token_id, item->token->name, item->bot_id);
    }
    return count;
}

static bool wants_adoption(const struct arguments *arguments)
{
    const bool has_flag = (arguments->options & OPTION(ADOPT)) != 0;
    if (has_flag || !prompt_is_attended(arguments)) {
        return has_flag;
    }
    SCOPED(buf) reply = {};
    (void)fflush(stdout);
    return prompt_line("Adopt them? They keep working, also for whoever has a copy (yes/no)",
                       &reply) == 0 &&
           (strcasecmp(buf_text(&reply), "yes") == 0 || strcasecmp(buf_text(&reply), "y") == 0);
}

int leavers_offer_tokens(struct cluster *cluster, const struct arguments *arguments, char *user_id)
{
    struct answer answer;
    FILE *out = arguments->is_json ? stderr : stdout;
    SCOPED_PROTO Raftogram__V1__ListHandoversResponse *list =
        list_handovers(cluster, arguments, user_id, &answer);
    if (list == NULL) {
        if ((arguments->options & OPTION(ADOPT)) == 0) {
            return EXIT_DONE;
        }
        complain("no token is adopted: %s", answer.message);
        return EXIT_REFUSED;
    }
    (void)print_tokens(out, list, false,
                       "These tokens of bots have no known creator, and keep working. End one "
                       "with: raftogramctl token revoke ID");
    const size_t count = print_tokens(
        out, list, true,
        "These tokens of bots pause. Take one over with: raftogramctl token adopt BOT ID");
    const bool is_adopting = count > 0 && wants_adoption(arguments);
    int code = EXIT_DONE;
    for (size_t i = 0; is_adopting && code == 0 && i < list->n_bot_tokens; i++) {
        const Raftogram__V1__BotToken *item = list->bot_tokens[i];
        if (item->token != NULL && item->is_creator_known) {
            code = leavers_adopt_token(cluster, item->bot_id, item->token->token_id, out);
        }
    }
    return code;
}

/* ---- erasure ---- */

/* -timeout limits each look, not the erasure. */
static int await_erasure(struct cluster *cluster, char *user_id)
{
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = &user_id;
    request.n_user_ids = 1;
    accounts_say(stderr, "Waiting for the erasure, which goes on even if you stop this command.");
    for (bool is_erasing = true; is_erasing;) {
        SCOPED_PROTO Raftogram__V1__GetUsersResponse *found = NULL;
        (void)poll(NULL, 0, ERASURE_POLL_MS);
        int code = CLUSTER_CALL(cluster, CALL_READ, "GetUsers", &request.base, &found);
        if (code != 0) {
            return code;
        }
        is_erasing = found->n_users > 0 && found->users[0]->is_erasing;
    }
    return EXIT_DONE;
}

static int erase(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__EraseUserRequest request = RAFTOGRAM__V1__ERASE_USER_REQUEST__INIT;
    request.user_id = arguments->operands[1];
    request.erase_messages = (arguments->options & OPTION(MESSAGES)) != 0;
    SCOPED_PROTO Raftogram__V1__EraseUserResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "EraseUser", &request.base, &response,
                            .what = "user", .name = request.user_id);
    if (code != 0) {
        return code;
    }
    bool is_waiting = response->is_waiting_for_hold;
    if (response->is_erasing) {
        code = await_erasure(cluster, request.user_id);
        code = code != 0 ? code : holds_delay_erasure(cluster, request.user_id, &is_waiting);
    }
    if (code != 0) {
        return code;
    }
    response->is_erasing = false;
    response->is_waiting_for_hold = is_waiting;
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else if (is_waiting) {
        accounts_say(stdout, "Erased %s only in part%s.", request.user_id,
                     request.erase_messages ? "" : "; the messages stay");
    } else {
        accounts_say(stdout, "Erased %s%s.", request.user_id,
                     request.erase_messages ? ", with all messages" : "; the messages stay");
    }
    if (is_waiting) {
        accounts_say(
            arguments->is_json ? stderr : stdout,
            "Conversations that are on hold were skipped. The erasure continues there when "
            "their holds end: see raftogramctl hold list.");
    }
    accounts_say(arguments->is_json ? stderr : stdout,
                 "The nodes now remove the data from their disks, one after the other. Earlier "
                 "backups keep it.");
    return EXIT_DONE;
}

static int confirm_erasure(const struct arguments *arguments)
{
    if (prompt_has_yes(arguments)) {
        return 0;
    }
    accounts_say(
        stderr, "This erases %s for good, with the private channels that have no other member%s.",
        arguments->operands[1],
        (arguments->options & OPTION(MESSAGES)) != 0 ? ", and all their texts, reactions and files"
                                                     : "");
    return prompt_require_yes(arguments, "nothing was erased");
}

int leavers_erase(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(affected_hooks) hooks = {.creator_id = arguments->operands[1]};
    int code = affected_hooks_load(cluster, &hooks);
    code = code == 0 ? confirm_erasure(arguments) : code;
    code = code == 0 ? erase(cluster, arguments) : code;
    if (code == 0) {
        affected_hooks_report(cluster, &hooks);
    }
    return code;
}
