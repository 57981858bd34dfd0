/* A command is one change to the replicated state: the contents of a log entry of type COMMAND.
 * This header has the commands, their encoding, and the result of applying one. An entry without
 * data is a no-op, not a command.
 *
 * Integers are little-endian, and a *sized* part is a u32 length and its bytes. In order:
 *
 *   header     u8 format, u8 kind, i64 timestamp_ms. The timestamp has a fixed place, so that the
 *              leader can stamp a forwarded command.
 *   sender_id  Sized; the highest bit of its size is has_reaction_share. Only in some kinds and
 *              formats: see the table, and enum command_head in command_type.h.
 *   mentions   Sized (attention/mention_list.h). Likewise.
 *   fields     Those of the kind's row (command_type.h), each sized. The highest bit of the first
 *              one's size says that options follow.
 *   options    Sized: numbered fields (store/fields.h), as listed in command_options.c. The file
 *              ids, the extras, the admin event, the metadata and the link previews follow, in this
 *              order. The option `files` has the count of the first, and options of their names
 *              have the others' sizes.
 *   guard      A struct command_guard, in every command of format 5 or later; all zero if unused.
 *
 * A SEND_MESSAGES repeats the fields and options of SEND_MESSAGE for each message. An empty
 * channel_id there means the channel of the previous message.
 *
 * A command has the lowest format that can express it, so that older nodes can read it: that of its
 * kind (docs/design/formats.md), unless it uses something from a later row of this table.
 *
 *   format  adds to the encoding
 *   1       the header and the fields
 *   2       SEND_MESSAGES
 *   3       options, on any command and on each message of a SEND_MESSAGES
 *   4       options expire_newest, resets_time
 *   5       the guard
 *   6       options reach, flags; the guard names the sender, if any, even with an as_of of 0
 *   7       option files, and the file ids
 *   8       only the kind HOOK
 *   9       sender_id in every SEND_MESSAGE and SEND_MESSAGES; option share
 *   10      mentions in those two, after a sender_id that may be empty; sender_id (the creator)
 *           in CREATE_CHANNEL; an empty sender_id and mentions in a HOOK that has mentions;
 *           options thread, operation, setting, is_creator_only, minds_leavers, is_import,
 *           is_of_bucket
 *   11      is_here in mentions; options event, claims, is_indexed, is_from_trash, attempt,
 *           extras, about_reach
 *   12      options has_rich_extras, is_by_admin, replaced_sequence
 *   13      options adder, resumption
 *   14      options erases_earlier, metadata, shares_reads, has_metadata, link_previews,
 *           duration_ms */
#ifndef RAFTOGRAM_CHAT_COMMAND_H
#define RAFTOGRAM_CHAT_COMMAND_H

#include "base/buf.h"
#include "base/cost.h"
#include "chat/channels/conversation.h"
#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

#define COMMAND_FORMAT_VERSION 14 /* the newest that this program understands */
/* That of the previous release. Only apply meets a cluster that is below it. */
#define COMMAND_FORMAT_FLOOR 13
#define COMMAND_FORMAT_OLDEST 1
#define COMMAND_RETENTION_FORMAT 3 /* of a command with a retention */
#define COMMAND_TIME_FORMAT 4      /* of a command with expire_newest or resets_time */
#define COMMAND_ACCOUNT_FORMAT 5   /* of an ACCOUNT, and of a command with a guard */
#define COMMAND_PRIVATE_FORMAT 6   /* of topics, and of whatever may reach a private channel */
#define COMMAND_FILE_FORMAT 7      /* of a FILE, and of a message with files */
#define COMMAND_HOOK_FORMAT 8
#define COMMAND_SENDER_FORMAT 9 /* of messages with a sender_id */
#define COMMAND_ATTENTION_FORMAT 10
#define COMMAND_FINALIZE_FORMAT 11
#define COMMAND_UPKEEP_FORMAT 11
#define COMMAND_TEAM_FORMAT 11 /* of policies, the trash, guests, groups and admin events */
#define COMMAND_RESTRICTIONS_FORMAT 12
#define COMMAND_SAFE_FORMAT 13      /* of the rules that make the defaults safe */
#define COMMAND_EVIDENCE_FORMAT 14  /* of complete holds, and of deletions that leave nothing */
#define COMMAND_END_USERS_FORMAT 14 /* of end users, metadata, read receipts and global hooks */
#define COMMAND_CALLS_FORMAT 14
#define COMMAND_DAILY_FORMAT 14 /* of link previews, durations, repeats, keywords and profiles */
#define COMMAND_ID_BYTES_MAX STORE_ID_BYTES_MAX
#define COMMAND_NAME_BYTES_MAX STORE_NAME_BYTES_MAX
#define COMMAND_PAYLOAD_BYTES_MAX \
    STORE_PAYLOAD_BYTES_MAX     /* the most that limits.max_payload_bytes may say */
#define COMMAND_SHARES_FORMAT 9 /* of a SHARES, and of a command with a share */
#define COMMAND_BYTES_MAX (COMMAND_PAYLOAD_BYTES_MAX + 4096)
#define COMMAND_EVENT_BYTES_MAX 656
#define COMMAND_MESSAGES_MAX 1000 /* of one SEND_MESSAGES */
#define COMMAND_REACTION_BYTES_MAX 64
#define COMMAND_EDITS_MAX 1000     /* of one message: its deletion erases them all */
#define COMMAND_REACTIONS_MAX 4000 /* to one message */
/* Once a message has COMMAND_REACTIONS_OPEN, each sender may add COMMAND_REACTION_SHARE more. */
#define COMMAND_REACTIONS_OPEN 2000
#define COMMAND_REACTION_SHARE 20
#define COMMAND_TRIMS_MAX 200 /* channels of one TRIM_CHANNELS */
#define COMMAND_TRIM_BYTES_MAX (COMMAND_TRIMS_MAX * (4 + COMMAND_ID_BYTES_MAX))
#ifndef COMMAND_RECORDS_MAX
#define COMMAND_RECORDS_MAX 400 /* records of one TRIM_CHANNELS */
#endif
#define COMMAND_RECORD_BYTES_MAX (COMMAND_RECORDS_MAX * (4 + COMMAND_ID_BYTES_MAX))

enum command_kind {
    COMMAND_CREATE_CHANNEL = 1, /* channel_id (may be empty), name */
    COMMAND_SEND_MESSAGE = 2,   /* channel_id, author_id, client_message_id, payload */
    COMMAND_KV_SET = 3,         /* key, value */
    COMMAND_KV_DELETE = 4,      /* key */
    COMMAND_SEND_MESSAGES = 5,  /* messages: all are stored or none */
    COMMAND_UPDATE_CHANNEL = 6, /* channel_id, name (empty: as it is); option retention */
    COMMAND_PURGE_CHANNEL = 7,  /* channel_id; option sequence */
    COMMAND_DELETE_CHANNEL = 8, /* channel_id */
    /* channel_ids: those whose oldest messages may be over max_age; record_keys: what trimmed
     * messages and deleted channels have left (stale_records.h) */
    COMMAND_TRIM_CHANNELS = 9,
    /* channel_id, name, value (the topic), payload (a list of members: the owner first, or sorted
     * for a direct channel); options retention, flags */
    COMMAND_CREATE_PRIVATE = 10,
    COMMAND_ADD_MEMBERS = 11,    /* channel_id, author_id, payload (a list); option flags */
    COMMAND_REMOVE_MEMBER = 12,  /* channel_id, author_id, payload (the member) */
    COMMAND_SET_OWNER = 13,      /* channel_id, payload (the member) */
    COMMAND_SET_TOPIC = 14,      /* channel_id, payload */
    COMMAND_MARK_READ = 16,      /* channel_id, author_id (the reader); option sequence */
    COMMAND_ATTEND = 17,         /* channel_id, author_id; an enum attention_operation */
    COMMAND_UPKEEP = 18,         /* value (a struct upkeep_change) */
    COMMAND_CHANGE_JOINS = 19,   /* value (a struct join_change) */
    COMMAND_SET_POLICY = 20,     /* value (policy/) */
    COMMAND_TRASH = 21,          /* value (trash/) */
    COMMAND_MAKE_PRIVATE = 22,   /* value (make_private/) */
    COMMAND_APP_EVENT = 23,      /* value (apps/) */
    COMMAND_APP_FEATURES = 24,   /* value (app_features/) */
    COMMAND_VIEW = 25,           /* value (views/) */
    COMMAND_STREAM = 26,         /* value (streams/) */
    COMMAND_ASSISTANT = 27,      /* value (assistants/) */
    COMMAND_CHANNEL_NAME = 28,   /* value (channel_names/) */
    COMMAND_PROVISION = 29,      /* value (provisioning/) */
    COMMAND_GROUP_CHANNELS = 30, /* value (groups/) */
    COMMAND_ACTIVITY = 31,       /* value (activity/) */
    /* 15 belongs to channels too, 16 and more to what people do in them. */
    COMMAND_ACCOUNT = 32,        /* payload: a struct account_change */
    COMMAND_FILE = 33,           /* value (a struct file_change), channel_id, payload */
    COMMAND_HOOK = 34,           /* value (a struct hook_change), channel_id, payload */
    COMMAND_SHARES = 35,         /* value (a struct share_change) */
    COMMAND_SET_PREFERENCE = 36, /* author_id (whose it is), key, value (empty: remove it) */
    COMMAND_ERASURE = 37,        /* value (a struct erasure_change) */
    COMMAND_PUSH = 38,           /* value (a struct push_change) */
    /* channel_id (a new one, unless it is public), name, author_id (the caller), value (a struct
     * import_channel); options retention, reach */
    COMMAND_IMPORT_CHANNEL = 39,
    COMMAND_IMPORT_MESSAGES = 40,  /* channel_id, payload (each a struct import_message) */
    COMMAND_ADOPT_TOKEN = 41,      /* value (accounts/origins.h) */
    COMMAND_LINKS = 42,            /* value (organization/links.h) */
    COMMAND_RETENTION = 43,        /* value (retention/) */
    COMMAND_HOLD = 44,             /* value (holds/) */
    COMMAND_FINALIZE_13 = 45,      /* value (cluster/finalize.h) */
    COMMAND_ACCOUNT_EXTENDED = 46, /* payload: a struct account_change with is_extended */
    COMMAND_FINALIZE_UPGRADE = 47, /* value (a struct finalize) */
    COMMAND_GUEST = 48,            /* value (guests/) */
    COMMAND_GROUP = 49,            /* value (groups/) */
    COMMAND_ORGANIZATION = 50,     /* value (organization/) */
    COMMAND_APPS = 51,             /* value (apps/) */
    COMMAND_MAIL = 52,             /* value (mail/) */
    COMMAND_NOTIFICATIONS = 53,    /* value (notifications/) */
    COMMAND_SECOND_FACTOR = 54,    /* value (second_factor/) */
    COMMAND_RENEWAL = 55,          /* value (renewal/) */
    COMMAND_SLACK = 56,            /* value (slack/) */
    COMMAND_INTERACTION = 57,      /* value (apps/) */
    COMMAND_TICKET = 58,           /* value (slack/) */
    COMMAND_FINALIZE_12 = 59,      /* value (cluster/finalize.h) */
    COMMAND_SCHEDULED = 60,        /* value (scheduled/) */
    COMMAND_SEND_DUE = 61,         /* value (scheduled/) */
    COMMAND_EMOJI = 62,            /* value (emoji/) */
    COMMAND_LANGUAGE = 63,         /* value (notifications/) */
    COMMAND_FINALIZE_14 = 64,      /* value (cluster/finalize.h) */
    COMMAND_COVERAGE = 65,         /* value (holds/) */
    COMMAND_LEFTOVERS = 66,        /* value (messages/) */
    COMMAND_EXPORT = 67,           /* value (export/) */
    COMMAND_END_USER = 68,         /* value (end_users/) */
    COMMAND_METADATA = 69,         /* value (metadata/) */
    COMMAND_GLOBAL_HOOK = 70,      /* value (hooks/) */
    COMMAND_CALL = 71,             /* value (calls/) */
    COMMAND_LINK_PREVIEWS = 72,    /* value (link_previews/) */
    COMMAND_PROFILE = 73,          /* value (profiles/) */
    COMMAND_KEYWORDS = 74,         /* value (keywords/) */
};

/* Who a command is from, and when its node last knew that their credential and roles were valid.
 * Apply refuses the command if the subject has lost its token or a permission since. */
struct command_guard {
    uint8_t subject[ACCOUNT_KEY_BYTES];
    uint8_t token[ACCOUNT_KEY_BYTES]; /* all zero: none of an account's */
    uint64_t as_of;                   /* a log index; 0: no guard */
};

/* What dispatch knows about the sender of a command whose channel_id may be a private one. */
enum command_reach {
    REACH_PRIVATE = 1 << 0,     /* always set */
    REACH_NOT_PUBLIC = 1 << 1,  /* its roles do not allow the command on a public channel */
    REACH_NAMES_OTHER = 1 << 2, /* the author or reader is not the sender */
    REACH_MANAGE = 1 << 3,      /* it has these permissions of `conversations` */
    REACH_ACCESS = 1 << 4,
};

enum command_thread { THREAD_NONE, THREAD_ONLY, THREAD_AND_CHANNEL };

struct command {
    enum command_kind kind;
    int64_t timestamp_ms; /* log time (driver/requests/clocks.h) when it was proposed */
    struct bytes channel_id;
    struct bytes name;
    struct bytes author_id;
    /* SEND_MESSAGE, SEND_MESSAGES: the caller, if an author may be another person's account. Apply
     * stores it with those messages whose author is. Also set with has_reaction_share. */
    struct bytes sender_id;
    bool has_reaction_share; /* COMMAND_REACTION_SHARE limits the sender_id, if there is one */
    /* SEND_MESSAGE, SEND_MESSAGES: empty, or an entry for each message (attention/mention_list.h).
     * Only with them may a message have a `thread`, or put a reply into an inbox. */
    struct bytes mentions;
    struct bytes client_message_id;
    struct bytes payload;
    struct bytes key;
    struct bytes value;
    struct bytes channel_ids; /* encoded; read by command_trim_next() */
    struct bytes record_keys; /* the same */
    struct bytes messages;    /* encoded; read by command_messages_next() */
    size_t message_count;
    bool has_options;    /* of a decoded SEND_MESSAGES: at least one message has options */
    bool is_from_hook;   /* of the SEND_MESSAGE that apply makes of a post; not encoded */
    bool is_thread_only; /* as thread_sequence: what apply has decided; not encoded */
    uint64_t thread_sequence;
    struct command_guard guard;

    /* Options; 0: absent. */
    uint8_t message_kind;       /* SEND_MESSAGE: of struct message */
    uint64_t target_sequence;   /* SEND_MESSAGE: of struct message */
    uint64_t replaced_sequence; /* SEND_MESSAGE: the version that an edit expects */
    bool erases_earlier;        /* SEND_MESSAGE: an edit destroys the texts before it */
    bool is_id_of_author;  /* SEND_MESSAGE: the client_message_id counts for this author only */
    bool is_moderator;     /* SEND_MESSAGE: may edit and delete the messages of others */
    uint64_t sequence;     /* PURGE_CHANNEL: the last one to go; MARK_READ: the last one read */
    struct bytes file_ids; /* FILE_ID_BYTES each; of a decoded SEND_MESSAGES: its last ones */
    /* CREATE_CHANNEL: a deleted channel starts at the command's time, not at its last message's */
    bool resets_time;
    uint8_t reach;  /* enum command_reach; of a decoded SEND_MESSAGES: that of all its messages */
    uint8_t flags;  /* enum conversation_flag */
    uint8_t claims; /* enum sender_claim (policy/policy.h); of a batch as `reach` */
    uint64_t share; /* FILE, HOOK: the most bytes or hooks that the sender may hold (shares.h) */
    uint8_t thread; /* enum command_thread; of a decoded SEND_MESSAGES: not 0 if any has one */
    uint8_t operation; /* ATTEND */
    uint8_t setting;
    bool is_indexed; /* ATTEND: a join keeps its reader's id, as all do once version 11 is in use */
    bool is_from_trash;   /* DELETE_CHANNEL: it finds only a channel that is in the trash */
    bool is_creator_only; /* UPDATE_CHANNEL, ATTEND: of a public channel, only its creator may */
    /* REMOVE_MEMBER, SET_OWNER: a channel does not pass to a disabled member. ACCOUNT: a bot's
     * token names its creator. HOOK: it may be an adoption. */
    bool minds_leavers;
    /* SEND_MESSAGE: enum command_reach, for reading the channel that a private answer is about */
    uint8_t about_reach;
    bool has_rich_extras; /* SEND_MESSAGE: its extras have a part that version 11 lacks */
    bool is_by_admin;     /* the sender holds `users` (channel_names/) */
    bool shares_reads;    /* CREATE_PRIVATE */
    bool has_metadata;    /* IMPORT_MESSAGES: a message has some, or link previews */
    uint8_t adder;        /* enum adder (attention/additions.h) */
    bool is_import;       /* FILE: its channel takes imports, and the sender need not be a member */
    bool is_of_bucket;    /* FILE: its operation is about an object in S3 */
    /* FILE, for an upload without a channel, whose id was given out beforehand: a random number
     * that tells it from others with that id. */
    uint64_t attempt;
    uint64_t resumption;  /* FILE, for an upload that can be continued: see files/file.h */
    uint32_t duration_ms; /* FILE, at the beginning of a recording's upload */
    bool has_retention;   /* CREATE_CHANNEL, CREATE_PRIVATE, UPDATE_CHANNEL */
    struct store_retention retention;
    /* SEND_MESSAGE: store/message_extras.h; of a decoded SEND_MESSAGES: its last ones */
    struct bytes extras;
    /* An encoded struct admin_event, which the leader adds. It is stored if the command succeeds.
     */
    struct bytes event;
    /* SEND_MESSAGE, SCHEDULED, CREATE_PRIVATE: metadata/metadata.h; of a batch as `extras` */
    struct bytes metadata;
    /* SEND_MESSAGE, SCHEDULED: link_previews/cards.h; of a batch as `extras` */
    struct bytes link_previews;
};

/* For a new message. `target` may be NULL. Outside its thread, a reply to a thread-only message
 * would be shown nowhere. */
static inline bool command_is_thread_only(const struct command *message,
                                          const struct message *target)
{
    return target != NULL && message->thread != THREAD_AND_CHANNEL &&
           (message->thread == THREAD_ONLY || target->is_thread_only);
}

/* Why a command is refused before it is proposed, and (with the largest limits) in apply. */
enum command_fault {
    COMMAND_FINE,
    COMMAND_FAULT_CHANNEL_ID, /* missing, over-long or not UTF-8 */
    COMMAND_FAULT_NAME,
    COMMAND_FAULT_AUTHOR_ID,
    COMMAND_FAULT_CLIENT_MESSAGE_ID,
    COMMAND_FAULT_PAYLOAD_TOO_LARGE,
    COMMAND_FAULT_KEY,
    COMMAND_FAULT_VALUE_TOO_LARGE,
    COMMAND_FAULT_CHANNEL_IDS,
    COMMAND_FAULT_RECORD_KEYS,
    COMMAND_FAULT_MESSAGE_KIND,
    COMMAND_FAULT_REACTION, /* not 1 to COMMAND_REACTION_BYTES_MAX bytes of UTF-8 */
    COMMAND_FAULT_READER_ID,
    COMMAND_FAULT_TOPIC,
    COMMAND_FAULT_MEMBERS,
    COMMAND_FAULT_FILES,
    COMMAND_FAULT_PREFERENCE, /* its value */
    COMMAND_FAULT_THREAD,
    COMMAND_FAULT_EXTRAS,
    COMMAND_FAULT_REPLACED,
    COMMAND_FAULT_METADATA,      /* invalid, or on something that cannot have it */
    COMMAND_FAULT_LINK_PREVIEWS, /* the same */
};
enum command_fault command_check(const struct command *command, uint32_t payload_bytes_max);

void command_encode(const struct command *command, struct buf *out);
/* Sets the guard of the encoded command that `command` holds. */
void command_set_guard(struct buf *command, const struct command_guard *guard);

/* Writes a SEND_MESSAGES message by message. */
struct command_batch {
    struct buf *out;
    size_t begin;            /* of the command in `out` */
    struct bytes channel_id; /* of the last message; the caller's */
};
void command_batch_begin(struct command_batch *batch, struct buf *out);
/* The same, with the sender_id, has_reaction_share and mentions of `from` for the whole batch. */
void command_batch_begin_from(struct command_batch *batch, const struct command *from,
                              struct buf *out);
/* Appends a SEND_MESSAGE. Its channel_id must stay valid until the next call. */
void command_batch_add(struct command_batch *batch, const struct command *message);
/* Ends a batch in which a message may have a `reach`. */
void command_batch_end(struct command_batch *batch, const struct command_guard *guard);

/* Adds an item to the channel_ids or the record_keys of a TRIM_CHANNELS. */
void command_trim_add(struct buf *list, struct bytes item);
/* Takes the next one from the front. Returns false at the end. */
bool command_trim_next(struct bytes *list, struct bytes *out);

/* Reads the messages of a decoded SEND_MESSAGES. */
struct command_messages {
    const uint8_t *at;
    const uint8_t *end;
    struct bytes channel_id;
    struct bytes sender_id;
    struct bytes mentions;
    int64_t timestamp_ms;
    bool has_options;
    bool has_reaction_share;
};
struct command_messages command_messages_of(const struct command *command);
/* Sets `out` to the next message, as a SEND_MESSAGE. Returns false at the end. */
bool command_messages_next(struct command_messages *messages, struct command *out);

/* The fields are views into `data`. Errors: ERR_CORRUPT (malformed, trailing bytes), ERR_VERSION.
 */
int command_decode(struct bytes data, struct command *out);
bool command_is_of_newer_version(struct bytes data);
/* Returns the format version of an encoded command; 0 for a no-op. */
unsigned command_format(struct bytes data);
/* Returns whether an encoded command has the field sender_id. */
bool command_has_sender(struct bytes data);
/* Returns whether an encoded command is of this kind. */
bool command_is_of_kind(const uint8_t *data, size_t size, enum command_kind kind);
/* Overwrites the timestamp of an encoded command. Errors: ERR_CORRUPT (too short). */
int command_stamp(uint8_t *data, size_t size, int64_t timestamp_ms);
/* Overwrites the quota of an encoded FILE. */
void command_stamp_quota(uint8_t *data, size_t size, uint64_t quota_bytes);
/* The timestamp of an encoded command; 0 when it is too short. */
int64_t command_stamp_of(struct bytes data);
/* Hashes an encoded command without its timestamp, sender_id and mentions, for tables. */
uint32_t command_hash(struct bytes data);
/* True if the commands differ at most in what the leader changes: those three. */
bool command_is_same(struct bytes a, struct bytes b);
/* Describes a command in one line, for raftogram -dump-log. */
void command_describe(struct bytes data, struct buf *out);

enum command_outcome {
    COMMAND_OK,
    COMMAND_CHANNEL_NOT_FOUND,
    COMMAND_REFUSED,          /* it does not decode or breaks a limit; nothing was changed */
    COMMAND_TARGET_NOT_FOUND, /* no message that this kind could be about */
    COMMAND_NOT_AUTHOR,
    COMMAND_TOO_MANY_EDITS,
    COMMAND_TOO_MANY_REACTIONS,
    COMMAND_ACCOUNT_CHANGED, /* its guard does not hold */
    /* ACCOUNT only. */
    COMMAND_INVITE_INVALID,
    COMMAND_LOGIN_FAILED,
    COMMAND_USER_EXISTS,
    COMMAND_USER_NOT_FOUND,
    COMMAND_USER_DISABLED,
    COMMAND_LAST_ADMIN,
    COMMAND_EXTERNAL_ACCOUNT,
    COMMAND_NO_PASSWORD,
    COMMAND_NOT_BOT,
    COMMAND_TOKEN_NOT_FOUND,
    COMMAND_TOO_MANY_TOKENS,
    /* About private channels. */
    COMMAND_FORBIDDEN,
    COMMAND_AUTHOR_MISMATCH,
    COMMAND_NOT_PRIVATE,
    COMMAND_DIRECT_CHANNEL,
    COMMAND_NOT_MEMBER,
    COMMAND_TOO_MANY_MEMBERS,
    /* About files. */
    COMMAND_FILES_DISABLED,
    COMMAND_FILE_QUOTA,
    COMMAND_TOO_MANY_UPLOADS,
    COMMAND_FILE_NOT_FOUND,
    COMMAND_UPLOAD_LOST,
    /* HOOK only. */
    COMMAND_HOOK_NOT_FOUND,
    COMMAND_TOO_MANY_HOOKS,
    /* About leavers. */
    COMMAND_HOOK_NOT_PAUSED,
    COMMAND_MEMBER_DISABLED,
    COMMAND_USER_ENABLED,
    /* ACCOUNT_EXTENDED only. */
    COMMAND_IDENTITY_TAKEN,
    COMMAND_TICKET_INVALID,
    COMMAND_IS_BOT,
    /* SET_PREFERENCE only. */
    COMMAND_TOO_MANY_PREFERENCES,
    /* About attention. */
    COMMAND_CHANNEL_ARCHIVED,
    COMMAND_NOT_PUBLIC,
    COMMAND_TOO_MANY_PINS,
    COMMAND_TOO_MANY_DEFAULTS,
    COMMAND_TOO_MANY_ITEMS,
    /* PUSH only. */
    COMMAND_PUSH_NOT_REGISTERED,
    COMMAND_PUSH_TOO_SOON,
    /* About imports. */
    COMMAND_NEWER_MESSAGES,
    COMMAND_RETENTION_TOO_SHORT,
    /* About files in S3. */
    COMMAND_OTHER_BUCKET,
    /* About the managers of channels. */
    COMMAND_CHANNEL_RESTRICTED,
    COMMAND_OTHERS_HAVE_WRITTEN,
    COMMAND_CHANNEL_IN_TRASH,
    COMMAND_TRASH_FULL,
    COMMAND_CHANNEL_MOVED,
    COMMAND_DEFAULT_CHANNEL,
    COMMAND_TOO_MANY_ADDITIONS,
    /* About guests and groups. */
    COMMAND_TOO_MANY_GUEST_CHANNELS,
    COMMAND_GROUP_NOT_FOUND,
    COMMAND_TOO_MANY_GROUPS,
    /* About mail. */
    COMMAND_TOO_MANY_MAILS,
    COMMAND_EMAIL_TAKEN,
    COMMAND_NO_EMAIL,
    COMMAND_MAIL_CODE_INVALID,
    /* About second factors. */
    COMMAND_SECOND_FACTOR_REQUIRED,
    COMMAND_SECOND_FACTOR_BLOCKED,
    COMMAND_HAS_SECOND_FACTOR,
    COMMAND_NO_SECOND_FACTOR,
    /* RENEWAL only. */
    COMMAND_NOT_RENEWABLE,
    /* About apps. */
    COMMAND_NOT_A_BOT,
    COMMAND_NOT_AN_APP,
    COMMAND_TOO_MANY_APPS,
    COMMAND_COMMAND_TAKEN,
    COMMAND_COMMAND_NOT_FOUND,
    COMMAND_BUTTON_NOT_FOUND,
    COMMAND_BOT_UNAVAILABLE,
    COMMAND_NO_INTERACTION,
    COMMAND_NOT_EDITABLE,
    COMMAND_NOT_FROM_BOT,
    COMMAND_NOT_WITH_ONE_PERSON,
    COMMAND_BOT_NOT_IN_CHANNEL,
    /* TICKET only. */
    COMMAND_SLACK_TICKET_USED,
    /* About invites. */
    COMMAND_EMAIL_OF_DISABLED_USER,
    /* SCHEDULED only. */
    COMMAND_SCHEDULED_NOT_FOUND,
    COMMAND_TOO_MANY_SCHEDULED,
    COMMAND_INVALID_SEND_TIME,
    /* EMOJI only. */
    COMMAND_EMOJI_NOT_FOUND,
    COMMAND_EMOJI_EXISTS,
    COMMAND_EMOJI_WAS_DELETED,
    COMMAND_NOT_EMOJI_CREATOR,
    COMMAND_EMOJI_SHARE_FULL,
    COMMAND_TOO_MANY_EMOJI,
    /* About blocks. */
    COMMAND_ELEMENT_NOT_FOUND,
    /* About views. */
    COMMAND_SHORTCUT_NOT_FOUND,
    COMMAND_NO_HOME,
    COMMAND_TRIGGER_INVALID,
    COMMAND_TRIGGER_EXPIRED,
    COMMAND_TRIGGER_USED,
    COMMAND_VIEW_NOT_FOUND,
    COMMAND_VIEW_CHANGED,
    COMMAND_TOO_MANY_VIEWS,
    COMMAND_VIEW_SHARE_FULL,
    COMMAND_EXTERNAL_ID_TAKEN,
    /* About streams and assistants. */
    COMMAND_NOT_STREAMING,
    COMMAND_STREAM_TOO_LONG,
    COMMAND_STREAM_GAP,
    COMMAND_TOO_MANY_STREAMS,
    COMMAND_NOT_AN_ASSISTANT,
    /* CHANNEL_NAME only. */
    COMMAND_TOO_MANY_CHANNEL_NAMES,
    /* An edit with a replaced_sequence. */
    COMMAND_MESSAGE_CHANGED,
    COMMAND_MEMBER_IS_GUEST,
    /* A FILE with a resumption. */
    COMMAND_WRONG_OFFSET,
    COMMAND_UPLOAD_TAKEN_OVER,
    /* About holds. */
    COMMAND_ON_HOLD,
    COMMAND_HOLD_NOT_FOUND,
    COMMAND_TOO_MANY_HOLDS,
    /* About provisioning. */
    COMMAND_USER_NAME_TAKEN,
    COMMAND_ADDRESS_TAKEN,
    COMMAND_GROUP_NAME_TAKEN,
    COMMAND_DISABLED_BY_ADMIN,
    COMMAND_TOKEN_CREATOR,
    COMMAND_GROUP_TOO_LARGE,
    COMMAND_TOO_MANY_GROUP_TASKS,
    COMMAND_NOT_CONNECTED,
    COMMAND_NOT_MATCHED,
    COMMAND_EXTERNAL_ID_FIXED,
    /* About end users and metadata. */
    COMMAND_IS_END_USER,
    COMMAND_END_USER_FILE_QUOTA,
    COMMAND_METADATA_TOO_LARGE,
    /* CALL only. */
    COMMAND_CALL_FULL,
    COMMAND_CALL_ENDED,
    COMMAND_NOT_IN_CALL,
    COMMAND_TOO_MANY_CAMERAS,
    COMMAND_SCREEN_IN_USE,
    COMMAND_TOO_MANY_CALLS,
    /* A send with a new link preview. */
    COMMAND_LINK_PREVIEWS_DISABLED,
};
#define COMMAND_OUTCOME_LAST COMMAND_LINK_PREVIEWS_DISABLED

/* A channel after an UPDATE_CHANNEL or a PURGE_CHANNEL. */
struct command_channel {
    uint64_t last_sequence;
    uint64_t first_sequence;
    uint64_t stored_bytes;
    struct store_retention retention;
};

/* A KV_DELETE of this key changes nothing: no client can name it, and apply refuses it. Its entry
 * marks an index at which all nodes hash their state, older versions excepted. */
#define COMMAND_VERIFY_KEY "\0verify"
#define COMMAND_VERIFY_KEY_BYTES 7

struct command_result {
    enum command_kind kind;
    bool is_verify; /* of COMMAND_VERIFY_KEY; not encoded */
    enum command_outcome outcome;
    uint64_t sequence; /* SEND_MESSAGE, MARK_READ; ACCOUNT: when a new token expires */
    bool deduplicated; /* SEND_MESSAGE; SEND_MESSAGES: of at least one message */
    bool created;      /* CREATE_CHANNEL */
    uint32_t item;     /* SEND_MESSAGES that is not OK: position of the message at fault */
    /* SEND_MESSAGES: read by command_result_item(). ACCOUNT: the struct account that it was about,
     * if any, without its password. With a `channel`: its struct conversation, if any. Valid as
     * channel_id. */
    struct bytes items;
    struct bytes channel_id; /* CREATE_CHANNEL, UPDATE_CHANNEL; valid until the next apply or as
                                long as the bytes decoded from */
    struct bytes name;       /* the same: the stored one */
    struct command_channel channel; /* UPDATE_CHANNEL, PURGE_CHANNEL */
    struct command_cost cost;       /* not encoded */
};

/* One message's part of the result of a SEND_MESSAGES. */
#define COMMAND_ITEM_BYTES 9
struct command_item {
    uint64_t sequence;
    bool deduplicated;
};
static inline size_t command_result_item_count(const struct command_result *result)
{
    return result->kind == COMMAND_SEND_MESSAGES ? result->items.size / COMMAND_ITEM_BYTES : 0;
}
struct command_item command_result_item(const struct command_result *result, size_t position);
void command_item_write(struct command_item item, uint8_t out[COMMAND_ITEM_BYTES]);
/* Returns whether the command stored a message. */
bool command_result_has_stored(const struct command_result *result);

/* For forwarded answers. */
void command_result_encode(const struct command_result *result, struct buf *out);
int command_result_decode(struct bytes data, struct command_result *out);

#endif
