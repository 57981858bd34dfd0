/* Keeps the few types of records that restrictions are read from. */
#include "chat/restrictions/later_state.h"

#include "base/array.h"
#include "base/errors.h"
#include "chat/channels/conversation.h"
#include "chat/end_users/end_user.h"
#include "chat/groups/group.h"
#include "chat/guests/guest.h"
#include "chat/holds/hold.h"
#include "chat/make_private/move.h"
#include "chat/messages/records.h"
#include "chat/people/erasure.h"
#include "chat/records/record_type.h"
#include "chat/second_factor/second_factor.h"
#include "store/row.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

static const struct record_type *const kept_types[] = {
    &account_record,          &standing_record,      &identity_record,       &hash_key_record,
    &erased_identity_record,  &second_factor_record, &recovery_codes_record, &erasure_record,
    &deferred_erasure_record, &conversation_record,  &member_record,         &guest_member_record,
    &guest_channel_record,    &group_record,         &group_member_record,   &hold_record,
    &end_user_record,
};

/* Every record's key begins with a 0 byte. */
static const struct record_key after_all = {1, {1}};

/* ---- collecting ---- */

static void end_gap(struct later_state *later, const struct record_key *before)
{
    if (later->is_in_gap && !later->has_ended) {
        buf_append(&later->gaps, &later->last_key, sizeof(later->last_key));
        buf_append(&later->gaps, before, sizeof(*before));
    }
    later->is_in_gap = false;
}

static bool is_kept(struct bytes key)
{
    struct key_parts parts;
    for (size_t i = 0; i < RECORD_COUNT(kept_types); i++) {
        if (record_key_parse(kept_types[i], key, &parts)) {
            return true;
        }
    }
    return false;
}

static int add_record(struct later_state *later, const struct store_dump_row *row)
{
    struct record_key key;
    if (record_key_copy(row->key, &key) != 0) {
        return ERR_CORRUPT;
    }
    end_gap(later, &key);
    later->last_key = key;
    if (!is_kept(row->key)) {
        return 0;
    }
    if (ARRAY_RESERVE(&later->offsets, later->count, &later->capacity) != 0) {
        return ERR_NOMEM;
    }
    later->offsets[later->count++] = later->records.size;
    buf_append_u32(&later->records, (uint32_t)row->key.size);
    buf_append(&later->records, row->key.data, row->key.size);
    buf_append_u32(&later->records, (uint32_t)row->body.size);
    buf_append(&later->records, row->body.data, row->body.size);
    return 0;
}

static int add_channel(struct later_state *later, const struct store_dump_row *row)
{
    struct store_channel channel;
    const int rc = row_channel_decode(row->key, row->body, &channel);
    if (rc == 0 && move_is_tombstone(&channel.state, channel.name)) {
        buf_append_u64(&later->private_ids, channel.state.created_index);
        account_list_add(&later->private_ids, channel.name);
    } else if (rc == 0 && !channel.state.is_deleted && conversation_is_marked(channel.id)) {
        buf_append_u64(&later->private_ids,
                       channel_life(channel.number, channel.state.created_index));
        account_list_add(&later->private_ids, conversation_plain_id(channel.id));
    }
    return rc;
}

static int compare_ids(const void *left, const void *right)
{
    return strcmp(left, right);
}

/* Anybody but an account counts as present, so that the tree has only those. */
static bool has_author(const struct later_state *later, struct bytes id)
{
    char text[ACCOUNT_ID_BYTES_MAX + 1] = "";
    if (!account_is_id(id)) {
        return true;
    }
    memcpy(text, id.data, id.size);
    return tfind(text, &later->authors, compare_ids) != NULL;
}

static int add_message(struct later_state *later, const struct store_dump_row *row)
{
    struct row_message fields;
    const int rc = row_message_decode(row->body, &fields);
    if (rc != 0 || has_author(later, fields.author_id)) {
        return rc;
    }
    struct message *message = row_message_create(&fields);
    if (message == NULL) {
        return ERR_NOMEM;
    }
    const bool has_contents = erasure_wants(message, fields.author_id);
    message_unref(message);
    if (!has_contents) {
        return 0;
    }
    char *id = strndup(fields.author_id.data, fields.author_id.size);
    if (id == NULL || tsearch(id, &later->authors, compare_ids) == NULL) {
        free(id);
        return ERR_NOMEM;
    }
    return 0; /* NOLINT(clang-analyzer-unix.Malloc): the tree has the id */
}

int later_add_row(struct later_state *later, const struct store_dump_row *row)
{
    if (store_dump_is_spare(row)) {
        end_gap(later, &after_all);
        later->has_ended = true;
        return 0;
    }
    if (row->kind == STORE_DUMP_RECORD) {
        return add_record(later, row);
    }
    later->is_in_gap = false;
    later->has_passed_messages = row->kind > STORE_DUMP_MESSAGE;
    if (row->kind == STORE_DUMP_CHANNEL || row->kind == STORE_DUMP_DELETED) {
        return add_channel(later, row);
    }
    return row->kind == STORE_DUMP_MESSAGE ? add_message(later, row) : 0;
}

void later_skip_rows(struct later_state *later)
{
    later->is_in_gap = true;
    later->may_lack_an_author |= !later->has_passed_messages && later->last_key.size == 0;
}

int later_complete(struct later_state *later)
{
    end_gap(later, &after_all);
    return buf_failed(&later->records) || buf_failed(&later->gaps) ||
                   buf_failed(&later->private_ids)
               ? ERR_NOMEM
               : 0;
}

void later_finish(struct later_state *later)
{
    buf_finish(&later->records);
    buf_finish(&later->gaps);
    buf_finish(&later->private_ids);
    free(later->offsets);
    tdestroy(later->authors, free);
}

/* ---- looking up ---- */

static struct bytes take_field(const uint8_t **at)
{
    const struct bytes field = {*at + sizeof(uint32_t), load_u32(*at)};
    *at += sizeof(uint32_t) + field.size;
    return field;
}

/* Finds the first record whose key is not below `wanted`, or with `is_after` is above it. */
static bool seek(const struct later_state *later, struct bytes wanted, bool is_after,
                 struct bytes *key, struct bytes *value)
{
    size_t low = 0;
    for (size_t high = later->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        const uint8_t *at = later->records.data + later->offsets[middle];
        if (bytes_compare(take_field(&at), wanted) < is_after) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == later->count) {
        return false;
    }
    const uint8_t *at = later->records.data + later->offsets[low];
    *key = take_field(&at);
    *value = take_field(&at);
    return true;
}

/* True if a record with this key or prefix may be among the unknown ones. */
static bool meets_gap(struct later_state *later, struct bytes prefix)
{
    const struct record_key *ends = (const void *)later->gaps.data;
    for (size_t i = 0; i < later->gaps.size / sizeof(*ends); i += 2) {
        const struct bytes after = record_key_bytes(&ends[i]);
        if ((bytes_compare(after, prefix) < 0 || bytes_has_prefix(after, prefix)) &&
            bytes_compare(prefix, record_key_bytes(&ends[i + 1])) < 0) {
            later->is_incomplete = true;
            return true;
        }
    }
    return false;
}

struct bytes later_get(struct later_state *later, struct record_key key)
{
    struct bytes found;
    struct bytes value;
    if (seek(later, record_key_bytes(&key), false, &found, &value) &&
        bytes_equal(found, record_key_bytes(&key))) {
        return value;
    }
    (void)meets_gap(later, record_key_bytes(&key));
    return (struct bytes){0};
}

bool later_lacks(struct later_state *later, struct record_key key)
{
    return later_get(later, key).size == 0 && !meets_gap(later, record_key_bytes(&key));
}

bool later_next(struct later_state *later, struct record_key prefix, struct record_key *key,
                struct bytes *value)
{
    const bool is_first = key->size == 0;
    struct bytes found;
    (void)meets_gap(later, record_key_bytes(&prefix));
    return seek(later, record_key_bytes(is_first ? &prefix : key), !is_first, &found, value) &&
           bytes_has_prefix(found, record_key_bytes(&prefix)) && record_key_copy(found, key) == 0;
}

struct bytes later_find_private_id(const struct later_state *later, uint64_t life)
{
    struct bytes list = buf_bytes(&later->private_ids);
    uint64_t other;
    for (struct bytes id; account_list_next_numbered(&list, &other, &id);) {
        if (other == life) {
            return id;
        }
    }
    return (struct bytes){0};
}

bool later_lacks_messages_of(struct later_state *later, struct bytes user_id)
{
    if (has_author(later, user_id)) {
        return false;
    }
    later->is_incomplete |= later->may_lack_an_author;
    return !later->may_lack_an_author;
}
