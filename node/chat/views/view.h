/* Modals and Homes: their limits, records and command. Apply treats their JSON as opaque.
 *
 * Every view belongs to a *pair* of an app and a person. A *trigger* is the place of an
 * interaction, and names the stack of modals that it opens. The message of an interaction is
 * never erased by time, so it has only ids. What the person has entered is in a record that
 * expires. */
#ifndef RAFTOGRAM_CHAT_VIEWS_VIEW_H
#define RAFTOGRAM_CHAT_VIEWS_VIEW_H

#include "chat/accounts/account.h"

#define VIEW_CONTENT_BYTES_MAX (256u << 10)
#define VIEW_VALUES_BYTES_MAX (320u << 10) /* what was entered, and initial values */
#define VIEW_ERRORS_BYTES_MAX (32u << 10)
#define VIEW_METADATA_CHARACTERS_MAX 3000
#define VIEW_NAME_CHARACTERS_MAX 255 /* of a callback id and an external id */
#define VIEW_BYTES_MAX (640u << 10)
#define VIEW_ANSWER_CHANNELS_MAX 4
#define VIEW_SWEEP_PAIRS_MAX 4
#define VIEW_TRIGGER_MS UINT64_C(30000)
#ifndef VIEW_LIFETIME_MS
#define VIEW_LIFETIME_MS (UINT64_C(55) * 60 * 1000) /* leaves the job time within the hour */
#endif
#define VIEW_HOME_ID UINT64_C(0)

/* The subject keys of an app and a person. */
struct view_pair {
    uint8_t bot[ACCOUNT_KEY_BYTES];
    uint8_t person[ACCOUNT_KEY_BYTES];
};
struct view_pair view_pair_of(struct bytes bot_id, struct bytes user_id);
/* Names an interaction within its pair. A modal has the id of its trigger. */
uint64_t view_trigger_of(struct bytes direct_id, uint64_t sequence);
/* The reverse. */
uint64_t view_sequence_of(struct bytes direct_id, uint64_t trigger);
uint64_t view_digest_of(struct bytes text);

enum view_flag { VIEW_NOTIFIES_ON_CLOSE = 1 << 0, VIEW_CLEARS_ON_CLOSE = 1 << 1 };

struct view {
    struct bytes bot_id;
    struct bytes user_id;
    uint64_t id;
    uint64_t root_id;
    uint64_t previous_id; /* 0: none */
    uint64_t hash;        /* chosen by the handler, for each update */
    uint64_t version;     /* the log index of that update */
    uint64_t flags;       /* enum view_flag */
    struct bytes content; /* what the person may see */
    struct bytes private_metadata;
    struct bytes callback_id;
    struct bytes external_id;
    struct bytes errors;
    struct bytes values; /* of a use */
};
RECORD_TYPE(home_record, struct view, const uint8_t *bot, const uint8_t *person);
RECORD_TYPE(modal_record, struct view, const uint8_t *bot, const uint8_t *person, uint64_t id);
/* A *use* is the copy of a view that an interaction refers to. */
RECORD_TYPE(view_use_record, struct view, const uint8_t *bot, const uint8_t *person,
            uint64_t trigger);
/* The id of the view whose external id has this digest, in 8 bytes. */
RECORD_TYPE(view_name_record, struct bytes, const uint8_t *bot, uint64_t digest,
            const uint8_t *person);

/* Of a Home or a modal. Their values have the same encoding. */
struct record_key view_key_of(const struct view_pair *pair, uint64_t id);

/* ---- the command ---- */

enum view_operation {
    /* Of the app, in the order of SetViewRequest.Operation. */
    VIEW_OPEN = 0,
    VIEW_PUSH = 1,
    VIEW_UPDATE = 2,
    VIEW_PUBLISH = 3,
    VIEW_CLOSE = 4,
    VIEW_CLEAR = 5,
    VIEW_REJECT = 6,
    /* Of the person, in the order of UseViewRequest.Operation. */
    VIEW_USE_ELEMENT = 7,
    VIEW_USE_SUBMIT = 8,
    VIEW_USE_CLOSE = 9,
    VIEW_USE_CLEAR = 10,
    VIEW_USE_KEEP = 11,
    /* Of the leader: removes what has expired, and all of an erased app. */
    VIEW_SWEEP = 12,
};

struct view_change {
    uint64_t operation;
    uint64_t view_id; /* that it opens or acts on */
    uint64_t trigger; /* 0: none */
    uint64_t trigger_ms;
    uint64_t is_response;     /* to the submission that is the trigger */
    uint64_t expected_hash;   /* 0: any */
    uint64_t request;         /* of a use: the digest of its client message id; 0: none */
    struct bytes interaction; /* of a use, by app_event_encode(); empty: the app is not told */
    struct bytes answer_channel_ids; /* a list: the app may answer privately about these */
    struct bytes pairs;              /* of a sweep: struct view_pair */
    struct bytes encoded_view;       /* private to the codec */
    /* The new view, or the used one as the handler has read it. It has at least both ids, except in
     * a sweep. */
    struct view view;
};
#define VIEW_CHANGE_BYTES_MAX (VIEW_BYTES_MAX + (16u << 10))
void view_change_encode(const struct view_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int view_change_decode(struct bytes value, struct view_change *out);

#endif
