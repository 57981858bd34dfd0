/* Builds and reads the keys and values of records, by the rows of their types (record_type.h).
 *
 * A feature's header declares a type with the struct of its value and the parts of its key, and the
 * compiler holds every use to both:
 *
 *     RECORD_TYPE(follower_record, struct follower, uint64_t life, uint64_t root,
 *                 const struct reader_key *reader);
 *
 *     const struct record_key key = RECORD_KEY(follower_record, life, root, &reader);
 *     rc = RECORD_DECODE(follower_record, value, &follower);
 *
 * Apply reads and writes records with apply_record_access.h, and queries with record_queries.h. */
#ifndef RAFTOGRAM_CHAT_RECORD_H
#define RAFTOGRAM_CHAT_RECORD_H

#include "base/buf.h"

#include <stdint.h>

#define RECORD_KEY_BYTES_MAX 100

struct record_type;
struct reader_key;

/* `value` is `struct bytes` unless the row has fields. Nothing defines the two functions. */
/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and types */
#define RECORD_TYPE(name, value, ...)     \
    extern const struct record_type name; \
    value *name##_value(void);            \
    int name##_key(__VA_ARGS__)
/* NOLINTEND(bugprone-macro-parentheses) */

/* ---- keys ---- */

/* Each begins with a 0 byte, which no client's key has. Empty: before all others. */
struct record_key {
    size_t size;
    uint8_t data[RECORD_KEY_BYTES_MAX];
};

static inline struct bytes record_key_bytes(const struct record_key *key)
{
    return (struct bytes){key->data, key->size};
}

/* RECORD_KEY(type, parts...) returns a record's key. */
#define RECORD_KEY(...)                                                                       \
    _Generic(RECORD_BY_COUNT(__VA_ARGS__, RECORD_CALL, RECORD_CALL, RECORD_CALL, RECORD_CALL, \
                             RECORD_CALL, RECORD_CALL_0, )(__VA_ARGS__),                      \
        default: record_key_make)(RECORD_ARGUMENTS(__VA_ARGS__))
/* RECORD_PREFIX(type, first parts...) returns what the keys with these parts begin with. The last
 * one may be only the start of a text. Other types can share it, unless a tag ends it. */
#define RECORD_PREFIX(...) record_key_make(RECORD_ARGUMENTS(__VA_ARGS__))

/* The parts of a key, as far as its type has them. The bytes are views of the key. */
struct key_parts {
    uint64_t life;
    uint64_t root; /* of a thread */
    uint64_t sequence;
    uint64_t time_ms;
    uint64_t number;
    struct bytes person; /* a user id, a subject key or a reader key */
    struct bytes id;
    struct bytes text;
};
/* Returns false unless the key is of this type. */
bool record_key_parse(const struct record_type *type, struct bytes key, struct key_parts *out);
/* Errors: ERR_CORRUPT (too long for a record). */
[[nodiscard]] int record_key_copy(struct bytes key, struct record_key *out);
/* Appends to a prefix. */
void record_key_extend(struct record_key *key, const void *data, size_t size);

/* ---- values ---- */

/* Appends the encoding of a struct to `out`. */
#define RECORD_ENCODE(type, value, out) \
    record_value_encode(&(type), RECORD_VALUE(type, value), (out))
/* Sets the struct to views of `data`. No data, as of an absent record, is a struct of zeros, unless
 * the type has no such value. Errors: ERR_CORRUPT, after which the struct is all zero. */
#define RECORD_DECODE(type, data, out) record_value_decode(&(type), (data), RECORD_VALUE(type, out))

/* ---- what the macros expand to ---- */

struct record_argument {
    enum { ARGUMENT_NUMBER, ARGUMENT_ARRAY, ARGUMENT_BYTES } kind;
    uint64_t number; /* the size, of ARGUMENT_BYTES */
    const void *data;
};

struct record_key record_key_make(const struct record_type *type,
                                  const struct record_argument *arguments, size_t count);
void record_value_encode(const struct record_type *type, const void *value, struct buf *out);
[[nodiscard]] int record_value_decode(const struct record_type *type, struct bytes data, void *out);

static inline struct record_argument record_number_argument(uint64_t number)
{
    return (struct record_argument){ARGUMENT_NUMBER, number, NULL};
}

static inline struct record_argument record_array_argument(const void *data)
{
    return (struct record_argument){ARGUMENT_ARRAY, 0, data};
}

static inline struct record_argument record_bytes_argument(struct bytes bytes)
{
    return (struct record_argument){ARGUMENT_BYTES, bytes.size, bytes.data};
}

/* Pointers to different structs cannot be subtracted. */
#define RECORD_VALUE(type, pointer) _Generic((pointer) - type##_value(), default: (pointer))
/* The type, and a pointer to its struct, from the arguments of a RECORD_KEY(). */
#define RECORD_TYPED(pointer, ...) RECORD_TYPED_(pointer, __VA_ARGS__, )
#define RECORD_TYPED_(pointer, type, ...) &(type), RECORD_VALUE(type, pointer)

/* clang-format off */
#define RECORD_ARGUMENT(part)                             \
    _Generic((part),                                      \
        struct bytes: record_bytes_argument,              \
        uint8_t *: record_array_argument,                 \
        const uint8_t *: record_array_argument,           \
        const void *: record_array_argument,              \
        struct reader_key *: record_array_argument,       \
        const struct reader_key *: record_array_argument, \
        default: record_number_argument)(part)
#define RECORD_BY_COUNT(type, a, b, c, d, e, chosen, ...) chosen
#define RECORD_CALL_0(type) type##_key()
#define RECORD_CALL(type, ...) type##_key(__VA_ARGS__)
#define RECORD_ARGUMENTS(...) \
    RECORD_BY_COUNT(__VA_ARGS__, RECORD_5, RECORD_4, RECORD_3, RECORD_2, RECORD_1, RECORD_0, )(__VA_ARGS__)
#define RECORD_ARRAY(type, count, ...) &(type), (const struct record_argument[]){__VA_ARGS__}, (count)
#define RECORD_0(type) &(type), NULL, 0
#define RECORD_1(type, a) RECORD_ARRAY(type, 1, RECORD_ARGUMENT(a))
#define RECORD_2(type, a, b) RECORD_ARRAY(type, 2, RECORD_ARGUMENT(a), RECORD_ARGUMENT(b))
#define RECORD_3(type, a, b, c) \
    RECORD_ARRAY(type, 3, RECORD_ARGUMENT(a), RECORD_ARGUMENT(b), RECORD_ARGUMENT(c))
#define RECORD_4(type, a, b, c, d) \
    RECORD_ARRAY(type, 4, RECORD_ARGUMENT(a), RECORD_ARGUMENT(b), RECORD_ARGUMENT(c), RECORD_ARGUMENT(d))
#define RECORD_5(type, a, b, c, d, e)                                                 \
    RECORD_ARRAY(type, 5, RECORD_ARGUMENT(a), RECORD_ARGUMENT(b), RECORD_ARGUMENT(c), \
                 RECORD_ARGUMENT(d), RECORD_ARGUMENT(e))
/* clang-format on */

#endif
