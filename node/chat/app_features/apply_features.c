/* Checks interactions against an app's features. */
#include "chat/app_features/apply_features.h"

#include "chat/app_features/features.h"
#include "chat/guests/apply_contacts.h"

static bool has_shortcut(struct bytes list, const struct interaction *interaction)
{
    for (struct app_shortcut shortcut; app_shortcut_next(&list, &shortcut);) {
        if (bytes_equal(shortcut.callback_id, interaction->action_id) &&
            shortcut.is_for_message == (interaction->type == INTERACTION_MESSAGE_SHORTCUT)) {
            return true;
        }
    }
    return false;
}

/* For a guest, an app outside their channels is like an id that does not exist. */
static struct app_features find_features(struct record_access *records,
                                         const struct interaction *interaction)
{
    struct app_features features = {0};
    if (guests_may_use_app(records, interaction->user_id, interaction->bot_id)) {
        RECORDS_GET(records, &features, app_features_record, interaction->bot_id);
    }
    return features;
}

/* A message is read later with its person's access, which only an account can tell. */
static enum command_outcome check_shortcut(struct record_access *records,
                                           const struct interaction *interaction)
{
    if (!has_shortcut(find_features(records, interaction).shortcuts, interaction)) {
        return COMMAND_SHORTCUT_NOT_FOUND;
    }
    struct account person;
    const bool has_account = account_is_id(interaction->user_id) &&
                             records_get_account(records, interaction->user_id, &person);
    return has_account || interaction->type == INTERACTION_SHORTCUT ? COMMAND_OK
                                                                    : COMMAND_USER_NOT_FOUND;
}

enum command_outcome features_check_interaction(struct record_access *records,
                                                const struct interaction *interaction)
{
    if (records_refuses_erased(records, interaction->user_id)) {
        return COMMAND_USER_NOT_FOUND;
    }
    switch (interaction->type) {
    case INTERACTION_SHORTCUT:
    case INTERACTION_MESSAGE_SHORTCUT:
        return check_shortcut(records, interaction);
    case INTERACTION_HOME_OPENED:
        return find_features(records, interaction).has_home != 0 ? COMMAND_OK : COMMAND_NO_HOME;
    case INTERACTION_MESSAGES_OPENED: {
        const struct app_features features = find_features(records, interaction);
        return features.has_home != 0 || features.is_assistant != 0 ? COMMAND_OK : COMMAND_NO_HOME;
    }
    case INTERACTION_ASSISTANT_THREAD:
        return find_features(records, interaction).is_assistant != 0 ? COMMAND_OK
                                                                     : COMMAND_NOT_AN_ASSISTANT;
    default:
        return COMMAND_OK;
    }
}

uint64_t features_limit_openings(const struct attended *direct,
                                 const struct interaction *interaction)
{
    if (interaction->type != INTERACTION_HOME_OPENED &&
        interaction->type != INTERACTION_MESSAGES_OPENED) {
        return 0;
    }
    struct record_access *records = direct->records;
    uint8_t subject[ACCOUNT_KEY_BYTES];
    struct app_openings openings;
    account_subject_key(interaction->user_id, subject);
    RECORDS_GET(records, &openings, app_openings_record, direct->life, subject, interaction->type);
    const uint64_t owed_ms =
        openings.refilled_ms > records->now_ms ? openings.refilled_ms - records->now_ms : 0;
    if (owed_ms > (APP_OPENINGS_BURST - 1) * APP_OPENING_PERIOD_MS) {
        return openings.sequence;
    }
    openings.sequence = direct->last_sequence + 1;
    openings.refilled_ms = records->now_ms + owed_ms + APP_OPENING_PERIOD_MS;
    RECORDS_PUT(records, &openings, app_openings_record, direct->life, subject, interaction->type);
    return 0;
}
