/* After an erasure, the deletion of a channel and a restore, the records remain that their rows
 * say. Whose a record is, is decided here by its bytes, and not by the checker. */
#include "chat/attention/additions.h"
#include "chat/hooks/hook.h"
#include "chat/records/record_restore.h"
#include "lib/store_memory.h"
#include "record_samples.h"

#include <ctype.h>

#define TYPES_MAX 256

/* A person or a channel. */
struct owner {
    const char *id;
    struct person person;
    uint64_t life;     /* 0: it is a person */
    bool has_messages; /* a person's are erased too */
    struct buf ids;    /* of its files and hooks */
};

static bool contains(struct bytes data, const void *part, size_t size)
{
    return memmem(data.data, data.size, part, size) != NULL;
}

static bool contains_word(struct bytes data, const char *word)
{
    const uint8_t *text = data.data;
    const size_t size = strlen(word);
    for (size_t at = 0; at + size <= data.size; at++) {
        if (memcmp(text + at, word, size) == 0 && (at == 0 || !islower(text[at - 1])) &&
            (at + size == data.size || !isalnum(text[at + size]))) {
            return true;
        }
    }
    return false;
}

static bool names(const struct sample *sample, const struct owner *owner)
{
    const struct key_parts parts = sample_parts(sample);
    const struct bytes value = buf_bytes(&sample->value);
    const struct person *person = &owner->person;
    /* Like the interactions themselves, it keeps the ids of the channels where they happened. */
    if (owner->life != 0 && sample->type == &interaction_list_record) {
        return parts.life == owner->life;
    }
    if (owner->life != 0) {
        return parts.life == owner->life || contains_word(value, owner->id) ||
               bytes_equal(parts.text, bytes_of_text(owner->id));
    }
    /* A view is its app's too. A list of additions names the adder, but is the added person's. */
    const bool is_app =
        sample->type != &addition_list_record &&
        bytes_equal(parts.id, (struct bytes){person->subject, sizeof(person->subject)});
    return is_app || person_is(person, parts.person) || contains_word(value, owner->id) ||
           contains(value, person->subject, sizeof(person->subject)) ||
           contains(value, &person->reader, sizeof(person->reader));
}

static bool belongs_to(const struct sample *sample, const struct owner *owner)
{
    for (size_t at = 0; at < owner->ids.size; at += FILE_ID_BYTES) {
        if (contains(record_key_bytes(&sample->key), owner->ids.data + at, FILE_ID_BYTES) ||
            contains(buf_bytes(&sample->value), owner->ids.data + at, FILE_ID_BYTES)) {
            return true;
        }
    }
    return names(sample, owner);
}

static void collect_ids(const struct snapshot *records, struct owner *owner)
{
    for (size_t i = 0; i < records->count; i++) {
        const struct sample *sample = &records->items[i];
        const struct bytes id = sample_parts(sample).id;
        if ((sample->type == &file_record || sample->type == &hook_record) &&
            names(sample, owner)) {
            buf_append(&owner->ids, id.data, id.size);
        }
    }
}

/* Other people's records about a message go when it is erased. */
static bool is_about_message_of(const struct sample *sample, const struct owner *owner,
                                const struct snapshot *records)
{
    const struct key_parts parts = sample_parts(sample);
    const struct sample *found = snapshot_find(
        records,
        &(struct sample){.key = RECORD_KEY(recipients_record, parts.life, parts.sequence)});
    struct recipients recipients;
    return owner->has_messages && found != NULL &&
           RECORD_DECODE(recipients_record, buf_bytes(&found->value), &recipients) == 0 &&
           person_is(&owner->person, recipients.author);
}

/* ---- comparing with the rows ---- */

/* The types of which a record has been removed or changed. */
struct coverage {
    const struct record_type *types[TYPES_MAX];
    size_t count;
};

static bool is_covered(const struct coverage *coverage, const struct record_type *type)
{
    for (size_t i = 0; i < coverage->count; i++) {
        if (coverage->types[i] == type) {
            return true;
        }
    }
    return false;
}

static void cover(struct coverage *coverage, const struct record_type *type)
{
    if (!is_covered(coverage, type)) {
        CHECK(coverage->count < TYPES_MAX);
        coverage->types[coverage->count++] = type;
    }
}

static void cover_changes(struct coverage *coverage, const struct snapshot *before,
                          const struct snapshot *after)
{
    for (size_t i = 0; i < before->count; i++) {
        if (!sample_equals(&before->items[i], snapshot_find(after, &before->items[i]))) {
            cover(coverage, before->items[i].type);
        }
    }
}

static enum record_fate fate_of(const struct record_type *type, bool is_of_channel)
{
    return is_of_channel ? type->on_channel_deletion.fate : type->on_erasure.fate;
}

static const char *find_breach(const struct sample *before, const struct sample *after,
                               const struct owner *owner, const struct snapshot *records)
{
    const struct sample *sample = after != NULL ? after : before;
    const bool is_owned = belongs_to(sample, owner);
    switch (fate_of(sample->type, owner->life != 0)) {
    case FATE_REMOVED:
        if (after != NULL) {
            return is_owned ? "is left" : NULL;
        }
        return is_owned || is_about_message_of(sample, owner, records)
                   ? NULL
                   : "is removed, though it is another's";
    case FATE_CHANGED:
        return NULL;
    case FATE_UNRELATED:
        if (is_owned) {
            return "is not unrelated";
        }
        return after == NULL ? "is removed" : NULL;
    case FATE_KEPT:
        return after == NULL ? "is removed" : NULL;
    case FATE_UNSTATED:
        break;
    }
    return "has no policy";
}

/* Applies the command, lets the jobs finish, and compares the records before and after. */
static void check_removal(struct samples *samples, struct buf *entry, struct owner owner,
                          struct coverage *coverage)
{
    struct snapshot before = snapshot_take(samples->store);
    size_t breaches = 0;
    collect_ids(&before, &owner);
    assert_true(samples_submit(samples, entry));
    samples_run_jobs(samples);
    samples_assert_sound(samples->store, true, owner.id);
    struct snapshot after = snapshot_take(samples->store);
    for (size_t i = 0; i < before.count + after.count; i++) {
        const bool is_old = i < before.count;
        const struct sample *sample = is_old ? &before.items[i] : &after.items[i - before.count];
        const struct sample *left = snapshot_find(&after, sample);
        const char *breach = find_breach(sample, left, &owner, &before);
        if (breach != NULL && (!is_old || left == NULL)) {
            print_error("%s: %s %s\n", owner.id, sample_describe(sample), breach);
            breaches++;
        }
    }
    cover_changes(coverage, &before, &after);
    snapshot_finish(&before);
    snapshot_finish(&after);
    buf_finish(&owner.ids);
    assert_int_equal(breaches, 0);
}

static void assert_covered(const struct coverage *coverage, bool is_of_channel)
{
    const struct record_type *type;
    size_t missing = 0;
    for (size_t i = 0; (type = record_type_at(i)) != NULL; i++) {
        const enum record_fate fate = fate_of(type, is_of_channel);
        if ((fate == FATE_REMOVED || fate == FATE_CHANGED) && !is_covered(coverage, type)) {
            print_error("no \"%s\" was removed or changed\n", type->name);
            missing++;
        }
    }
    assert_int_equal(missing, 0);
}

/* ---- tests ---- */

static bool has_type(const struct snapshot *records, const struct record_type *type)
{
    for (size_t i = 0; i < records->count; i++) {
        if (records->items[i].type == type) {
            return true;
        }
    }
    return false;
}

/* Some types exist only until the jobs are idle. The log leaves a record of each. */
static void open_idle(struct samples *samples, enum samples_extent extent,
                      struct coverage *coverage)
{
    struct store *store;
    assert_int_equal(store_memory_create(&store), 0);
    samples_apply(samples, store, TESTS_DIR, extent);
    struct snapshot busy = snapshot_take(store);
    samples_run_jobs(samples);
    struct snapshot idle = snapshot_take(store);
    const struct record_type *type;
    for (size_t i = 0; (type = record_type_at(i)) != NULL; i++) {
        if (has_type(&busy, type) && !has_type(&idle, type)) {
            cover(coverage, type);
        }
    }
    snapshot_finish(&busy);
    snapshot_finish(&idle);
}

static void close_samples(struct samples *samples)
{
    chat_destroy(samples->chat);
    samples->store->ops->close(samples->store);
}

/* An erasure requires this, and some records go here already. */
static void disable(struct samples *samples, const char *id, struct coverage *coverage)
{
    struct snapshot before = snapshot_take(samples->store);
    struct buf change = {0};
    account_change_encode(&(struct account_change){.operation = ACCOUNT_SET_DISABLED,
                                                   .options = ACCOUNT_WITH_DISABLED,
                                                   .user_id = bytes_of_text(id)},
                          &change);
    samples_do(samples, (struct command){.kind = COMMAND_ACCOUNT, .payload = buf_bytes(&change)});
    buf_finish(&change);
    samples_run_jobs(samples);
    struct snapshot after = snapshot_take(samples->store);
    cover_changes(coverage, &before, &after);
    snapshot_finish(&before);
    snapshot_finish(&after);
}

static void test_an_erasure_leaves_what_the_rows_say(void **state)
{
    static const char *const ids[] = {
        "ann",     "bob",    "olga2",   "careful",   "hesitant",
        "visitor", "mailed", "shipper", "latecomer", "eu--000000000000000000000001"};
    struct coverage coverage = {0};
    for (size_t i = 0; i < 2 * RECORD_COUNT(ids); i++) {
        const char *id = ids[i / 2];
        struct samples samples;
        struct buf entry = {0};
        open_idle(&samples, SAMPLES_FEW_REACTIONS, &coverage);
        disable(&samples, id, &coverage);
        erasure_append_command(&(struct erasure_change){.operation = ERASURE_BEGIN,
                                                        .user_id = bytes_of_text(id),
                                                        .has_messages = i % 2},
                               &entry);
        check_removal(&samples, &entry,
                      (struct owner){.id = id, .person = person_of(id), .has_messages = i % 2 != 0},
                      &coverage);
        close_samples(&samples);
    }
    assert_covered(&coverage, false);
}

/* Deletes the channel of the samples that is called `only_id`, or all of them if that is NULL. */
static void check_deletions(enum samples_extent extent, const char *only_id,
                            struct coverage *coverage)
{
    struct channel_info channels[SAMPLES_CHANNELS_MAX];
    struct samples samples;
    open_idle(&samples, extent, coverage);
    const size_t count = samples_list_channels(samples.chat, channels);
    for (size_t i = 0; i < count; i++) {
        const char *id = channel_plain_id(&channels[i]);
        struct buf entry = {0};
        if (only_id != NULL && strcmp(id, only_id) != 0) {
            continue;
        }
        command_encode(&(struct command){.kind = COMMAND_DELETE_CHANNEL,
                                         .channel_id = bytes_of_text(id),
                                         .reach = REACH_PRIVATE | REACH_MANAGE},
                       &entry);
        check_removal(&samples, &entry,
                      (struct owner){.id = id, .life = channel_info_life(&channels[i])}, coverage);
    }
    close_samples(&samples);
}

static void test_the_deletion_of_a_channel_leaves_what_the_rows_say(void **state)
{
    struct coverage coverage = {0};
    check_deletions(SAMPLES_ALL, NULL, &coverage);
    check_deletions(SAMPLES_CLOSED, SAMPLES_CLOSED_GROUP_CHANNEL, &coverage);
    assert_covered(&coverage, true);
}

static void test_a_restore_leaves_what_the_rows_say(void **state)
{
    char dir[PATH_MAX / 2];
    char path[PATH_MAX];
    char error[512];
    struct samples samples;
    struct record_key prefix;
    scratch_make_dir(dir, sizeof(dir), "restored");
    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    samples_apply(&samples, recorded_open_store(dir), TESTS_DIR, SAMPLES_ALL);
    struct snapshot before = snapshot_take(samples.store);
    close_samples(&samples);
    assert_int_equal(store_copy_detach(path, error, sizeof(error)), 0);
    for (size_t i = 0; record_voided_prefix_at(i, &prefix); i++) {
        uint64_t count;
        assert_int_equal(store_copy_remove_records(path, record_key_bytes(&prefix), &count, error,
                                                   sizeof(error)),
                         0);
    }
    struct store *store = recorded_open_store(dir);
    struct snapshot after = snapshot_take(store);
    samples_assert_sound(store, false, "after a restore");
    for (size_t i = 0; i < before.count; i++) {
        const struct sample *sample = &before.items[i];
        const struct sample *left = snapshot_find(&after, sample);
        if (sample->type->on_restore == RESTORE_VOIDS ? left != NULL
                                                      : !sample_equals(sample, left)) {
            fail_msg("%s does not follow its row", sample_describe(sample));
        }
    }
    snapshot_finish(&before);
    snapshot_finish(&after);
    store->ops->close(store);
    recorded_remove_dir(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_erasure_leaves_what_the_rows_say),
        cmocka_unit_test(test_the_deletion_of_a_channel_leaves_what_the_rows_say),
        cmocka_unit_test(test_a_restore_leaves_what_the_rows_say),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
