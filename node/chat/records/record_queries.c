/* Records, on top of the queries of values. */
#include "chat/records/record_queries.h"

#include "chat/records/record_reader.h"

#include "base/errors.h"

int chat_get_record(struct chat *chat, struct record_key key, struct buf *out)
{
    SCOPED(buf) unused = {};
    return chat_get_value(chat, record_key_bytes(&key), out != NULL ? out : &unused);
}

int chat_read_record(struct chat *chat, struct record_key key, struct buf *out)
{
    buf_reset(out);
    int rc = chat_get_value(chat, record_key_bytes(&key), out);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int chat_find_value(struct chat *chat, struct buf *memory, const struct record_type *type,
                    void *out, struct record_key key)
{
    SCOPED(buf) own = {};
    memory = memory != NULL ? memory : &own;
    buf_reset(memory);
    int rc = chat_get_value(chat, record_key_bytes(&key), memory);
    return rc == 0 ? record_value_decode(type, buf_bytes(memory), out) : rc;
}

int chat_read_value(struct chat *chat, struct buf *memory, const struct record_type *type,
                    void *out, struct record_key key)
{
    int rc = chat_find_value(chat, memory, type, out, key);
    return rc == ERR_NOT_FOUND ? record_value_decode(type, (struct bytes){0}, out) : rc;
}

int chat_walk_records(struct chat *chat, const struct record_key *after, struct record_key prefix,
                      size_t limit, chat_value_fn each, void *context)
{
    const struct record_key from = after != NULL ? *after : (struct record_key){0};
    return chat_walk_values(chat, record_key_bytes(&from), record_key_bytes(&prefix), limit, each,
                            context);
}

struct next_record {
    struct record_key key;
    struct buf *value;
};

static int take_record(void *context, struct bytes key, struct bytes value)
{
    struct next_record *next = context;
    int rc = record_key_copy(key, &next->key);
    if (rc != 0 || next->value == NULL) {
        return rc;
    }
    buf_reset(next->value);
    buf_append(next->value, value.data, value.size);
    return buf_failed(next->value) ? ERR_NOMEM : 0;
}

int chat_next_record(struct chat *chat, const struct record_key *prefix, struct record_key *key,
                     struct buf *value)
{
    struct next_record next = {.value = value};
    int rc = chat_walk_values(chat, record_key_bytes(key), record_key_bytes(prefix), 1, take_record,
                              &next);
    if (rc != 0 || next.key.size == 0) {
        return rc != 0 ? rc : ERR_NOT_FOUND;
    }
    *key = next.key;
    return 0;
}

struct record_reader record_reader_of_published(struct chat *chat)
{
    return (struct record_reader){chat, chat_read_record, chat_next_record};
}
