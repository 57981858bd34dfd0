/* Turns a group of the state machine into the Group of a response. */
#include "services/groups/group_rows.h"

#include "base/errors.h"
#include "chat/channels/conversation.h"
#include "chat/groups/group_queries.h"
#include "dispatch/login/account_fields.h"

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

int groups_fill(struct work *work, struct bytes result, Raftogram__V1__Group *out, size_t *bytes)
{
    SCOPED(buf) channels = {};
    struct group_change group;
    int rc = group_result_decode(result, &group);
    if (rc == 0 && group.channels.size > 0) {
        rc = append_channels(work, group.channels, &channels);
    }
    if (rc != 0 || buf_failed(&channels)) {
        return rc != 0 ? rc : ERR_NOMEM;
    }
    out->group_id = arena_text(&work->arena, group.group_id);
    out->name = arena_text(&work->arena, group.name);
    PROTO_ADD_TEXTS(&work->arena, out, member_ids, group.members);
    PROTO_ADD_TEXTS(&work->arena, out, channel_ids, buf_bytes(&channels));
    out->member_count = (uint32_t)group.member_count;
    out->is_provisioned = group.is_provisioned != 0;
    *bytes += group.group_id.size + 1 + group.name.size + 1 + group.members.size + channels.size;
    return 0;
}

static void respond(struct work *work)
{
    Raftogram__V1__GroupResponse response = RAFTOGRAM__V1__GROUP_RESPONSE__INIT;
    size_t bytes = 0;
    if (groups_fill(work, work->request.result.items, PROTO_SET(&work->arena, &response, group),
                    &bytes) == 0) {
        dispatch_finish_work(work, &response.base);
    } else {
        work->request.outcome = NODE_COMMIT_UNKNOWN;
        work_finish_with_outcome(work);
    }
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
    result->items = arena_copy(&work->arena, result->items);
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
