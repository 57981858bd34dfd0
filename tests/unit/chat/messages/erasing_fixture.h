/* A team with the public channel "a", for the tests of what erases messages. */
#ifndef RAFTOGRAM_TESTS_ERASING_FIXTURE_H
#define RAFTOGRAM_TESTS_ERASING_FIXTURE_H

#include "unit/chat/private_fixture.h"

#include "chat/attention/mention_list.h"
#include "chat/cluster/finalize.h"
#include "chat/holds/hold.h"
#include "chat/messages/records.h"
#include "chat/record_codec.h"
#include "chat/records/checker.h"
#include "chat/records/record_queries.h"
#include "store/row.h"

static struct fixture fixture;
static struct fixture *const f = &fixture;

static inline int open_room(void **state)
{
    open_team(f);
    DONE(f, create_command("a", ""));
    return 0;
}

static inline void fail_on(void *context, const struct finding *finding)
{
    fail_msg("%.*s", (int)finding->text.size, (const char *)finding->text.data);
}

static inline int check_and_close(void **state)
{
    flush(f);
    assert_int_equal(checker_check(f->store, &(struct checker_options){.report = fail_on}), 0);
    fixture_close(f);
    return 0;
}

#define IN_ROOM(test) cmocka_unit_test_setup_teardown(test, open_room, check_and_close)

static inline struct channel_info room(void)
{
    return find_channel(f, "a");
}

/* ---- commands ---- */

static inline struct command entry(const char *author, enum message_kind kind, uint64_t target,
                                   const char *text)
{
    struct command command = saying(author, text);
    command.channel_id = bytes_of_text("a");
    command.reach = 0;
    command.message_kind = (uint8_t)kind;
    command.target_sequence = target;
    return command;
}

static inline struct command purge(uint64_t last_sequence)
{
    return (struct command){
        .kind = COMMAND_PURGE_CHANNEL, .channel_id = bytes_of_text("a"), .sequence = last_sequence};
}

/* Frees the buffer. */
static inline void apply_encoded(struct buf *encoded)
{
    struct command command;
    assert_int_equal(command_decode(buf_bytes(encoded), &command), 0);
    DONE(f, command);
    buf_finish(encoded);
}

static inline void finalize(void)
{
    struct buf encoded = {0};
    finalize_encode_command(COMMAND_EVIDENCE_FORMAT, &encoded);
    apply_encoded(&encoded);
}

static inline void hold_room(void)
{
    struct buf encoded = {0};
    hold_append_command(&(struct hold_change){HOLD_SET, bytes_of_text("case"), .items = LIST("a")},
                        &encoded);
    apply_encoded(&encoded);
}

/* ---- queries ---- */

/* Returns a new reference. */
static inline struct message *read_message(uint64_t sequence)
{
    struct message_page *page = read_page(f, "a", sequence - 1, 1);
    assert_int_equal(page->count, 1);
    struct message *message = message_ref(page->messages[0]);
    page_unref(page);
    return message;
}

/* NULL: it is erased. */
static inline void expect_text(uint64_t sequence, const char *text)
{
    struct message *message = read_message(sequence);
    assert_int_equal(message->is_deleted, text == NULL);
    assert_bytes(message_payload(message), text != NULL ? text : "");
    message_unref(message);
}

static inline void expect_preserved(uint64_t sequence, const char *text)
{
    const struct channel_info info = room();
    const struct record_key key =
        RECORD_KEY(preserved_message_record, channel_info_life(&info), sequence);
    struct buf value = {0};
    struct row_message row;
    assert_int_equal(chat_get_record(f->chat, key, &value), 0);
    assert_int_equal(row_message_decode(buf_bytes(&value), &row), 0);
    assert_bytes(row.payload, text);
    buf_finish(&value);
}

#endif
