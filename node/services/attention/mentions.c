/* Decides whom a message that is being sent mentions. */
#include "chat/attention/mention_list.h"
#include "chat/groups/group_queries.h"
#include "dispatch/handler.h"
#include "services/attention/attention.h"
#include "services/attention/mention_text.h"

#include <string.h>

#define MENTION_ROWS 2
#define TARGET_ROWS 16 /* only apply knows whom a reply, an edit or a deletion concerns */
/* Only apply knows whether an id is a group's. So many mentions of the largest group make as many
 * items as one command may, and their estimates fill the sender's window. */
#define GROUP_MENTIONS_MAX (ATTENTION_ITEMS_MAX / GROUP_MEMBERS_MAX)
#define GROUP_MENTION_ROWS 256

/* An id that no account can have is left out, as apply leaves out those that none has. Groups
 * share the ids of accounts, and apply tells them apart. */
static void take_given(const Raftogram__V1__Mentioned *given, struct mention_text *out)
{
    out->count = 0;
    out->is_everyone = given->is_everyone || given->is_here;
    out->is_here = given->is_here;
    for (size_t i = 0; i < given->n_user_ids + given->n_group_ids; i++) {
        const struct bytes id = bytes_of_text(
            i < given->n_user_ids ? given->user_ids[i] : given->group_ids[i - given->n_user_ids]);
        if (account_is_id(id)) {
            out->ids[out->count++] = id;
        }
    }
}

static void add_entry(const struct mention_text *found, bool is_decided,
                      struct attention_mentions *out)
{
    const struct mention_entry entry = {.is_decided = is_decided,
                                        .is_everyone = found->is_everyone,
                                        .is_here = found->is_here,
                                        .count = found->count};
    mention_list_add(&out->list, &entry);
    for (size_t i = 0; i < found->count; i++) {
        account_list_add(&out->list, found->ids[i]);
    }
    out->is_needed |= is_decided;
    out->expected_rows += (uint32_t)(found->count + found->is_everyone) * MENTION_ROWS;
    out->naming_count += found->count > 0;
}

uint32_t attention_expect_rows(struct chat *chat, const struct attention_mentions *mentions)
{
    const uint32_t count =
        mentions->naming_count < GROUP_MENTIONS_MAX ? mentions->naming_count : GROUP_MENTIONS_MAX;
    return mentions->expected_rows +
           (count > 0 && chat_may_have_groups(chat) ? count * GROUP_MENTION_ROWS : 0);
}

void attention_add_post_mentions(struct bytes text, bool may_name_everyone,
                                 struct attention_mentions *out)
{
    struct mention_text found;
    mention_text_read(text, &found);
    found.is_everyone = found.is_everyone && may_name_everyone;
    found.is_here = false;
    add_entry(&found, true, out);
}

const char *attention_add_mentions(const Raftogram__V1__SendMessageRequest *request,
                                   bool has_accounts, const struct dispatch_call *call,
                                   struct attention_mentions *out)
{
    const bool has_text = request->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE ||
                          request->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT;
    const Raftogram__V1__Mentioned *given = request->mentioned;
    if (given != NULL && given->n_user_ids > MESSAGE_MENTIONS_MAX) {
        return "mentioned has at most 64 user_ids";
    }
    if (given != NULL && given->n_user_ids + given->n_group_ids > MESSAGE_MENTIONS_MAX) {
        return "mentioned has at most 64 user_ids and group_ids together";
    }
    if (given != NULL && !has_text &&
        (given->n_user_ids + given->n_group_ids > 0 || given->is_everyone || given->is_here)) {
        return "only a MESSAGE or an EDIT can mention anybody";
    }
    if (request->also_in_channel && !request->in_thread) {
        return "also_in_channel needs in_thread";
    }
    const bool is_decided = has_text && has_accounts;
    struct mention_text found;
    found.count = 0;
    found.is_everyone = found.is_here = false;
    if (is_decided && given != NULL) {
        take_given(given, &found);
    } else if (is_decided) {
        const struct bytes text = {request->payload.data, request->payload.len};
        mention_text_read(text, &found);
        found.is_here = found.is_here && call->reads_here;
        if (call->reads_addressee) {
            mention_text_add_addressee(text, &found);
        }
    }
    add_entry(&found, is_decided, out);
    const bool is_reply =
        request->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && request->target_sequence != 0;
    out->is_needed |= is_reply || request->in_thread;
    out->expected_rows += request->target_sequence != 0 ? TARGET_ROWS : 0;
    return NULL;
}
