/* Folds text into the form in which it is indexed and compared.
 *
 * Folded text has no case, accents or punctuation, and a space on both sides of each word:
 * "Café, 2 CUPS!" becomes " cafe 2 cups ". A symbol, such as an emoji, is a word of its own. In
 * scripts that are written without spaces, a *run* of characters takes the place of a word.
 * A single letter keeps its *sign*, as in "c++" and "f#". "v1.2" becomes " v 1 2 ". */
#ifndef RAFTOGRAM_SEARCH_WORDS_H
#define RAFTOGRAM_SEARCH_WORDS_H

#include "base/buf.h"
#include "chat/messages/content.h"

#define WORDS_TERM_BYTES_MAX 64 /* longer words are indexed by their beginning */

/* Appends the folded form of `text`. Malformed bytes separate words. Returns true if the text's
 * last character is part of a word. */
bool words_fold(struct bytes text, struct buf *out);
/* Also appends each longer word that has the sign "++" to `signed_words`, with its sign. Thus
 * "Notepad++" is both "notepad" and "notepad++". */
bool words_fold_signed(struct bytes text, struct buf *out, struct buf *signed_words);
/* Appends the same words as words_fold(), in lower case, but with their accents. */
void words_spell(struct bytes text, struct buf *out);
/* Replaces `out` with the folded text, file names and signed words. No phrase spans two of them.
 * Returns true if no letter was beyond ASCII, so that the words are also the spelled ones. */
bool words_fold_content(const struct content *content, struct buf *out);
void words_spell_content(const struct content *content, struct buf *out);
/* Returns false for a message that has neither files nor a text in UTF-8. */
bool words_is_searchable(const struct content *content);
/* `text` must not be empty. */
bool words_begins_with_blank(struct bytes text);
bool words_is_run(struct bytes word);
/* words_next_term() for a run. */
void words_take_pair(struct bytes *word, struct bytes *term);
/* Changes with the rules of folding, and with the Unicode version of the library. */
uint64_t words_version(void);

/* Takes the next word or run from the front of folded text. Returns false at the end. */
static inline bool words_next(struct bytes *folded, struct bytes *word)
{
    const uint64_t each_byte = UINT64_MAX / UINT8_MAX;
    const uint8_t *data = folded->data;
    size_t start = 0;
    while (start < folded->size && data[start] <= ' ') {
        start++;
    }
    size_t end = start;
    uint64_t blanks = 0; /* the lowest bit is exact */
    while (blanks == 0 && end + sizeof(uint64_t) <= folded->size) {
        const uint64_t bytes = load_u64(data + end);
        blanks = (bytes - each_byte * (' ' + 1)) & ~bytes & each_byte * 0x80;
        end += blanks != 0 ? (size_t)__builtin_ctzll(blanks) / 8 : sizeof(uint64_t);
    }
    while (end < folded->size && data[end] > ' ') {
        end++;
    }
    if (end == start) {
        return false;
    }
    *word = (struct bytes){data + start, end - start};
    *folded = (struct bytes){data + end, folded->size - end};
    return true;
}

/* Takes the next index term from the front of a word. A word is one term. A run has one for each
 * character: that character and the next, if there is one. Returns false at the end. */
static inline bool words_next_term(struct bytes *word, struct bytes *term)
{
    if (word->size == 0) {
        return false;
    }
    if (*(const uint8_t *)word->data >= 0x80 && words_is_run(*word)) {
        words_take_pair(word, term);
    } else {
        *term = (struct bytes){
            word->data, word->size < WORDS_TERM_BYTES_MAX ? word->size : WORDS_TERM_BYTES_MAX};
        word->size = 0;
    }
    return true;
}

#endif
