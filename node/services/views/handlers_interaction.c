/* ReadInteraction: what an interaction only refers to, because it must be erased or checked again.
 */
#include "base/cluster_time.h"
#include "base/errors.h"
#include "chat/messages/content.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_status.h"
#include "services/accounts/accounts.h"
#include "services/views/views_internal.h"

struct reading {
    Raftogram__V1__ReadInteractionResponse response;
    struct arena *arena;
    struct trigger trigger;
    struct message_page *page; /* the original, then its latest edit */
    struct stored_messages *messages;
};

static void reading_finish(struct reading *reading)
{
    stored_messages_destroy(reading->messages);
    page_unref(reading->page);
    message_unref(reading->trigger.message);
}

static int read_view(struct chat *chat, struct record_key key, struct reading *reading)
{
    SCOPED(buf) memory = {};
    struct view view;
    int rc = chat_find_value(chat, &memory, &modal_record, &view, key);
    if (rc == 0) {
        view_row_fill(reading->arena, &view, VIEW_FOR_APP,
                      PROTO_SET(reading->arena, &reading->response, view));
        reading->response.values = arena_text(reading->arena, view.values);
    }
    return rc;
}

static int find_as_person(struct dispatch *dispatch, const struct trigger *trigger,
                          struct channel_info *out)
{
    struct principal *person = NULL;
    struct auth_rules *rules = auth_acquire(dispatch->options.auth);
    const enum auth_result result = account_status_find_subject(
        dispatch, rules, message_author_id(trigger->message), true, (struct bytes){0}, &person);
    auth_release(rules);
    if (result != AUTH_OK) {
        return result == AUTH_NO_MEMORY ? ERR_NOMEM : ERR_NOT_FOUND;
    }
    const int rc = channel_access_find_named(
        dispatch, &(struct dispatch_caller){.principal = person},
        bytes_of_text(trigger->interaction.channel_id), CHANNEL_READ, out);
    principal_drop(person);
    return rc == ERR_ACCESS ? ERR_NOT_FOUND : rc;
}

/* The app must not get a text that an edit has replaced. */
static void apply_edit(Raftogram__V1__StoredMessage *row, const Raftogram__V1__StoredMessage *edit)
{
    row->payload = edit->payload;
    row->decision_case = edit->decision_case;
    row->mentioned = edit->mentioned;
    row->n_buttons = edit->n_buttons;
    row->buttons = edit->buttons;
    row->form_case = edit->form_case;
    row->layout = edit->layout;
    row->n_link_previews = edit->n_link_previews;
    row->link_previews = edit->link_previews;
}

static int describe(const struct content *content, struct reading *reading)
{
    struct message_page *page = reading->page = page_create(2);
    if (page == NULL) {
        return ERR_NOMEM;
    }
    page->messages[page->count++] = message_ref(content->original);
    if (content->edit != NULL) {
        page->messages[page->count++] = message_ref(content->edit);
    }
    reading->messages = stored_messages_create(page);
    if (reading->messages == NULL) {
        return ERR_NOMEM;
    }
    reading->response.message = reading->messages->list[0];
    apply_edit(reading->response.message, reading->messages->list[page->count - 1]);
    return 0;
}

static int read_root_time(struct chat *chat, const struct channel_key *key, struct reading *reading)
{
    const Raftogram__V1__StoredMessage *message = reading->response.message;
    struct message_page *page = NULL;
    if (message->thread_case != RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE) {
        return 0;
    }
    const int rc = chat_read_page(chat, key, message->thread_sequence - 1, 1, &page);
    if (rc == 0 && page->count > 0) {
        reading->response.thread_unix_ms = page->messages[0]->timestamp_ms;
    }
    page_unref(page);
    return rc == ERR_TRIMMED ? 0 : rc;
}

static int read_message(struct dispatch *dispatch, struct reading *reading)
{
    const struct trigger *trigger = &reading->trigger;
    const uint64_t sequence = trigger->interaction.sequence;
    struct node_status node;
    struct channel_info channel;
    struct content content;
    node_get_status(dispatch->node, &node);
    const int64_t now_ms = node.log_time_ms != 0 ? node.log_time_ms : cluster_time_ms();
    if (now_ms > trigger->message->timestamp_ms + (int64_t)INTERACTION_ANSWER_MS) {
        return ERR_NOT_FOUND;
    }
    int rc = find_as_person(dispatch, trigger, &channel);
    if (rc != 0) {
        return rc;
    }
    const struct channel_key key = channel_key_of(&channel);
    rc = sequence >= channel.first_sequence && sequence <= channel.last_sequence
             ? content_read(dispatch->chat, &key, sequence, &content)
             : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc;
    }
    rc = describe(&content, reading);
    content_finish(&content);
    return rc != 0 ? rc : read_root_time(dispatch->chat, &key, reading);
}

static int read_reference(struct dispatch *dispatch, struct reading *reading)
{
    const struct trigger *trigger = &reading->trigger;
    if (interaction_is_of_view(trigger->type)) {
        return read_view(
            dispatch->chat,
            RECORD_KEY(view_use_record, trigger->pair.bot, trigger->pair.person, trigger->id),
            reading);
    }
    if (trigger->type == INTERACTION_HOME_OPENED) {
        const int rc =
            read_view(dispatch->chat, view_key_of(&trigger->pair, VIEW_HOME_ID), reading);
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return trigger->type == INTERACTION_MESSAGE_SHORTCUT ? read_message(dispatch, reading) : 0;
}

static void read_interaction(struct work *work)
{
    const Raftogram__V1__ReadInteractionRequest *request = (const void *)work->call->request;
    SCOPED(reading) reading = {.arena = &work->arena};
    raftogram__v1__read_interaction_response__init(&reading.response);
    struct channel_info direct;
    if (!work_find_channel(work, request->channel_id, &direct)) {
        return;
    }
    int rc = views_find_trigger(work, request->channel_id, request->sequence, VIEW_FOR_APP,
                                &reading.trigger);
    if (rc == 0) {
        rc = read_reference(work->dispatch, &reading);
    }
    if (rc == ERR_NOT_FOUND || rc == ERR_TRIMMED) {
        work_fail(work, DISPATCH_NOT_FOUND, "TARGET_NOT_FOUND",
                  "that is no interaction for the caller, or what it refers to is gone");
    } else {
        work_respond(work, rc, &reading.response.base);
    }
}

static bool prepare(struct work *work)
{
    const Raftogram__V1__ReadInteractionRequest *request = (const void *)work->call->request;
    const char *error = dispatch_channel_id_fault(request->channel_id);
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work) &&
           (error == NULL || work_refuse_field(work, "INVALID_FIELD", error));
}

const struct method_row views_interaction_methods[] = {
    METHOD(READ_INTERACTION, "ReadInteraction", AUTH_READ, 0, prepare, work_finish_with_outcome,
           read_interaction, .action = CHANNEL_READ),
    {0},
};
