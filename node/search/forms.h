/* Finds the stems that the forms of a word share, such as "invoic" for "invoice" and "invoices".
 * Browsers have no stemmer, so a response names the forms that matched. One thread at a time. */
#ifndef RAFTOGRAM_SEARCH_FORMS_H
#define RAFTOGRAM_SEARCH_FORMS_H

#include "base/buf.h"

#define FORMS_LANGUAGES_MAX 8

struct forms;

/* `languages` has Snowball's names, each ending with a NUL. Errors: ERR_NOMEM (also for an unknown
 * name, which the configuration rules out). */
[[nodiscard]] int forms_create(struct bytes languages, struct forms **out);
/* Accepts NULL. */
void forms_destroy(struct forms *forms);
/* Changes with the languages, but not with their order. */
uint64_t forms_version(struct bytes languages);

struct stem {
    size_t language;     /* its position in the list */
    struct bytes word;   /* as it was given */
    struct bytes folded; /* the word */
    struct bytes text;   /* the stem, folded; at most WORDS_TERM_BYTES_MAX */
};

/* Calls `each` for every language and every word of `spelled` (words_spell()) that can be
 * inflected. Errors: ERR_NOMEM. */
typedef void (*forms_stem_fn)(void *context, const struct stem *stem);
[[nodiscard]] int forms_walk(struct forms *forms, const struct buf *spelled, forms_stem_fn each,
                             void *context);
/* The same for one of its words. */
[[nodiscard]] int forms_walk_word(struct forms *forms, struct bytes word, forms_stem_fn each,
                                  void *context);

#endif
