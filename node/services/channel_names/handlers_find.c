/* FindChannelName. */
#include "base/errors.h"
#include "base/unconst.h"
#include "chat/accounts/account_queries.h"
#include "chat/channel_names/name_queries.h"
#include "dispatch/handler.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "raftogram/v1/apps.pb-c.h"
#include "services/channel_names/channel_names.h"
#include "services/files/files.h"

#include <string.h>

#define LISTED_MAX 250

struct finding {
    struct work *work;
    struct chat *chat;
    const Raftogram__V1__FindChannelNameRequest *request;
    Raftogram__V1__FindChannelNameResponse response;
    struct channel_lister lister;
    struct resolved_name resolved;
    struct channel_info channel;
    struct channel_row row;
};

static bool find_prepare(struct work *work)
{
    const Raftogram__V1__FindChannelNameRequest *request = (const void *)work->call->request;
    if (strlen(request->name) > COMMAND_ID_BYTES_MAX ||
        strlen(request->channel_id) > COMMAND_ID_BYTES_MAX || request->n_listed_ids > LISTED_MAX) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name and channel_id have at most 256 bytes, and listed_ids at "
                                 "most 250 items");
    }
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

static int find_stored(struct finding *finding, struct bytes stored_id, struct channel_info *out)
{
    const int rc = channel_lister_find(finding->chat, &finding->lister, stored_id, out);
    finding->work->is_privileged |= rc == 0 && channel_is_private(out) && !out->is_member;
    return rc;
}

static int find_id(struct finding *finding, const char *text, struct channel_info *out)
{
    const struct bytes id = bytes_of_text(text);
    struct private_id memory;
    if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX || conversation_is_marked(id)) {
        return ERR_NOT_FOUND;
    }
    const int rc = conversation_may_be_private(id)
                       ? find_stored(finding, conversation_mark_id(id, &memory), out)
                       : ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? find_stored(finding, id, out) : rc;
}

static bool is_bot(const struct finding *finding)
{
    const struct principal *caller = finding->work->call->caller.principal;
    SCOPED(buf) memory = {};
    struct account account = {0};
    if (caller != NULL && caller->standing.has_account) {
        (void)chat_find_account(finding->chat, bytes_of_text(caller->subject), &memory, &account);
    }
    return (account.flags & ACCOUNT_IS_BOT) != 0;
}

static int find_name(struct finding *finding)
{
    const struct bytes name = bytes_of_text(finding->request->name);
    struct resolved_name *resolved = &finding->resolved;
    finding->response.send_to = finding->request->name;
    if (name.size == 0 || conversation_is_marked(name) || conversation_may_be_private(name)) {
        return find_id(finding, finding->request->name, &finding->channel);
    }
    int rc = names_resolve(finding->chat, &finding->lister, name, resolved);
    if (rc != 0 || !resolved->is_reserved) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    const struct bytes id = bytes_of_text(resolved->stored_id);
    rc = id.size > 0 ? find_stored(finding, id, &finding->channel) : ERR_NOT_FOUND;
    if (rc != 0 &&
        (conversation_is_marked(id) || !names_may_use_public(&finding->lister.view, id))) {
        finding->response.send_to = unconst("");
        return rc;
    }
    finding->response.send_to = resolved->stored_id + conversation_is_marked(id);
    finding->response.needs_binding = id.size > 0 && resolved->needs_binding && is_bot(finding);
    return rc;
}

/* A manager may see a channel without being able to read it. */
static int find_time(struct finding *finding, uint64_t sequence)
{
    const struct work *work = finding->work;
    struct channel_info own;
    struct message_page *page = NULL;
    int rc = channel_access_find(work->dispatch, &work->call->caller,
                                 bytes_of_text(finding->channel.id), CHANNEL_READ, &own);
    if (rc == 0 && sequence <= own.last_sequence) {
        const struct channel_key key = channel_key_of(&own);
        rc = chat_read_page(finding->chat, &key, sequence - 1, 1, &page);
    }
    if (page != NULL && page->count > 0) {
        finding->response.unix_ms = page->messages[0]->timestamp_ms;
    }
    page_unref(page);
    return rc == ERR_ACCESS || rc == ERR_TRIMMED ? 0 : rc;
}

static int find_file(struct finding *finding)
{
    const int rc = files_find_message(finding->work, finding->request->file_id, &finding->channel,
                                      &finding->response.sequence);
    return rc == 0 ? find_time(finding, finding->response.sequence) : rc;
}

static int find_channel(struct finding *finding)
{
    const bool is_of_file = finding->request->file_id[0] != '\0';
    int rc = is_of_file ? find_file(finding)
                        : find_id(finding, finding->request->channel_id, &finding->channel);
    rc = rc == ERR_NOT_FOUND && !is_of_file ? find_name(finding) : rc;
    if (rc == 0) {
        rc = chat_find_ts_offset(finding->chat, &finding->channel, &finding->response.ts_offset);
    }
    if (rc == 0 && !is_of_file && finding->request->sequence != 0) {
        rc = find_time(finding, finding->request->sequence);
    } else if (rc == 0) {
        const struct channel_viewer viewer = {.view = &finding->lister.view};
        rc = channel_row_load(finding->chat, &finding->channel, &viewer, &finding->row);
        finding->response.channel = rc == 0 ? &finding->row.channel : NULL;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int list_names(struct finding *finding)
{
    for (size_t i = 0; i < finding->request->n_listed_ids; i++) {
        char name[COMMAND_NAME_BYTES_MAX + 1] = "";
        struct channel_info channel;
        int rc = find_id(finding, finding->request->listed_ids[i], &channel);
        rc = rc == 0 ? names_describe(finding->chat, &finding->lister, &channel, name) : rc;
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        PROTO_ADD_TEXT(&finding->work->arena, &finding->response, names, bytes_of_text(name));
    }
    return 0;
}

static void find_read(struct work *work)
{
    struct finding finding = {.work = work,
                              .chat = work->dispatch->chat,
                              .request = (const void *)work->call->request,
                              .response = RAFTOGRAM__V1__FIND_CHANNEL_NAME_RESPONSE__INIT};
    channel_lister_open(work->dispatch, &work->call->caller, NULL, &finding.lister);
    int rc = find_channel(&finding);
    rc = rc == 0 ? list_names(&finding) : rc;
    channel_lister_close(&finding.lister);
    work_respond(work, rc, &finding.response.base);
    channel_row_finish(&finding.row);
}

const struct method_row find_name_methods[] = {
    METHOD(FIND_CHANNEL_NAME, "FindChannelName", AUTH_READ, METHOD_LISTS, find_prepare,
           work_finish_with_outcome, find_read, .action = CHANNEL_SEE),
    {0},
};
