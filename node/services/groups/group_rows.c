/* Turns a group of the state machine into the Group of a response. */
#include "services/groups/group_rows.h"

#include "base/errors.h"
#include "base/unconst.h"
#include "chat/channels/conversation.h"
#include "chat/groups/group_queries.h"
#include "dispatch/login/account_fields.h"

#include <stdlib.h>

/* Whoever makes a channel private has to see which groups have it. */
static int append_channels(struct work *work, struct bytes channels, struct buf *out)
{
    const bool is_admin = work_is_granted(work, AUTH_USERS);
    SCOPED(buf) shown = {};
    uint64_t life;
    for (struct bytes id; account_list_next_numbered(&channels, &life, &id);) {
        if (is_admin || (!conversation_is_marked(id) &&
                         access_is_granted(work->dispatch, &work->call->caller, AUTH_READ, id))) {
            groups_append_channel(&shown, life, id);
        }
    }
    return buf_failed(&shown)
               ? ERR_NOMEM
               : chat_list_group_channels(work->dispatch->chat, buf_bytes(&shown), out);
}

int group_row_fill(struct work *work, struct bytes result, struct group_row *row)
{
    struct group_change group;
    int rc = group_result_decode(result, &group);
    if (rc != 0) {
        return rc;
    }
    account_list_add(&row->texts, group.group_id);
    account_list_add(&row->texts, group.name);
    buf_append(&row->texts, group.members.data, group.members.size);
    rc = group.channels.size > 0 ? append_channels(work, group.channels, &row->texts) : 0;
    struct bytes list = buf_bytes(&row->texts);
    const size_t count = account_list_count(list);
    row->items = (char **)calloc(count + 1, sizeof(char *));
    if (rc != 0 || row->items == NULL || buf_failed(&row->texts)) {
        return rc != 0 ? rc : ERR_NOMEM;
    }
    char **item = row->items;
    for (struct bytes text; account_list_next(&list, &text);) {
        *item++ = unconst(text.data);
    }
    Raftogram__V1__Group *out = &row->group;
    raftogram__v1__group__init(out);
    out->group_id = row->items[0];
    out->name = row->items[1];
    out->member_ids = row->items + 2;
    out->n_member_ids = account_list_count(group.members);
    out->channel_ids = out->member_ids + out->n_member_ids;
    out->n_channel_ids = count - 2 - out->n_member_ids;
    out->member_count = (uint32_t)group.member_count;
    out->is_provisioned = group.is_provisioned != 0;
    return 0;
}

void group_row_finish(struct group_row *row)
{
    free((void *)row->items);
    buf_finish(&row->texts);
}

static void respond(struct work *work)
{
    struct group_row row = {0};
    if (group_row_fill(work, work->request.result.items, &row) == 0) {
        Raftogram__V1__GroupResponse response = RAFTOGRAM__V1__GROUP_RESPONSE__INIT;
        response.group = &row.group;
        dispatch_finish_work(work, &response.base);
    } else {
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
    }
    group_row_finish(&row);
}

static void respond_later(struct reader_job *job, struct reader *reader)
{
    respond(CONTAINER_OF(job, struct work, job));
}

/* Channels have to be looked up, and the result's memory does not outlast this call. */
void groups_respond(struct work *work)
{
    struct command_result *result = &work->request.result;
    struct group_change group;
    if (work_refuse_result(work)) {
        return;
    }
    if (group_result_decode(result->items, &group) != 0 || group.channels.size == 0) {
        respond(work);
        return;
    }
    struct buf copy = {0};
    buf_append(&copy, result->items.data, result->items.size);
    buf_finish(&work->command);
    work->command = copy;
    result->items = buf_bytes(&copy);
    work_post(work, respond_later);
}

bool groups_check_id(struct work *work, const char *group_id)
{
    return accounts_check_enabled(work) &&
           (account_is_id(bytes_of_text(group_id)) ||
            work_refuse_field(work, "INVALID_FIELD",
                              "group_id must be 1 to 32 lower-case letters, digits, - and _, and "
                              "start with a letter"));
}
