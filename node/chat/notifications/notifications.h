/* People's settings for notifications, and the progress of mail about missed messages, as the log
 * and the store hold them. */
#ifndef RAFTOGRAM_CHAT_NOTIFICATIONS_H
#define RAFTOGRAM_CHAT_NOTIFICATIONS_H

#include "chat/attention/attention.h"

#define NOTIFICATIONS_ZONE_BYTES_MAX 64
#define NOTIFICATIONS_LANGUAGE_BYTES_MAX 64
#define NOTIFICATIONS_HOURS_MAX 70
#define NOTIFICATIONS_KEY_BYTES 32
#define NOTIFICATIONS_REPORTED_MAX 1024 /* people in one NOTIFICATIONS_PROGRESS */
#define MINUTES_PER_DAY 1440

/* ---- hours: a list of these, each number as 8 bytes ---- */

struct notification_hours {
    uint64_t weekday; /* 1 is Monday */
    uint64_t from_minute;
    uint64_t to_minute; /* exclusive */
};
#define NOTIFICATIONS_HOURS_BYTES_MAX (NOTIFICATIONS_HOURS_MAX * sizeof(struct notification_hours))

bool notification_hours_are_valid(const struct notification_hours *hours);
void notification_hours_add(struct buf *list, const struct notification_hours *hours);
/* Takes the next item from the front. Returns false at the end. */
bool notification_hours_next(struct bytes *list, struct notification_hours *out);

/* ---- records (notifications_records.c) ---- */

struct notification_settings {
    uint64_t is_mail_off;
    struct bytes time_zone;
    struct bytes hours;
    uint64_t mail_since_ms; /* when mail was last switched on again; 0: it was never off */
};
RECORD_TYPE(notification_settings_record, struct notification_settings,
            const struct reader_key *reader);

struct notification_language {
    struct bytes tag;
};
RECORD_TYPE(language_record, struct notification_language, const struct reader_key *reader);

/* The mail of one person. All are log times. */
struct missed_mail {
    uint64_t done_ms;    /* messages up to it are done with */
    uint64_t planned_ms; /* a mail about those up to it may have been sent; 0: none */
    uint64_t mailed_ms;  /* when the relay accepted the last one */
};
RECORD_TYPE(missed_mail_record, struct missed_mail, const struct reader_key *reader);

/* Messages up to this log time are done with for everybody. Absent while mail is off. */
struct missed_position {
    uint64_t position_ms;
};
RECORD_TYPE(missed_position_record, struct missed_position, void);
/* The cluster's secret, from which unsubscribe codes and Message-IDs are derived. */
RECORD_TYPE(missed_key_record, struct bytes, void);

/* ---- the value of a COMMAND_NOTIFICATIONS ---- */

/* The numbers never change their meaning. Each names the fields that it uses. */
enum notifications_operation {
    NOTIFICATIONS_SET = 1,       /* user_id, is_mail_off, time_zone, hours */
    NOTIFICATIONS_STOP_MAIL = 2, /* user_id, proof */
    /* Only from the leader: position_ms (0: mail is off), people; key if there may be none. */
    NOTIFICATIONS_PROGRESS = 3,
};

struct notifications_change {
    uint64_t operation;
    struct bytes user_id;
    uint64_t is_mail_off;
    struct bytes time_zone;
    struct bytes hours;
    struct bytes proof; /* account_subject_key() of the secret, which stays out of the log */
    struct bytes key;   /* becomes the cluster's, unless that has one */
    uint64_t position_ms;
    struct bytes people; /* a list, by missed_mail_add() */
};
#define NOTIFICATIONS_PERSON_BYTES (sizeof(struct missed_mail) + ACCOUNT_ID_BYTES_MAX)
#define NOTIFICATIONS_PEOPLE_BYTES_MAX (NOTIFICATIONS_REPORTED_MAX * NOTIFICATIONS_PERSON_BYTES)

void missed_mail_add(struct buf *list, struct bytes user_id, const struct missed_mail *mail);
/* Takes the next item from the front. Returns false at the end. */
bool missed_mail_next(struct bytes *list, struct bytes *user_id, struct missed_mail *out);

/* Appends the whole command. */
void notifications_encode_command(const struct notifications_change *change, struct buf *out);
void notifications_change_encode(const struct notifications_change *change, struct buf *out);
/* Also checks that the operation is known and has its fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int notifications_change_decode(struct bytes value, struct notifications_change *out);

/* Derives the secret of the account's unsubscribe links. It changes with the address. */
void notifications_derive_secret(struct bytes key, const struct account *account,
                                 uint8_t out[ACCOUNT_KEY_BYTES]);
/* True if `proof` is that of the account's secret. `key` is empty if the cluster has none. */
bool notifications_is_proof(struct bytes key, const struct account *account, struct bytes proof);

/* ---- the value of a COMMAND_LANGUAGE: a NOTIFICATIONS_SET with a language ---- */

#define NOTIFICATIONS_LANGUAGE_FORMAT 12
#define LANGUAGE_CHANGE_BYTES_MAX (NOTIFICATIONS_HOURS_BYTES_MAX + 256)

struct language_change {
    struct notifications_change set;
    struct bytes tag;       /* empty: clear it */
    uint64_t is_suggestion; /* only the tag is stored, and only if the account has none */
};
/* Appends the whole command. */
void language_encode_command(const struct language_change *change, struct buf *out);
void language_change_encode(const struct language_change *change, struct buf *out);
/* Errors: ERR_CORRUPT. */
[[nodiscard]] int language_change_decode(struct bytes value, struct language_change *out);

#endif
