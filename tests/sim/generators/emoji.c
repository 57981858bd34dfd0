/* Adds and deletes custom emoji and aliases. They must outlive their creators. */
#include "chat/emoji/emoji.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

static const char letters[] = "abc"; /* each is a name */
enum { NAMES = 3 };

struct model {
    struct name {
        enum { FREE, TAKEN, DELETED } state;
        int creator;
        int image; /* the name that has it; TEAM_NONE for an alias of a standard emoji */
    } names[NAMES];
};

static struct bytes name_at(size_t position)
{
    return (struct bytes){letters + position, 1};
}

static int position_of(struct bytes name)
{
    return *(const char *)name.data - 'a';
}

static bool generate(void *model, struct team_draft *draft)
{
    (void)model;
    if (draft->person == TEAM_NONE) {
        return false;
    }
    struct emoji_change change = {.actor_id = team_person_id(draft->person)};
    change.operation = 1 + sim_below(draft->sim, EMOJI_DELETE);
    change.is_admin = sim_below(draft->sim, 2);
    change.name = name_at(sim_below(draft->sim, NAMES));
    if (change.operation != EMOJI_DELETE) {
        change.content = name_at(sim_below(draft->sim, NAMES));
    }
    emoji_change_encode(&change, &draft->value);
    draft->command = (struct command){.kind = COMMAND_EMOJI, .value = buf_bytes(&draft->value)};
    return true;
}

static enum command_outcome add(struct model *model, const struct emoji_change *change)
{
    struct name *name = &model->names[position_of(change->name)];
    const struct name *target = &model->names[position_of(change->content)];
    if (name->state == TAKEN) {
        return COMMAND_EMOJI_EXISTS;
    }
    if (name->state == DELETED && change->is_admin == 0) {
        return COMMAND_EMOJI_WAS_DELETED;
    }
    if (change->operation == EMOJI_ADD_ALIAS && target->state != TAKEN) {
        return COMMAND_EMOJI_NOT_FOUND;
    }
    const int images[] = {position_of(change->name), target->image, TEAM_NONE};
    *name = (struct name){TAKEN, team_find_person(change->actor_id), images[change->operation - 1]};
    return COMMAND_OK;
}

static enum command_outcome delete_name(struct model *model, const struct emoji_change *change)
{
    const int position = position_of(change->name);
    const struct name *name = &model->names[position];
    if (name->state != TAKEN) {
        return COMMAND_EMOJI_NOT_FOUND;
    }
    if (change->is_admin == 0 && name->creator != team_find_person(change->actor_id)) {
        return COMMAND_NOT_EMOJI_CREATOR;
    }
    for (int i = 0; i < NAMES; i++) {
        if (model->names[i].state == TAKEN &&
            (i == position || model->names[i].image == position)) {
            model->names[i].state = DELETED;
        }
    }
    return COMMAND_OK;
}

static void follow(void *model, const struct team_entry *entry)
{
    struct emoji_change change;
    if (entry->command.kind == COMMAND_EMOJI) {
        CHECK(emoji_change_decode(entry->command.value, &change) == 0);
        team_expect(entry, change.operation == EMOJI_DELETE ? delete_name(model, &change)
                                                            : add(model, &change));
    }
}

static bool has(const struct team_replica *replica, struct record_key key)
{
    return team_is_found(chat_get_record(replica->chat, key, NULL));
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (int i = 0; i < NAMES; i++) {
        const struct name *name = &model->names[i];
        const struct bytes text = name_at((size_t)i);
        if (has(replica, RECORD_KEY(emoji_record, text)) != (name->state == TAKEN) ||
            has(replica, RECORD_KEY(emoji_deleted_record, text)) != (name->state == DELETED) ||
            has(replica, RECORD_KEY(emoji_image_record, text)) !=
                (name->state == TAKEN && name->image == i)) {
            sim_violation(replica->sim, "%s has the wrong emoji %c", replica->name, letters[i]);
        }
    }
}

const struct generator emoji_generator = {
    .weight = 2,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
