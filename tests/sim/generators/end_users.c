/* Creates and renames end users, through SetEndUser and first logins that race for the same
 * subjects. Every node must have the account of the first command for each subject. */
#include "chat/end_users/end_user_queries.h"
#include "generators/generator.h"

static const char *const subjects[] = {"customer:a", "customer:b", "customer:c"};

enum { SUBJECTS = sizeof(subjects) / sizeof(subjects[0]) };

struct model {
    uint64_t generated_count;
    struct end_user_model {
        char id[END_USER_ID_BYTES + 1]; /* empty: no account yet */
        char name;
    } end_users[SUBJECTS];
};

static bool generate(void *context, struct team_draft *draft)
{
    struct model *model = context;
    uint8_t number[END_USER_ID_RANDOM_BYTES] = {0};
    char id[END_USER_ID_BYTES + 1];
    /* All ids are in one block, so that apply keeps them as they are. */
    store_u64(number + sizeof(number) - sizeof(uint64_t), ++model->generated_count);
    end_user_make_id(number, id);
    struct end_user_change change = {.new_id = bytes_of_text(id)};
    change.operation = sim_one_in(draft->sim, 2) ? END_USER_SET : END_USER_ENROL;
    change.subject = bytes_of_text(subjects[sim_below(draft->sim, SUBJECTS)]);
    change.name = bytes_of_text(sim_one_in(draft->sim, 2) ? "X" : "Y");
    end_user_change_append_command(&change, &draft->value);
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    struct end_user_change change;
    if (entry->command.kind != COMMAND_END_USER) {
        return;
    }
    team_expect(entry, COMMAND_OK);
    CHECK(end_user_change_decode(entry->command.value, &change) == 0);
    const char letter = ((const char *)change.subject.data)[change.subject.size - 1];
    struct end_user_model *end_user = &model->end_users[letter - 'a'];
    const bool is_new = end_user->id[0] == '\0';
    if (is_new) {
        memcpy(end_user->id, change.new_id.data, change.new_id.size);
    }
    if (is_new || change.operation == END_USER_SET) {
        end_user->name = *(const char *)change.name.data;
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    for (size_t i = 0; i < SUBJECTS; i++) {
        const struct end_user_model *end_user = &model->end_users[i];
        uint8_t subject[ACCOUNT_KEY_BYTES];
        struct account account = {0};
        SCOPED(buf) memory = {};
        account_subject_key(bytes_of_text(subjects[i]), subject);
        const bool is_found =
            team_is_found(chat_find_end_user(replica->chat, subject, &memory, &account));
        if (!bytes_equal(account.id, bytes_of_text(end_user->id)) ||
            (is_found && !bytes_equal(account.name, (struct bytes){&end_user->name, 1}))) {
            sim_violation(replica->sim, "%s has the wrong account on %s", subjects[i],
                          replica->name);
        }
    }
}

const struct generator end_users_generator = {
    .weight = 1,
    .seed_min = 15000000000,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
