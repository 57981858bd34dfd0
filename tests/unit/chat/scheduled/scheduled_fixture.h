/* Scheduled messages of "bot", which add_app() creates. They mention "root". */
#ifndef RAFTOGRAM_TESTS_SCHEDULED_FIXTURE_H
#define RAFTOGRAM_TESTS_SCHEDULED_FIXTURE_H

#include "base/check.h"
#include "chat/scheduled/scheduled.h"
#include "unit/chat/apps/interaction_fixture.h"

#define DUE_MS 5000

static inline struct scheduled_change later(const char *channel_id)
{
    return (struct scheduled_change){.added = {.user_id = bytes_of_text("bot"),
                                               .send_ms = DUE_MS,
                                               .channel_id = bytes_of_text(channel_id),
                                               .mentions = LIST("\3root")},
                                     .content.payload = bytes_of_text("text")};
}

static inline struct command scheduling(struct scheduled_change change)
{
    struct buf value = {0};
    scheduled_change_encode(&change, &value);
    struct command command = {
        .kind = COMMAND_SCHEDULED, .timestamp_ms = NOW_MS, .value = keep_encoded(&value)};
    account_subject_key(bytes_of_text("bot"), command.guard.subject);
    return command;
}

/* For the ids from `first` to `last`, with claims as of the last one. */
static inline struct command sending(uint64_t first, uint64_t last, uint64_t now_ms)
{
    struct buf list = {0};
    uint8_t subject[ACCOUNT_KEY_BYTES];
    account_subject_key(bytes_of_text("bot"), subject);
    CHECK(first <= last);
    for (uint64_t id = first; id <= last; id++) {
        due_list_add(&list, &(struct due_item){{subject, sizeof(subject)}, id, .as_of = last});
    }
    return (struct command){
        .kind = COMMAND_SEND_DUE, .timestamp_ms = (int64_t)now_ms, .value = keep_encoded(&list)};
}

#endif
