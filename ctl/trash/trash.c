/* The subcommands of the trash. */
#include "trash/trash.h"

#include "accounts/accounts.h"
#include "channels/channel.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "json/json.h"

#include <stdio.h>
#include <string.h>

#define SERVICE "/raftogram.v1.Messenger/"
#define PAGE_CHANNELS_MAX 1000 /* of one ListTrash */

int trash_put(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__TrashChannelRequest request = RAFTOGRAM__V1__TRASH_CHANNEL_REQUEST__INIT;
    Raftogram__V1__TrashChannelResponse *response;
    request.channel_id = field_of_text(arguments->operands[1]);
    const int code =
        channel_call(cluster, CALL_ONCE, SERVICE "TrashChannel", request.channel_id, &request.base,
                     &raftogram__v1__trash_channel_response__descriptor, &response);
    if (code != 0) {
        return code;
    }
    if (arguments->is_json) {
        output_json(&response->base, NULL);
    } else {
        accounts_say(stdout, "%s is in the trash; channel restore brings it back",
                     request.channel_id);
    }
    accounts_say(stderr, "Any hooks in it are paused. \"raftogramctl channel trashed\" shows when "
                         "it is deleted for good.");
    raftogram__v1__trash_channel_response__free_unpacked(response, NULL);
    return EXIT_DONE;
}

int trash_restore(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__RestoreChannelRequest request = RAFTOGRAM__V1__RESTORE_CHANNEL_REQUEST__INIT;
    Raftogram__V1__ChannelResponse *response;
    request.channel_id = field_of_text(arguments->operands[1]);
    const int code =
        channel_call(cluster, CALL_ONCE, SERVICE "RestoreChannel", request.channel_id,
                     &request.base, &raftogram__v1__channel_response__descriptor, &response);
    if (code != 0) {
        return code;
    }
    if (!arguments->is_json) {
        accounts_say(stdout, "%s is restored", request.channel_id);
    } else if (response->channel != NULL) {
        channel_show(arguments, response->channel);
    }
    raftogram__v1__channel_response__free_unpacked(response, NULL);
    return EXIT_DONE;
}

/* ---- channel trashed ---- */

static void add_row(struct table *table, const Raftogram__V1__TrashedChannel *item)
{
    const Raftogram__V1__Channel *channel = item->channel;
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
    char after[CLUSTER_ID_BYTES_MAX + 1] = "";
    *is_there = false;
    for (bool has_more = true; has_more && !*is_there;) {
        Raftogram__V1__ListTrashRequest request = RAFTOGRAM__V1__LIST_TRASH_REQUEST__INIT;
        Raftogram__V1__ListTrashResponse *page;
        request.after_channel_id = after;
        request.limit = PAGE_CHANNELS_MAX;
        const int code = channel_call(cluster, CALL_READ, SERVICE "ListTrash", "", &request.base,
                                      &raftogram__v1__list_trash_response__descriptor, &page);
        if (code != 0) {
            return code;
        }
        for (size_t i = 0; i < page->n_channels && page->channels[i]->channel != NULL; i++) {
            snprintf(after, sizeof(after), "%s", page->channels[i]->channel->channel_id);
            *is_there |= strcmp(after, channel_id) == 0;
        }
        has_more = page->has_more && page->n_channels > 0;
        raftogram__v1__list_trash_response__free_unpacked(page, NULL);
    }
    return 0;
}

int trash_list(struct cluster *cluster, const struct arguments *arguments)
{
    static const char *const headers[] = {"CHANNEL", "NAME", "MESSAGES", "TRASHED BY",
                                          "KEPT UNTIL"};
    struct table table = {.headers = headers, .columns = 5};
    SCOPED(buf) items = {}; /* as JSON: all pages together are one object */
    char after[CLUSTER_ID_BYTES_MAX + 1] = "";
    int code = 0;
    for (bool has_more = true; has_more;) {
        Raftogram__V1__ListTrashRequest request = RAFTOGRAM__V1__LIST_TRASH_REQUEST__INIT;
        Raftogram__V1__ListTrashResponse *page;
        request.after_channel_id = after;
        request.limit = PAGE_CHANNELS_MAX;
        code = channel_call(cluster, CALL_READ, SERVICE "ListTrash", "", &request.base,
                            &raftogram__v1__list_trash_response__descriptor, &page);
        if (code != 0) {
            break;
        }
        for (size_t i = 0; i < page->n_channels && page->channels[i]->channel != NULL; i++) {
            if (arguments->is_json) {
                buf_append_text(&items, items.size > 0 ? "," : "");
                json_encode(&page->channels[i]->base, JSON_NAMES_CAMEL, &items);
            } else {
                add_row(&table, page->channels[i]);
            }
            snprintf(after, sizeof(after), "%s", page->channels[i]->channel->channel_id);
        }
        has_more = page->has_more && page->n_channels > 0;
        raftogram__v1__list_trash_response__free_unpacked(page, NULL);
    }
    if (code == 0 && buf_failed(&items)) {
        complain("out of memory");
        code = EXIT_REFUSED;
    } else if (code == 0 && arguments->is_json) {
        fputs("{\"channels\":[", stdout);
        output_json_text(buf_text(&items));
        fputs("],\"hasMore\":false}\n", stdout);
    } else if (code == 0) {
        table_print(&table);
    }
    table_finish(&table);
    return code;
}

/* ---- the question ---- */

int trash_confirm(const struct arguments *arguments, const char *what, const char *more)
{
    if ((arguments->options & OPTION(YES)) != 0) {
        return 0;
    }
    accounts_say(stderr, "This removes %s %s for good%s.", what, arguments->operands[1], more);
    accounts_say(stderr, "\"raftogramctl channel trash\" hides a channel, and can be undone.");
    return prompt_require_yes(arguments, "nothing was removed");
}
