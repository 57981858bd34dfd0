/* Imports store only hashes of their source keys, so the system is inferred from the history. */
#include "chat/import/origin.h"

#include "base/errors.h"
#include "chat/attention/attention_queries.h"
#include "chat/import/import.h"
#include "chat/make_private/move_queries.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#define CHANNELS_MAX 32         /* of the account, and then of the cluster */
#define SAMPLES_MAX 5           /* of those, with imported history */
#define MESSAGES_MAX 3          /* of one channel: a reaction or a split message has another key */
#define SOURCE_KEYS_MAX 3000000 /* a person from Slack has three */
#define RESULTS_MAX 4096
#define RESULT_LIFETIME_MS 3600000
#define ORIGIN_MASK UINT64_C(3)

/* Each is a hash of an account and the hour, with the origin in its lowest bits. */
static atomic_uint_fast64_t results[RESULTS_MAX];

struct samples {
    struct chat *chat;
    size_t count;
    size_t slack_count;
};

/* Slack's key of a message is its time in microseconds, of which the milliseconds are stored. */
static bool is_from_slack(const struct message *message)
{
    for (int64_t us = 0; us < 1000; us++) {
        char key[48];
        (void)snprintf(key, sizeof(key), "%" PRId64 ".%06" PRId64, message->timestamp_ms / 1000,
                       (message->timestamp_ms % 1000 * 1000) + us);
        const struct import_id id = import_id_of_message(bytes_of_text(key));
        if (bytes_equal(import_id_bytes(&id), message_stored_client_id(message))) {
            return true;
        }
    }
    return false;
}

static int read_history(struct chat *chat, struct bytes stored_id, struct message_page **out)
{
    struct channel_info info;
    struct import_state state;
    int rc = chat_find_recorded_channel(chat, stored_id, &info);
    if (rc != 0) {
        return rc;
    }
    rc = CHAT_FIND(chat, NULL, &state, import_state_record, channel_info_life(&info));
    if (rc != 0) {
        return rc;
    }
    const struct channel_key key = channel_whole_key_of(&info);
    rc = chat_read_page(chat, &key, state.base_sequence, MESSAGES_MAX, out);
    return rc == ERR_TRIMMED ? chat_read_oldest_page(chat, &key, MESSAGES_MAX, out) : rc;
}

static int sample_channel(struct samples *samples, struct bytes stored_id)
{
    if (samples->count == SAMPLES_MAX) {
        return 0;
    }
    struct message_page *page = NULL;
    const int rc = read_history(samples->chat, stored_id, &page);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND || rc == ERR_TRIMMED ? 0 : rc;
    }
    bool is_imported = false;
    bool is_slack = false;
    for (size_t i = 0; i < page->count && !is_slack; i++) {
        if (message_is_imported(page->messages[i])) {
            is_imported = true;
            is_slack = is_from_slack(page->messages[i]);
        }
    }
    page_unref(page);
    samples->count += is_imported;
    samples->slack_count += is_slack;
    return 0;
}

static int sample_if_joined(struct samples *samples, const struct chat_reader *reader,
                            struct bytes id)
{
    struct channel_info info;
    struct reader_state state;
    int rc = chat_find_channel(samples->chat, id, &info);
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    rc = chat_find_reader_state(samples->chat, &info, reader, &state);
    return rc == 0 && state.is_joined ? sample_channel(samples, id) : rc;
}

static int sample_joined(struct samples *samples, struct bytes user_id)
{
    struct chat_reader reader;
    int rc = chat_find_reader(samples->chat, user_id, true, &reader);
    if (rc != 0) {
        return rc;
    }
    const struct bytes none = {0};
    struct buf ids = {0};
    rc = chat_list_joined(samples->chat, &reader, none, none, CHANNELS_MAX, &ids);
    for (struct bytes id, list = buf_bytes(&ids); rc == 0 && account_list_next(&list, &id);) {
        rc = sample_if_joined(samples, &reader, id);
    }
    buf_finish(&ids);
    return rc;
}

static int sample_cluster(struct samples *samples)
{
    const struct record_key prefix = RECORD_PREFIX(import_binding_record);
    struct record_key key = {0};
    struct buf value = {0};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < CHANNELS_MAX; i++) {
        struct import_binding binding;
        rc = chat_next_record(samples->chat, &prefix, &key, &value);
        if (rc == 0 && RECORD_DECODE(import_binding_record, buf_bytes(&value), &binding) == 0) {
            rc = sample_channel(samples, binding.stored_id);
        }
    }
    buf_finish(&value);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

/* Mattermost's key of a person is the username, whose dots became hyphens in the id. */
static int find_in_mattermost(struct chat *chat, struct bytes user_id, char separator)
{
    char key[sizeof("mattermost:") + ACCOUNT_SUBJECT_BYTES_MAX];
    (void)snprintf(key, sizeof(key), "mattermost:%.*s", (int)user_id.size,
                   (const char *)user_id.data);
    for (char *at = strchr(key, '-'); at != NULL; at = strchr(at + 1, '-')) {
        *at = separator;
    }
    uint8_t hash[ACCOUNT_HASH_BYTES];
    import_hash_source(bytes_of_text(key), hash);
    struct buf id = {0};
    int rc = chat_read_record(chat, RECORD_KEY(hash_key_record), &id);
    if (rc == 0) {
        rc = chat_read_record(chat, account_key_of_source(buf_bytes(&id), hash), &id);
    }
    const bool is_other = rc == 0 && !bytes_equal(buf_bytes(&id), user_id);
    buf_finish(&id);
    return is_other ? ERR_NOT_FOUND : rc;
}

static int stop_at_user(void *user_id, struct bytes key, struct bytes value)
{
    return bytes_equal(value, *(const struct bytes *)user_id) ? ERR_EXISTS : 0;
}

static int infer_origin(struct chat *chat, struct bytes user_id, enum origin *out)
{
    const struct record_key people = RECORD_PREFIX(imported_user_record);
    struct record_key first = {0};
    struct samples samples = {.chat = chat};
    int rc = chat_next_record(chat, &people, &first, NULL);
    if (rc == 0) {
        rc = sample_joined(&samples, user_id);
    }
    if (rc == 0 && samples.count == 0) {
        rc = sample_cluster(&samples);
    }
    if (rc != 0 && rc != ERR_NOT_FOUND) {
        return rc;
    }
    if (samples.count == 0 || 2 * samples.slack_count < samples.count) {
        *out = samples.count == 0 ? ORIGIN_UNKNOWN : ORIGIN_OTHER;
        return 0;
    }
    rc = find_in_mattermost(chat, user_id, '-');
    if (rc == ERR_NOT_FOUND) {
        rc = find_in_mattermost(chat, user_id, '.');
    }
    if (rc == 0) {
        *out = ORIGIN_OTHER;
    }
    if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    rc = chat_walk_records(chat, NULL, people, SOURCE_KEYS_MAX, stop_at_user, &user_id);
    if (rc != 0 && rc != ERR_EXISTS) {
        return rc;
    }
    *out = rc == ERR_EXISTS ? ORIGIN_SLACK : ORIGIN_OTHER;
    return 0;
}

int chat_find_origin(struct chat *chat, struct bytes user_id, int64_t now_ms, enum origin *out)
{
    char key[64 + ACCOUNT_SUBJECT_BYTES_MAX];
    (void)snprintf(key, sizeof(key), "%p %" PRId64 " %.*s", (void *)chat,
                   now_ms / RESULT_LIFETIME_MS, (int)user_id.size, (const char *)user_id.data);
    uint8_t hash[ACCOUNT_HASH_BYTES];
    import_hash_source(bytes_of_text(key), hash);
    uint64_t words[2];
    memcpy(words, hash, sizeof(words));
    atomic_uint_fast64_t *slot = &results[words[0] % RESULTS_MAX];
    const uint64_t tag = words[1] & ~ORIGIN_MASK;
    const uint64_t kept = atomic_load(slot);
    if ((kept & ~ORIGIN_MASK) == tag) {
        *out = (enum origin)(kept & ORIGIN_MASK);
        return 0;
    }
    const int rc = infer_origin(chat, user_id, out);
    if (rc == 0 && *out != ORIGIN_UNKNOWN) {
        atomic_store(slot, tag | (uint64_t)*out);
    }
    return rc;
}
