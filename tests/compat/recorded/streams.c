/* Streamed answers, and the threads of assistants. */
#include "commands.h"
#include "scenes.h"

#include "chat/assistants/assistant.h"
#include "chat/channels/claims.h"
#include "chat/messages/records.h"
#include "chat/records/record_queries.h"
#include "chat/streams/stream.h"

#define STREAM(name, ...) stream((struct stream_change){.operation = STREAM_##name, __VA_ARGS__})

static struct command stream(struct stream_change change)
{
    const struct channel_info general = channel_of("general");
    struct buf value = {0};
    change.channel_id = TEXT("general");
    change.life = channel_info_life(&general);
    if (change.operation != STREAM_APPEND) {
        const struct message_extras end = {.stream_part = STREAM_PART_END};
        change.bot_id = TEXT("app");
        change.mentions = mentions(LIST("bob"), false);
        change.extras = with_extras(&end, message("general", "app", "")).extras;
    }
    stream_change_encode(&change, &value);
    const struct command command = COMMAND(STREAM, .value = keep(&value));
    return change.operation == STREAM_SWEEP ? command : from("app", command);
}

static uint64_t begin_stream(void)
{
    const struct message_extras start = {.stream_part = STREAM_PART_START};
    return DO(with_extras(&start, from("app", message("general", "app", ""))));
}

static uint64_t log_bytes_of(uint64_t sequence)
{
    const struct channel_info general = channel_of("general");
    struct buf memory = {0};
    struct stream found;
    CHECK(CHAT_READ(chat, &memory, &found, stream_record, channel_info_life(&general), sequence) ==
          0);
    buf_finish(&memory);
    return found.size_bytes;
}

void record_streams(void)
{
    const uint64_t stopped = begin_stream();
    const struct command piece =
        STREAM(APPEND, .sequence = stopped, .size_bytes = 100, .piece.text = TEXT("first"),
               .client_id = named("piece", "", STREAM_ID_BYTES));
    DO(piece);
    DO(piece);
    DO(STREAM(APPEND, .sequence = stopped, .size_bytes = 100,
              .piece = {PIECE_REPLACES_TEXT | PIECE_IS_MARKDOWN, TEXT("second"), TEXT("[]")}));
    EXPECT(STREAM_TOO_LONG,
           STREAM(APPEND, .sequence = stopped, .size_bytes = 1, .piece.text = TEXT("third")));
    EXPECT(STREAM_GAP, STREAM(STOP, .sequence = stopped));
    const struct command stop =
        STREAM(STOP, .sequence = stopped, .size_bytes = log_bytes_of(stopped),
               .piece.text = TEXT("second"), .client_id = TEXT("stop"));
    DO(stop);
    DO(stop);
    EXPECT(NOT_STREAMING, piece);

    DO(about(MESSAGE_EDIT, begin_stream(), say("general", "app", none, false)));
    DO(about(MESSAGE_DELETE, begin_stream(), from("app", message("general", "app", ""))));
    const uint64_t silent = begin_stream();
    const struct command sweep =
        STREAM(SWEEP, .sequence = silent, .size_bytes = log_bytes_of(silent));
    DO(sweep);
    log_time_ms += (int64_t)STREAM_SILENCE_MS;
    DO(sweep);
    (void)begin_stream();
}

/* A hold keeps the text that a bot has replaced. The last edit inherits the metadata. */
void record_held_stream(void)
{
    const struct message_extras start = {.stream_part = STREAM_PART_START};
    struct command first = with_extras(&start, from("app", message("general", "app", "first")));
    first.metadata = LIST("model\0small");
    const uint64_t sequence = DO(first);
    DO(STREAM(APPEND, .sequence = sequence, .size_bytes = 100,
              .piece = {PIECE_REPLACES_TEXT, .text = TEXT("second")}));
    DO(STREAM(STOP, .sequence = sequence, .size_bytes = log_bytes_of(sequence),
              .piece.text = TEXT("second")));
}

static struct command assist(const char *who, uint64_t parts, uint64_t root)
{
    struct assistant_change change = {.parts = parts,
                                      .user_id = TEXT(who),
                                      .channel_id = TEXT(WITH_APP),
                                      .claims = claims_pack(CLAIMS_OF_MEMBER),
                                      .root = root};
    if (parts != ASSISTANT_START) {
        change.thread = (struct assistant_thread){.status = LIST("is thinking\0still thinking"),
                                                  .title = TEXT("A title"),
                                                  .prompts = LIST("Try\0Help\0What can you do?")};
    }
    struct buf value = {0};
    assistant_change_encode(&change, &value);
    return from(who, COMMAND(ASSISTANT, .value = keep(&value)));
}

void record_assistants(void)
{
    const uint64_t all = ASSISTANT_STATUS | ASSISTANT_TITLE | ASSISTANT_PROMPTS;
    const uint64_t root = DO(assist("bob", ASSISTANT_START, 0));
    EXPECT(NOT_AN_ASSISTANT, assist("bob", all, root));
    DO(assist("app", all, root));
    DO(reply(THREAD_ONLY, root, say(WITH_APP, "app", none, false)));
    DO(reply(THREAD_ONLY, root, say(WITH_APP, "bob", none, false)));
    DO(assist("app", ASSISTANT_STATUS | ASSISTANT_PROMPTS, 0));

    const uint64_t deleted = DO(assist("bob", ASSISTANT_START, 0));
    DO(assist("app", all, deleted));
    DO(about(MESSAGE_DELETE, deleted, from("bob", message(WITH_APP, "bob", ""))));
}
