/* The ids of views, and the value of their command. */
#include "chat/views/view.h"

#include "base/errors.h"
#include "chat/command.h"
#include "chat/record_codec.h"

#define INTERACTION_OF_VIEW_BYTES_MAX (8u << 10)

struct view_pair view_pair_of(struct bytes bot_id, struct bytes user_id)
{
    struct view_pair pair;
    account_subject_key(bot_id, pair.bot);
    account_subject_key(user_id, pair.person);
    return pair;
}

uint64_t view_digest_of(struct bytes text)
{
    uint8_t digest[ACCOUNT_KEY_BYTES];
    account_subject_key(text, digest);
    return load_u64(digest);
}

uint64_t view_trigger_of(struct bytes direct_id, uint64_t sequence)
{
    return view_digest_of(direct_id) + sequence;
}

uint64_t view_sequence_of(struct bytes direct_id, uint64_t trigger)
{
    return trigger - view_digest_of(direct_id);
}

struct record_key view_key_of(const struct view_pair *pair, uint64_t id)
{
    return id == VIEW_HOME_ID ? RECORD_KEY(home_record, pair->bot, pair->person)
                              : RECORD_KEY(modal_record, pair->bot, pair->person, id);
}

static const struct record_field fields[] = {
    RECORD_NUMBER(view_change, operation),
    RECORD_NUMBER(view_change, view_id),
    RECORD_NUMBER(view_change, trigger),
    RECORD_NUMBER(view_change, trigger_ms),
    RECORD_NUMBER(view_change, is_response),
    RECORD_NUMBER(view_change, expected_hash),
    RECORD_NUMBER(view_change, request),
    RECORD_BYTES(view_change, interaction, INTERACTION_OF_VIEW_BYTES_MAX),
    RECORD_BYTES(view_change, answer_channel_ids,
                 (size_t)VIEW_ANSWER_CHANNELS_MAX *(COMMAND_ID_BYTES_MAX + 1)),
    RECORD_BYTES(view_change, pairs, VIEW_SWEEP_PAIRS_MAX * sizeof(struct view_pair)),
    RECORD_BYTES(view_change, encoded_view, VIEW_BYTES_MAX),
};

void view_change_encode(const struct view_change *change, struct buf *out)
{
    struct view_change whole = *change;
    struct buf view = {0};
    RECORD_ENCODE(modal_record, &change->view, &view);
    whole.encoded_view = buf_bytes(&view);
    record_encode(fields, RECORD_COUNT(fields), &whole, out);
    out->failed |= buf_failed(&view);
    buf_finish(&view);
}

static bool is_valid(const struct view_change *change)
{
    if (change->operation == VIEW_SWEEP) {
        return change->pairs.size % sizeof(struct view_pair) == 0;
    }
    const bool is_home = change->view_id == VIEW_HOME_ID;
    const bool fits_view = change->operation == VIEW_UPDATE ||
                           change->operation == VIEW_USE_ELEMENT ||
                           is_home == (change->operation == VIEW_PUBLISH);
    return change->operation < VIEW_SWEEP && fits_view && account_is_id(change->view.bot_id) &&
           change->view.user_id.size > 0;
}

int view_change_decode(struct bytes value, struct view_change *out)
{
    return record_decode(fields, RECORD_COUNT(fields), value, out) == 0 &&
                   RECORD_DECODE(modal_record, out->encoded_view, &out->view) == 0 && is_valid(out)
               ? 0
               : ERR_CORRUPT;
}
