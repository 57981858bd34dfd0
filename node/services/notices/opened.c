/* The inbox items that a person has opened ahead of their read mark. The web UI keeps them in
 * preferences. Any client can write those: what is malformed is ignored. */
#include "chat/attention/preferences.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "dispatch/access/moved.h"
#include "services/notices/notices.h"
#include "json/json.h"

#include <inttypes.h>
#include <stdio.h>

#define KEY_COUNT 8

/* Lists a row, [channelId, fields], under the name of each of its fields. */
static void index_row(json_t *index, json_t *row)
{
    json_t *fields = json_array_get(row, 1);
    for (void *at = json_object_iter(fields); at != NULL; at = json_object_iter_next(fields, at)) {
        const char *name = json_object_iter_key(at);
        if (json_object_get(index, name) == NULL) {
            (void)json_object_set_new(index, name, json_array());
        }
        (void)json_array_append(json_object_get(index, name), row);
    }
}

static json_t *load_index(const struct notice_reader *reader)
{
    json_t *index = json_object();
    SCOPED(buf) memory = {};
    uint8_t owner[ACCOUNT_KEY_BYTES];
    account_subject_key(reader->reader.id, owner);
    for (int i = 0; i < KEY_COUNT; i++) {
        char key[32];
        uint8_t id[PREFERENCE_ID_BYTES];
        (void)snprintf(key, sizeof(key), "web.unread/%d", i);
        account_subject_key(bytes_of_text(key), id);
        struct preference preference;
        struct json_error error;
        json_auto_t *rows = NULL;
        if (CHAT_FIND(reader->chat, &memory, &preference, preference_record, owner, id) != 0 ||
            json_parse(preference.value, &rows, &error) != 0) {
            continue;
        }
        for (size_t j = 0; j < json_array_size(rows); j++) {
            index_row(index, json_array_get(rows, j));
        }
    }
    return index;
}

/* The channel may have been made private since. */
static bool is_id_of(const struct notice_reader *reader, const struct channel_info *channel,
                     const json_t *value)
{
    const struct bytes id = {json_string_value(value), json_string_length(value)};
    struct channel_info moved;
    if (id.size == 0 || id.size > COMMAND_ID_BYTES_MAX) {
        return false;
    }
    return bytes_equal(id, bytes_of_text(channel_plain_id(channel))) ||
           (moved_find_listed(reader->chat, &reader->lister, id, &moved) == 0 &&
            channel_info_life(&moved) == channel_info_life(channel));
}

bool notice_is_opened(struct notice_reader *reader, const struct channel_info *channel,
                      uint64_t sequence)
{
    if (reader->opened == NULL) {
        reader->opened = load_index(reader);
    }
    char name[32];
    (void)snprintf(name, sizeof(name), "o%" PRIu64, sequence);
    const json_t *rows = json_object_get(reader->opened, name);
    const struct channel_key key = channel_key_of(channel);
    struct message *message;
    if (rows == NULL || content_read_original(reader->chat, &key, sequence, &message) != 0) {
        return false;
    }
    bool is_opened = false;
    for (size_t i = 0; !is_opened && i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        /* The time tells it from a message of an earlier channel with the same id. */
        const json_t *time_ms = json_array_get(json_object_get(json_array_get(row, 1), name), 0);
        is_opened = json_integer_value(time_ms) == message->timestamp_ms &&
                    is_id_of(reader, channel, json_array_get(row, 0));
    }
    message_unref(message);
    return is_opened;
}
