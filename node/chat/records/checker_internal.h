/* What the checker's files share. */
#ifndef RAFTOGRAM_CHAT_CHECKER_INTERNAL_H
#define RAFTOGRAM_CHAT_CHECKER_INTERNAL_H

#include "chat/accounts/account.h"
#include "chat/records/checker.h"
#include "chat/records/checking.h"

struct pending_record {
    uint8_t *data; /* the key, then the value */
    size_t key_size;
    size_t value_size;
    size_t order; /* of the calls */
};

struct pending_records {
    struct pending_record *items;
    size_t count;
    size_t capacity;
    size_t bytes;
};

/* An account, under its subject key or under the start of its reader key. */
struct known_person {
    uint8_t digest[ACCOUNT_KEY_BYTES];
    bool is_erased;
    char id[ACCOUNT_ID_BYTES_MAX + 1];
};

struct checker {
    struct store *store;
    struct store_read *read;
    const struct checker_options *options;
    enum checker_mode mode;
    int rc;
    uint64_t steps; /* through records and messages */
    /* record_type_of(). The rows call the checker's lower files, so those cannot name the list. */
    const struct record_type *(*type_of)(struct bytes key, struct key_parts *parts);
    void (*walk_subjects)(struct checker *checker, checked_subject_fn each); /* likewise */
    struct {
        void **items; /* a stack of the values that callbacks have views of */
        size_t count;
        size_t capacity;
    } copies;
    struct {
        struct checked_channel *items; /* by life */
        size_t count;
        size_t capacity;
    } channels;
    struct {
        struct known_person *items; /* by digest */
        size_t count;
        size_t capacity;
    } people;
    const struct record_type *type; /* whose callback runs */
    struct pending_records required;
    struct pending_records expected; /* those in [from, until) */
    size_t expected_bytes_max;
    uint64_t expected_digest; /* of all that this round has expected, also outside its range */
    struct record_key from;
    struct record_key until; /* empty: no end */
};

static inline bool record_has_single_key(const struct record_type *type)
{
    return type->key[1].encoding == KEY_IS_END;
}

/* ---- checker_reads.c ---- */

void checker_load_channels(struct checker *checker);
/* After the last of them is added. */
void checker_sort_people(struct checker *checker);
void checker_finish_reads(struct checker *checker);
/* Also returns a malformed value. It is valid until the next read. */
struct bytes checker_peek(struct checker *checker, struct bytes key);
/* Finds the first record from `from` on, whatever it is. The views last as checker_get()'s. */
bool checker_seek(struct checker *checker, struct bytes from, bool is_exclusive, struct bytes *key,
                  struct bytes *value);
/* Returns NULL unless the person has an account. */
const struct known_person *checker_person(struct checker *checker, enum record_meaning meaning,
                                          struct bytes person);

/* ---- checker_subjects.c ---- */

void checker_walk_subjects(struct checker *checker, checked_subject_fn each);

/* ---- checker_changes.c ---- */

/* Requires the records of `checker->type` to be those that it derives. */
void checker_derive(struct checker *checker);
/* Reports the required records that differ. A repair writes them instead, and then reads the new
 * state. */
void checker_settle(struct checker *checker);

/* ---- checker_findings.c ---- */

/* Whose a record is, by its key or else its value. Views of the record. */
struct record_owners {
    bool has_channel;
    const struct checked_channel *channel; /* NULL: it is deleted */
    enum record_meaning person_meaning;
    struct bytes person; /* empty: nobody */
};
struct record_owners checker_find_owners(struct checker *checker, const struct record *record);
/* The value may be empty or malformed. */
void checker_report(struct checker *checker, enum finding_kind kind, struct bytes key,
                    struct bytes value, const char *text);

#endif
