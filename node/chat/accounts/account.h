/* Accounts, tokens and invites: their records in the store, and the commands that change them.
 * Passwords, tokens and invite codes enter the log and the store only as hashes.
 *
 * A *subject* is the authenticated name of a caller, with or without an account. Records that later
 * formats have extended leave out their last fields while those are all zero. */
#ifndef RAFTOGRAM_CHAT_ACCOUNT_H
#define RAFTOGRAM_CHAT_ACCOUNT_H

#include "chat/records/record.h"

#define ACCOUNT_ID_BYTES_MAX 32
#define ACCOUNT_SUBJECT_BYTES_MAX 256
#define ACCOUNT_NAME_BYTES_MAX 128  /* of a display name, and of a token's name */
#define ACCOUNT_FOLDED_BYTES_MAX 32 /* the indexed prefix of a case-folded display name */
#define ACCOUNT_ROLE_BYTES_MAX 64
#define ACCOUNT_ROLES_MAX 64
#define ACCOUNT_ROLES_BYTES_MAX (ACCOUNT_ROLES_MAX * (ACCOUNT_ROLE_BYTES_MAX + 1))
#define ACCOUNT_RESERVED_BYTES_MAX 8192
#define ACCOUNT_PASSWORD_BYTES_MAX 127 /* of the encoded hash */
#define ACCOUNT_HASH_BYTES 32          /* SHA-256 of a token or code */
#define ACCOUNT_KEY_BYTES 12           /* of a subject key or token id: the start of a SHA-256 */
#define ACCOUNT_SESSIONS_MAX 100       /* of one account; a further one ends the oldest */
#define ACCOUNT_API_TOKENS_MAX 100
#define ACCOUNT_ANCESTORS_BYTES_MAX ((size_t)8 * ACCOUNT_KEY_BYTES)
#define ACCOUNT_INVITES_MAX 1000 /* open ones of one admin */
#define ACCOUNT_TTL_MS_MAX (UINT64_C(100) * 366 * 24 * 3600 * 1000)
#define ACCOUNT_RECENT_LOGIN_MS (UINT64_C(10) * 60 * 1000) /* stored commands depend on it */
#define ACCOUNT_EMAIL_BYTES_MAX 254
#define ACCOUNT_STATUS_BYTES_MAX 256
#define ACCOUNT_AVATAR_BYTES_MAX (64u << 10)
#define ACCOUNT_AVATAR_VERSION_BYTES 8
#define ACCOUNT_IDENTITIES_MAX 16 /* of one account; a further one drops the oldest */
#define ACCOUNT_IDENTITIES_BYTES_MAX (ACCOUNT_IDENTITIES_MAX * ACCOUNT_HASH_BYTES)
#define ACCOUNT_CHANGE_BYTES_MAX 32768
#define ACCOUNT_EXTENDED_BYTES_MAX (ACCOUNT_CHANGE_BYTES_MAX + ACCOUNT_AVATAR_BYTES_MAX)
#define ACCOUNT_RESULT_BYTES_MAX 8192
#define ACCOUNT_CHANNEL_ID_BYTES_MAX 256
#define ACCOUNT_INVITE_CHANNELS_MAX 50
#define ACCOUNT_INVITE_CHANNELS_BYTES_MAX \
    (ACCOUNT_INVITE_CHANNELS_MAX * (sizeof(uint64_t) + ACCOUNT_CHANNEL_ID_BYTES_MAX + 1))
#define ACCOUNT_GUEST_CHANNELS_MAX 1000 /* the public ones of one guest */
#define ACCOUNT_CHANNELS_BYTES_MAX \
    ((size_t)ACCOUNT_GUEST_CHANNELS_MAX * (ACCOUNT_CHANNEL_ID_BYTES_MAX + 1))

/* ---- lists of names: each is followed by a 0 byte ---- */

void account_list_add(struct buf *list, struct bytes name);
/* Takes the next name from the front of the list; `out` is followed by a 0 byte. Returns false at
 * the end. */
bool account_list_next(struct bytes *list, struct bytes *out);
/* The same for a list in which 8 bytes, little-endian, come before each name. */
bool account_list_next_numbered(struct bytes *list, uint64_t *number, struct bytes *out);
size_t account_list_count(struct bytes list);
bool account_list_has(struct bytes list, struct bytes name);
/* True if the lists have a name in common. */
bool account_lists_meet(struct bytes a, struct bytes b);

/* True for at most ACCOUNT_ROLES_MAX different roles. */
bool account_is_role_list(struct bytes list);

/* True for [a-z][a-z0-9_-]{0,31}. */
bool account_is_id(struct bytes id);
#define ACCOUNT_NUMBERED_IDS_MAX 100 /* if "ann2" to "ann100" are taken, the log index is added */
/* Returns the id with a number at its end, as a view of `memory`. */
struct bytes account_number_id(struct bytes id, uint64_t number, char memory[ACCOUNT_ID_BYTES_MAX]);
/* True if `id` could be an account, and is not that of `subject`. */
static inline bool account_is_other(struct bytes id, struct bytes subject)
{
    return !bytes_equal(id, subject) && account_is_id(id);
}

/* ---- records (account_records.c) ---- */

enum account_flag {
    ACCOUNT_IS_BOT = 1 << 0,
    ACCOUNT_IS_DISABLED = 1 << 1,
    ACCOUNT_IS_EXTERNAL = 1 << 2,  /* of the OpenID provider */
    ACCOUNT_HAS_OWN_NAME = 1 << 3, /* the provider no longer sets the display name */
    ACCOUNT_IS_ERASED = 1 << 4,    /* only the id is left; it stays disabled */
    ACCOUNT_IS_UNCLAIMED = 1 << 5, /* a person who has had no password or identity yet */
    ACCOUNT_IS_QUIET = 1 << 6,     /* "do not disturb", until status_until_ms */
    ACCOUNT_IS_ERASING = 1 << 7,   /* the leader still removes what was theirs (people/erasure.h) */
    ACCOUNT_IS_GUEST = 1 << 8,     /* the roles count for nothing (guests/guest.h) */
    ACCOUNT_HAS_PROVEN_EMAIL = 1 << 9,   /* see account_has_proven_email() (mail/mail.h) */
    ACCOUNT_HAS_SECOND_FACTOR = 1 << 10, /* second_factor/second_factor.h */
    ACCOUNT_IS_PROVISIONED = 1 << 11,    /* these three: provisioning/provisioning.h */
    ACCOUNT_IS_DEPROVISIONED = 1 << 12,
    ACCOUNT_IS_DISABLED_BY_PROVIDER = 1 << 13,
    /* From format 12 on: the account was disabled at some time, which withdrew the proof of its
     * address. The address counts as proven only with ACCOUNT_HAS_PROVEN_EMAIL. */
    ACCOUNT_NEEDS_EMAIL_PROOF = 1 << 15,
    ACCOUNT_HAS_KEPT_MESSAGES = 1 << 16, /* from format 14 on: erased, but its messages were kept */
    ACCOUNT_IS_END_USER = 1 << 17,       /* always with ACCOUNT_IS_GUEST (end_users/end_user.h) */
};

struct account {
    struct bytes id;
    struct bytes name;   /* empty: the id */
    struct bytes folded; /* what is indexed of the name */
    struct bytes roles;
    struct bytes password;   /* empty: none */
    uint64_t password_index; /* the log entry that set it */
    uint64_t flags;
    /* Only extended changes set the rest. Without any of it, the record ends here. */
    struct bytes email;
    /* The OpenID Connect identities that may log in, as hashes of issuer and sub, oldest first.
     * Empty: any whose identity_record names this account. */
    struct bytes identities;
    struct bytes status;
    uint64_t status_until_ms;    /* 0: no end */
    struct bytes avatar_version; /* empty: no picture */
    /* Since command format 11. Without it, the record ends here. */
    uint64_t guest_until_ms; /* the leader then disables a guest; 0: never */
};
RECORD_TYPE(account_record, struct account, struct bytes user_id);
RECORD_TYPE(avatar_record, struct bytes, struct bytes user_id);
/* Finds accounts by display name. It has an entry for each prefix of the folded name that the id
 * does not share. */
RECORD_TYPE(name_index_record, struct bytes, struct bytes prefix, struct bytes user_id);
/* How many accounts have the role: see account_has_active_roles(). */
RECORD_TYPE(role_count_record, struct bytes, struct bytes role);
/* The user id that an OpenID Connect issuer and sub log in to. */
RECORD_TYPE(identity_record, struct bytes, const uint8_t hash[ACCOUNT_HASH_BYTES]);
RECORD_TYPE(used_setup_code_record, struct bytes, const uint8_t hash[ACCOUNT_HASH_BYTES]);
/* Exists once an account command has been applied. */
RECORD_TYPE(accounts_marker_record, struct bytes, void);

static inline bool account_is_guest(const struct account *account)
{
    return (account->flags & ACCOUNT_IS_GUEST) != 0;
}

static inline bool account_is_end_user(const struct account *account)
{
    return (account->flags & ACCOUNT_IS_END_USER) != 0;
}

static inline bool account_has_second_factor(const struct account *account)
{
    return (account->flags & ACCOUNT_HAS_SECOND_FACTOR) != 0;
}

static inline bool account_has_left_provider(const struct account *account)
{
    return (account->flags & (ACCOUNT_IS_DEPROVISIONED | ACCOUNT_IS_DISABLED_BY_PROVIDER)) != 0;
}

/* True if the account counts as a holder of its roles. An unclaimed one does not, because it is
 * possible that nobody will ever log in to it. */
static inline bool account_has_active_roles(const struct account *account)
{
    return (account->flags & (ACCOUNT_IS_DISABLED | ACCOUNT_IS_UNCLAIMED | ACCOUNT_IS_GUEST)) == 0;
}

/* True if the identity, whose record names the account, has not been replaced by another. */
bool account_has_identity(const struct account *account, const uint8_t hash[ACCOUNT_HASH_BYTES]);
/* True if the status, with ACCOUNT_IS_QUIET, has not ended. */
static inline bool account_is_status_current(const struct account *account, uint64_t now_ms)
{
    return account->status_until_ms == 0 || now_ms < account->status_until_ms;
}

/* The enabled people who have one email address, in a value whose size does not depend on their
 * number. */
struct account_holders {
    uint8_t count[8];                  /* little-endian */
    uint8_t ids[ACCOUNT_ID_BYTES_MAX]; /* their XOR, and so the id of a sole holder */
};
RECORD_TYPE(email_index_record, struct bytes, const uint8_t hash[ACCOUNT_HASH_BYTES]);

/* A ticket lets a session that has just proved its password connect an OpenID Connect identity to
 * its account. It is replicated so that any node can serve the provider's callback. */
struct account_ticket {
    struct bytes hash;
    struct bytes session; /* a token's id */
    uint64_t password_index;
    uint64_t expires_ms;
};
RECORD_TYPE(ticket_record, struct account_ticket, struct bytes user_id);

/* When a subject last lost access. Apply compares a command's guard (command.h) with it, to refuse
 * a command that was authorized before that. The fields are log indexes; 0: never. */
struct account_standing {
    uint64_t restricted_index; /* the subject lost a role, its password, or all access */
    uint64_t revoked_index;    /* one of its tokens ended */
    uint64_t is_disabled;
};
/* Also for subjects without an account. */
RECORD_TYPE(standing_record, struct account_standing, const uint8_t subject[ACCOUNT_KEY_BYTES]);

/* When and how an account was created. Messages that were written under its id before that do not
 * belong to it. An account from before command format 13 has no origin. */
struct account_origin {
    uint64_t index; /* of the log entry */
    uint64_t time_ms;
    uint64_t is_imported; /* an import has created it, or has matched a person with it */
    struct bytes invite;  /* from format 14 on: the id of the shared link that it came by */
};
RECORD_TYPE(account_origin_record, struct account_origin, const uint8_t subject[ACCOUNT_KEY_BYTES]);

/* True if the account was created after `written_ms`. An origin in the future was dated by a clock
 * that has since been corrected, and proves nothing. */
static inline bool account_is_later(const struct account_origin *origin, uint64_t written_ms,
                                    uint64_t now_ms)
{
    return written_ms < origin->time_ms && origin->time_ms <= now_ms;
}

enum account_token_kind { ACCOUNT_SESSION = 1, ACCOUNT_API = 2, ACCOUNT_INVITE = 3 };

/* How an invite has reached its person. */
enum account_mailing {
    ACCOUNT_NOT_MAILED,
    ACCOUNT_MAILED,    /* to its `email`, or else to the account's; redeeming proves that address */
    ACCOUNT_REQUESTED, /* by RequestPasswordReset; its owner is the account */
};

struct account_token {
    uint64_t kind;
    struct bytes hash;
    struct bytes owner; /* an invite's is its creator, who may have no account */
    struct bytes name;
    uint64_t created_index;
    uint64_t created_ms;
    uint64_t expires_ms; /* 0: never */
    /* Of an invite: */
    uint64_t uses_left;
    struct bytes roles;
    struct bytes user_id;         /* whose password it resets; empty: nobody's */
    uint64_t is_owner_configured; /* the users file or certificate_roles had the creator */
    /* Of a bot's token, since command format 10. Without it, the record ends before. */
    struct bytes creator;
    /* Of an invite, since command format 11. Without any of them, the record ends before. */
    uint64_t is_guest;
    uint64_t guest_until_ms;
    struct bytes channels; /* for each: its life, little-endian, its stored id and a 0 byte */
    struct bytes email;    /* that the account gets */
    uint64_t mailing;      /* enum account_mailing */
    /* Of a bot's token or an invite, since command format 13 (origins.h). Without them, the record
     * ends before. An invite that a bot has made also has the creator of that bot's token. */
    struct bytes ancestors; /* the ids of the credentials that led to it; the last one created it */
    struct bytes sponsor;   /* the creator of the first bot's token among those */
    /* Since command format 14. Without them, the record ends before. */
    uint64_t used_day_ms;      /* as in activity/activity.h; 0: no use is known */
    uint64_t device;           /* of a session: see base/device.h */
    uint64_t authenticated_ms; /* of a session: the provider's auth_time; 0: as created_ms */
};

/* When the person of a session has last proved who they are. */
static inline uint64_t account_login_ms(const struct account_token *session)
{
    return session->authenticated_ms != 0 ? session->authenticated_ms : session->created_ms;
}
RECORD_TYPE(token_record, struct account_token, const uint8_t id[ACCOUNT_KEY_BYTES]);

/* An entry of token_list_record. */
struct account_owned {
    uint8_t kind;
    uint8_t id[ACCOUNT_KEY_BYTES];
    uint8_t expires_ms[8]; /* little-endian */
};
/* The owner's tokens, oldest first. */
RECORD_TYPE(token_list_record, struct bytes, const uint8_t subject[ACCOUNT_KEY_BYTES]);

/* The secret key for the `keyed_hash` of the next two records. */
RECORD_TYPE(hash_key_record, struct bytes, void);
/* The account of this issuer and sub is erased. */
RECORD_TYPE(erased_identity_record, struct bytes, const uint8_t keyed_hash[ACCOUNT_HASH_BYTES]);
/* The user id of a person in an import's source (import/import.h). */
RECORD_TYPE(imported_user_record, struct bytes, const uint8_t keyed_hash[ACCOUNT_HASH_BYTES]);

/* ---- keys ---- */

/* Computes the *subject key*, the fixed-size hash that identifies a subject in record keys. */
void account_subject_key(struct bytes subject, uint8_t out[ACCOUNT_KEY_BYTES]);

/* Addresses are equal regardless of the case of ASCII letters. Unicode's case mappings would make
 * different mailboxes equal. */
struct record_key account_key_of_email(struct bytes email);
struct record_key account_key_of_erased(struct bytes key, const uint8_t hash[ACCOUNT_HASH_BYTES]);
struct record_key account_key_of_source(struct bytes key, const uint8_t hash[ACCOUNT_HASH_BYTES]);

/* ---- what a COMMAND_ACCOUNT, COMMAND_ACCOUNT_EXTENDED or COMMAND_GUEST carries ---- */

/* The numbers never change their meaning. Each names the fields that it uses. */
enum account_operation {
    /* proof (the code's hash), user_id, name, password, token, ttl_ms; for the setup code also
     * ACCOUNT_WITH_SETUP_CODE and roles */
    ACCOUNT_REGISTER = 1,
    ACCOUNT_LOGIN = 2, /* user_id, proof (the password hash that was verified), token, ttl_ms */
    /* proof (hash of issuer and sub), user_id (the preferred one), reserved, name, roles,
     * admin_roles; token and ttl_ms for a login, without which an existing account is unchanged.
     * If extended: previous, email (a verified one), external_ids, ACCOUNT_WITH_CLAIM */
    ACCOUNT_ENROL = 3,
    ACCOUNT_SET_NAME = 4,     /* user_id, name */
    ACCOUNT_SET_PASSWORD = 5, /* user_id, proof (as LOGIN), password, token (the one to keep) */
    ACCOUNT_CREATE_BOT = 6,   /* user_id, name, roles */
    ACCOUNT_SET_ROLES = 7,    /* user_id, roles, admin_roles */
    ACCOUNT_SET_DISABLED = 8, /* user_id (any subject), admin_roles; ACCOUNT_WITH_DISABLED */
    /* actor, user_id, name, token, ttl_ms. If extended: also for an external account */
    ACCOUNT_CREATE_TOKEN = 9,
    /* actor, user_id (for a reset), roles, uses, token, ttl_ms; ACCOUNT_WITH_CONFIGURED_ACTOR. If
     * of guests: channels, until_ms, email; ACCOUNT_WITH_GUEST, ACCOUNT_WITH_MAIL */
    ACCOUNT_CREATE_INVITE = 10,
    ACCOUNT_REVOKE =
        11, /* actor, proof (the token's id); ACCOUNT_WITH_ADMIN, ACCOUNT_WITH_LOGOUT */
    /* These are always extended. */
    ACCOUNT_CREATE_USER = 12, /* user_id, name, roles, email */
    ACCOUNT_LINK = 13,        /* user_id, proof (as ENROL), previous, admin_roles */
    /* user_id, proof (as LOGIN), ticket, session, ttl_ms, admin_roles */
    ACCOUNT_CREATE_TICKET = 14,
    ACCOUNT_CONNECT = 15,    /* as an ENROL that logs in, with the ticket and its user_id */
    ACCOUNT_SET_STATUS = 16, /* user_id, status, until_ms; ACCOUNT_WITH_QUIET */
    ACCOUNT_SET_AVATAR = 17, /* user_id, image */
    /* proof (the source key's hash), user_id (the preferred one), reserved, name, roles, email;
     * ACCOUNT_WITH_BOT, ACCOUNT_WITH_DISABLED, ACCOUNT_WITH_EXISTING. If of guests:
     * ACCOUNT_WITH_GUEST */
    ACCOUNT_IMPORT = 18,
    /* These are always of guests. */
    /* user_id, until_ms, admin_roles, channels (those that a new guest may keep);
     * ACCOUNT_WITH_GUEST */
    ACCOUNT_SET_GUEST = 19,
    ACCOUNT_END_GUEST = 20,  /* user_id */
    ACCOUNT_MARK_GUEST = 21, /* user_id */
};

enum account_option {
    ACCOUNT_WITH_SETUP_CODE = 1 << 0,
    ACCOUNT_WITH_DISABLED = 1 << 1,
    ACCOUNT_WITH_CONFIGURED_ACTOR = 1 << 2,
    ACCOUNT_WITH_ADMIN = 1 << 3, /* the actor may revoke anyone's token */
    ACCOUNT_WITH_CLAIM = 1 << 4, /* the address may claim an account */
    ACCOUNT_WITH_QUIET = 1 << 5,
    ACCOUNT_WITH_BOT = 1 << 6,
    ACCOUNT_WITH_EXISTING = 1 << 7, /* user_id is an account, which the source then stands for */
    ACCOUNT_WITH_GUEST = 1 << 8,
    ACCOUNT_WITH_MAIL = 1 << 9,
    /* Of ACCOUNT_ENROL, from format 12 on: `email` is not stored, and serves only to refuse a new
     * account. */
    ACCOUNT_WITH_UNVERIFIED_EMAIL = 1 << 20,
    ACCOUNT_WITH_LOGOUT = 1 << 24, /* the token's invites and scheduled messages stay */
};

/* A change to an account. Apply must not depend on a node's configuration, so the change carries
 * the settings that it needs. */
struct account_change {
    uint64_t operation;
    uint64_t options;
    struct bytes actor;
    struct bytes user_id;
    struct bytes name;
    struct bytes folded; /* the proposer folds the name, since Unicode's tables change */
    struct bytes roles;
    struct bytes admin_roles; /* those with the permission `users` */
    struct bytes reserved;    /* ids that the configuration has, as a list */
    struct bytes proof;
    struct bytes password;
    struct bytes token; /* its hash */
    uint64_t ttl_ms;    /* 0: no end */
    union {
        uint64_t uses;
        uint64_t device; /* from format 14 on: of a new session */
    };
    bool is_extended; /* it has the fields below, and the kind COMMAND_ACCOUNT_EXTENDED */
    struct bytes email;
    struct bytes previous; /* the hashes of the same sub under earlier issuers */
    struct bytes ticket;   /* its hash */
    struct bytes session;  /* a token's id */
    union {
        struct bytes status;
        struct bytes external_ids; /* from format 13 on: the hashes of the claims `sub` and `oid` */
    };
    union {
        uint64_t until_ms;
        uint64_t authenticated_ms; /* from format 14 on: the provider's auth_time; 0: unknown */
    };
    struct bytes image;
    bool is_of_guests;     /* it is extended, has the field below, and the kind COMMAND_GUEST */
    struct bytes channels; /* a list of ids */
};
void account_change_encode(const struct account_change *change, struct buf *out);
/* Also checks that the operation is known and has its fields. */
[[nodiscard]] int account_change_decode(struct bytes data, struct account_change *out);
[[nodiscard]] int account_change_decode_extended(struct bytes data, struct account_change *out);
[[nodiscard]] int account_change_decode_of_guests(struct bytes data, struct account_change *out);
/* "register" and so on, for a decoded change. */
const char *account_change_name(const struct account_change *change);
/* True if the change creates accounts or long-lived tokens, which can wait while a disk is full. */
bool account_change_can_wait(const struct account_change *change);

#endif
