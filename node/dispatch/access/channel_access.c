/* Gathers the facts about a caller and a channel, outside apply. */
#include "dispatch/access/channel_access.h"

#include "base/errors.h"
#include "chat/accounts/account_queries.h"
#include "chat/messages/records.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/fields.h"

#include <string.h>

#define IS_SAME(name) ((int)GRANT_##name == (int)AUTH_##name)
static_assert(IS_SAME(READ) && IS_SAME(SEND) && IS_SAME(CREATE) && IS_SAME(SEND_AS) &&
                  IS_SAME(MODERATE) && IS_SAME(MANAGE) && IS_SAME(PRIVATE_CREATE) &&
                  IS_SAME(PRIVATE_MANAGE) && IS_SAME(PRIVATE_ACCESS),
              "permissions are passed on as they are");

/* Private channels and moderators need logins. */
#define GRANTS_WITHOUT_LOGINS (GRANTS_PUBLIC & ~(uint32_t)GRANT_MODERATE)

static const struct channel_facts any_public = {0};
static const struct channel_facts any_private = {.is_private = true};

/* ---- roles ---- */

uint32_t channel_access_grants(const struct auth_rules *rules, const struct principal *principal,
                               struct bytes id)
{
    return auth_rights_on(rules, principal, false, id) |
           (auth_cluster_rights(rules, principal) & AUTH_PRIVATE_RIGHTS);
}

struct caller_facts channel_access_describe(const struct access_view *view, struct bytes id)
{
    if (view->principal != NULL) {
        return (struct caller_facts){channel_access_grants(view->rules, view->principal, id),
                                     .is_guest = principal_is_guest(view->principal)};
    }
    const bool has_logins = view->rules != NULL && auth_is_required(view->rules);
    return (struct caller_facts){.grants = has_logins ? 0 : GRANTS_WITHOUT_LOGINS};
}

static struct caller_facts describe_now(struct dispatch *dispatch,
                                        const struct dispatch_caller *caller, struct bytes id)
{
    struct access_view view;
    (void)access_open_view(dispatch, caller, AUTH_READ, &view);
    const struct caller_facts facts = channel_access_describe(&view, id);
    access_close_view(&view);
    return facts;
}

bool channel_access_allows_all_private(struct dispatch *dispatch,
                                       const struct dispatch_caller *caller,
                                       enum channel_action action)
{
    const struct caller_facts outsider = describe_now(dispatch, caller, bytes_of_text(""));
    return channel_allows(&any_private, &outsider, action);
}

bool channel_access_allows_creator(const struct work *work, struct bytes id,
                                   enum channel_action action)
{
    struct caller_facts creator = describe_now(work->dispatch, &work->call->caller, id);
    creator.is_owner = true;
    return channel_allows(&any_public, &creator, action);
}

bool channel_access_manages_private(const struct work *work)
{
    return work_is_granted(work, AUTH_PRIVATE_MANAGE);
}

bool channel_access_is_above_allowances(const struct work *work)
{
    return channel_access_manages_private(work) || work_is_granted(work, AUTH_PRIVATE_ACCESS);
}

/* ---- one channel ---- */

static bool reads_all_private(const struct access_view *view)
{
    const struct caller_facts outsider = channel_access_describe(view, bytes_of_text(""));
    return channel_allows(&any_private, &outsider, CHANNEL_READ);
}

int channel_access_load(struct chat *chat, const struct access_view *view, struct bytes stored_id,
                        struct channel_info *out)
{
    if (!conversation_is_marked(stored_id) || reads_all_private(view)) {
        return chat_find_kept_channel(chat, stored_id, out);
    }
    return view->principal != NULL ? chat_find_kept_private(chat, conversation_plain_id(stored_id),
                                                            view->principal->standing.key, out)
                                   : ERR_NOT_FOUND;
}

/* An account has not created the channels that are older than it. */
static bool is_older_than_caller(const struct access_view *view, const struct channel_info *channel)
{
    struct account_origin origin = {0};
    const int rc = chat_find_account_origin(view->chat, view->principal->standing.key, &origin);
    return rc != 0 || channel_info_life(channel) < origin.index;
}

struct caller_facts channel_access_describe_in(const struct access_view *view,
                                               const struct channel_info *channel,
                                               const struct conversation *conversation,
                                               struct channel_facts *facts)
{
    const struct principal *principal = view->principal;
    struct caller_facts caller =
        channel_access_describe(view, bytes_of_text(channel_plain_id(channel)));
    if (principal != NULL) {
        caller.is_owner = bytes_equal(conversation->owner,
                                      (struct bytes){principal->standing.key, ACCOUNT_KEY_BYTES});
        caller.is_poster =
            account_list_has(conversation->posters, bytes_of_text(principal->subject));
    }
    /* The result of a command has neither the membership nor the marked id. */
    caller.is_member = channel->is_member || caller.is_owner;
    facts->is_private =
        channel_is_private(channel) || (conversation->flags & CONVERSATION_IS_PRIVATE) != 0;
    channel_facts_read(facts, conversation);
    if (caller.is_owner && !facts->is_private && is_older_than_caller(view, channel)) {
        caller.is_owner = false;
    }
    return caller;
}

struct question {
    struct bytes stored_id;
    enum channel_action action;
    bool names_other;
    enum command_outcome refusal; /* set with ERR_ACCESS */
};

static int conclude(struct question *question, const struct channel_facts *channel,
                    struct caller_facts caller)
{
    caller.names_other = question->names_other;
    question->refusal = channel_check(channel, &caller, question->action);
    if (question->refusal == COMMAND_OK) {
        return 0;
    }
    return question->refusal == COMMAND_CHANNEL_NOT_FOUND ? ERR_NOT_FOUND : ERR_ACCESS;
}

static int decide_loaded(struct chat *chat, const struct access_view *view,
                         struct question *question, const struct channel_info *channel)
{
    struct channel_facts facts = {.is_trashed = channel->is_trashed};
    struct conversation conversation = {0};
    SCOPED(buf) memory = {};
    int rc = 0;
    if (channel_action_needs_record(question->action, channel_is_private(channel))) {
        rc = chat_find_conversation(chat, channel, &memory);
        rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) : rc;
    }
    if (rc == 0) {
        const struct caller_facts caller =
            channel_access_describe_in(view, channel, &conversation, &facts);
        rc = conclude(question, &facts, caller);
    }
    return rc;
}

static int find(struct dispatch *dispatch, const struct dispatch_caller *caller,
                struct question *question, struct channel_info *out)
{
    const struct bytes id = question->stored_id;
    struct access_view view;
    int rc = 0;
    (void)access_open_view(dispatch, caller, AUTH_READ, &view);
    if (!conversation_is_marked(id)) {
        struct caller_facts creator = channel_access_describe(&view, id);
        creator.is_owner = true;
        rc = conclude(question, &any_public, creator);
    }
    rc = rc == 0 ? channel_access_load(dispatch->chat, &view, id, out) : rc;
    rc = rc == 0 ? decide_loaded(dispatch->chat, &view, question, out) : rc;
    access_close_view(&view);
    return rc;
}

int channel_access_find(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct bytes stored_id, enum channel_action action,
                        struct channel_info *out)
{
    return find(dispatch, caller, &(struct question){stored_id, .action = action}, out);
}

int channel_access_find_named(struct dispatch *dispatch, const struct dispatch_caller *caller,
                              struct bytes id, enum channel_action action, struct channel_info *out)
{
    struct private_id memory;
    const int rc =
        conversation_may_be_private(id)
            ? channel_access_find(dispatch, caller, conversation_mark_id(id, &memory), action, out)
            : ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND && !conversation_is_marked(id)
               ? channel_access_find(dispatch, caller, id, action, out)
               : rc;
}

int channel_access_find_own(struct chat *chat, struct bytes id,
                            const uint8_t subject[ACCOUNT_KEY_BYTES], struct channel_info *out)
{
    const int rc = chat_find_private(chat, id, subject, out);
    return rc == 0 ? conclude(&(struct question){.action = CHANNEL_READ}, &any_private,
                              (struct caller_facts){.is_member = out->is_member})
                   : rc;
}

/* ---- the channel of a call ---- */

static bool names_other(const ProtobufCMessage *request, const struct principal *caller)
{
    char **person = request != NULL && caller != NULL ? fields_find_person(request) : NULL;
    return person != NULL && (*person)[0] != '\0' && strcmp(*person, caller->subject) != 0;
}

bool channel_access_find_for_call(struct dispatch *dispatch, const struct dispatch_caller *caller,
                                  const struct dispatch_method *method, const char *channel_id,
                                  const ProtobufCMessage *request, struct channel_info *out,
                                  bool *is_privileged, struct dispatch_status *status)
{
    const struct bytes id = bytes_of_text(channel_id);
    int rc = ERR_NOT_FOUND;
    if (access_is_deferred(method, id) && access_is_on(dispatch)) {
        struct private_id memory;
        struct question question = {conversation_mark_id(id, &memory), method->row->action,
                                    .names_other = names_other(request, caller->principal)};
        rc = find(dispatch, caller, &question, out);
        *is_privileged |= (rc == 0 || rc == ERR_ACCESS) && !out->is_member;
        if (rc == ERR_ACCESS) {
            dispatch_status_of_refusal(question.refusal, status);
            trail_note_refusal(dispatch, caller, NULL, method->name, id, status->reason);
            return false;
        }
        if (rc == ERR_NOT_FOUND &&
            !access_allow_public(dispatch, caller, method, request, id, status)) {
            return false;
        }
    }
    if (rc == ERR_NOT_FOUND && !conversation_is_marked(id)) {
        rc = chat_find_channel(dispatch->chat, id, out);
    }
    if (rc != 0) {
        dispatch_status_of_error(rc, status);
    }
    return rc == 0;
}

/* ---- lists ---- */

void channel_lister_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                         const char *reader_id, struct channel_lister *out)
{
    *out = (struct channel_lister){0};
    out->is_limited = access_open_view(dispatch, caller, AUTH_READ, &out->view);
    const struct principal *principal = out->view.principal;
    if (reader_id != NULL) {
        account_subject_key(bytes_of_text(reader_id), out->reader);
    }
    if (principal == NULL) {
        return;
    }
    if (reader_id == NULL) {
        memcpy(out->reader, principal->standing.key, sizeof(out->reader));
    }
    out->is_for_other = reader_id != NULL && strcmp(reader_id, principal->subject) != 0;
    struct caller_facts facts = channel_access_describe(&out->view, bytes_of_text(""));
    out->sees_all =
        !out->is_for_other &&
        channel_allows(&any_private, &facts, reader_id == NULL ? CHANNEL_SEE : CHANNEL_READ);
    facts.is_member = true;
    facts.names_other = out->is_for_other;
    out->sees_own = channel_allows(&any_private, &facts, CHANNEL_READ);
    out->is_privileged = out->sees_all || (out->is_for_other && out->sees_own);
}

void channel_lister_close(struct channel_lister *lister)
{
    access_close_view(&lister->view);
    *lister = (struct channel_lister){0};
}

bool channel_lister_sees_public(const struct channel_lister *lister, struct bytes id)
{
    struct caller_facts caller = channel_access_describe(&lister->view, id);
    caller.names_other = lister->is_for_other;
    return channel_allows(&any_public, &caller, CHANNEL_READ);
}

int channel_lister_find(struct chat *chat, const struct channel_lister *lister,
                        struct bytes stored_id, struct channel_info *out)
{
    if (!conversation_is_marked(stored_id)) {
        return channel_lister_sees_public(lister, stored_id)
                   ? chat_find_channel(chat, stored_id, out)
                   : ERR_NOT_FOUND;
    }
    int rc = lister->sees_own
                 ? chat_find_private(chat, conversation_plain_id(stored_id), lister->reader, out)
                 : ERR_NOT_FOUND;
    if (rc == 0 && out->floor != 0 && lister->sees_all && reads_all_private(&lister->view)) {
        rc = chat_find_private(chat, conversation_plain_id(stored_id), NULL, out);
    }
    return rc == 0 && !out->is_member && !lister->sees_all ? ERR_NOT_FOUND : rc;
}
