/* Makes a public channel private, and prints its new id. */
#include "make_private/make_private.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "channels/conversations.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "hooks/affected_hooks.h"
#include "raftogram/v1/messaging.pb-c.h"
#include "retention/policy.h"

#include <stdio.h>

static void explain(const struct arguments *arguments, const struct affected_hooks *hooks)
{
    const bool has_list = (arguments->options & OPTION(MEMBERS)) != 0;
    accounts_say(stderr, "This makes %s private, with a new id. There is no way back.",
                 arguments->operands[1]);
    accounts_say(stderr, "Everybody loses it, except you and %s.",
                 has_list ? arguments->members : "those who have joined it");
    accounts_say(stderr, "Members can read its whole history. Programs need the new id.");
    if (hooks->before == NULL || hooks->before->n_hooks > 0) {
        accounts_say(stderr, "Incoming hooks that members made become yours. All other hooks end.");
    }
}

static int move(struct cluster *cluster, const struct arguments *arguments,
                const ProtobufCMessage *request, struct affected_hooks hooks)
{
    SCOPED_PROTO Raftogram__V1__ChannelResponse *response = NULL;
    int code = channel_call(cluster, CALL_ONCE, "MakeChannelPrivate", arguments->operands[1],
                            request, &response);
    if (code != 0) {
        return code;
    }
    if (response->channel == NULL) {
        complain("the response has no channel");
        return EXIT_REFUSED;
    }
    hooks.channel_id = response->channel->channel_id;
    accounts_report(arguments, &response->channel->base, "%s is its id as a private channel",
                    hooks.channel_id);
    if (!prompt_is_attended(arguments)) {
        explain(arguments, &hooks);
    }
    affected_hooks_report(cluster, &hooks);
    return EXIT_DONE;
}

static bool keeps_less_in_private(const uint64_t *ages_ms)
{
    return ages_ms[RETENTION_PRIVATE] != 0 &&
           (ages_ms[RETENTION_PUBLIC] == 0 ||
            ages_ms[RETENTION_PRIVATE] < ages_ms[RETENTION_PUBLIC]);
}

/* A script must not lose history as a side effect, so that needs -yes. */
static int confirm(struct cluster *cluster, const struct arguments *arguments,
                   const struct affected_hooks *hooks)
{
    static const char refusal[] = "the channel is still public";
    struct retention_view view;
    const int code = retention_load(cluster, &view);
    if (code != 0) {
        return code;
    }
    if (prompt_is_attended(arguments)) {
        explain(arguments, hooks);
        affected_hooks_preview(hooks);
    }
    if (keeps_less_in_private(view.present_ms) || keeps_less_in_private(view.pending_ms)) {
        retention_explain(stderr, "", &view, RETENTION_PRIVATE);
        accounts_say(stderr, "That will delete this channel's older messages for good.");
        return prompt_require_yes(arguments, refusal);
    }
    return prompt_is_attended(arguments) ? prompt_confirm(refusal) : 0;
}

int make_private_run(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__MakeChannelPrivateRequest request =
        RAFTOGRAM__V1__MAKE_CHANNEL_PRIVATE_REQUEST__INIT;
    SCOPED(users) members = {};
    /* An empty list is refused: a script's unset variable must not admit all who have joined. */
    char *list = field_of_text(arguments->members);
    const bool has_list = (arguments->options & OPTION(MEMBERS)) != 0;
    int code = conversation_read_users(&list, has_list ? 1 : 0, &members);
    request.channel_id = arguments->operands[1];
    request.member_ids = members.ids;
    request.n_member_ids = members.count;
    SCOPED(affected_hooks) hooks = {.channel_id = request.channel_id};
    code = code == 0 ? affected_hooks_load(cluster, &hooks) : code;
    code = code == 0 ? confirm(cluster, arguments, &hooks) : code;
    return code == 0 ? move(cluster, arguments, &request.base, hooks) : code;
}
