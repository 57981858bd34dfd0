/* Sets notifications, unsubscribes and reports mail. Each person must have what was written last,
 * and nothing once erased. */
#include "chat/notifications/notifications.h"
#include "chat/accounts/account_queries.h"
#include "chat/records/record_queries.h"
#include "generators/generator.h"

#include <string.h>

struct model {
    struct {
        bool is_mail_off;
        size_t hours_size;
        size_t tag_size;
        uint64_t done_ms;
    } people[TEAM_PEOPLE];
    uint64_t position_ms;
    bool has_key;
    uint8_t key[NOTIFICATIONS_KEY_BYTES];
};

static void make_proof(const struct model *model, const struct account *account,
                       uint8_t out[ACCOUNT_KEY_BYTES])
{
    uint8_t secret[ACCOUNT_KEY_BYTES];
    notifications_derive_secret((struct bytes){model->key, sizeof(model->key)}, account, secret);
    account_subject_key((struct bytes){secret, sizeof(secret)}, out);
}

static bool generate(void *model, struct team_draft *draft)
{
    struct sim *sim = draft->sim;
    const struct bytes id = team_person_id((int)sim_below(sim, TEAM_PEOPLE));
    struct notifications_change change = {.operation = 1 + sim_below(sim, 3), .user_id = id};
    uint8_t memory[NOTIFICATIONS_KEY_BYTES] = {(uint8_t)sim_below(sim, 256)};
    if (change.operation == NOTIFICATIONS_SET) {
        for (uint64_t day = sim_below(sim, 4); day > 0; day--) {
            notification_hours_add(&draft->payload, &(struct notification_hours){day, 0, 60});
        }
        change.is_mail_off = sim_one_in(sim, 3);
        change.time_zone = bytes_of_text("UTC");
        change.hours = buf_bytes(&draft->payload);
    } else if (change.operation == NOTIFICATIONS_STOP_MAIL) {
        if (!sim_one_in(sim, 4)) {
            make_proof(model, &(struct account){.id = id}, memory);
        }
        change.proof = (struct bytes){memory, ACCOUNT_KEY_BYTES};
    } else {
        missed_mail_add(&draft->payload, id,
                        &(struct missed_mail){.done_ms = 1 + sim_below(sim, 1000)});
        change.people = buf_bytes(&draft->payload);
        change.position_ms = sim_below(sim, 4);
        change.key = (struct bytes){memory, sizeof(memory)};
    }
    if (change.operation == NOTIFICATIONS_SET && memory[0] % 2 == 0) {
        static const char *const tags[] = {"", "de", "pt-BR"};
        struct language_change language = {.set = change, .is_suggestion = memory[0] / 2 % 2};
        language.tag = bytes_of_text(tags[memory[0] % 3]);
        language_encode_command(&language, &draft->value);
    } else {
        notifications_encode_command(&change, &draft->value);
    }
    CHECK(command_decode(buf_bytes(&draft->value), &draft->command) == 0);
    return true;
}

static bool is_proven(const struct model *model, const struct team_entry *entry,
                      const struct notifications_change *change)
{
    struct buf memory = {0};
    struct account account;
    uint8_t proof[ACCOUNT_KEY_BYTES];
    CHECK(chat_find_account(entry->reference, change->user_id, &memory, &account) == 0);
    make_proof(model, &account, proof);
    buf_finish(&memory);
    return model->has_key && memcmp(proof, change->proof.data, sizeof(proof)) == 0;
}

static void follow_change(struct model *model, const struct team_entry *entry)
{
    struct language_change language = {0};
    const bool has_language = entry->command.kind == COMMAND_LANGUAGE;
    CHECK((has_language ? language_change_decode(entry->command.value, &language)
                        : notifications_change_decode(entry->command.value, &language.set)) == 0);
    const struct notifications_change change = language.set;
    const int person = team_find_person(change.user_id);
    const bool exists = entry->before->people[person].exists &&
                        !team_has_flag(entry->before, person, ACCOUNT_IS_ERASED);
    if (change.operation == NOTIFICATIONS_SET) {
        team_expect(entry, exists ? COMMAND_OK : COMMAND_ACCOUNT_CHANGED);
        if (exists && has_language &&
            (language.is_suggestion == 0 || model->people[person].tag_size == 0)) {
            model->people[person].tag_size = language.tag.size;
        }
        if (language.is_suggestion != 0) {
            return;
        }
        model->people[person].is_mail_off = exists && change.is_mail_off != 0;
        model->people[person].hours_size = exists ? change.hours.size : 0;
    } else if (change.operation == NOTIFICATIONS_STOP_MAIL) {
        const bool stops = exists && is_proven(model, entry, &change);
        team_expect(entry, stops ? COMMAND_OK : COMMAND_MAIL_CODE_INVALID);
        model->people[person].is_mail_off |= stops;
    } else {
        team_expect(entry, COMMAND_OK);
        if (!model->has_key) {
            memcpy(model->key, change.key.data, sizeof(model->key));
        }
        model->has_key = true;
        model->position_ms = change.position_ms;
        model->people[person].done_ms = load_u64(change.people.data);
    }
}

static void follow(void *context, const struct team_entry *entry)
{
    struct model *model = context;
    if (entry->command.kind == COMMAND_NOTIFICATIONS || entry->command.kind == COMMAND_LANGUAGE) {
        follow_change(model, entry);
    }
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        if (team_has_flag(entry->after, i, ACCOUNT_IS_ERASED)) {
            memset(&model->people[i], 0, sizeof(model->people[i]));
        }
    }
}

static void compare(const void *context, const struct team_replica *replica)
{
    const struct model *model = context;
    struct missed_position position;
    CHECK(CHAT_READ(replica->chat, NULL, &position, missed_position_record) == 0);
    if (position.position_ms != model->position_ms) {
        sim_violation(replica->sim, "%s has the wrong position of mail", replica->name);
    }
    for (int i = 0; i < TEAM_PEOPLE; i++) {
        const struct reader_key reader = reader_key_of(team_person_id(i));
        struct notification_settings settings;
        struct missed_mail mail;
        struct notification_language language;
        CHECK(CHAT_READ(replica->chat, NULL, &language, language_record, &reader) == 0);
        CHECK(CHAT_READ(replica->chat, NULL, &settings, notification_settings_record, &reader) ==
              0);
        CHECK(CHAT_READ(replica->chat, NULL, &mail, missed_mail_record, &reader) == 0);
        if (!team_has_flag(replica->state, i, ACCOUNT_IS_ERASING) &&
            ((settings.is_mail_off != 0) != model->people[i].is_mail_off ||
             settings.hours.size != model->people[i].hours_size ||
             language.tag.size != model->people[i].tag_size ||
             mail.done_ms != model->people[i].done_ms)) {
            sim_violation(replica->sim, "person %d has the wrong notifications on %s", i,
                          replica->name);
        }
    }
}

const struct generator notifications_generator = {
    .weight = 2,
    .model_bytes = sizeof(struct model),
    .generate = generate,
    .follow = follow,
    .compare = compare,
};
