/* Queries about keywords. */
#include "chat/keywords/keyword_queries.h"

#include "base/errors.h"
#include "chat/records/record_queries.h"

int chat_read_keywords(struct chat *chat, const struct reader_key *reader, struct buf *memory,
                       struct keywords *out)
{
    return CHAT_READ(chat, memory, out, keywords_record, reader);
}

int chat_read_keyword_changes(struct chat *chat, struct buf *memory, struct keyword_changes *out)
{
    return CHAT_READ(chat, memory, out, keyword_changes_record);
}

struct walk {
    chat_keywords_fn each;
    void *context;
};

static int take_record(void *context, struct bytes key, struct bytes value)
{
    const struct walk *walk = context;
    struct key_parts parts;
    struct keywords keywords;
    if (!record_key_parse(&keywords_record, key, &parts) ||
        RECORD_DECODE(keywords_record, value, &keywords) != 0) {
        return ERR_CORRUPT;
    }
    return walk->each(walk->context, parts.person.data, keywords.words);
}

int chat_walk_keywords(struct chat *chat, chat_keywords_fn each, void *context)
{
    return chat_walk_records(chat, NULL, RECORD_PREFIX(keywords_record), SIZE_MAX, take_record,
                             &(struct walk){each, context});
}
