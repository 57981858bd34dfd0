/* The subcommands of the trash. */
#include "trash/trash.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "client/pager.h"

#include <stdio.h>

int trash_put(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__TrashChannelRequest request = RAFTOGRAM__V1__TRASH_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__TrashChannelResponse *response = NULL;
    request.channel_id = field_of_text(arguments->operands[1]);
    const int code = channel_call(cluster, CALL_ONCE, "TrashChannel", request.channel_id,
                                  &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, &response->base,
                    "%s is in the trash; channel restore brings it back", request.channel_id);
    accounts_say(stderr, "Any hooks in it are paused. \"raftogramctl channel trashed\" shows when "
                         "it is deleted for good.");
    return EXIT_DONE;
}

int trash_restore(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__RestoreChannelRequest request = RAFTOGRAM__V1__RESTORE_CHANNEL_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ChannelResponse *response = NULL;
    request.channel_id = field_of_text(arguments->operands[1]);
    const int code = channel_call(cluster, CALL_ONCE, "RestoreChannel", request.channel_id,
                                  &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (!arguments->is_json) {
        accounts_say(stdout, "%s is restored", request.channel_id);
    } else if (response->channel != NULL) {
        channel_show(arguments, response->channel);
    }
    return EXIT_DONE;
}

/* ---- channel trashed ---- */

static void add_row(struct table *table, const void *value)
{
    const Raftogram__V1__TrashedChannel *item = value;
    const Raftogram__V1__Channel *channel = item->channel;
    if (channel == NULL) {
        return;
    }
    char time[64] = "never";
    if (item->delete_unix_ms > 0) {
        output_format_time((uint64_t)item->delete_unix_ms, time, sizeof(time));
    }
    table_add_text(table, channel->channel_id);
    channel_add_name(table, channel);
    table_add_number(table, channel->last_sequence + 1 - channel->first_sequence);
    table_add_text(table, item->trashed_by);
    table_add_text(table, time);
}

int trash_find(struct cluster *cluster, const char *channel_id, bool *is_there)
{
    Raftogram__V1__ListTrashRequest request = RAFTOGRAM__V1__LIST_TRASH_REQUEST__INIT;
    SCOPED(pager) pager = {.cluster = cluster,
                           .call = {.method = "ListTrash", .request = &request.base}};
    *is_there = pager_find(&pager, channel_id) != NULL;
    return pager.code;
}

int trash_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListTrashRequest request = RAFTOGRAM__V1__LIST_TRASH_REQUEST__INIT;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListTrash", .request = &request.base},
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = TABLE("CHANNEL", "NAME", "MESSAGES", "TRASHED BY", "KEPT UNTIL"),
        .add_row = add_row,
    };
    return pager_print(&pager);
}

/* ---- the question ---- */

int trash_confirm(const struct arguments *arguments, const char *what, const char *more)
{
    if (prompt_has_yes(arguments)) {
        return 0;
    }
    accounts_say(stderr, "This removes %s %s for good%s.", what, arguments->operands[1], more);
    accounts_say(stderr, "\"raftogramctl channel trash\" hides a channel, and can be undone.");
    return prompt_require_yes(arguments, "nothing was removed");
}
