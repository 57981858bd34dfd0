/* What an app offers beside its commands: shortcuts, a Home, and being an assistant. */
#ifndef RAFTOGRAM_CHAT_APP_FEATURES_FEATURES_H
#define RAFTOGRAM_CHAT_APP_FEATURES_FEATURES_H

#include "chat/accounts/account.h"

#define APP_SHORTCUTS_MAX 20
#define APP_PROMPTS_MAX 4
/* The events of Slack that an app gets only if it subscribes to them. */
#define APP_OPTIONAL_EVENTS                                                                   \
    "team_join,user_change,channel_created,channel_rename,channel_archive,channel_unarchive," \
    "channel_deleted,group_rename,group_archive,group_unarchive"
#define APP_EVENTS_MAX 10
/* Those that it gets unless they are muted. */
#define APP_DEFAULT_EVENTS                                                         \
    "app_home_opened,app_mention,assistant_thread_started,member_joined_channel,"  \
    "member_left_channel,message.channels,message.groups,message.im,message.mpim," \
    "reaction_added,reaction_removed"
#define APP_MUTED_EVENTS_MAX 11
#define APP_MUTED_EVENTS_FORMAT 13
#define APP_MUTED_SIGN '-'
#define APP_FEATURES_BYTES_MAX 8192 /* of one app's texts, which is its share of ListApps */
/* An app is told of so many openings of a tab by one person at once, then of one in each period. */
#define APP_OPENINGS_BURST 30
#define APP_OPENING_PERIOD_MS (UINT64_C(5) * 60 * 1000)

/* The lists are as in account.h. */
struct app_features {
    uint64_t has_home;
    uint64_t is_assistant;
    struct bytes description;
    struct bytes shortcuts; /* of each: "global" or "message", callback id, name, description */
    struct bytes prompts;   /* of each: title, message */
    /* Each is an app_is_optional_event(). From APP_MUTED_EVENTS_FORMAT on, it may also be
     * APP_MUTED_SIGN and an app_is_default_event(). */
    struct bytes events;
};
RECORD_TYPE(app_features_record, struct app_features, struct bytes bot_id);

/* The texts are terminated. */
struct app_shortcut {
    bool is_for_message;
    struct bytes callback_id;
    struct bytes name;
    struct bytes description;
};
void app_shortcut_add(struct buf *list, const struct app_shortcut *shortcut);
/* Takes the next one from the front of a list. Returns false at the end. */
bool app_shortcut_next(struct bytes *list, struct app_shortcut *out);
bool app_is_optional_event(const char *name);
bool app_is_default_event(const char *name);
bool app_gets_event(const struct app_features *features, const char *name);
/* False if a cluster of this command format cannot store them. */
bool app_features_fit_format(const struct app_features *features, uint64_t format);
bool app_features_are_valid(const struct app_features *features);

struct app_openings {
    uint64_t sequence;    /* of the latest that was stored */
    uint64_t refilled_ms; /* when the whole burst is available again */
};
/* `life` is that of the direct channel, and `type` an enum interaction_type. */
RECORD_TYPE(app_openings_record, struct app_openings, uint64_t life, const uint8_t *subject,
            uint64_t type);

/* The value of a COMMAND_APP_FEATURES. */
struct features_change {
    struct bytes bot_id;
    uint64_t is_by_admin; /* otherwise by the bot, which must be an app already */
    struct app_features features;
};
void features_change_encode(const struct features_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int features_change_decode(struct bytes value, struct features_change *out);

#endif
