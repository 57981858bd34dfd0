/* The records behind the inbox, threads, joined channels, notification settings and pins.
 *
 * A mention or a reply is written into the inbox of each reader whom it concerns. What may concern
 * any number of readers, such as a mention of everyone, is written once and merged into an inbox
 * when that is read (inbox.h). A message's *recipients* record lists whom it concerns, so that an
 * edit, a deletion or a trim can find it in every index.
 *
 * In keys, a reader is a digest of the id, as in a read mark, and a channel is its *life*, the log
 * index that created it (messages/records.h). Keys with a time sort the newest first. */
#ifndef RAFTOGRAM_CHAT_ATTENTION_H
#define RAFTOGRAM_CHAT_ATTENTION_H

#include "chat/accounts/account.h"
#include "store/client_id.h"
#include "store/message.h"

#define ATTENTION_PINS_MAX 100
#define ATTENTION_DEFAULTS_MAX 100
/* Each reply is written into the inboxes of at most this many followers. For further followers the
 * thread is *crowded*: their inbox reads the thread's own index instead. */
#define ATTENTION_PUSHED_MAX 50
#define ATTENTION_CROWDED_MAX 200 /* the latest crowded threads that an inbox reads, per cause */
#define ATTENTION_ITEMS_MAX 16384 /* that one command adds to inboxes, or removes */
#define ATTENTION_RECIPIENTS_MAX \
    (MESSAGE_MENTIONS_MAX + MESSAGE_GROUP_MEMBERS_MAX + ATTENTION_PUSHED_MAX + 1)
#define ATTENTION_FOLLOWS_MAX 1000 /* a reader's latest follows that are listed, per cause */
#define ATTENTION_UNREAD_MAX 100   /* counting unread items stops here */
#define ATTENTION_INDEXED_ID_BYTES 64

/* Of a COMMAND_ATTEND. Its author_id is the reader, or who pins. The numbers are stored. */
enum attention_operation {
    ATTENTION_JOIN = 1,
    ATTENTION_LEAVE = 2,
    ATTENTION_SET_SETTINGS = 3, /* setting: enum attention_notify, and ATTENTION_HIDES */
    ATTENTION_FOLLOW = 4,       /* target_sequence, setting */
    ATTENTION_MARK_THREAD = 5,  /* target_sequence, sequence */
    ATTENTION_PIN = 6,          /* target_sequence, setting */
    ATTENTION_SET_DEFAULT = 7,  /* setting */
    ATTENTION_ARCHIVE = 8,      /* setting, is_creator_only */
};
enum attention_notify { ATTENTION_MENTIONS = 0, ATTENTION_ALL = 1, ATTENTION_NONE = 2 };
#define ATTENTION_HIDES 4
/* A hidden direct channel reappears with a new message, or after this many edits, deletions and
 * reactions. */
#define ATTENTION_HIDDEN_MESSAGES_MAX 50

struct reader_key {
    uint8_t bytes[CLIENT_ID_DIGEST_BYTES];
};
struct reader_key reader_key_of(struct bytes reader_id);

/* A message's place in an inbox. */
struct inbox_position {
    uint64_t time_ms;
    uint64_t life;
    uint64_t sequence;
};
/* Negative if `a` is older. */
[[nodiscard]] int inbox_position_compare(const struct inbox_position *a,
                                         const struct inbox_position *b);

/* ---- records (*_records.c). The value of most indexes is the channel's stored id ---- */

enum join_state { JOIN_NEVER, JOIN_CURRENT, JOIN_ENDED };

/* A reader's join state and notification settings in one channel. */
struct channel_settings {
    uint64_t state; /* of a public channel */
    uint64_t notify;
    uint64_t floor;        /* mentions of everyone up to this sequence predate the join */
    uint64_t hidden_until; /* a direct channel is hidden until it has a message from this one on */
    struct bytes stored_id;
    struct bytes reader_id; /* while the reader is in the index of joined readers */
};
RECORD_TYPE(channel_settings_record, struct channel_settings, uint64_t life,
            const struct reader_key *reader);
/* The reader's `notify` is ATTENTION_ALL. */
RECORD_TYPE(notify_all_record, struct bytes, uint64_t life, const struct reader_key *reader);
/* A public channel that the reader has joined. The key has only the start of a long id. */
RECORD_TYPE(joined_channel_record, struct bytes, const struct reader_key *reader,
            struct bytes channel_id, uint64_t life);
/* The index of a channel's joined readers, from COMMAND_UPKEEP_FORMAT on. The value is the reader's
 * id; the key has only the start of a long one. */
RECORD_TYPE(joined_reader_record, struct bytes, uint64_t life, struct bytes reader_id,
            const struct reader_key *reader);
/* The ids of the default channels, as a list (account.h). */
RECORD_TYPE(default_channels_record, struct bytes, void);
RECORD_TYPE(erased_reader_record, struct bytes, const struct reader_key *reader);

enum recipients_flag {
    RECIPIENTS_THREAD_ONLY = 1 << 0,
    RECIPIENTS_EVERYONE = 1 << 1,
    RECIPIENTS_DELETED = 1 << 2,
    RECIPIENTS_IMPORTED = 1 << 3, /* a reply that is in nobody's inbox */
};
enum recipient_cause {
    RECIPIENT_MENTIONED = 1 << 0,
    RECIPIENT_REPLIED_TO = 1 << 1,
    RECIPIENT_FOLLOWING = 1 << 2,
};
struct recipient {
    struct reader_key key;
    uint8_t causes;
};

/* Whom a message concerns, and where it is indexed. Most messages have none. */
struct recipients {
    uint64_t time_ms;
    uint64_t root;
    uint64_t flags;
    struct bytes author; /* a struct reader_key */
    struct bytes stored_id;
    struct bytes readers; /* struct recipient; each has an item */
};
RECORD_TYPE(recipients_record, struct recipients, uint64_t life, uint64_t sequence);
RECORD_TYPE(inbox_item_record, struct bytes, const struct reader_key *reader, uint64_t time_ms,
            uint64_t life, uint64_t sequence);
/* Exists while that inbox item is unread. `root` is 0 unless the message is thread-only. */
RECORD_TYPE(unread_item_record, struct bytes, const struct reader_key *reader, uint64_t life,
            uint64_t root, uint64_t time_ms, uint64_t sequence);
RECORD_TYPE(everyone_mention_record, struct bytes, uint64_t life, uint64_t time_ms,
            uint64_t sequence);
/* A mention of everyone in a thread-only reply. */
RECORD_TYPE(thread_mention_record, struct bytes, uint64_t life, uint64_t time_ms,
            uint64_t sequence);
/* Returns 0 if the reader is not listed. */
unsigned recipient_causes(const struct recipients *recipients, const struct reader_key *reader);

struct thread {
    uint64_t holders; /* counts its untrimmed root and replies; 0: there is no such thread */
    uint64_t reply_count;
    uint64_t is_crowded;
    struct bytes pushed; /* a struct reader_key for each follower whose inbox gets the replies */
};
RECORD_TYPE(thread_record, struct thread, uint64_t life, uint64_t root);
/* Exists until the thread's root is trimmed. */
RECORD_TYPE(thread_root_record, struct bytes, uint64_t life, uint64_t root);
/* A thread's replies by sequence, including deleted ones. */
RECORD_TYPE(reply_index_record, struct bytes, uint64_t life, uint64_t root, uint64_t sequence);

struct thread_reply {
    uint64_t flags; /* RECIPIENTS_THREAD_ONLY, RECIPIENTS_IMPORTED */
    struct bytes author_id;
};
/* A thread's replies by time, without deleted ones. */
RECORD_TYPE(thread_reply_record, struct thread_reply, uint64_t life, uint64_t root,
            uint64_t time_ms, uint64_t sequence);

enum follower_state { FOLLOWER_UNDECIDED, FOLLOWER_FOLLOWING, FOLLOWER_DECLINED };

/* Why a reader follows a thread. Each cause has its own limits, because others can make a reader
 * follow any number of threads, and those must not displace the ones that the reader chose. */
enum follow_cause {
    FOLLOW_MENTIONED = 1,
    FOLLOW_WROTE = 2,
    FOLLOW_ANSWERED = 3, /* it is on the reader's message; from COMMAND_UPKEEP_FORMAT on */
    FOLLOW_ASKED = 4,
};
#define FOLLOW_CHOSEN FOLLOW_WROTE /* in keys it also stands for FOLLOW_ASKED */

/* A reader's follow state and read mark in one thread. */
struct follower {
    uint64_t state;
    uint64_t floor; /* replies up to this sequence predate the follow */
    uint64_t mark;
    uint64_t crowded_cause; /* 0: it is not in the reader's crowded threads */
    uint64_t crowded_ms;
    uint64_t followed_ms; /* 0: it is not in the index of follows */
    uint64_t followed_cause;
};
RECORD_TYPE(follower_record, struct follower, uint64_t life, uint64_t root,
            const struct reader_key *reader);
RECORD_TYPE(crowded_thread_record, struct bytes, const struct reader_key *reader, uint64_t cause,
            uint64_t time_ms, uint64_t life, uint64_t root);

/* The index of follows, from COMMAND_UPKEEP_FORMAT on. */
RECORD_TYPE(follow_record, struct bytes, const struct reader_key *reader, uint64_t cause,
            uint64_t time_ms, uint64_t life, uint64_t root);

/* The progress of the job that turns the read marks of older releases into joins. */
struct join_migration {
    uint64_t is_done;
    struct bytes channel_id;
    struct bytes mark_key; /* the last one of that channel; empty: the channel is done */
};
RECORD_TYPE(join_migration_record, struct join_migration, void);

struct pin {
    uint64_t sequence;
    struct bytes pinned_by; /* terminated */
};
/* A channel's pins, the latest first. */
RECORD_TYPE(pin_list_record, struct bytes, uint64_t life);
void pin_list_add(struct buf *list, const struct pin *pin);
/* Takes the next one from the front. Returns false at the end. */
bool pin_list_next(struct bytes *list, struct pin *out);

/* ---- keys ---- */

/* What the keys of a channel's settings, threads, mentions, pins and imports begin with. */
struct record_key attention_key_of_channel(uint64_t life);
/* What all records of a thread begin with. */
struct record_key attention_key_of_thread(uint64_t life, uint64_t root);
/* Completes the prefix of an index whose keys end with a time and a sequence. */
struct record_key attention_key_at(struct record_key key, const struct inbox_position *position);
/* Returns one of the numbers that a key ends with; 0 is the last. Those that sort the newest first
 * are inverted. */
uint64_t attention_key_number(struct bytes key, size_t from_end);

#endif
