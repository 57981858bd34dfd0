/* Pages: stored messages as protobuf-c messages, and their encodings, which all readers share. */
#include "base/check.h"
#include "base/unconst.h"
#include "chat/apps/extras.h"
#include "dispatch/dispatch_internal.h"
#include "dispatch/subscriptions/extras_rows.h"
#include "dispatch/subscriptions/file_rows.h"
#include "json/json.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* A frontend adds text around a JSON page (the channel id, escaped). Both together have at most 1
 * MiB. */
#define JSON_PAGE_BYTES_MAX (PAGE_BYTES_MAX - 2048)

/* The memory of the files of all messages. */
struct file_space {
    struct file_row *rows;
    Raftogram__V1__File **links;
};

static size_t count_files(const struct message *message)
{
    struct message_file file;
    size_t count = 0;
    for (struct bytes list = message_files(message);
         list.size > 0 && message_files_next(&list, &file);) {
        count++;
    }
    return count;
}

static void add_files(Raftogram__V1__StoredMessage *row, const struct message *message,
                      struct file_space *space)
{
    struct message_file file;
    row->files = space->links;
    for (struct bytes list = message_files(message); message_files_next(&list, &file);) {
        *space->links++ = file_row_fill(space->rows++, &file);
        row->n_files++;
    }
}

static size_t count_mentions(const struct message *message)
{
    size_t count = 0;
    struct message_mentions ids = message_mentions(message);
    for (struct bytes id; message->mentions_size > 0 && (account_list_next(&ids.user_ids, &id) ||
                                                         account_list_next(&ids.group_ids, &id));) {
        count++;
    }
    return count;
}

/* `*space` has room for a Mentioned and its links, and moves behind them. */
static void add_attention(Raftogram__V1__StoredMessage *row, const struct message *message,
                          void **space)
{
    if (message->thread_sequence != 0) {
        row->thread_case = RAFTOGRAM__V1__STORED_MESSAGE__THREAD_THREAD_SEQUENCE;
        row->thread_sequence = message->thread_sequence;
    }
    if (message->is_thread_only) {
        row->place_case = RAFTOGRAM__V1__STORED_MESSAGE__PLACE_IS_THREAD_ONLY;
        row->is_thread_only = true;
    }
    if (!message->has_mentioned) {
        return;
    }
    Raftogram__V1__Mentioned *mentioned = *space;
    raftogram__v1__mentioned__init(mentioned);
    mentioned->is_everyone = message->mentions_everyone;
    mentioned->is_here = message->mentions_here;
    mentioned->user_ids = (char **)(void *)(mentioned + 1);
    struct message_mentions ids = message_mentions(message);
    for (struct bytes id; ids.user_ids.size > 0 && account_list_next(&ids.user_ids, &id);) {
        mentioned->user_ids[mentioned->n_user_ids++] = unconst(id.data);
    }
    mentioned->group_ids = mentioned->user_ids + mentioned->n_user_ids;
    for (struct bytes id; ids.group_ids.size > 0 && account_list_next(&ids.group_ids, &id);) {
        mentioned->group_ids[mentioned->n_group_ids++] = unconst(id.data);
    }
    row->decision_case = RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED;
    row->mentioned = mentioned;
    *space = (void *)(mentioned->group_ids + mentioned->n_group_ids);
}

/* Returns the memory that add_extras() takes. */
static size_t measure_extras(const struct message *message)
{
    struct message_extras extras;
    (void)message_extras_decode(message_extras(message), &extras);
    return extras_rows_size(&extras);
}

static void add_extras(Raftogram__V1__StoredMessage *row, const struct message *message,
                       void **space)
{
    struct message_extras extras;
    (void)message_extras_decode(message_extras(message), &extras);
    extras_rows_fill(&extras, *space, row);
    *space = (char *)*space + extras_rows_size(&extras);
}

struct stored_messages *stored_messages_create(const struct message_page *page)
{
    size_t text = 0;
    size_t file_count = 0;
    size_t mentions = 0; /* and extras */
    for (size_t i = 0; i < page->count; i++) {
        text += page->messages[i]->author_size + page->messages[i]->client_id_size +
                page->messages[i]->sender_size + 3;
        file_count += count_files(page->messages[i]);
        if (page->messages[i]->has_mentioned) {
            mentions += sizeof(Raftogram__V1__Mentioned) +
                        count_mentions(page->messages[i]) * sizeof(char *);
        }
        if (page->messages[i]->extras_size > 0) {
            mentions += measure_extras(page->messages[i]);
        }
    }
    size_t head = sizeof(struct stored_messages);
    size_t rows = page->count * sizeof(Raftogram__V1__StoredMessage);
    size_t links = page->count * sizeof(Raftogram__V1__StoredMessage *);
    size_t files = file_count * (sizeof(struct file_row) + sizeof(Raftogram__V1__File *));
    char *block = malloc(head + rows + links + files + mentions + text);
    if (block == NULL) {
        return NULL;
    }
    struct stored_messages *messages = (struct stored_messages *)(void *)block;
    Raftogram__V1__StoredMessage *row = (Raftogram__V1__StoredMessage *)(void *)(block + head);
    messages->count = page->count;
    messages->list = (Raftogram__V1__StoredMessage **)(void *)(block + head + rows);
    struct file_space space = {.rows = (struct file_row *)(void *)(block + head + rows + links)};
    space.links = (Raftogram__V1__File **)(void *)(space.rows + file_count);
    void *mention_space = block + head + rows + links + files;
    char *at = block + head + rows + links + files + mentions;
    for (size_t i = 0; i < page->count; i++, row++) {
        const struct message *message = page->messages[i];
        struct bytes author = message_author_id(message);
        struct bytes client_id = message_client_id(message);
        struct bytes payload = message_payload(message);
        raftogram__v1__stored_message__init(row);
        row->sequence = message->sequence;
        row->timestamp_unix_ms = message->timestamp_ms;
        row->kind = (Raftogram__V1__MessageKind)message->kind;
        row->target_sequence = message->target_sequence;
        row->is_deleted = message->is_deleted;
        if (message->is_rewritten) {
            row->revision_case = RAFTOGRAM__V1__STORED_MESSAGE__REVISION_IS_REWRITTEN;
            row->is_rewritten = true;
        }
        if (message_is_imported(message)) {
            row->origin_case = RAFTOGRAM__V1__STORED_MESSAGE__ORIGIN_IS_IMPORTED;
            row->is_imported = true;
        }
        if (message->is_from_hook) {
            row->source_case = RAFTOGRAM__V1__STORED_MESSAGE__SOURCE_IS_FROM_HOOK;
            row->is_from_hook = true;
        }
        row->payload.data = unconst(payload.data);
        row->payload.len = payload.size;
        row->author_id = at;
        at = mempcpy(at, author.data, author.size);
        *at++ = '\0';
        row->client_message_id = at;
        at = mempcpy(at, client_id.data, client_id.size);
        *at++ = '\0';
        if (message->sender_size > 0) {
            row->sender_case = RAFTOGRAM__V1__STORED_MESSAGE__SENDER_SENDER_ID;
            row->sender_id = at;
            at = mempcpy(at, message_sender_id(message).data, message->sender_size);
            *at++ = '\0';
        }
        if (message->files_size > 0) {
            add_files(row, message, &space);
        }
        add_attention(row, message, &mention_space);
        if (message->extras_size > 0) {
            add_extras(row, message, &mention_space);
        }
        messages->list[i] = row;
    }
    return messages;
}

void stored_messages_destroy(struct stored_messages *messages)
{
    free(messages);
}

/* Appends the array, at most `bytes_max` bytes but at least one message. Returns the number of
 * messages. */
static size_t append_messages(struct Raftogram__V1__StoredMessage *const *messages, size_t count,
                              enum dispatch_page_format format, size_t bytes_max, struct buf *out)
{
    size_t i = 0;
    size_t begin = out->size;
    buf_append_byte(out, '[');
    for (; i < count; i++) {
        size_t before = out->size;
        if (i > 0) {
            buf_append_byte(out, ',');
        }
        if (dispatch_is_sparse(format)) {
            json_encode_sparse(&messages[i]->base, format == DISPATCH_PAGE_SPARSE_TEXT, out);
        } else if (format == DISPATCH_PAGE_JSON_TEXT) {
            json_encode_text_form(&messages[i]->base, out);
        } else {
            json_encode(&messages[i]->base, JSON_NAMES_CAMEL, out);
        }
        if (i > 0 && out->size - begin > bytes_max) {
            buf_cut(out, before);
            break;
        }
    }
    buf_append_byte(out, ']');
    return i;
}

void dispatch_messages_json(struct Raftogram__V1__StoredMessage *const *messages, size_t count,
                            bool as_text, struct buf *out)
{
    (void)append_messages(messages, count, as_text ? DISPATCH_PAGE_JSON_TEXT : DISPATCH_PAGE_JSON,
                          SIZE_MAX, out);
}

static size_t encode_page(const struct stored_messages *messages, enum dispatch_page_format format,
                          struct buf *out)
{
    if (format == DISPATCH_PAGE_PROTOBUF) {
        Raftogram__V1__SubscribeChunk chunk = RAFTOGRAM__V1__SUBSCRIBE_CHUNK__INIT;
        chunk.n_messages = messages->count;
        chunk.messages = messages->list;
        json_pack_protobuf(&chunk.base, out);
        return messages->count;
    }
    const bool is_sparse = dispatch_is_sparse(format);
    buf_append_text(out, is_sparse ? "[" : "{\"messages\":");
    size_t count =
        append_messages(messages->list, messages->count, format, JSON_PAGE_BYTES_MAX, out);
    buf_append_byte(out, is_sparse ? ']' : '}');
    return count;
}

static void destroy_encoding(struct page_encoding *encoding)
{
    free(encoding->data);
    free(encoding);
}

struct rows_encoding {
    struct page_encoding encoding;
    struct dispatch_rows rows;
};

static void destroy_rows(struct page_encoding *encoding)
{
    struct rows_encoding *own = CONTAINER_OF(encoding, struct rows_encoding, encoding);
    if (own->rows.memo != NULL) {
        own->rows.free_memo(own->rows.memo);
    }
    stored_messages_destroy(encoding->data);
    free(own);
}

static struct page_encoding *encode_rows(struct message_page *page)
{
    struct stored_messages *messages = stored_messages_create(page);
    struct rows_encoding *own = messages != NULL ? malloc(sizeof(*own)) : NULL;
    if (own == NULL) {
        stored_messages_destroy(messages);
        return NULL;
    }
    *own = (struct rows_encoding){
        .encoding = {.destroy = destroy_rows, .data = messages, .count = messages->count},
        .rows = {.count = messages->count, .list = messages->list}};
    for (size_t i = 0; i < page->count; i++) {
        own->encoding.size += message_page_bytes(page->messages[i]);
    }
    return page_encoding(page, DISPATCH_PAGE_ROWS, &own->encoding);
}

struct page_encoding *dispatch_encode_page(struct message_page *page,
                                           enum dispatch_page_format format)
{
    static_assert(DISPATCH_PAGE_ROWS < PAGE_ENCODINGS_MAX, "a slot for each format");
    struct page_encoding *encoding = page_encoding(page, format, NULL);
    if (encoding != NULL) {
        return encoding;
    }
    if (format == DISPATCH_PAGE_ROWS) {
        return encode_rows(page);
    }
    struct buf text = {0};
    struct stored_messages *messages = stored_messages_create(page);
    encoding = calloc(1, sizeof(*encoding));
    if (messages != NULL && encoding != NULL) {
        encoding->count = encode_page(messages, format, &text);
    }
    stored_messages_destroy(messages);
    if (messages == NULL || encoding == NULL || buf_failed(&text)) {
        free(encoding);
        buf_finish(&text);
        return NULL;
    }
    encoding->destroy = destroy_encoding;
    encoding->data = text.data;
    encoding->size = text.size;
    return page_encoding(page, format, encoding);
}

struct message_page *dispatch_page_of_text(struct buf *text, enum dispatch_page_format format)
{
    struct message_page *page = page_create(0);
    struct page_encoding *encoding = calloc(1, sizeof(*encoding));
    if (page == NULL || encoding == NULL || buf_failed(text)) {
        page_unref(page);
        free(encoding);
        buf_finish(text);
        return NULL;
    }
    *encoding = (struct page_encoding){destroy_encoding, text->size, text->data, 0};
    (void)page_encoding(page, format, encoding);
    return page;
}

struct bytes dispatch_page_encoded(struct message_page *page, enum dispatch_page_format format)
{
    const struct page_encoding *encoding = page_encoding(page, format, NULL);
    CHECK(encoding != NULL);
    return (struct bytes){encoding->data, encoding->size};
}

size_t dispatch_page_count(struct message_page *page, enum dispatch_page_format format)
{
    const struct page_encoding *encoding = page_encoding(page, format, NULL);
    CHECK(encoding != NULL);
    return encoding->count;
}

struct dispatch_rows *dispatch_page_rows(struct message_page *page)
{
    struct page_encoding *encoding = page_encoding(page, DISPATCH_PAGE_ROWS, NULL);
    CHECK(encoding != NULL);
    return &CONTAINER_OF(encoding, struct rows_encoding, encoding)->rows;
}

struct message_page *dispatch_page_ref(struct message_page *page)
{
    return page_ref(page);
}

void dispatch_page_unref(struct message_page *page)
{
    page_unref(page);
}
