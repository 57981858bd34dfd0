/* Applies commands to a store, and prints the log. */
#include "recorder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct store *store;
struct chat *chat;
int64_t log_time_ms = 1000 * DAY_MS;

void recorder_open(const char *dir)
{
    store = recorded_open_store(dir);
    CHECK(chat_create(store, &chat) == 0);
}

void recorder_close(void)
{
    chat_destroy(chat);
    store->ops->close(store);
}

struct command_result append(struct bytes entry)
{
    struct buf text = {0};
    const struct command_result result = recorded_apply(chat, entry);
    recorded_print(chat, entry, &result, recorded_flush(chat, store), &text);
    fputs(buf_text(&text), stdout);
    buf_finish(&text);
    return result;
}

struct command_result append_encoded(struct buf *entry)
{
    log_time_ms += 10;
    CHECK(command_stamp(entry->data, entry->size, log_time_ms) == 0);
    const struct command_result result = append(buf_bytes(entry));
    buf_finish(entry);
    return result;
}

uint64_t submit(const char *file, int line, enum command_outcome expected, struct command command)
{
    struct buf entry = {0};
    command_encode(&command, &entry);
    const struct command_result result = append_encoded(&entry);
    if (result.outcome != expected) {
        fprintf(stderr, "%s:%d: entry %" PRIu64 " has the outcome %d, not %d\n", file, line,
                chat_applied(chat), result.outcome, expected);
        exit(1);
    }
    return result.sequence;
}

struct bytes keep(struct buf *value)
{
    static uint8_t memory[1 << 20];
    static size_t used;
    CHECK(!buf_failed(value));
    CHECK(value->size <= sizeof(memory) - used);
    const struct bytes kept = {memory + used, value->size};
    if (value->size > 0) {
        memcpy(memory + used, value->data, value->size);
    }
    used += value->size;
    buf_finish(value);
    return kept;
}
