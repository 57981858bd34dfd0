/* Makes a public channel private, and prints its new id. */
#include "make_private/make_private.h"

#include "accounts/accounts.h"
#include "channels/conversations.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <stdio.h>

static int confirm(const struct arguments *arguments, const struct users *members)
{
    if (!prompt_is_attended(arguments)) {
        return 0;
    }
    accounts_say(stderr, "This makes %s private, with a new id. There is no way back.",
                 arguments->operands[1]);
    accounts_say(stderr, "Everybody loses it, except you and %s.",
                 members->count > 0 ? arguments->members : "those who have joined it");
    return prompt_confirm("the channel is still public");
}

int make_private_run(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__MakeChannelPrivateRequest request =
        RAFTOGRAM__V1__MAKE_CHANNEL_PRIVATE_REQUEST__INIT;
    struct users members;
    /* An empty list is refused: a script's unset variable must not admit all who have joined. */
    char *list = field_of_text(arguments->members);
    const bool has_list = (arguments->options & OPTION(MEMBERS)) != 0;
    int code = conversation_read_users(&list, has_list ? 1 : 0, &members);
    request.channel_id = arguments->operands[1];
    request.member_ids = members.ids;
    request.n_member_ids = members.count;
    code = code == 0 ? confirm(arguments, &members) : code;
    if (code == 0) {
        code = conversation_change(cluster, arguments, CALL_ONCE,
                                   "/raftogram.v1.Messenger/MakeChannelPrivate", request.channel_id,
                                   &request.base, "is its id as a private channel");
    }
    buf_finish(&members.text);
    return code;
}
