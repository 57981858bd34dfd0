/* Only a command of ASSISTANT_FORMAT writes these records, so older logs need no look-up. */
#include "chat/assistants/apply_threads.h"

void assistants_put(const struct attended *at, struct record_key key,
                    const struct assistant_thread *thread)
{
    const bool is_empty = thread->status.size + thread->title.size + thread->prompts.size == 0;
    records_put_value(at->records, &assistant_thread_record, is_empty ? NULL : thread, key);
    hub_defer_wake(at->records->chat->hub, assistants_topic(at->life));
}

static bool find(const struct attended *at, uint64_t root, struct assistant_thread *out)
{
    return at->records->chat->applier.working.command_format >= ASSISTANT_FORMAT &&
           RECORDS_FIND(at->records, out, assistant_thread_record, at->life, root);
}

void assistants_note_reply(const struct attended *at, uint64_t root, struct bytes author_id)
{
    struct assistant_thread thread;
    if (!find(at, root, &thread)) {
        return;
    }
    struct bytes *part = bytes_equal(author_id, thread.bot_id) ? &thread.status : &thread.prompts;
    if (part->size > 0) {
        *part = (struct bytes){0};
        assistants_put(at, RECORD_KEY(assistant_thread_record, at->life, root), &thread);
    }
}

void assistants_note_deletion(const struct attended *at, uint64_t sequence)
{
    struct assistant_thread thread;
    if (find(at, sequence, &thread)) {
        assistants_put(at, RECORD_KEY(assistant_thread_record, at->life, sequence),
                       &(struct assistant_thread){0});
    }
}
