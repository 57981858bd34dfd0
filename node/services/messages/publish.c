/* Publish: frames of messages, many at a time. Each frame is a SendMessages; what is special is
 * their order. A frame is proposed only when all frames before it are certain to be proposed
 * before it, and none is proposed after one that failed:
 *
 * - Frames are submitted in order and linked by a node_chain, which refuses what comes after a
 *   failure on the node's thread. It also covers channels that are deleted under the stream.
 * - That a channel does not exist is known only when the frame is applied. So a frame is alone on
 *   its way unless an earlier frame was stored in each of its channels, or they are public and
 *   exist after the chain has begun. So is a frame with a message about another message, which
 *   apply may refuse too.
 * - A frame is also alone in a channel that is archived, or whose posting is restricted.
 * - A follower forwards a chain frame by frame, so the others wait here and not in the node.
 *
 * Small frames that wait together and need not be alone form a group, which is one call and one log
 * entry. Its first frame holds the call. A group is stored completely or not at all, so if a later
 * frame of it is refused, those before that one are submitted again (split_group()). */
#include "base/check.h"
#include "base/errors.h"
#include "base/pool.h"
#include "chat/attention/attention.h"
#include "chat/groups/group_queries.h"
#include "chat/policy/policy_queries.h"
#include "dispatch/handler.h"
#include "dispatch/sends.h"
#include "services/messages/extras.h"
#include "services/messages/layouts.h"
#include "services/messages/messages.h"
#include "services/messages/plain_frame.h"
#include "services/messages/state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Without memory for it a channel stays unknown. */
#define HASH_NONFATAL_OOM 1
#include <uthash.h>

/* Channels of a stream that are remembered. Others are looked up for each frame. */
#define KNOWN_CHANNELS_MAX 1024
/* Memory of a message besides its encoded bytes: unpacked, and its result. */
#define MESSAGE_OVERHEAD_BYTES 128
/* Results in one response, unless a single frame has more. */
#define RESPONSE_RESULTS_MAX 1000

struct known_channel {
    UT_hash_handle by_id;
    size_t size;
    char id[]; /* not terminated */
};

struct frame_result {
    uint64_t sequence;
    bool deduplicated;
};

enum frame_state {
    FRAME_WAITING,     /* not submitted */
    FRAME_CATCHING_UP, /* counted as submitted, until it waits again */
    FRAME_SUBMITTED,   /* its call is dispatch's */
    FRAME_STORED,
    FRAME_FAILED, /* call.status says why */
};

struct frame {
    struct dispatch_call call; /* first */
    struct dispatch_publish *publish;
    struct list link;         /* in publish->frames */
    struct list waiting_link; /* in publish->waiting */
    struct list ready_link;   /* in publish->ready */
    enum frame_state state;
    bool is_refused;          /* split_group() has ended the stream here, so it is not retried */
    bool has_bad_layout;      /* its status says why */
    struct catch_up catch_up; /* `done` is set once the frame has waited for the node's roles */
    struct reader_job derivation; /* `run` is set once its layouts have gone to the parser */
    Raftogram__V1__PublishRequest *request;    /* NULL in place of a frame that does not decode */
    bool is_plain;                             /* the request is of plain_frame_create() */
    Raftogram__V1__SendMessagesRequest *batch; /* the call's request; it borrows the messages */
    /* The frames of its call, itself included. Once they are stored it stands for all of them, and
     * the fields below are those of the whole group. */
    size_t group_count;
    uint64_t number;
    size_t bytes;      /* counted in publish->unacked_bytes */
    size_t held_bytes; /* counted in publish->held_bytes */
    size_t message_count;
    struct frame_result *results; /* message_count, when stored */
};

static struct pool frame_pool = POOL(struct frame);

/* One answer, kept until the next is taken. */
struct answer {
    Raftogram__V1__PublishResponse message;
    Raftogram__V1__SendMessageResponse *rows;
    Raftogram__V1__SendMessageResponse **list;
};

struct dispatch_publish {
    struct dispatch *dispatch;
    struct dispatch_publish_events events;
    struct kept_caller caller;
    struct client *client; /* whose call is counted; may be NULL */
    bool may_forward;
    struct node_chain chain; /* the node's thread */

    pthread_mutex_t lock; /* the next three */
    unsigned references;  /* the owner, frames that are submitted, and callbacks that run */
    bool is_closed;
    struct list ready; /* frames whose fate is known, by ready_link */

    /* The owner's calls, one at a time. */
    struct list link;    /* in publishes.open */
    struct list frames;  /* not acknowledged, in order, by link */
    struct list waiting; /* of them, those that are not submitted, by waiting_link */
    size_t frame_count;
    size_t unacked_bytes; /* encoded */
    size_t held_bytes;    /* memory */
    size_t submitted_count;
    uint64_t as_of;          /* of the guards of the submitted frames */
    bool has_access;         /* as of the last frame for a private channel */
    bool is_alone;           /* what is submitted must stay alone */
    bool has_failed;         /* a frame has failed, or is refused: no later one is taken */
    bool is_broken;          /* a submitted frame has failed: no later one is submitted */
    bool has_stored;         /* so the chain has begun, and notices every deletion from now on */
    bool is_ungrouped;       /* a group was too much for a limit: each frame is a call */
    uint64_t retried_number; /* of the last frame that a policy has refused */
    size_t waiting_messages; /* since the last dispatch_publish_submit() */
    uint64_t last_number;    /* of the last frame that was taken */
    uint64_t acked_number;   /* of the last response that was taken */
    struct known_channel *known_channels; /* a hash table */
    struct answer answer;
};

/* ---- references ---- */

static void ref(struct dispatch_publish *publish)
{
    pthread_mutex_lock(&publish->lock);
    publish->references++;
    pthread_mutex_unlock(&publish->lock);
}

static void free_answer(struct answer *answer)
{
    free(answer->rows);
    free(answer->list);
    *answer = (struct answer){0};
}

static void free_request(Raftogram__V1__PublishRequest *request, bool is_plain)
{
    if (is_plain) {
        plain_frame_destroy(request);
    } else if (request != NULL) {
        raftogram__v1__publish_request__free_unpacked(request, NULL);
    }
}

static void free_frame(struct frame *frame)
{
    free_request(frame->request, frame->is_plain);
    list_remove(&frame->link);
    list_remove(&frame->waiting_link);
    free(frame->results);
    pool_give(&frame_pool, frame);
}

/* Returns NULL after the last one. */
static struct frame *next_frame(struct dispatch_publish *publish, const struct list *link)
{
    return link->next != &publish->frames ? LIST_ENTRY(link->next, struct frame, link) : NULL;
}

static void forget_channels(struct dispatch_publish *publish)
{
    struct known_channel *channel;
    struct known_channel *next;
    HASH_ITER (by_id, publish->known_channels, channel, next) {
        HASH_DELETE(by_id, publish->known_channels, channel);
        free(channel);
    }
}

static void unref(struct dispatch_publish *publish)
{
    pthread_mutex_lock(&publish->lock);
    bool is_last = --publish->references == 0;
    pthread_mutex_unlock(&publish->lock);
    if (!is_last) {
        return;
    }
    while (!list_is_empty(&publish->frames)) {
        free_frame(LIST_ENTRY(publish->frames.next, struct frame, link));
    }
    forget_channels(publish);
    free_answer(&publish->answer);
    pthread_mutex_destroy(&publish->lock);
    void (*closed)(void *context) = publish->events.closed;
    void *context = publish->events.context;
    clients_leave(publish->dispatch->clients, publish->client, CLIENT_CALL);
    access_drop_caller(&publish->caller);
    free(publish);
    closed(context);
}

/* ---- channels ---- */

static bool is_known(struct dispatch_publish *publish, const char *id)
{
    struct known_channel *channel;
    size_t size = strlen(id);
    HASH_FIND(by_id, publish->known_channels, id, size, channel);
    return channel != NULL;
}

/* A repeat, a deletion or a reply may succeed there, and so proves nothing about the next message.
 */
static bool is_channel_closed(struct chat *chat, struct bytes id)
{
    struct channel_info channel;
    bool is = false;
    return chat_has_conversations(chat) &&
           (chat_find_private(chat, id, NULL, &channel) == 0 ||
            chat_find_channel(chat, id, &channel) == 0) &&
           chat_find_closed(chat, &channel, true, &is) == 0 && is;
}

static void learn(struct dispatch_publish *publish, const char *id)
{
    size_t size = strlen(id);
    if (is_known(publish, id) || HASH_CNT(by_id, publish->known_channels) >= KNOWN_CHANNELS_MAX ||
        is_channel_closed(publish->dispatch->chat, bytes_of_text(id))) {
        return;
    }
    struct known_channel *channel = calloc(1, sizeof(*channel) + size);
    if (channel == NULL) {
        return;
    }
    channel->size = size;
    memcpy(channel->id, id, size);
    HASH_ADD_KEYPTR(by_id, publish->known_channels, channel->id, size, channel);
    if (channel->by_id.tbl == NULL) {
        free(channel);
    }
}

/* The first frame's channels were learned before the chain began to notice what closes them. */
static void forget_closed_channels(struct dispatch_publish *publish)
{
    struct known_channel *channel;
    struct known_channel *next;
    HASH_ITER (by_id, publish->known_channels, channel, next) {
        if (is_channel_closed(publish->dispatch->chat,
                              (struct bytes){channel->id, channel->size})) {
            HASH_DELETE(by_id, publish->known_channels, channel);
            free(channel);
        }
    }
}

/* True if the channel takes the stream's messages although no frame has proved it. A caller who
 * lacks the permission may have to wait for its roles (await_roles()). */
static bool is_open_to_stream(struct dispatch_publish *publish, const char *text)
{
    const struct dispatch_caller *caller = &publish->caller.caller;
    const struct bytes id = bytes_of_text(text);
    struct chat *chat = publish->dispatch->chat;
    struct channel_info channel;
    bool is_closed = false;
    bool is_open =
        publish->has_stored && !conversation_may_be_private(id) && !conversation_is_marked(id) &&
        (!access_may_lag(caller) || access_is_granted(publish->dispatch, caller, AUTH_SEND, id)) &&
        chat_find_channel(chat, id, &channel) == 0 &&
        (!chat_has_conversations(chat) ||
         chat_find_closed(chat, &channel, true, &is_closed) == 0) &&
        !is_closed;
    if (is_open) {
        learn(publish, text);
    }
    return is_open;
}

/* Apply also decides whom a message to a private channel may name, by the permission `access`. */
static bool may_lack_access(struct dispatch_publish *publish,
                            const Raftogram__V1__SendMessageRequest *message, bool *is_asked)
{
    const struct dispatch_caller *caller = &publish->caller.caller;
    if (caller->principal == NULL ||
        !conversation_may_be_private(bytes_of_text(message->channel_id))) {
        return false;
    }
    if (!*is_asked && publish->has_access != channel_access_allows_all_private(
                                                 publish->dispatch, caller, CHANNEL_WRITE)) {
        publish->has_access = !publish->has_access;
        forget_channels(publish);
    }
    *is_asked = true;
    return !publish->has_access && message->author_id[0] != '\0' &&
           strcmp(message->author_id, caller->principal->subject) != 0;
}

/* So many messages never make too many inbox items. */
#define NAMING_MESSAGES_MAX (ATTENTION_ITEMS_MAX / MESSAGE_MENTIONS_MAX)
static_assert(DISPATCH_PUBLISH_GROUP_MESSAGES_MAX <= NAMING_MESSAGES_MAX, "nor does a group");
/* A guest's search for contacts counts as items too (chat/guests/apply_contacts.h). */
#define GUEST_NAMING_MESSAGES_MAX 0

/* The second sign is the first byte of a fullwidth at sign. */
static bool may_name_anybody(const Raftogram__V1__SendMessageRequest *message)
{
    const ProtobufCBinaryData *text = &message->payload;
    return message->mentioned != NULL
               ? message->mentioned->n_user_ids + message->mentioned->n_group_ids > 0
               : text->len > 0 && (memchr(text->data, '@', text->len) != NULL ||
                                   memchr(text->data, 0xef, text->len) != NULL);
}

/* `*naming` counts the messages of one call that may mention somebody. */
static bool may_name_too_many(const struct dispatch_publish *publish, const struct frame *frame,
                              size_t *naming)
{
    for (size_t i = 0; publish->caller.caller.principal != NULL && i < frame->request->n_messages;
         i++) {
        *naming += may_name_anybody(frame->request->messages[i]);
    }
    const bool is_guest = principal_is_guest(publish->caller.caller.principal);
    return *naming > (is_guest ? GUEST_NAMING_MESSAGES_MAX : NAMING_MESSAGES_MAX) ||
           (*naming > GROUP_NAMING_MESSAGES_MAX && chat_may_have_groups(publish->dispatch->chat));
}

static bool may_apply_refuse(struct dispatch_publish *publish, const struct frame *frame,
                             size_t *naming)
{
    const Raftogram__V1__PublishRequest *batch = frame->request;
    bool is_asked = false;
    for (size_t i = 0; i < batch->n_messages; i++) {
        const Raftogram__V1__SendMessageRequest *message = batch->messages[i];
        bool is_checked =
            i > 0 && strcmp(message->channel_id, batch->messages[i - 1]->channel_id) == 0;
        if (may_lack_access(publish, message, &is_asked) || message->target_sequence != 0 ||
            message->kind != RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE || message->n_file_ids > 0 ||
            extras_are_given(message) || message->n_link_previews > 0 ||
            (message->n_metadata > 0 &&
             chat_command_format(publish->dispatch->chat) < COMMAND_END_USERS_FORMAT) ||
            !(is_checked || is_known(publish, message->channel_id) ||
              is_open_to_stream(publish, message->channel_id))) {
            return true;
        }
    }
    return may_name_too_many(publish, frame, naming);
}

/* Before the frame is submitted: if it fails, no other follows. */
static void learn_channels(struct dispatch_publish *publish, const struct frame *frame)
{
    const Raftogram__V1__PublishRequest *batch = frame->request;
    for (size_t i = 0; i < batch->n_messages; i++) {
        learn(publish, batch->messages[i]->channel_id);
    }
}

/* ---- groups ---- */

/* The audit log has a line for each frame that a manager sends to a private channel. */
static bool may_be_audited(const struct dispatch_publish *publish, const struct frame *frame)
{
    if (publish->dispatch->options.audit == NULL || publish->caller.caller.principal == NULL) {
        return false;
    }
    for (size_t i = 0; i < frame->request->n_messages; i++) {
        if (conversation_may_be_private(bytes_of_text(frame->request->messages[i]->channel_id))) {
            return true;
        }
    }
    return false;
}

/* The rate limit counts calls, and the refusal of an empty frame names no message. */
static bool may_be_grouped(const struct dispatch_publish *publish, const struct frame *frame)
{
    return !publish->is_ungrouped &&
           publish->dispatch->options.per_client.requests_per_second == 0 &&
           frame->request->n_messages > 0 && !may_be_audited(publish, frame);
}

/* Takes the waiting frames that can share the call of `first`. */
static void gather_group(struct dispatch_publish *publish, struct frame *first, size_t naming)
{
    size_t messages = first->request->n_messages;
    size_t bytes = first->bytes;
    if (!may_be_grouped(publish, first)) {
        return;
    }
    while (!list_is_empty(&publish->waiting)) {
        struct frame *frame = LIST_ENTRY(publish->waiting.next, struct frame, waiting_link);
        messages += frame->request->n_messages;
        bytes += frame->bytes;
        if (messages > DISPATCH_PUBLISH_GROUP_MESSAGES_MAX ||
            bytes > DISPATCH_PUBLISH_GROUP_BYTES_MAX || !may_be_grouped(publish, frame) ||
            may_apply_refuse(publish, frame, &naming)) {
            return;
        }
        list_remove(&frame->waiting_link);
        frame->state = FRAME_SUBMITTED;
        first->group_count++;
    }
}

/* Returns the messages of the group as one request, or NULL without memory. */
static Raftogram__V1__SendMessagesRequest *create_batch(struct dispatch_publish *publish,
                                                        const struct frame *first)
{
    size_t count = 0;
    const struct frame *frame = first;
    for (size_t i = 0; i < first->group_count; i++, frame = next_frame(publish, &frame->link)) {
        count += frame->request->n_messages;
    }
    Raftogram__V1__SendMessagesRequest *batch = malloc(sizeof(*batch));
    Raftogram__V1__SendMessageRequest **list =
        malloc((count + 1) * sizeof(Raftogram__V1__SendMessageRequest *));
    if (batch == NULL || list == NULL) {
        free(batch);
        free(list);
        return NULL;
    }
    raftogram__v1__send_messages_request__init(batch);
    batch->messages = list;
    for (frame = first; batch->n_messages < count; frame = next_frame(publish, &frame->link)) {
        for (size_t i = 0; i < frame->request->n_messages; i++) {
            list[batch->n_messages++] = frame->request->messages[i];
        }
    }
    return batch;
}

/* The first frame of a stored group has all results, and takes the place of the others. */
static void absorb_group(struct dispatch_publish *publish, struct frame *first)
{
    for (size_t i = 1; i < first->group_count; i++) {
        struct frame *frame = next_frame(publish, &first->link);
        first->number = frame->number;
        first->bytes += frame->bytes;
        first->held_bytes += frame->held_bytes;
        free_frame(frame);
        dispatch_count_call(publish->dispatch, DISPATCH_PUBLISH, DISPATCH_OK);
    }
}

/* A frame may have been prepared before this node knew of its channel's policy, and of the caller's
 * roles. Dispatch has caught up since, so it gets one more try. */
static bool is_retried(const struct dispatch_publish *publish, const struct frame *frame)
{
    const char *reason = frame->call.status.reason;
    return frame->state == FRAME_FAILED && frame->number > publish->retried_number &&
           reason != NULL && strcmp(reason, "CHANNEL_RESTRICTED") == 0;
}

/* Gives a refusal of one message to the frame that has it. The frames before that one wait again.
 * So do all, if a limit has refused the group at once: some of them may fit. */
static void split_group(struct dispatch_publish *publish, struct frame *first, bool is_at_once)
{
    struct dispatch_status status = first->call.status;
    const size_t count = first->group_count;
    if (count == 1 || is_retried(publish, first) ||
        !(status.has_item || (is_at_once && status.code == DISPATCH_RESOURCE_EXHAUSTED))) {
        return;
    }
    publish->is_ungrouped = true;
    first->group_count = 1;
    struct frame *frame = first;
    for (size_t i = 0; i < count; i++, frame = next_frame(publish, &frame->link)) {
        if (status.has_item && status.item < frame->request->n_messages) {
            frame->state = FRAME_FAILED;
            frame->call.status = status;
            frame->is_refused = publish->has_failed = true;
            return;
        }
        status.item -= status.has_item ? (uint32_t)frame->request->n_messages : 0;
        frame->state = FRAME_WAITING;
    }
}

/* The later frames have failed with it, or would fail again. */
static void wait_again(struct dispatch_publish *publish, struct frame *frame)
{
    for (; frame != NULL && frame->request != NULL && !frame->is_refused &&
           frame->state != FRAME_STORED;
         frame = next_frame(publish, &frame->link)) {
        frame->state = FRAME_WAITING;
        frame->group_count = 1;
    }
}

/* Goes on with a retried frame or those of a split group, if all before them are stored. Nothing is
 * on its way. The new chain knows of no earlier deletion, so the channels have to be learned again.
 */
static void resume_after_split(struct dispatch_publish *publish)
{
    struct frame *frame = next_frame(publish, &publish->frames);
    while (frame != NULL && frame->state == FRAME_STORED) {
        frame = next_frame(publish, &frame->link);
    }
    if (frame != NULL && is_retried(publish, frame)) {
        publish->retried_number = frame->number;
        wait_again(publish, frame);
    }
    if (frame == NULL || frame->state != FRAME_WAITING) {
        return;
    }
    while (!list_is_empty(&publish->waiting)) {
        list_remove(publish->waiting.next);
    }
    for (; frame != NULL && frame->state == FRAME_WAITING;
         frame = next_frame(publish, &frame->link)) {
        list_push_back(&publish->waiting, &frame->waiting_link);
    }
    forget_channels(publish);
    publish->chain = (struct node_chain){0};
    publish->has_stored = false;
    publish->is_broken = false;
}

/* ---- one frame's call ---- */

/* Messages are stored, and there is no memory to report their sequences. */
static void set_unreported(struct dispatch_status *status)
{
    dispatch_status_set(status, DISPATCH_ABORTED, "COMMIT_UNKNOWN",
                        "out of memory: send what was not acknowledged again");
}

static void keep_results(struct frame *frame, const Raftogram__V1__SendMessagesResponse *response)
{
    frame->results = calloc(response->n_results, sizeof(*frame->results));
    if (frame->results == NULL) {
        frame->state = FRAME_FAILED;
        set_unreported(&frame->call.status);
        return;
    }
    for (size_t i = 0; i < response->n_results; i++) {
        frame->results[i] = (struct frame_result){response->results[i]->sequence,
                                                  response->results[i]->deduplicated};
    }
    frame->message_count = response->n_results;
    frame->state = FRAME_STORED;
}

/* Inside dispatch_submit() or dispatch_complete(). After the owner has closed the publish, the
 * frame is only freed. */
static void frame_done(struct dispatch_call *call)
{
    struct frame *frame = CONTAINER_OF(call, struct frame, call);
    frame->batch->n_messages = 0; /* dispatch frees the rest of it next */
    if (call->status.code == DISPATCH_OK) {
        keep_results(frame,
                     (const Raftogram__V1__SendMessagesResponse *)(const void *)call->response);
    } else {
        frame->state = FRAME_FAILED;
    }
}

/* The node's thread, or a reader's. */
static void frame_ready(struct dispatch_call *call)
{
    struct frame *frame = CONTAINER_OF(call, struct frame, call);
    struct dispatch_publish *publish = frame->publish;
    pthread_mutex_lock(&publish->lock);
    bool is_closed = publish->is_closed;
    if (!is_closed) {
        publish->references++;
        list_push_back(&publish->ready, &frame->ready_link);
    }
    pthread_mutex_unlock(&publish->lock);
    if (!is_closed) {
        publish->events.changed(publish->events.context);
    } else if (frame->state != FRAME_CATCHING_UP) {
        dispatch_complete(call);
    }
    unref(publish);
}

/* A submitted frame has come back to the owner. */
static void note_done(struct dispatch_publish *publish, struct frame *frame, bool is_at_once)
{
    publish->submitted_count--;
    if (frame->state == FRAME_STORED) {
        if (!publish->has_stored) {
            forget_closed_channels(publish);
        }
        publish->has_stored = true;
        absorb_group(publish, frame);
    } else if (frame->state == FRAME_FAILED) {
        publish->is_broken = true;
        split_group(publish, frame, is_at_once);
    }
}

static void submit(struct dispatch_publish *publish, struct frame *frame, bool is_alone)
{
    frame->batch = create_batch(publish, frame);
    if (frame->batch == NULL) {
        dispatch_status_of_error(ERR_NOMEM, &frame->call.status);
        frame->state = FRAME_FAILED;
        publish->is_broken = true;
        return;
    }
    frame->call.request = &frame->batch->base;
    frame->call.method = dispatch_method(DISPATCH_PUBLISH);
    frame->call.caller = publish->caller.caller;
    frame->call.deadline_ns = UINT64_MAX;
    frame->call.may_forward = publish->may_forward;
    frame->call.done = frame_done;
    frame->call.ready = frame_ready;
    frame->state = FRAME_SUBMITTED;
    publish->as_of = publish->submitted_count++ == 0 ? 0 : publish->as_of;
    publish->is_alone = is_alone;
    ref(publish);
    dispatch_submit_in_chain(publish->dispatch, &frame->call, &publish->chain, &publish->as_of);
    if (frame->state != FRAME_SUBMITTED) { /* refused at once, without ready() */
        note_done(publish, frame, true);
        unref(publish); /* never the last: the owner has one */
    }
}

static void on_caught_up(struct catch_up *catch_up, const struct dispatch_status *status)
{
    (void)status; /* without a leader, what this node knows decides */
    frame_ready(&CONTAINER_OF(catch_up, struct frame, catch_up)->call);
}

static bool lacks_permission(const struct dispatch_publish *publish, const struct frame *frame)
{
    const Raftogram__V1__PublishRequest *batch = frame->request;
    for (size_t i = 0; i < batch->n_messages; i++) {
        if (!access_is_granted(publish->dispatch, &publish->caller.caller, AUTH_SEND,
                               bytes_of_text(batch->messages[i]->channel_id))) {
            return true;
        }
    }
    return false;
}

/* A frame cannot be tried again like a call, so a role that this node may not know yet is awaited
 * before it is submitted. Nothing else is on its way. False: the frame is to be submitted now. */
static bool await_roles(struct dispatch_publish *publish, struct frame *frame)
{
    if (frame->catch_up.done != NULL || !access_may_lag(&publish->caller.caller) ||
        !lacks_permission(publish, frame)) {
        return false;
    }
    frame->catch_up.done = on_caught_up;
    frame->state = FRAME_CATCHING_UP;
    ref(publish);
    if (!catch_up_await(publish->dispatch, &frame->catch_up)) {
        unref(publish); /* never the last: the owner has one */
        return false;
    }
    publish->submitted_count++;
    publish->is_alone = true;
    return true;
}

static void derive_layouts(struct reader_job *job, struct reader *reader)
{
    struct frame *frame = CONTAINER_OF(job, struct frame, derivation);
    (void)reader;
    frame->has_bad_layout =
        !layouts_derive(frame->publish->dispatch, &frame->request->base, &frame->call.status);
    frame_ready(&frame->call);
}

/* As await_roles(), for the parser's thread. */
static bool await_layouts(struct dispatch_publish *publish, struct frame *frame)
{
    if (frame->derivation.run != NULL || sends_layout_bytes(&frame->request->base) == 0) {
        return false;
    }
    frame->derivation = (struct reader_job){.run = derive_layouts,
                                            .owner = dispatch_owner_of(&publish->caller.caller)};
    frame->state = FRAME_CATCHING_UP;
    publish->submitted_count++;
    publish->is_alone = true;
    ref(publish);
    dispatch_post_parsing(publish->dispatch, &frame->derivation);
    return true;
}

/* ---- the owner ---- */

static bool leads(const struct dispatch *dispatch)
{
    struct node_status node;
    node_get_status(dispatch->node, &node);
    return node.raft.role == RAFT_LEADER;
}

void dispatch_publish_submit(struct dispatch_publish *publish)
{
    publish->waiting_messages = 0;
    for (;;) {
        if (publish->is_broken && publish->submitted_count == 0) {
            resume_after_split(publish);
        }
        if (list_is_empty(&publish->waiting) || publish->is_broken) {
            return;
        }
        struct frame *frame = LIST_ENTRY(publish->waiting.next, struct frame, waiting_link);
        if (frame->state == FRAME_CATCHING_UP) {
            return; /* the parser may be changing its messages */
        }
        bool is_forwarded = publish->may_forward && !leads(publish->dispatch);
        size_t naming = 0;
        bool is_doubtful = may_apply_refuse(publish, frame, &naming);
        bool is_alone = is_forwarded || is_doubtful;
        if (publish->submitted_count > 0 && (is_alone || publish->is_alone)) {
            return;
        }
        if (is_doubtful && (await_roles(publish, frame) || await_layouts(publish, frame))) {
            return;
        }
        list_remove(&frame->waiting_link);
        if (is_doubtful) {
            learn_channels(publish, frame);
        } else if (!is_alone) {
            gather_group(publish, frame, naming);
        }
        submit(publish, frame, is_alone);
    }
}

/* Completes the frames whose fate is known. */
static void complete_ready(struct dispatch_publish *publish)
{
    struct list ready;
    list_init(&ready);
    pthread_mutex_lock(&publish->lock);
    list_splice_back(&ready, &publish->ready);
    pthread_mutex_unlock(&publish->lock);
    struct list *link;
    while ((link = list_pop_front(&ready)) != NULL) {
        struct frame *frame = LIST_ENTRY(link, struct frame, ready_link);
        if (frame->has_bad_layout) {
            list_remove(&frame->waiting_link);
            frame->state = FRAME_FAILED;
        } else if (frame->state == FRAME_CATCHING_UP) {
            frame->state = FRAME_WAITING;
        } else {
            dispatch_complete(&frame->call);
        }
        note_done(publish, frame, false);
        unref(publish);
    }
}

/* Appends a frame. NULL: no memory, and the stream has failed for good. */
static struct frame *add_frame(struct dispatch_publish *publish)
{
    struct frame *frame = pool_take(&frame_pool);
    if (frame == NULL) {
        return NULL;
    }
    frame->publish = publish;
    frame->group_count = 1;
    list_init(&frame->ready_link);
    list_init(&frame->waiting_link);
    list_push_back(&publish->frames, &frame->link);
    publish->frame_count++;
    return frame;
}

int dispatch_publish_fail(struct dispatch_publish *publish, const struct dispatch_status *status)
{
    if (publish->has_failed) {
        return 0;
    }
    struct frame *frame = add_frame(publish);
    if (frame == NULL) {
        return ERR_NOMEM;
    }
    publish->has_failed = true;
    frame->state = FRAME_FAILED;
    frame->call.status = *status;
    return 0;
}

/* Refuses at once without a caller, and on a follower, unless the client asked for forwarding. */
static void refuse_at_once(struct dispatch_publish *publish)
{
    struct dispatch_status status = {0};
    if (!access_identify(publish->dispatch, &publish->caller.caller,
                         dispatch_method(DISPATCH_PUBLISH), &status) ||
        !clients_enter(publish->dispatch->clients, &publish->caller.caller, CLIENT_CALL,
                       &publish->client, &status)) {
        (void)dispatch_publish_fail(publish, &status); /* no memory: its first frame is refused */
        return;
    }
    struct node_status node;
    node_get_status(publish->dispatch->node, &node);
    if (publish->may_forward || node.raft.role == RAFT_LEADER ||
        node.raft.leader == RAFT_NO_MEMBER) {
        return;
    }
    const struct node_request refused = {.outcome = NODE_NOT_LEADER, .leader = node.raft.leader};
    dispatch_status_of_outcome(publish->dispatch, &refused, &status);
    (void)dispatch_publish_fail(publish, &status);
}

int dispatch_publish_open(struct dispatch *dispatch, const struct dispatch_caller *caller,
                          bool may_forward, const struct dispatch_publish_events *events,
                          struct dispatch_publish **out)
{
    struct dispatch_publish *publish = calloc(1, sizeof(*publish));
    if (publish == NULL) {
        return ERR_NOMEM;
    }
    publish->dispatch = dispatch;
    access_keep_caller(&publish->caller, caller);
    publish->events = *events;
    publish->may_forward = may_forward;
    publish->references = 1;
    list_init(&publish->ready);
    list_init(&publish->frames);
    list_init(&publish->waiting);
    pthread_mutex_init(&publish->lock, NULL);
    struct publishes *publishes = &messages_state_of(dispatch)->publishes;
    pthread_mutex_lock(&publishes->lock);
    list_push_back(&publishes->open, &publish->link);
    pthread_mutex_unlock(&publishes->lock);
    refuse_at_once(publish);
    *out = publish;
    return 0;
}

bool dispatch_publish_is_full(const struct dispatch_publish *publish)
{
    return publish->frame_count >= DISPATCH_PUBLISH_FRAMES_MAX ||
           publish->unacked_bytes >= DISPATCH_PUBLISH_BYTES_MAX;
}

size_t dispatch_publish_held_bytes(const struct dispatch_publish *publish)
{
    return publish->held_bytes;
}

bool dispatch_publish_is_idle(const struct dispatch_publish *publish)
{
    return list_is_empty(&publish->frames);
}

static int take_frame(struct dispatch_publish *publish, Raftogram__V1__PublishRequest *message,
                      bool is_plain, size_t bytes)
{
    uint64_t number = message->frame;
    if (publish->has_failed) {
        free_request(message, is_plain);
        return 0;
    }
    if (number != publish->last_number + 1) {
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, "FRAME_OUT_OF_ORDER",
                            "frame %llu came where frame %llu was expected",
                            (unsigned long long)number,
                            (unsigned long long)publish->last_number + 1);
        free_request(message, is_plain);
        return dispatch_publish_fail(publish, &status);
    }
    size_t count = message->n_messages;
    if (count > COMMAND_MESSAGES_MAX) { /* not kept until it is its turn */
        struct dispatch_status status;
        dispatch_status_set(&status, DISPATCH_INVALID_ARGUMENT, DISPATCH_BATCH_TOO_LARGE,
                            "the frame has %zu messages; at most %d are allowed", count,
                            COMMAND_MESSAGES_MAX);
        free_request(message, is_plain);
        return dispatch_publish_fail(publish, &status);
    }
    struct frame *frame = add_frame(publish);
    if (frame == NULL) {
        free_request(message, is_plain);
        return ERR_NOMEM;
    }
    frame->state = FRAME_WAITING;
    frame->request = message;
    frame->is_plain = is_plain;
    frame->number = publish->last_number = number;
    frame->bytes = bytes;
    frame->held_bytes = sizeof(*frame) + bytes + count * MESSAGE_OVERHEAD_BYTES;
    publish->unacked_bytes += bytes;
    publish->held_bytes += frame->held_bytes;
    list_push_back(&publish->waiting, &frame->waiting_link);
    publish->waiting_messages += count;
    if (publish->waiting_messages >= DISPATCH_PUBLISH_GROUP_MESSAGES_MAX) {
        dispatch_publish_submit(publish);
    }
    return 0;
}

int dispatch_publish_frame(struct dispatch_publish *publish, ProtobufCMessage *request,
                           size_t bytes)
{
    return take_frame(publish, (Raftogram__V1__PublishRequest *)(void *)request, false, bytes);
}

int dispatch_publish_encoded(struct dispatch_publish *publish, struct bytes body)
{
    Raftogram__V1__PublishRequest *request = plain_frame_create(body);
    return request != NULL ? take_frame(publish, request, true, body.size) : ERR_INVALID;
}

/* ---- responses ---- */

static void drop_first(struct dispatch_publish *publish)
{
    struct frame *frame = LIST_ENTRY(publish->frames.next, struct frame, link);
    publish->frame_count -= frame->group_count;
    publish->unacked_bytes -= frame->bytes;
    publish->held_bytes -= frame->held_bytes;
    free_frame(frame);
}

/* The frames at the front that are stored, as many as go into one response. */
static size_t count_stored(const struct dispatch_publish *publish, size_t *results)
{
    size_t frames = 0;
    *results = 0;
    LIST_FOR_EACH (link, &publish->frames) {
        const struct frame *frame = LIST_ENTRY(link, struct frame, link);
        if (frame->state != FRAME_STORED ||
            (frames > 0 && *results + frame->message_count > RESPONSE_RESULTS_MAX)) {
            break;
        }
        frames++;
        *results += frame->message_count;
    }
    return frames;
}

/* False: no memory; nothing was taken. */
static bool answer_stored(struct dispatch_publish *publish, size_t frames, size_t results)
{
    struct answer *answer = &publish->answer;
    free_answer(answer);
    answer->rows = calloc(results, sizeof(*answer->rows));
    answer->list = calloc(results, sizeof(struct Raftogram__V1__SendMessageResponse *));
    if (answer->rows == NULL || answer->list == NULL) {
        free_answer(answer);
        return false;
    }
    size_t at = 0;
    for (size_t i = 0; i < frames; i++) {
        const struct frame *frame = LIST_ENTRY(publish->frames.next, struct frame, link);
        for (size_t j = 0; j < frame->message_count; j++, at++) {
            raftogram__v1__send_message_response__init(&answer->rows[at]);
            answer->rows[at].sequence = frame->results[j].sequence;
            answer->rows[at].deduplicated = frame->results[j].deduplicated;
            answer->list[at] = &answer->rows[at];
        }
        publish->acked_number = frame->number;
        drop_first(publish);
    }
    raftogram__v1__publish_response__init(&answer->message);
    answer->message.acked_frame = publish->acked_number;
    answer->message.n_results = results;
    answer->message.results = answer->list;
    return true;
}

static void end_for_shutdown(struct dispatch_publish *publish)
{
    struct dispatch_status status;
    dispatch_status_set(&status, DISPATCH_UNAVAILABLE, "DRAINING",
                        "this node is shutting down: publish on another");
    (void)dispatch_publish_fail(publish, &status);
}

enum dispatch_publish_news dispatch_publish_take(struct dispatch_publish *publish,
                                                 const ProtobufCMessage **response,
                                                 struct dispatch_status *status)
{
    complete_ready(publish);
    dispatch_publish_submit(publish);
    if (atomic_load(&publish->dispatch->is_ending) && publish->submitted_count == 0) {
        end_for_shutdown(publish);
    }
    size_t results;
    size_t frames = count_stored(publish, &results);
    if (frames > 0) {
        if (!answer_stored(publish, frames, results)) {
            set_unreported(status);
            return DISPATCH_PUBLISH_ENDED;
        }
        *response = &publish->answer.message.base;
        return DISPATCH_PUBLISH_RESPONSE;
    }
    if (list_is_empty(&publish->frames)) {
        return DISPATCH_PUBLISH_NOTHING;
    }
    const struct frame *first = LIST_ENTRY(publish->frames.next, const struct frame, link);
    if (first->state != FRAME_FAILED || is_retried(publish, first)) {
        return DISPATCH_PUBLISH_NOTHING;
    }
    publish->has_failed = true;
    *status = first->call.status;
    return DISPATCH_PUBLISH_ENDED;
}

void dispatch_publish_close(struct dispatch_publish *publish)
{
    struct publishes *publishes = &messages_state_of(publish->dispatch)->publishes;
    pthread_mutex_lock(&publishes->lock);
    list_remove(&publish->link);
    pthread_mutex_unlock(&publishes->lock);
    pthread_mutex_lock(&publish->lock);
    publish->is_closed = true;
    pthread_mutex_unlock(&publish->lock);
    complete_ready(publish);
    unref(publish);
}

void publishes_end(struct publishes *publishes)
{
    pthread_mutex_lock(&publishes->lock);
    LIST_FOR_EACH (link, &publishes->open) {
        struct dispatch_publish *publish = LIST_ENTRY(link, struct dispatch_publish, link);
        publish->events.changed(publish->events.context);
    }
    pthread_mutex_unlock(&publishes->lock);
}
