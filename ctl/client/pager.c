/* Follows the pages of any list, with the help of the messages' descriptors. */
#include "client/pager.h"

#include "base/check.h"
#include "base/unconst.h"
#include "cli/complain.h"
#include "json/json.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

constexpr uint64_t PAGE_ITEMS_MAX = 1000; /* the services' limit */

/* ---- fields ---- */

static void *member_at(const ProtobufCMessage *message, size_t offset)
{
    return (char *)unconst(message) + offset;
}

/* Returns the address of the first field whose name begins with `prefix`; NULL: there is none. */
static void *find_field(const ProtobufCMessage *message, const char *prefix, ProtobufCType type)
{
    for (size_t i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (strncmp(field->name, prefix, strlen(prefix)) == 0) {
            CHECK(field->type == type);
            return member_at(message, field->offset);
        }
    }
    return NULL;
}

static const char **find_text(const ProtobufCMessage *message, const char *prefix)
{
    return (const char **)find_field(message, prefix, PROTOBUF_C_TYPE_STRING);
}

struct items {
    const ProtobufCFieldDescriptor *field; /* of strings or of messages */
    void **values;
    size_t count;
};

static struct items items_of(const ProtobufCMessage *page)
{
    const ProtobufCFieldDescriptor *field = page->descriptor->fields;
    while (field->label != PROTOBUF_C_LABEL_REPEATED) {
        field++;
        CHECK(field < page->descriptor->fields + page->descriptor->n_fields);
    }
    return (struct items){.field = field,
                          .values = *(void ***)member_at(page, field->offset),
                          .count = *(size_t *)member_at(page, field->quantifier_offset)};
}

/* An item may be its own id, or begin with a message that has the id. */
static const char *id_of(const ProtobufCFieldDescriptor *field, const void *value)
{
    while (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        const ProtobufCMessage *message = value;
        if (message == NULL) {
            return "";
        }
        field = message->descriptor->fields;
        value = *(void **)member_at(message, field->offset);
    }
    CHECK(field->type == PROTOBUF_C_TYPE_STRING);
    return value;
}

/* ---- reading ---- */

void pager_finish(struct pager *pager)
{
    protobuf_c_message_free_unpacked(pager_take_page(pager), NULL);
    table_finish(&pager->table);
    buf_finish(&pager->json);
}

uint64_t pager_limit(const struct arguments *arguments, uint64_t default_limit)
{
    if (arguments->is_all) {
        return 0;
    }
    return arguments->limit != 0 ? arguments->limit : default_limit;
}

static void prepare_request(const struct pager *pager, uint64_t items_left)
{
    const ProtobufCMessage *request = pager->call.request;
    uint32_t *limit = find_field(request, "limit", PROTOBUF_C_TYPE_UINT32);
    if (limit != NULL && !pager->has_default_page_size) {
        *limit = (uint32_t)MIN(items_left, PAGE_ITEMS_MAX);
    }
    if (pager->has_more) {
        const char **token = find_text(request, "page_token");
        const char **cursor = token != NULL ? token : find_text(request, "after_");
        CHECK(cursor != NULL);
        *cursor = pager->cursor;
    }
}

static void note_page(struct pager *pager)
{
    const struct items items = items_of(pager->page);
    const char **token = find_text(pager->page, "next_page_token");
    const protobuf_c_boolean *has_more = find_field(pager->page, "has_more", PROTOBUF_C_TYPE_BOOL);
    if (token != NULL) {
        /* A page may be short or empty, so only the token tells the end. */
        pager->cursor = *token;
        pager->has_more = pager->cursor[0] != '\0';
    } else {
        CHECK(has_more != NULL);
        pager->has_more = *has_more && items.count > 0;
        pager->cursor = pager->has_more ? id_of(items.field, items.values[items.count - 1]) : "";
    }
    pager->count += items.count;
    pager->next_item = 0;
}

bool pager_next(struct pager *pager)
{
    const uint64_t limit = pager->limit != 0 ? pager->limit : UINT64_MAX;
    if ((pager->has_started && !pager->has_more) || pager->count >= limit) {
        return false;
    }
    prepare_request(pager, limit - pager->count);
    void *page = NULL;
    pager->code = cluster_call(pager->cluster, &pager->call, (void *)&page);
    pager->has_started = true;
    pager->has_more = false;
    if (page == NULL) {
        return false;
    }
    protobuf_c_message_free_unpacked(pager->page, NULL);
    pager->page = page;
    note_page(pager);
    return true;
}

void *pager_next_item(struct pager *pager)
{
    while (pager->page == NULL || pager->next_item == items_of(pager->page).count) {
        if (!pager_next(pager)) {
            return NULL;
        }
    }
    return items_of(pager->page).values[pager->next_item++];
}

void *pager_find(struct pager *pager, const char *id)
{
    void *item = pager_next_item(pager);
    while (item != NULL && strcmp(id_of(items_of(pager->page).field, item), id) != 0) {
        item = pager_next_item(pager);
    }
    return item;
}

void *pager_take_page(struct pager *pager)
{
    void *page = pager->page;
    pager->page = NULL;
    return page;
}

/* ---- printing ---- */

static void flush_json(struct pager *pager)
{
    const char *text = buf_text(&pager->json);
    require_memory(!buf_failed(&pager->json));
    output_json_text(text);
    buf_reset(&pager->json);
}

static void append_json(struct pager *pager, struct items items)
{
    const uint64_t earlier_count = pager->count - items.count;
    if (!pager->has_opened_json) {
        buf_printf(&pager->json, "{\"%s\":[", items.field->name);
        pager->has_opened_json = true;
    }
    for (size_t i = 0; i < items.count; i++) {
        buf_append_text(&pager->json, earlier_count + i > 0 ? "," : "");
        if (items.field->type == PROTOBUF_C_TYPE_STRING) {
            json_append_string(&pager->json, bytes_of_text(items.values[i]));
        } else {
            json_encode(items.values[i], JSON_NAMES_CAMEL, &pager->json);
        }
    }
}

void pager_print_page(struct pager *pager)
{
    const struct items items = items_of(pager->page);
    if (pager->is_json) {
        append_json(pager, items);
        if (!pager->is_printed_at_end) {
            flush_json(pager);
        }
        return;
    }
    for (size_t i = 0; i < items.count; i++) {
        pager->add_row(&pager->table, items.values[i]);
    }
    if (!pager->is_printed_at_end && (items.count > 0 || !pager->omits_empty_table)) {
        table_print(&pager->table);
    }
}

int pager_print_end(struct pager *pager, const char *more_json)
{
    if (pager->code != 0) {
        return pager->code;
    }
    if (pager->is_json) {
        if (find_text(pager->call.request, "page_token") != NULL) {
            buf_append_text(&pager->json, "],\"nextPageToken\":");
            json_append_string(&pager->json, bytes_of_text(pager->cursor));
        } else {
            buf_printf(&pager->json, "],\"hasMore\":%s", pager->has_more ? "true" : "false");
        }
        buf_printf(&pager->json, "%s}\n", more_json);
        flush_json(pager);
    } else if (pager->is_printed_at_end) {
        table_print(&pager->table);
    }
    return 0;
}

int pager_print(struct pager *pager)
{
    while (pager_next(pager)) {
        pager_print_page(pager);
    }
    return pager_print_end(pager, "");
}
