/* Interactions of "ann" with "bot", whose command is "ship". Their direct channel is ROOM. The
 * commands are in memory that the next call reuses. */
#ifndef RAFTOGRAM_TESTS_INTERACTION_FIXTURE_H
#define RAFTOGRAM_TESTS_INTERACTION_FIXTURE_H

#include "chat/apps/app.h"
#include "chat/apps/interaction.h"
#include "store/message_extras.h"
#include "unit/chat/private_fixture.h"

/* Frees `encoded`. */
static inline struct bytes keep_encoded(struct buf *encoded)
{
    static uint8_t memory[1024];
    const struct bytes kept = {memory, encoded->size};
    assert_in_range(kept.size, 1, sizeof(memory));
    memcpy(memory, encoded->data, kept.size);
    buf_finish(encoded);
    return kept;
}

static inline void add_app(struct fixture *f)
{
    struct buf value = {0};
    ACCEPT(f, new_bot("bot", "bot"));
    app_change_encode(&(struct app_change){bytes_of_text("bot"), 1, LIST("ship\0\0")}, &value);
    DONE(f, ((struct command){.kind = COMMAND_APPS, .value = keep_encoded(&value)}));
}

static inline struct command interacting(struct interaction interaction)
{
    struct buf value = {0};
    interaction.user_id = bytes_of_text("ann");
    interaction.new_id = bytes_of_text(ROOM);
    interaction.reach = REACH_PRIVATE;
    interaction_encode(&interaction, &value);
    struct command command = {
        .kind = COMMAND_INTERACTION, .timestamp_ms = NOW_MS, .value = keep_encoded(&value)};
    account_subject_key(interaction.user_id, command.guard.subject);
    return command;
}

static inline struct command running(const char *channel_id)
{
    return interacting((struct interaction){.channel_id = bytes_of_text(channel_id),
                                            .command = bytes_of_text("ship")});
}

static inline struct command pressing(const char *channel_id, uint64_t sequence)
{
    return interacting((struct interaction){.channel_id = bytes_of_text(channel_id),
                                            .sequence = sequence,
                                            .action_id = bytes_of_text("go")});
}

/* A private answer with the button "go". The bot may read no public channel. */
static inline struct command answer(const char *channel_id)
{
    struct buf extras = {0};
    message_extras_encode(&(struct message_extras){.about_channel_id = channel_id,
                                                   .button_count = 1,
                                                   .buttons = {{"go", "Go", "v", BUTTON_PLAIN}}},
                          &extras);
    struct command command = saying("bot", "done");
    command.extras = keep_encoded(&extras);
    command.about_reach = REACH_PRIVATE | REACH_NOT_PUBLIC;
    return command;
}

#endif
