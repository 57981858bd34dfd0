/* Finds the subjects that records and messages name, for the repair of gaps. */
#include "base/errors.h"
#include "chat/admin_events/admin_event.h"
#include "chat/attention/attention.h"
#include "chat/channels/conversation.h"
#include "chat/groups/group.h"
#include "chat/guests/guest.h"
#include "chat/records/checker_internal.h"

#include <stdlib.h>

#define RECENT_SUBJECTS 65536

struct subjects {
    struct checker *checker;
    checked_subject_fn each;
    uint8_t recent[RECENT_SUBJECTS][ACCOUNT_KEY_BYTES]; /* keeps out most repetitions */
};

static void visit(struct subjects *subjects, struct bytes subject)
{
    if (subject.size == 0) {
        return;
    }
    uint8_t key[ACCOUNT_KEY_BYTES];
    account_subject_key(subject, key);
    uint8_t *slot = subjects->recent[load_u32(key) % RECENT_SUBJECTS];
    struct checker *checker = subjects->checker;
    if (memcmp(slot, key, sizeof(key)) == 0 ||
        (account_is_id(subject) && checker_has(checker, RECORD_KEY(group_record, subject)))) {
        return;
    }
    memcpy(slot, key, sizeof(key));
    const struct reader_key reader = reader_key_of(subject);
    const struct checked_subject found = {
        .id = subject,
        .key = key,
        .is_erased = checker_has(checker, RECORD_KEY(erased_reader_record, &reader)),
        .is_guest = checker_has(checker, RECORD_KEY(guest_channel_count_record, key)),
    };
    subjects->each(checker, &found);
}

static void visit_list(struct subjects *subjects, struct bytes list)
{
    for (struct bytes subject; account_list_next(&list, &subject);) {
        visit(subjects, subject);
    }
}

static void visit_record(struct subjects *subjects, struct bytes key, struct bytes value)
{
    struct key_parts parts;
    struct bytes subject;
    struct conversation conversation;
    struct admin_event event;
    const struct record_type *type = subjects->checker->type_of(key, &parts);
    if (type == NULL) {
        return;
    }
    if (record_find_part(type, MEANS_USER_ID) != NULL) {
        visit(subjects, parts.person);
    }
    for (size_t i = 0; record_value_find(type, value, MEANS_USER_ID, i, &subject); i++) {
        visit(subjects, subject);
    }
    if (type == &conversation_record &&
        RECORD_DECODE(conversation_record, value, &conversation) == 0) {
        visit_list(subjects, conversation.people);
        visit_list(subjects, conversation.posters);
    }
    if (type == &admin_event_record && RECORD_DECODE(admin_event_record, value, &event) == 0 &&
        (bytes_equal(event.method, bytes_of_text("SetDisabled")) ||
         bytes_equal(event.method, bytes_of_text("EraseUser")))) {
        visit(subjects, event.target);
    }
}

static void visit_messages(struct subjects *subjects, const struct checked_channel *channel)
{
    struct message *message;
    for (uint64_t sequence = channel->trimmed_sequence + 1;
         (message = checker_message(subjects->checker, channel, sequence)) != NULL; sequence++) {
        if (!message->is_from_hook) {
            visit(subjects, message_author_id(message));
        }
        visit(subjects, message_sender_id(message));
        visit_list(subjects, message_mentions(message).user_ids);
        if (message->kind == MESSAGE_JOINED || message->kind == MESSAGE_LEFT) {
            visit(subjects, message_payload(message));
        }
        message_unref(message);
    }
}

void checker_walk_subjects(struct checker *checker, checked_subject_fn each)
{
    struct subjects *subjects = calloc(1, sizeof(*subjects));
    if (subjects == NULL) {
        (void)checker_ok(checker, ERR_NOMEM);
        return;
    }
    subjects->checker = checker;
    subjects->each = each;
    const size_t mark = checker_mark(checker);
    struct record_key after = {.size = 1};
    for (struct bytes key, value;
         checker_seek(checker, record_key_bytes(&after), true, &key, &value) &&
         checker_ok(checker, record_key_copy(key, &after));) {
        visit_record(subjects, key, value);
        checker_release(checker, mark);
    }
    const struct checked_channel *channel;
    for (size_t i = 0; (channel = checker_channel_at(checker, i)) != NULL; i++) {
        visit_messages(subjects, channel);
        checker_release(checker, mark);
    }
    free(subjects);
}
