/* ReadThread, GetThreads and FollowThread. */
#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "services/attention/attend.h"

static bool read_thread_prepare(struct work *work)
{
    const Raftogram__V1__ReadThreadRequest *request = (const void *)work->call->request;
    return request->root_sequence == 0
               ? work_refuse_field(work, "INVALID_FIELD", "root_sequence is required")
               : attend_prepare_read(work, request->channel_id, "");
}

static void read_thread_read(struct work *work)
{
    const Raftogram__V1__ReadThreadRequest *request = (const void *)work->call->request;
    struct channel_info channel;
    struct message_page *page = NULL;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    int rc = chat_read_thread(work->dispatch->chat, &channel, request->root_sequence,
                              request->after_sequence, work_clamp_limit(request->limit), &page);
    struct stored_messages *messages = rc == 0 ? stored_messages_create(page) : NULL;
    if (messages == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_NOMEM);
    } else {
        Raftogram__V1__ReadThreadResponse response = RAFTOGRAM__V1__READ_THREAD_RESPONSE__INIT;
        response.n_messages = messages->count;
        response.messages = messages->list;
        response.has_more = page->has_more;
        dispatch_finish_work(work, &response.base);
    }
    stored_messages_destroy(messages);
    page_unref(page);
}

/* ---- GetThreads ---- */

static bool get_threads_prepare(struct work *work)
{
    const Raftogram__V1__GetThreadsRequest *request = (const void *)work->call->request;
    return request->n_root_sequences == 0 || request->n_root_sequences > PAGE_LIMIT_MAX
               ? work_refuse_field(work, "INVALID_FIELD", "root_sequences: 1 to 1000")
               : attend_prepare_read(work, request->channel_id, request->reader_id);
}

static void get_threads_read(struct work *work)
{
    const Raftogram__V1__GetThreadsRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    Raftogram__V1__GetThreadsResponse response = RAFTOGRAM__V1__GET_THREADS_RESPONSE__INIT;
    struct chat_reader reader;
    size_t scanned = 0;
    int rc = chat_find_reader(chat, bytes_of_text(request->reader_id), false, &reader);
    for (size_t i = 0; rc == 0 && i < request->n_root_sequences; i++) {
        struct thread_summary summary;
        rc = chat_summarize_thread(chat, &channel, request->root_sequences[i],
                                   reader.id.size > 0 ? &reader : NULL, &scanned, &summary);
        if (rc == 0 && summary.exists) {
            thread_fill(&work->arena, &summary, request->root_sequences[i],
                        PROTO_ADD(&work->arena, &response, threads));
        }
    }
    work_respond(work, rc, &response.base);
}

static bool follow_prepare(struct work *work)
{
    const Raftogram__V1__FollowThreadRequest *request = (const void *)work->call->request;
    if (request->root_sequence == 0) {
        return work_refuse_field(work, "INVALID_FIELD", "root_sequence is required");
    }
    work->request.may_repeat = true;
    return attend_prepare(work, request->channel_id, request->reader_id,
                          (struct command){.operation = ATTENTION_FOLLOW,
                                           .target_sequence = request->root_sequence,
                                           .setting = request->is_followed != 0});
}

const struct method_row thread_methods[] = {
    METHOD(READ_THREAD, "ReadThread", AUTH_READ, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           read_thread_prepare, work_finish_with_outcome, read_thread_read, .action = CHANNEL_READ),
    METHOD(GET_THREADS, "GetThreads", AUTH_READ, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           get_threads_prepare, work_finish_with_outcome, get_threads_read, .action = CHANNEL_READ),
    METHOD(FOLLOW_THREAD, "FollowThread", AUTH_READ, METHOD_WRITES | METHOD_FOR_END_USERS,
           follow_prepare, work_respond_empty, .action = CHANNEL_READ),
    {0},
};
