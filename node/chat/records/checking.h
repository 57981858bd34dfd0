/* What the callbacks of a row (record_type.h) may ask of the checker (checker.h).
 *
 * They read one state of the store, without their own changes. Malformed records read as absent.
 * The checker keeps the first error, after which reads find nothing, so callbacks return none. */
#ifndef RAFTOGRAM_CHAT_CHECKING_H
#define RAFTOGRAM_CHAT_CHECKING_H

#include "chat/records/record_type.h"
#include "store/store.h"

enum checker_mode { CHECKER_CHECKS, CHECKER_REPAIRS, CHECKER_REPAIRS_AFTER_LOG };
enum checker_mode checker_mode(const struct checker *checker);

/* Keeps an error other than ERR_NOT_FOUND. Returns true if `rc` is 0 and there was none before. */
bool checker_ok(struct checker *checker, int rc);

/* ---- reading. What is read in the body of a CHECKER_EACH is valid until its next iteration;
 * else until the callback returns ---- */

struct record {
    const struct record_type *type;
    struct record_key key;
    struct key_parts parts;
    struct bytes value;
};

/* Returns an empty value if there is no such record. */
struct bytes checker_get(struct checker *checker, struct record_key key);
bool checker_has(struct checker *checker, struct record_key key);
/* CHECKER_FIND(checker, out, type, parts...) decodes a record. False: none; `out` is all zero. */
#define CHECKER_FIND(checker, out, ...) \
    checker_find((checker), RECORD_TYPED(out, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
bool checker_find(struct checker *checker, const struct record_type *type, void *out,
                  struct record_key key);

/* For other loops: the second frees what was read since the first. */
size_t checker_mark(const struct checker *checker);
void checker_release(struct checker *checker, size_t mark);

struct record_walk {
    struct record record;
    struct record_key prefix;
    size_t memory_mark;
};
/* CHECKER_EACH(checker, record, type, first parts...) { ... } is a loop over the records of a type,
 * in the order of their keys. It declares `const struct record *record`. */
/* NOLINTBEGIN(bugprone-macro-parentheses): `name` is declared */
#define CHECKER_EACH(checker, name, ...)                                               \
    for (struct record_walk name##_walk = {.record.type = RECORD_FIRST(__VA_ARGS__, ), \
                                          .prefix = RECORD_PREFIX(__VA_ARGS__)};       \
         name##_walk.record.type != NULL; name##_walk.record.type = NULL)              \
        for (const struct record *name = &name##_walk.record;                          \
             checker_next((checker), &name##_walk);)
/* NOLINTEND(bugprone-macro-parentheses) */
#define RECORD_FIRST(type, ...) &(type)
bool checker_next(struct checker *checker, struct record_walk *walk);
/* True if the type has a record. */
bool checker_has_any(struct checker *checker, const struct record_type *type);
/* Decodes the record of such a loop, or of a callback. That cannot fail. */
#define CHECKER_DECODE(type, record, out) (void)RECORD_DECODE(type, (record)->value, out)

uint64_t checker_applied_index(struct checker *checker);
/* The newest that was applied. */
unsigned checker_command_format(struct checker *checker);

/* A channel that is not deleted. Valid until the callback returns. */
struct checked_channel {
    uint64_t life;
    uint64_t number;
    uint64_t trimmed_sequence;
    uint64_t last_sequence;
    struct bytes id; /* as it is stored (channels/conversation.h) */
    bool is_trashed;
};
/* These return NULL if there is none. */
const struct checked_channel *checker_channel_at(struct checker *checker, size_t index);
const struct checked_channel *checker_channel(struct checker *checker, uint64_t life);
const struct checked_channel *checker_channel_by_id(struct checker *checker, struct bytes id);
/* Returns a new reference; NULL if the message is trimmed or does not exist yet. */
struct message *checker_message(struct checker *checker, const struct checked_channel *channel,
                                uint64_t sequence);
/* `person` is a MEANS_USER_ID, MEANS_SUBJECT_KEY or MEANS_READER. True from the beginning of the
 * erasure. */
bool checker_is_erased(struct checker *checker, enum record_meaning meaning, struct bytes person);
bool checker_has_account(struct checker *checker, enum record_meaning meaning, struct bytes person);

/* ---- for `derive`, which may be called several times ---- */

/* Says that the sources give this record of the row's type. Copies the value. */
void checker_expect(struct checker *checker, struct record_key key, struct bytes value);
#define CHECKER_MARK ((struct bytes){"1", 1})
/* CHECKER_EXPECT(checker, value, type, parts...) does so with a struct. */
#define CHECKER_EXPECT(checker, value, ...) \
    checker_expect_struct((checker), RECORD_TYPED(value, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
void checker_expect_struct(struct checker *checker, const struct record_type *type,
                           const void *value, struct record_key key);
/* The same for a VALUE_NUMBER. */
void checker_expect_number(struct checker *checker, struct record_key key, uint64_t number);

/* For `merge`. The first appends; the second adds a VALUE_NUMBER, or a struct's numbers. */
void record_merge_list(const struct record_type *type, struct buf *total, struct bytes value);
void record_merge_sum(const struct record_type *type, struct buf *total, struct bytes value);

/* ---- for `reconcile` and `replace_lost` ---- */

/* Says what a record of any type must be; an empty value: absent. If it is not, a check has a
 * finding, and a repair writes it after the callback. The last call for a key counts. */
void checker_require(struct checker *checker, struct record_key key, struct bytes value);
/* CHECKER_REQUIRE(checker, value, type, parts...) does so with a struct. */
#define CHECKER_REQUIRE(checker, value, ...) \
    checker_require_struct((checker), RECORD_TYPED(value, __VA_ARGS__), RECORD_KEY(__VA_ARGS__))
void checker_require_struct(struct checker *checker, const struct record_type *type,
                            const void *value, struct record_key key);
/* A `replace_lost` for a VALUE_MARK, and its `if_lost`. */
#define RECORD_MARK_REPLACED "written again from its key; nothing is lost"
void record_replace_mark(struct checker *checker, const struct record *lost);
/* Tells the operator what a repair has cost. A check ignores it. */
__attribute__((format(printf, 2, 3))) void checker_report_loss(struct checker *checker,
                                                               const char *format, ...);
struct file;
/* The same for a file. `missing_key` is that of a chunk which it lacks, or empty. */
void checker_report_file(struct checker *checker, const uint8_t *id, const struct file *file,
                         struct bytes missing_key, const char *effect);

/* ---- for `close_gap` ---- */

const struct checker_options *checker_options_of(const struct checker *checker);
/* True if a record of the type can be missing. */
bool checker_has_gap(const struct checker *checker, const struct record_type *type);
bool checker_is_in_gap(const struct checker *checker, struct record_key key);
/* True if the key is in a gap, and has no record. */
bool checker_may_have_lost(struct checker *checker, struct record_key key);
struct checked_subject {
    struct bytes id;
    const uint8_t *key;
    bool is_erased; /* these two: as far as records other than its account say */
    bool is_guest;
};
typedef void (*checked_subject_fn)(struct checker *checker, const struct checked_subject *subject);
/* Calls `each` for every subject that a record or a message names, rarely more than once. */
void checker_each_subject(struct checker *checker, checked_subject_fn each);

#endif
