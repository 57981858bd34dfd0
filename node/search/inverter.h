/* Collects the terms of the next segment's documents in memory, and turns them into posting lists.
 * One thread at a time. After an error it can only be destroyed. */
#ifndef RAFTOGRAM_SEARCH_INVERTER_H
#define RAFTOGRAM_SEARCH_INVERTER_H

#include "chat/messages/content.h"
#include "search/postings.h"

/* It is full with so many distinct terms, bytes of them, or postings. One document may exceed each.
 */
#define INVERTER_TERMS_MAX (1u << 18)
#define INVERTER_TEXT_BYTES_MAX (4u << 20)
#define INVERTER_POSTINGS_MAX (1u << 20)

struct inverter;

/* `languages`: see forms.h; may be empty. Errors: ERR_NOMEM. */
[[nodiscard]] int inverter_create(struct bytes languages, struct inverter **out);
/* Accepts NULL. */
void inverter_destroy(struct inverter *inverter);

/* Adds a document with the terms of the content and of its channel, and adds the size of its folded
 * text to `*text_bytes`. Errors: ERR_NOMEM. */
[[nodiscard]] int inverter_add(struct inverter *inverter, uint64_t ordinal,
                               const struct content *content, uint64_t *text_bytes);
uint32_t inverter_count(const struct inverter *inverter);
bool inverter_is_full(const struct inverter *inverter);
/* Calls postings_add() for each term, and forgets the documents. It keeps the words and their
 * stems, unless they are at their limit. Errors: those of database.h. */
[[nodiscard]] int inverter_flush(struct inverter *inverter, struct postings_writer *out);
/* Frees what it has kept. It must have no documents. */
void inverter_release(struct inverter *inverter);

#endif
