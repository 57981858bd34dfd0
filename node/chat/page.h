/* A run of messages of one channel, immutable and shared between threads by reference counting. */
#ifndef RAFTOGRAM_CHAT_PAGE_H
#define RAFTOGRAM_CHAT_PAGE_H

#include "store/message.h"

#define PAGE_MESSAGES_MAX 1000
#define PAGE_BYTES_MAX (1u << 20)
#define PAGE_ENCODINGS_MAX 6

/* Consecutive messages of one channel, shared by all readers at the same position. A frontend
 * may keep an encoded form in a slot; it is created once. */
struct page_encoding {
    void (*destroy)(struct page_encoding *encoding);
    size_t size;
    void *data;
    size_t count; /* messages in it, from the first on: an encoding may be too long for all */
};

struct message_page {
    atomic_uint references;
    uint64_t after_sequence; /* the position that it was read from */
    uint64_t last_sequence;  /* of the last message in it; after_sequence when empty */
    bool has_more;           /* the channel had more when it was read */
    size_t count;
    _Atomic(struct page_encoding *) encodings[PAGE_ENCODINGS_MAX];
    struct message *messages[];
};

struct message_page *page_create(size_t capacity);
struct message_page *page_ref(struct message_page *page);
void page_unref(struct message_page *page); /* accepts NULL */
/* Returns the page as a member of a private channel may see it: without the messages from `end` on
 * (0: no end), and without the payloads of edits whose targets are before `floor`. `*out` is a new
 * reference, to the same page if nothing is hidden. Errors: ERR_NOMEM. */
int page_restrict(struct message_page *page, uint64_t floor, uint64_t end,
                  struct message_page **out);
/* Returns the sequence of the first message beyond `bytes_max`; 0 if there is none. The page's
 * first message is never beyond it. */
uint64_t page_end_within(const struct message_page *page, size_t bytes_max);
/* Returns the encoding in `slot`, and puts `encoding` there if the slot is empty. If another
 * thread was first, `encoding` is destroyed and the other one returned. NULL `encoding` only
 * looks. The page owns the result. */
struct page_encoding *page_encoding(struct message_page *page, unsigned slot,
                                    struct page_encoding *encoding);

#endif
