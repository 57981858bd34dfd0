/* Matches channels against the words of a query. */
#include "services/channels/channel_query.h"

#include "base/errors.h"
#include "chat/channels/conversation_queries.h"
#include "search/words.h"

#include <string.h>

int channel_query_init(struct channel_query *query, struct bytes text)
{
    *query = (struct channel_query){.is_blank = true};
    for (size_t i = 0; i < text.size; i++) {
        query->is_blank &= ((const uint8_t *)text.data)[i] <= ' ';
    }
    if (!query->is_blank) {
        (void)words_fold(text, &query->words);
    }
    return buf_failed(&query->words) ? ERR_NOMEM : 0;
}

void channel_query_finish(struct channel_query *query)
{
    buf_finish(&query->words);
    buf_finish(&query->record);
    buf_finish(&query->folded);
}

static bool has_all_words(const struct channel_query *query)
{
    struct bytes words = buf_bytes(&query->words);
    bool has_word = false;
    for (struct bytes word; words_next(&words, &word); has_word = true) {
        size_t space = words_is_run(word) ? 0 : 1; /* the one before every folded word */
        if (memmem(query->folded.data, query->folded.size, (const uint8_t *)word.data - space,
                   word.size + space) == NULL) {
            return false;
        }
    }
    return has_word;
}

int channel_query_match(struct channel_query *query, struct chat *chat,
                        const struct channel_info *channel, bool *is_match, size_t *cost_bytes)
{
    struct conversation conversation;
    *is_match = false;
    buf_reset(&query->record);
    int rc = chat_find_conversation(chat, channel, &query->record);
    rc =
        rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&query->record), &conversation) : rc;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    buf_reset(&query->folded);
    /* Nobody has chosen the id of a private channel, and a "p" must not find them all. */
    if (!channel_is_private(channel) ||
        bytes_has_prefix(buf_bytes(&query->words), bytes_of_text(" " PRIVATE_ID_PREFIX))) {
        (void)words_fold(bytes_of_text(channel_plain_id(channel)), &query->folded);
    }
    (void)words_fold(bytes_of_text(channel->name), &query->folded);
    (void)words_fold(conversation.former_id, &query->folded);
    (void)words_fold(conversation.topic, &query->folded);
    if (buf_failed(&query->folded)) {
        return ERR_NOMEM;
    }
    *cost_bytes += query->folded.size + strlen(channel->name) + conversation.topic.size;
    *is_match = has_all_words(query);
    return 0;
}
