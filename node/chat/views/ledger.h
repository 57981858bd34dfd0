/* The *ledger* of an app and a person lists all that expires between them. One small record thus
 * has their stacks of modals and their share. Pure. */
#ifndef RAFTOGRAM_CHAT_VIEWS_LEDGER_H
#define RAFTOGRAM_CHAT_VIEWS_LEDGER_H

#include "chat/views/view.h"

#define LEDGER_ENTRIES_MAX 128
#define LEDGER_USE_BYTES_MAX (4u << 20)
#define LEDGER_STACKS_MAX 5 /* with open modals; a further one closes the least recently used */
#define LEDGER_DEPTH_MAX 3
#define LEDGER_ENTRY_BYTES (8 * sizeof(uint64_t))

enum ledger_kind {
    LEDGER_TRIGGER = 1, /* one that was used; its id names the stack that it has opened */
    LEDGER_MODAL = 2,
    LEDGER_USE = 3,
};

enum ledger_state {
    LEDGER_IDLE = 0,
    LEDGER_SUBMITTED = 1, /* a modal or a use awaits the app's response */
    LEDGER_REJECTED = 2,  /* a modal shows its errors */
};

struct ledger_entry {
    uint64_t kind;
    uint64_t id;
    uint64_t stack;   /* 0 for the use of a Home */
    uint64_t time_ms; /* it expires VIEW_LIFETIME_MS later */
    uint64_t state;
    uint64_t view_id; /* of a use */
    uint64_t request; /* of a use: as in struct view_change */
    union {
        uint64_t size_bytes; /* of a use; 0: a later submission has replaced its record */
        uint64_t version;    /* of a trigger: the log index of its stack's latest change */
    };
};

struct ledger {
    char bot_id[ACCOUNT_ID_BYTES_MAX + 1];
    size_t count;
    struct ledger_entry entries[LEDGER_ENTRIES_MAX]; /* in the order of their addition */
};

struct stored_ledger {
    struct bytes bot_id;
    struct bytes entries;
};
RECORD_TYPE(view_ledger_record, struct stored_ledger, const uint8_t *bot, const uint8_t *person);

/* No data is an empty ledger, as is `out` after an error. Errors: ERR_CORRUPT. */
[[nodiscard]] int ledger_decode(struct bytes data, struct ledger *out);
/* Appends nothing for an empty one. */
void ledger_encode(const struct ledger *ledger, struct buf *out);

/* Returns NULL if there is none. The entry is valid until the next removal. */
struct ledger_entry *ledger_find(struct ledger *ledger, enum ledger_kind kind, uint64_t id);
/* Lists the modals of a stack from the bottom, and returns their number. */
size_t ledger_list_stack(const struct ledger *ledger, uint64_t stack,
                         uint64_t ids[LEDGER_DEPTH_MAX]);
/* Returns the stack onto which a trigger pushes. It is a new one if the trigger's modals have
 * closed, and 0 if the trigger is from no modal. */
uint64_t ledger_stack_to_push(struct ledger *ledger, uint64_t trigger);

/* Evicts old entries that nothing waits for. False: the share is full nevertheless. */
bool ledger_add(struct ledger *ledger, struct ledger_entry entry, uint64_t now_ms);
void ledger_remove(struct ledger *ledger, struct ledger_entry *entry);
/* Returns true if anything has expired. */
bool ledger_expire(struct ledger *ledger, uint64_t now_ms);
/* Starts the lifetime of a stack's modals again. */
void ledger_keep_stack(struct ledger *ledger, uint64_t stack, uint64_t now_ms);
void ledger_set_version(struct ledger *ledger, uint64_t stack, uint64_t version);
void ledger_clear_stack(struct ledger *ledger, uint64_t stack, uint64_t version);
/* For a new stack: clears the least recently used one if there are too many. */
void ledger_limit_stacks(struct ledger *ledger, uint64_t version);

#endif
