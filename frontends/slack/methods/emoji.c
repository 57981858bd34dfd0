/* emoji.list, which has no pages in Slack. */
#include "base/unconst.h"
#include "slack/call.h"

#define PAGE_EMOJI 1000
#define ENTRY_BYTES 400 /* in a JSON tree, without the base URL */

static void read_page(struct slack_call *call, const char *after_name);

static void on_page(struct slack_call *call)
{
    const Raftogram__V1__ListEmojiResponse *page = call->exchange.response;
    if (page == NULL) {
        if (client_has_reason(&call->exchange.status, "ACCOUNTS_DISABLED")) {
            slack_ok(call);
        } else {
            slack_fail_status(call);
        }
        return;
    }
    const size_t size_bytes = page->n_emoji * (ENTRY_BYTES + strlen(call->base_url));
    if (!slack_has_room(call, size_bytes)) {
        return;
    }
    slack_charge(call, size_bytes);
    for (size_t i = 0; i < page->n_emoji; i++) {
        const Raftogram__V1__Emoji *emoji = page->emoji[i];
        (void)slack_put(call, json_object_get(call->result, "emoji"), emoji->name,
                        emoji->alias_of[0] != '\0'
                            ? json_sprintf("alias:%s", emoji->alias_of)
                            : json_sprintf("%s%s", call->base_url, emoji->url + 1));
    }
    if (!page->has_more) {
        slack_ok(call);
    } else if (slack_count_page(call)) {
        read_page(call, page->emoji[page->n_emoji - 1]->name);
    }
}

static void read_page(struct slack_call *call, const char *after_name)
{
    Raftogram__V1__ListEmojiRequest request = RAFTOGRAM__V1__LIST_EMOJI_REQUEST__INIT;
    request.after_name = unconst(after_name);
    request.limit = PAGE_EMOJI;
    slack_try(call, DISPATCH_LIST_EMOJI, &request.base, on_page);
}

static void list(struct slack_call *call)
{
    (void)slack_put(call, call->result, "emoji", json_object());
    read_page(call, "");
}

const struct slack_method slack_emoji_methods[] = {{.name = "emoji.list", .start = list}, {0}};
