/* What exceeds the limits of one command stays as it is, and the leader finds it again. */
#include "chat/messages/apply_leftovers.h"

#include "base/errors.h"
#include "chat/apply_record_access.h"
#include "chat/channels/apply_channels.h"
#include "chat/holds/hold.h"
#include "chat/messages/apply_kinds.h"
#include "chat/messages/leftovers.h"
#include "chat/messages/masks.h"
#include "store/message_extras.h"

static_assert(LEFTOVERS_BYTES_MAX + STORE_PAYLOAD_BYTES_MAX + MESSAGE_EXTRAS_BYTES_MAX <
                  HOLD_PRESERVED_BYTES_MAX / 2,
              "a hold gets a copy of everything that one command erases");

struct step {
    struct record_access records;
    struct overlay_channel *channel; /* pinned */
    size_t read_count;
    size_t read_bytes;
    bool has_erased; /* in this channel */
};

static void erase(struct step *step, uint64_t sequence)
{
    struct chat *chat = step->records.chat;
    struct message *message = NULL;
    int rc = apply_find_target(chat, step->channel, sequence, &message);
    step->read_count++;
    step->read_bytes += rc == 0 ? message_data_bytes(message) : 0;
    if (rc == 0 && message_is_leftover(message, step->channel->state.trimmed_sequence)) {
        rc = apply_replace_message(chat, step->channel, message, NULL);
        step->has_erased = true;
    }
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc); /* it is trimmed itself */
    message_unref(message);
}

/* Returns the sequences that are beyond the command's limits. */
static struct bytes erase_listed(struct step *step, struct bytes list)
{
    while (list.size >= sizeof(uint64_t) && step->records.rc == 0 &&
           step->read_count < LEFTOVERS_ERASED_MAX && step->read_bytes < LEFTOVERS_BYTES_MAX) {
        erase(step, load_u64(list.data));
        list = (struct bytes){(const uint8_t *)list.data + sizeof(uint64_t),
                              list.size - sizeof(uint64_t)};
    }
    return list;
}

/* Returns false if there is no such channel. */
static bool enter_channel(struct step *step, struct bytes id)
{
    if (step->records.rc != 0) {
        return false;
    }
    const int rc = apply_find_kept_channel(step->records.chat, id, &step->channel);
    records_fail(&step->records, rc == ERR_NOT_FOUND ? 0 : rc);
    if (rc == 0) {
        step->channel->pins++;
        step->has_erased = false;
    }
    return rc == 0;
}

static void leave_channel(struct step *step)
{
    if (step->has_erased && step->records.rc == 0) {
        step->records.rc = apply_touch_channel(step->records.chat, step->channel);
    }
    step->channel->pins--;
}

static bool is_about_trimmed(const struct overlay_channel *channel, struct bytes key)
{
    const struct record_key prefix = records_of_messages(apply_life_of(channel));
    return bytes_has_prefix(key, record_key_bytes(&prefix)) &&
           key.size >= prefix.size + sizeof(uint64_t) &&
           record_target(key) <= channel->state.trimmed_sequence;
}

/* A deletion removes a message's list of reactions, but not the record of each. */
static void drop_record(struct step *step, struct bytes key)
{
    struct key_parts parts;
    struct record_key own;
    if ((record_key_parse(&edit_list_record, key, &parts) ||
         record_key_parse(&reaction_record, key, &parts)) &&
        record_key_copy(key, &own) == 0) {
        const struct bytes rest = erase_listed(step, records_get(&step->records, own));
        records_put(&step->records, own, rest);
    } else {
        step->records.rc = apply_drop_record(step->records.chat, key);
    }
}

static void drop_records(struct step *step, const struct leftovers_change *change)
{
    struct bytes ids = change->channels;
    for (struct bytes id; command_trim_next(&ids, &id);) {
        if (!enter_channel(step, id)) {
            continue;
        }
        struct bytes keys = change->items;
        for (struct bytes key; step->records.rc == 0 && command_trim_next(&keys, &key);) {
            if (is_about_trimmed(step->channel, key)) {
                drop_record(step, key);
            }
        }
        leave_channel(step);
    }
}

static void advance_scan(struct step *step, const struct leftovers_change *change)
{
    struct leftover_scan position;
    if (!RECORDS_FIND(&step->records, &position, leftover_scan_record)) {
        return;
    }
    position = (struct leftover_scan){change->channels, change->sequence};
    if (enter_channel(step, change->channels)) {
        const struct bytes rest = erase_listed(step, change->items);
        position.sequence = rest.size > 0 ? load_u64(rest.data) - 1 : position.sequence;
        leave_channel(step);
    }
    RECORDS_PUT(&step->records, &position, leftover_scan_record);
}

int apply_leftovers(struct chat *chat, const struct command *command, struct command_result *out)
{
    struct leftovers_change change;
    if (leftovers_change_decode(command->value, &change) != 0) {
        out->outcome = COMMAND_REFUSED;
        return 0;
    }
    struct step step = {.records.chat = chat};
    if (change.operation == LEFTOVERS_DROP) {
        drop_records(&step, &change);
    } else if (change.operation == LEFTOVERS_SCAN) {
        advance_scan(&step, &change);
    } else {
        records_put(&step.records, RECORD_KEY(leftover_scan_record), (struct bytes){0});
    }
    return records_finish(&step.records);
}

int leftovers_begin_scan(struct chat *chat)
{
    struct record_access records = {.chat = chat};
    if (chat->applier.working.channel_count > 0) {
        RECORDS_PUT(&records, &(struct leftover_scan){0}, leftover_scan_record);
    }
    return records_finish(&records);
}
