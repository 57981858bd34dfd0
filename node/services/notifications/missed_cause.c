/* A message has only its hook's name, which is looked up among the hooks of the channel. */
#include "services/notifications/missed_cause.h"

#include "chat/hooks/hook_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <string.h>

#define HOOKS_READ_MAX 1000 /* for one mail */

static void add_author(struct missed_cause *cause, struct bytes id)
{
    const struct reader_key author = reader_key_of(id);
    for (size_t i = 0; i < cause->author_count; i++) {
        if (memcmp(&author, &cause->authors[i], sizeof(author)) == 0) {
            return;
        }
    }
    if (cause->author_count < MISSED_CAUSE_AUTHORS_MAX) {
        cause->authors[cause->author_count++] = author;
    }
}

static void add_creator(struct missed_cause *cause, struct chat *chat, uint64_t life,
                        struct bytes name)
{
    SCOPED(buf) ids = {}, memory = {};
    int rc = chat_read_record(chat, RECORD_KEY(hook_list_record, life), &ids);
    for (size_t i = 0;
         rc == 0 && i < ids.size / HOOK_ID_BYTES && cause->hooks_read < HOOKS_READ_MAX; i++) {
        struct hook hook;
        cause->hooks_read++;
        buf_reset(&memory);
        rc = chat_find_hook(chat, ids.data + i * HOOK_ID_BYTES, &memory, &hook);
        if (rc == 0 && hook.kind == HOOK_INCOMING && bytes_equal(hook.name, name)) {
            add_author(cause, hook.creator);
            break;
        }
    }
}

void missed_cause_add(struct missed_cause *cause, struct chat *chat,
                      const struct channel_info *channel, const struct message *message)
{
    const struct bytes id = message_author_id(message);
    const size_t prefix = sizeof(HOOK_AUTHOR_PREFIX) - 1;
    if (!message->is_from_hook) {
        add_author(cause, id);
    } else if (id.size > prefix && cause->hooks_read < HOOKS_READ_MAX) {
        add_creator(cause, chat, channel_info_life(channel),
                    (struct bytes){(const uint8_t *)id.data + prefix, id.size - prefix});
    }
}
