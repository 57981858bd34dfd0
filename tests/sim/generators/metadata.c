/* Sets and removes entries of a channel's metadata. Every node must have those that were accepted
 * since the channel began. */
#include "chat/metadata/metadata.h"
#include "chat/channels/conversation_queries.h"
#include "chat/metadata/metadata_change.h"
#include "generators/generator.h"

static const char *const keys[] = {"a", "b", "c"};
static const char *const values[] = {"", "1", "2"};

enum { KEYS = sizeof(keys) / sizeof(keys[0]), VALUES = sizeof(values) / sizeof(values[0]) };

struct model {
    uint8_t values[TEAM_CHANNELS][KEYS]; /* positions in `values` */
};

static bool generate(void *model, struct team_draft *draft)
{
    struct sim *sim = draft->sim;
    if (draft->person == TEAM_NONE || draft->channel < TEAM_PUBLIC_CHANNELS) {
        return false;
    }
    for (size_t i = 0; i < KEYS; i++) {
        if (sim_one_in(sim, 2)) {
            metadata_add(&draft->payload,
                         (struct metadata_entry){keys[i], values[sim_below(sim, VALUES)]});
        }
    }
    const struct metadata_change change = {
        .claims = REACH_PRIVATE | (sim_one_in(sim, 2) ? REACH_ACCESS : 0),
        .channel_id = team_channel_id(draft->channel),
        .entries = buf_bytes(&draft->payload),
    };
    metadata_change_encode(&change, &draft->value);
    draft->command = (struct command){
        .kind = COMMAND_METADATA, .value = buf_bytes(&draft->value), .guard = draft->command.guard};
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        if (team_is_new_life(entry, i)) {
            memset(model->values[i], 0, KEYS);
        }
    }
    if (entry->command.kind != COMMAND_METADATA || entry->result.outcome != COMMAND_OK) {
        return;
    }
    struct metadata_change change;
    CHECK(metadata_change_decode(entry->command.value, &change) == 0);
    const int channel = team_find_channel(change.channel_id);
    if ((change.claims & REACH_ACCESS) == 0 &&
        !team_is_from_owner(entry, &entry->after->channels[channel])) {
        team_expect(entry, COMMAND_FORBIDDEN);
    }
    for (struct metadata_entry set; metadata_next(&change.entries, &set);) {
        model->values[channel][set.key[0] - 'a'] =
            set.value[0] != '\0' ? (uint8_t)(set.value[0] - '0') : 0;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < TEAM_CHANNELS; i++) {
        const struct channel_info *info = &replica->state->channels[i];
        struct conversation conversation = {0};
        SCOPED(buf) memory = {}, expected = {};
        if (info->number != 0) {
            CHECK(chat_find_conversation(replica->chat, info, &memory) == 0);
            CHECK(RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) == 0);
        }
        for (size_t j = 0; j < KEYS; j++) {
            if (model->values[i][j] != 0) {
                metadata_add(&expected,
                             (struct metadata_entry){keys[j], values[model->values[i][j]]});
            }
        }
        if (!bytes_equal(conversation.metadata, buf_bytes(&expected))) {
            sim_violation(replica->sim, "channel %d has the wrong metadata on %s", i,
                          replica->name);
        }
    }
}

const struct generator metadata_generator = {
    .weight = 3,
    .seed_min = 15000000000,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
