/* The subcommand conversations. */
#include "channels/channel.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "messages/message_output.h"
#include "metadata/metadata.h"
#include "verbs.h"

#define LIMIT_DEFAULT 100
#define MESSAGE_CELLS 4 /* of message_add_cells() */

static void add_row(struct table *table, const void *item)
{
    const Raftogram__V1__Conversation *conversation = item;
    const Raftogram__V1__LastMessage *last = conversation->last_message;
    if (conversation->channel == NULL) {
        return;
    }
    table_add_text(table, conversation->channel->channel_id);
    channel_add_name(table, conversation->channel);
    table_add_number(table, conversation->unread != NULL ? conversation->unread->unread : 0);
    if (last == NULL || last->message == NULL) {
        for (size_t i = 0; i < MESSAGE_CELLS; i++) {
            table_add_text(table, "-");
        }
        return;
    }
    const bool has_editor = last->editor_case == RAFTOGRAM__V1__LAST_MESSAGE__EDITOR_EDITOR_ID;
    message_add_cells(table, last->message, bytes_of_text(last->text),
                      has_editor ? last->editor_id : NULL);
}

static int run_conversations(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListConversationsRequest request =
        RAFTOGRAM__V1__LIST_CONVERSATIONS_REQUEST__INIT;
    SCOPED(arena) arena = {};
    request.page_token = field_of_text(arguments->page);
    request.unread_only = (arguments->options & OPTION(UNREAD)) != 0;
    metadata_take_flags(&arena, &request.base, arguments);
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListConversations", .request = &request.base},
        .limit = pager_limit(arguments, LIMIT_DEFAULT),
        .is_json = arguments->is_json,
        .is_printed_at_end = true,
        .table = TABLE("CHANNEL", "NAME", "UNREAD", "SEQUENCE", "TIME", "AUTHOR", "MESSAGE"),
        .add_row = add_row,
    };
    const int code = pager_print(&pager);
    if (pager.has_more && !arguments->is_json) {
        (void)fflush(stdout);
        complain("there may be more: -page %s, or -all", pager.cursor);
    }
    return code;
}

const struct verb verb_conversations = {
    .name = "conversations",
    .synopsis = "[-unread] [-metadata KEY=VALUE]... [-limit N|-all] [-page P]",
    .summary = "Lists your private and direct channels",
    .help = "  -unread              only those with unread messages\n"
            "  -metadata KEY=VALUE  only those that have this entry; may be repeated\n"
            "  -limit N             at most N (default 100)\n"
            "  -all                 all of them\n"
            "  -page P              continues an earlier list, which has printed this token\n"
            "\n"
            "Each is shown with its last message, the newest first. Archived ones are left out.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl conversations -unread\n"
            "  raftogramctl conversations -metadata status=open -o json\n",
    .options = OPTION(UNREAD) | OPTION(METADATA) | OPTION(LIMIT) | OPTION(ALL) | OPTION(PAGE),
    .exclusive = {OPTION(LIMIT) | OPTION(ALL)},
    .run = run_conversations,
};
