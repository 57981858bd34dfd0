/* What arrives as a log entry or as a forwarded answer: any bytes decode to something that encodes
 * to the same bytes again, or to an error. */
#include "base/check.h"
#include "chat/command.h"
#include "chat/files/file.h"
#include "chat/hooks/hook.h"
#include "chat/import/import.h"
#include "chat/link_previews/cards.h"
#include "chat/metadata/metadata.h"
#include "chat/metadata/metadata_change.h"
#include "chat/push/push.h"
#include "replicas.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_account_change(struct bytes payload)
{
    struct account_change change;
    struct buf encoded = {0};
    if (account_change_decode(payload, &change) == 0) {
        account_change_encode(&change, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), payload));
    }
    buf_finish(&encoded);
}

static void fuzz_file_change(struct bytes value)
{
    struct file_change change;
    struct buf encoded = {0};
    if (file_change_decode(value, &change) == 0) {
        file_change_encode(&change, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), value));
    }
    buf_finish(&encoded);
}

static void fuzz_hook_change(struct bytes value, struct bytes reports)
{
    struct hook_change change = {0};
    struct hook hook;
    struct hook_report report;
    struct buf encoded = {0};
    if (hook_change_decode(value, &change) == 0) {
        hook_change_encode(&change, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), value));
    }
    buf_reset(&encoded);
    if (RECORD_DECODE(hook_record, change.data, &hook) == 0) {
        RECORD_ENCODE(hook_record, &hook, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), change.data));
    }
    buf_reset(&encoded);
    struct bytes rest = reports;
    while (hook_reports_next(&rest, &report)) {
        hook_reports_add(&encoded, &report);
    }
    CHECK(encoded.size + rest.size == reports.size);
    buf_finish(&encoded);
}

static void fuzz_import_changes(const struct command *command)
{
    struct import_channel change;
    struct buf encoded = {0};
    if (import_channel_decode(command->value, &change) == 0) {
        import_channel_encode(&change, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), command->value));
    }
    buf_reset(&encoded);
    struct bytes rest = command->payload;
    for (struct import_message message; import_message_next(&rest, &message);) {
        import_message_add(&encoded, &message);
    }
    CHECK(encoded.size + rest.size == command->payload.size);
    buf_finish(&encoded);
}

/* A merge gives valid metadata, and repeating it changes nothing. */
static void fuzz_metadata_change(struct bytes value)
{
    static const char current[] = "a\0one\0m\0two";
    struct metadata_change change;
    SCOPED(buf) encoded = {}, merged = {}, again = {};
    if (metadata_change_decode(value, &change) != 0) {
        return;
    }
    metadata_change_encode(&change, &encoded);
    CHECK(bytes_equal(buf_bytes(&encoded), value));
    if (metadata_merge((struct bytes){current, sizeof(current)}, change.entries, &merged)) {
        CHECK(metadata_is_valid(buf_bytes(&merged)));
        CHECK(metadata_merge(buf_bytes(&merged), change.entries, &again));
        CHECK(bytes_equal(buf_bytes(&again), buf_bytes(&merged)));
    }
}

static void fuzz_cards(struct bytes list)
{
    SCOPED(buf) encoded = {};
    struct bytes rest = list;
    for (struct link_card card; link_cards_next(&rest, &card);) {
        link_cards_add(&encoded, &card);
    }
    CHECK(bytes_equal(buf_bytes(&encoded), (struct bytes){list.data, list.size - rest.size}));
    CHECK(!link_cards_are_valid(list, true) || list.size <= LINK_CARDS_BYTES_MAX);
}

static void apply_entry(struct replicas *replicas, const struct command *command)
{
    command_encode(command, &replicas->entry);
    replicas_apply(replicas, chat_applied(replicas->chats[0]) + 1);
    replicas_restart(replicas);
}

/* With the account "ann", and the channel "a" that takes imports. A repeat adds nothing. */
static void fuzz_import(const struct command *command)
{
    static const uint8_t source[ACCOUNT_HASH_BYTES];
    struct replicas replicas;
    struct buf account = {0};
    struct buf channel = {0};
    struct store_meta metas[2];
    replicas_init(&replicas);
    account_change_encode(&(struct account_change){.operation = ACCOUNT_IMPORT,
                                                   .is_extended = true,
                                                   .user_id = bytes_of_text("ann"),
                                                   .proof = {source, sizeof(source)}},
                          &account);
    import_channel_encode(&(struct import_channel){.source = {source, sizeof(source)}}, &channel);
    apply_entry(&replicas, &(struct command){.kind = COMMAND_ACCOUNT_EXTENDED,
                                             .payload = buf_bytes(&account)});
    apply_entry(&replicas, &(struct command){.kind = COMMAND_IMPORT_CHANNEL,
                                             .channel_id = bytes_of_text("a"),
                                             .value = buf_bytes(&channel)});
    for (size_t i = 0; i < 2; i++) {
        apply_entry(&replicas, command);
        chat_get_meta(replicas.chats[0], &metas[i]);
    }
    CHECK(metas[0].message_count == metas[1].message_count);
    CHECK(metas[0].channel_count == metas[1].channel_count);
    buf_finish(&account);
    buf_finish(&channel);
    replicas_finish(&replicas);
}

static void fuzz_push_change(struct bytes value)
{
    struct push_change change;
    struct buf encoded = {0};
    if (push_change_decode(value, &change) == 0) {
        push_change_encode(&change, &encoded);
        CHECK(bytes_equal(buf_bytes(&encoded), value));
    }
    buf_finish(&encoded);
}

/* Twice, so that it meets its own records. */
static void fuzz_push_apply(struct bytes entry)
{
    struct replicas replicas;
    replicas_init(&replicas);
    for (uint64_t index = 1; index <= 2; index++) {
        buf_append(&replicas.entry, entry.data, entry.size);
        replicas_apply(&replicas, index);
        replicas_restart(&replicas);
    }
    replicas_finish(&replicas);
}

/* The leader's stamp changes the quota of a FILE, and nothing else. */
static void fuzz_quota(struct buf *encoded, struct bytes value)
{
    struct command stamped;
    struct file_change change;
    command_stamp_quota(encoded->data, encoded->size, 7);
    CHECK(command_decode(buf_bytes(encoded), &stamped) == 0);
    CHECK(stamped.value.size == value.size);
    CHECK(file_change_decode(stamped.value, &change) != 0 || change.quota_bytes == 7);
}

static void fuzz_command(struct bytes input, struct buf *encoded)
{
    struct command command;
    if (command_decode(input, &command) != 0) {
        return;
    }
    (void)command_check(&command, COMMAND_PAYLOAD_BYTES_MAX);
    fuzz_account_change(command.payload);
    fuzz_file_change(command.value);
    fuzz_hook_change(command.value, command.payload);
    fuzz_import_changes(&command);
    fuzz_metadata_change(command.value);
    fuzz_cards(command.link_previews);
    fuzz_cards(command.payload); /* which the fuzzer reaches sooner */
    if (command.kind == COMMAND_IMPORT_CHANNEL || command.kind == COMMAND_IMPORT_MESSAGES) {
        fuzz_import(&command);
    }
    fuzz_push_change(command.value);
    command_encode(&command, encoded);
    CHECK(bytes_equal(buf_bytes(encoded), input));
    CHECK(command_stamp(encoded->data, encoded->size, 1) == 0);
    CHECK(command_decode(buf_bytes(encoded), &command) == 0);
    CHECK(command.timestamp_ms == 1);
    if (command.kind == COMMAND_FILE) {
        fuzz_quota(encoded, command.value);
    }
    if (command.kind == COMMAND_PUSH) {
        fuzz_push_apply(input);
    }
}

static void fuzz_result(struct bytes input, struct buf *encoded)
{
    struct command_result result;
    if (command_result_decode(input, &result) != 0) {
        return;
    }
    command_result_encode(&result, encoded);
    CHECK(bytes_equal(buf_bytes(encoded), input));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = {data, size};
    struct buf encoded = {0};
    fuzz_command(input, &encoded);
    buf_reset(&encoded);
    fuzz_result(input, &encoded);
    buf_reset(&encoded);
    command_describe(input, &encoded);
    CHECK(bytes_is_utf8(buf_bytes(&encoded)));
    buf_finish(&encoded);
    return 0;
}
