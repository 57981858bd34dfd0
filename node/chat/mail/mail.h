/* What mail keeps in the log: addresses that await confirmation, how many mails a person has been
 * sent, and the latest failures. Invites and reset links are tokens (accounts/account.h). */
#ifndef RAFTOGRAM_CHAT_MAIL_H
#define RAFTOGRAM_CHAT_MAIL_H

#include "chat/accounts/account.h"
#include "chat/accounts/account_email.h"

#define MAIL_PER_HOUR_MAX 3         /* resets of one account, and as many confirmations */
#define MAIL_REFUNDS_PER_HOUR_MAX 6 /* deferred confirmations that do not count */
#define MAIL_HOUR_MS (UINT64_C(3600) * 1000)
#define MAIL_RESET_TTL_MS MAIL_HOUR_MS
#define MAIL_CONFIRMATION_TTL_MS (24 * MAIL_HOUR_MS)
#define MAIL_RESET_SENDING_MS (UINT64_C(3300) * 1000) /* a link arrives with five minutes left */
#define MAIL_NOTICE_SENDING_MS (25 * MAIL_HOUR_MS)
#define MAIL_NOTICE_BYTES_MAX 4096 /* its text and its recipient, in any language */
#define MAIL_OWED_MAX 16           /* resets of one account, and as many notices */
#define MAIL_LEASE_MIN_MS UINT64_C(10000)
#define MAIL_LEASE_MAX_MS UINT64_C(120000)
#define MAIL_FAILURES_MAX 20
#define MAIL_PURPOSE_BYTES_MAX 32
#define MAIL_FAILURE_BYTES_MAX 200

/* True if ConfirmEmail, a redeemed mailed invite or single sign-on has proven the address. An
 * account that single sign-on has created never had another source. */
static inline bool account_has_proven_email(const struct account *account)
{
    return account->email.size > 0 &&
           ((account->flags & ACCOUNT_HAS_PROVEN_EMAIL) != 0 ||
            ((account->flags & ACCOUNT_IS_EXTERNAL) != 0 && account->identities.size == 0 &&
             (account->flags & ACCOUNT_NEEDS_EMAIL_PROOF) == 0));
}

static inline bool mail_may_reset(const struct account *account)
{
    return account_has_proven_email(account) && account->password.size > 0 &&
           (account->flags & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_BOT)) == 0;
}

/* From format 12 on, a mailed invite has this name until the relay has accepted its mail. */
#define MAIL_UNSETTLED_NAME "unsettled"

/* ---- records ---- */

/* The address of a person's last SetEmail. */
struct mail_pending {
    struct bytes email;
    struct bytes hash; /* of the code */
    uint64_t password_index;
    uint64_t expires_ms;
    /* From format 12 on: what it has replaced, which MAIL_CANCEL_EMAIL restores. */
    struct bytes earlier_email;
    struct bytes earlier_hash;
    uint64_t earlier_expires_ms;
    /* With single sign-on, the hash of the session that has asked. The code ends with it. */
    struct bytes session;
    struct bytes earlier_session;
};
RECORD_TYPE(mail_pending_record, struct mail_pending, struct bytes user_id);

static inline bool mail_is_confirmable(const struct mail_pending *pending,
                                       const struct account *account, struct bytes hash,
                                       uint64_t now_ms)
{
    return bytes_equal(pending->hash, hash) && now_ms < pending->expires_ms &&
           pending->password_index == account->password_index &&
           (account->flags & ACCOUNT_IS_DISABLED) == 0;
}

/* When the latest mails were granted: 8 bytes each, little-endian, oldest first. */
struct mail_times {
    struct bytes resets;
    struct bytes confirmations;
    struct bytes invite;  /* not a time: see records_replace_addressed_invite() */
    struct bytes refunds; /* from format 12 on */
};
RECORD_TYPE(mail_times_record, struct mail_times, struct bytes user_id);
/* Returns those of the last hour. */
struct bytes mail_recent_times(struct bytes times, uint64_t now_ms);

/* From format 12 on: a reset or a notice that the relay has not accepted yet. */
struct mail_owed {
    struct bytes user_id;
    struct bytes email;
    struct bytes text;       /* of a notice; empty: it is a reset */
    struct bytes hash;       /* of a reset's code, or random. Each sender has its own */
    struct bytes first_hash; /* for a notice's Message-ID */
    uint64_t created_ms;
    uint64_t lease_ms; /* from then on, another sender may take it */
};
/* The id is the start of `hash`. */
RECORD_TYPE(mail_owed_record, struct mail_owed, const uint8_t subject[ACCOUNT_KEY_BYTES],
            const uint8_t id[ACCOUNT_KEY_BYTES]);

static inline bool mail_is_link_open(const struct mail_owed *owed, const struct account_token *link,
                                     const struct account *account)
{
    return mail_may_reset(account) && account_has_email(account, owed->email) &&
           account->password_index <= link->created_index;
}

struct mail_failure {
    uint64_t time_ms;
    struct bytes purpose;
    struct bytes user_id;
    struct bytes error;
};
/* Newest first. Without an account, the subject is the empty one. */
RECORD_TYPE(mail_failure_record, struct mail_failure, uint64_t index,
            const uint8_t subject[ACCOUNT_KEY_BYTES]);

struct mail_success {
    uint64_t time_ms;
};
RECORD_TYPE(mail_success_record, struct mail_success, void);

/* ---- the value of a COMMAND_MAIL ---- */

/* The numbers never change their meaning. */
enum mail_operation {
    MAIL_REQUEST_RESET = 1, /* user_id, hash, email (the account's) */
    MAIL_SET_EMAIL = 2,     /* user_id, hash, email, proof */
    MAIL_CONFIRM_EMAIL = 3, /* user_id, hash; the result is the account */
    MAIL_NOTE_FAILURE = 4,  /* user_id or none, purpose, error, email or none */
    MAIL_NOTE_SUCCESS = 5,
    MAIL_REVOKE_INVITE = 6, /* hash; of one whose mail has failed */
    MAIL_SETTLE_INVITE = 7, /* hash; of one whose mail was accepted. Refused before format 12 */
    MAIL_CANCEL_EMAIL = 8,  /* user_id, hash; of an unsent MAIL_SET_EMAIL. Refused as above */
    /* For struct mail_owed, and refused as above. */
    MAIL_OWE_NOTICE = 9,   /* user_id, hash, email, error (the text) */
    MAIL_RENEW_OWED = 10,  /* user_id, hash */
    MAIL_TAKE_OWED = 11,   /* user_id, hash, proof (the former hash) */
    MAIL_SETTLE_OWED = 12, /* user_id, hash */
};

struct mail_change {
    uint64_t operation;
    struct bytes user_id;
    struct bytes hash; /* of the code */
    struct bytes email;
    struct bytes proof; /* the password hash that was verified */
    struct bytes purpose;
    struct bytes error;
};
#define MAIL_CHANGE_BYTES_MAX (MAIL_NOTICE_BYTES_MAX + 1024)

void mail_change_encode(const struct mail_change *change, struct buf *out);
/* Appends the whole command. */
void mail_encode_command(const struct mail_change *change, struct buf *out);
/* Also checks that the operation is known and has its fields. Errors: ERR_CORRUPT. */
[[nodiscard]] int mail_change_decode(struct bytes value, struct mail_change *out);

#endif
