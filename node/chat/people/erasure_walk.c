/* The stages of the leader's search. Each returns after a bounded amount of reading. */
#include "chat/people/erasure_walk.h"

#include "base/errors.h"
#include "chat/channels/claims.h"
#include "chat/channels/conversation_queries.h"
#include "chat/files/file_queries.h"
#include "chat/hooks/hook_queries.h"
#include "chat/records/record_queries.h"
#include "chat/records/record_types.h"

#include <string.h>

#define LOOKS_MAX 16 /* pages and channels of one step */
#define LOOK_BYTES_MAX (1u << 20)
#define PAGE_MESSAGES 128
#define UNREPORTED_MAX 100000 /* messages that a new leader may have to read again */

static_assert(ERASURE_ID_BYTES == SHARE_ID_BYTES, "an id_page lists hooks and files");

struct step {
    struct chat *chat;
    struct erasure_walk *walk;
    struct bytes user_id;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct buf memory;
    struct buf *command;
    size_t items_size;
    uint8_t items[ERASURE_STEP_ITEMS * ERASURE_ID_BYTES];
};

static void propose(struct step *step, struct erasure_change change)
{
    change.user_id = step->user_id;
    change.round = step->walk->round;
    change.items = (struct bytes){step->items, step->items_size};
    erasure_append_command(&change, step->command);
}

static void copy_text(char *out, struct bytes text)
{
    if (text.size > 0) {
        memcpy(out, text.data, text.size);
    }
    out[text.size] = '\0';
}

static void end_stage(struct erasure_walk *walk)
{
    walk->stage++;
    walk->page.count = 0;
    walk->channel_id[0] = '\0';
}

/* ---- hooks and uploads ---- */

/* These return 0 if the item is the person's. */
static int match_hook(struct step *step, const uint8_t *id)
{
    struct hook hook;
    int rc = chat_find_hook(step->chat, id, &step->memory, &hook);
    return rc != 0 || bytes_equal(hook.creator, step->user_id) ? rc : ERR_NOT_FOUND;
}

static int match_upload(struct step *step, const uint8_t *id)
{
    struct file file;
    int rc = chat_find_file(step->chat, id, &step->memory, &file);
    return rc != 0 || bytes_equal(file.owner, (struct bytes){step->subject, ACCOUNT_KEY_BYTES})
               ? rc
               : ERR_NOT_FOUND;
}

static int look_at_ids(struct step *step, struct record_key prefix,
                       int (*match)(struct step *step, const uint8_t *id),
                       enum erasure_operation operation)
{
    struct id_page *page = &step->walk->page;
    int rc = chat_turn_id_page(step->chat, prefix, page);
    size_t seen = 0;
    for (; rc == 0 && seen < page->count && step->items_size < sizeof(step->items); seen++) {
        rc = match(step, page->ids[seen]);
        if (rc == 0) {
            memcpy(step->items + step->items_size, page->ids[seen], ERASURE_ID_BYTES);
            step->items_size += ERASURE_ID_BYTES;
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    page->count = seen;
    if (seen == 0) {
        end_stage(step->walk);
    }
    if (step->items_size > 0) {
        propose(step, (struct erasure_change){.operation = operation});
    }
    return rc;
}

static int look_at_uploads(struct step *step, enum file_state state)
{
    /* The index has no life and sequence for a file that is not attached. */
    struct record_key prefix = file_key_in_index(step->items, &(struct file){.state = state});
    prefix.size -= FILE_ID_BYTES;
    return look_at_ids(step, prefix, match_upload, ERASURE_UPLOADS);
}

/* ---- memberships ---- */

/* The person leaves as if a manager had removed them. A direct channel keeps its members. */
static int look_at_memberships(struct step *step)
{
    struct erasure_walk *walk = step->walk;
    int rc = chat_list_private(step->chat, step->subject, bytes_of_text(walk->channel_id),
                               (struct bytes){0}, LOOKS_MAX, &step->memory);
    struct bytes ids = buf_bytes(&step->memory);
    struct bytes id;
    if (ids.size == 0) {
        end_stage(walk);
    }
    while (rc == 0 && step->command->size == 0 && account_list_next(&ids, &id)) {
        struct channel_info channel;
        copy_text(walk->channel_id, id);
        rc = chat_find_kept_private(step->chat, id, step->subject, &channel);
        if (rc == 0 && channel.is_member && !channel.is_direct) {
            const struct command command = {
                .kind = COMMAND_REMOVE_MEMBER,
                .channel_id = id,
                .author_id = step->user_id,
                .payload = step->user_id,
                .reach = (uint8_t)claims_pack(CLAIMS_OF_ERASURE),
                .minds_leavers = true,
            };
            command_encode(&command, step->command);
        }
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    return rc;
}

/* ---- messages ---- */

static bool is_full(const struct step *step)
{
    return step->items_size == ERASURE_STEP_ITEMS * sizeof(uint64_t);
}

/* Private channels come after the public ones, as their stored ids do. */
static int begin_next_channel(struct step *step)
{
    struct erasure_walk *walk = step->walk;
    const struct bytes after = bytes_of_text(walk->channel_id);
    struct channel_info channel;
    size_t count = 0;
    bool has_more;
    int rc = 0;
    if (!conversation_is_marked(after)) {
        rc = chat_list_kept_channels(step->chat, after, (struct bytes){0}, 1, &channel, &count,
                                     &has_more);
    }
    if (rc == 0 && count == 0) {
        rc = chat_list_kept_channels(step->chat, after, bytes_of_text(PRIVATE_MARK), 1, &channel,
                                     &count, &has_more);
    }
    if (rc == 0 && count == 0) {
        end_stage(walk);
    } else if (rc == 0) {
        copy_text(walk->channel_id, bytes_of_text(channel.id));
        walk->sequence = channel.first_sequence - 1;
        walk->end_sequence = channel.last_sequence;
    }
    return rc;
}

/* Adds the size of what it has read to `bytes`. */
static int read_page(struct step *step, size_t *bytes)
{
    struct erasure_walk *walk = step->walk;
    struct channel_info channel;
    struct message_page *page = NULL;
    int rc = chat_find_kept_channel(step->chat, bytes_of_text(walk->channel_id), &channel);
    if (rc == 0) {
        struct channel_key key = channel_kept_key_of(&channel);
        key.reads_kept = true; /* or the edits of trimmed messages would seem erased already */
        if (walk->sequence < channel.first_sequence) {
            walk->sequence = channel.first_sequence - 1;
        }
        rc = chat_read_page(step->chat, &key, walk->sequence, PAGE_MESSAGES, &page);
    }
    if (rc == ERR_NOT_FOUND || (rc == 0 && page->count == 0)) {
        walk->end_sequence = walk->sequence;
    }
    for (size_t i = 0; rc == 0 && i < page->count && !is_full(step); i++) {
        const struct message *message = page->messages[i];
        if (erasure_wants(message, step->user_id)) {
            store_u64(step->items + step->items_size, message->sequence);
            step->items_size += sizeof(uint64_t);
        }
        walk->sequence = message->sequence;
        walk->unreported++;
        *bytes += message_data_bytes(message);
    }
    page_unref(page);
    return rc == ERR_NOT_FOUND || rc == ERR_TRIMMED ? 0 : rc;
}

/* Apply may stop before the last message of a command, so the record has the last word. */
static int resume(struct step *step, const struct erasure *erasure)
{
    struct erasure_walk *walk = step->walk;
    struct channel_info channel;
    int rc = 0;
    if (!bytes_equal(erasure->channel_id, bytes_of_text(walk->channel_id))) {
        copy_text(walk->channel_id, erasure->channel_id);
        rc = chat_find_kept_channel(step->chat, erasure->channel_id, &channel);
        walk->end_sequence = rc == 0 ? channel.last_sequence : 0;
    }
    walk->sequence = erasure->sequence;
    walk->is_position_known = true;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int look_at_messages(struct step *step, const struct erasure *erasure)
{
    struct erasure_walk *walk = step->walk;
    size_t bytes = 0;
    if (erasure->has_messages == 0) {
        end_stage(walk);
        return 0;
    }
    int rc = walk->is_position_known ? 0 : resume(step, erasure);
    for (size_t i = 0; rc == 0 && i < LOOKS_MAX && bytes < LOOK_BYTES_MAX && !is_full(step) &&
                       walk->stage == ERASURE_AT_MESSAGES;
         i++) {
        if (walk->sequence < walk->end_sequence) {
            rc = read_page(step, &bytes);
        } else if (step->items_size == 0) {
            rc = begin_next_channel(step);
        }
    }
    if (step->items_size > 0 ||
        (walk->unreported >= UNREPORTED_MAX && walk->stage == ERASURE_AT_MESSAGES)) {
        propose(step, (struct erasure_change){.operation = ERASURE_MESSAGES,
                                              .channel_id = bytes_of_text(walk->channel_id),
                                              .sequence = walk->sequence});
        walk->unreported = 0;
        walk->is_position_known = false;
    }
    return rc;
}

/* ---- what holds keep ---- */

static int look_at_held(struct step *step)
{
    struct erasure_walk *walk = step->walk;
    const int rc =
        chat_command_format(step->chat) >= COMMAND_EVIDENCE_FORMAT
            ? erasure_held_step(step->chat, &walk->held, step->user_id, walk->round, step->command)
            : ERR_NOT_FOUND;
    if (rc == ERR_NOT_FOUND) {
        end_stage(walk);
        return 0;
    }
    return rc;
}

/* ---- records that go by their policy ---- */

static int look_at_records(struct step *step)
{
    int rc = record_sweep_person(step->chat, record_type_at, step->user_id, &step->walk->sweep,
                                 &step->memory);
    if (rc == ERR_NOT_FOUND) {
        end_stage(step->walk);
        return 0;
    }
    if (rc == 0 && step->memory.size > 0) {
        const struct command command = {.kind = COMMAND_TRIM_CHANNELS,
                                        .record_keys = buf_bytes(&step->memory)};
        command_encode(&command, step->command);
    }
    return rc;
}

/* ---- the walk ---- */

static int take_user_id(void *context, struct bytes key, struct bytes value)
{
    const size_t prefix = RECORD_PREFIX(erasure_record).size;
    const struct bytes id = {(const char *)key.data + prefix, key.size - prefix};
    struct erasure_walk *walk = context;
    (void)value;
    walk->key.size = key.size < sizeof(walk->key.data) ? key.size : sizeof(walk->key.data);
    memcpy(walk->key.data, key.data, walk->key.size);
    if (!account_is_id(id)) {
        return ERR_CORRUPT;
    }
    copy_text(walk->user_id, id);
    return 0;
}

/* After the last person comes the first. */
static int find_next(struct chat *chat, struct erasure_walk *walk)
{
    const struct record_key key = RECORD_PREFIX(erasure_record);
    const struct bytes prefix = record_key_bytes(&key);
    const struct record_key after = walk->key;
    int rc = chat_walk_values(chat, record_key_bytes(&after), prefix, 1, take_user_id, walk);
    if (rc == 0 && walk->user_id[0] == '\0' && after.size > 0) {
        rc = chat_walk_values(chat, (struct bytes){0}, prefix, 1, take_user_id, walk);
    }
    return rc == 0 && walk->user_id[0] == '\0' ? ERR_NOT_FOUND : rc;
}

void erasure_walk_skip(struct erasure_walk *walk)
{
    const struct record_key key = walk->key;
    *walk = (struct erasure_walk){.key = key};
}

int chat_find_erasure(struct chat *chat, struct bytes user_id)
{
    struct erasure_walk walk = {0};
    return user_id.size == 0 ? find_next(chat, &walk)
                             : chat_get_record(chat, RECORD_KEY(erasure_record, user_id), NULL);
}

static int look(struct step *step, const struct erasure *erasure)
{
    switch (step->walk->stage) {
    case ERASURE_AT_HOOKS:
        return look_at_ids(step, RECORD_PREFIX(hook_record), match_hook, ERASURE_HOOKS);
    case ERASURE_AT_MEMBERSHIPS:
        return look_at_memberships(step);
    case ERASURE_AT_UPLOADING:
        return look_at_uploads(step, FILE_UPLOADING);
    case ERASURE_AT_UNATTACHED:
        return look_at_uploads(step, FILE_UNATTACHED);
    case ERASURE_AT_MESSAGES:
        return look_at_messages(step, erasure);
    case ERASURE_AT_HELD:
        return look_at_held(step);
    case ERASURE_AT_RECORDS:
        return look_at_records(step);
    case ERASURE_AT_END:
        propose(step, (struct erasure_change){.operation = ERASURE_END});
        break;
    }
    return 0;
}

int erasure_walk_step(struct chat *chat, struct erasure_walk *walk, struct buf *command)
{
    struct buf value = {0};
    struct erasure erasure;
    int rc = walk->user_id[0] != '\0' ? 0 : find_next(chat, walk);
    if (rc != 0) {
        return rc;
    }
    struct step step = {
        .chat = chat, .walk = walk, .user_id = bytes_of_text(walk->user_id), .command = command};
    account_subject_key(step.user_id, step.subject);
    rc = CHAT_FIND(chat, &value, &erasure, erasure_record, step.user_id);
    if (rc == ERR_NOT_FOUND || (rc == 0 && walk->round != 0 && walk->round != erasure.round)) {
        erasure_walk_skip(walk);
        rc = 0;
    } else if (rc == 0) {
        walk->round = erasure.round;
        rc = look(&step, &erasure);
    }
    buf_finish(&step.memory);
    buf_finish(&value);
    return rc == 0 && buf_failed(command) ? ERR_NOMEM : rc;
}
