/* The skeletons of UTS #39, without case, marks, spaces and punctuation. */
#include "services/accounts/skeleton.h"

#include "base/checksum.h"
#include "languages/languages.h"
#include "services/accounts/confusables.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#define DECOMPOSED_MAX 18 /* of one character: U+FDFA */
#define BRAILLE_BLANK 0x2800
#define FINAL_SIGMA 0x3c2
#define CLOSING_QUOTE "\xe2\x80\x9d"

static int compare_characters(const void *a, const void *b)
{
    return ((const struct confusable *)a)->character - ((const struct confusable *)b)->character;
}

static void append_character(struct buf *out, int32_t character)
{
    uint8_t encoded[4];
    buf_append(out, encoded, (size_t)utf8proc_encode_char(character, encoded));
}

static void append_prototype(struct buf *out, int32_t character)
{
    const struct confusable *found =
        bsearch(&(struct confusable){.character = character}, confusables,
                sizeof(confusables) / sizeof(confusables[0]), sizeof(*found), compare_characters);
    if (found != NULL) {
        buf_append_text(out, found->prototype);
    } else {
        append_character(out, character);
    }
}

static void append_lower_prototype(struct buf *out, int32_t character)
{
    append_prototype(out, utf8proc_tolower(character));
}

/* A browser lowers a capital sigma by its place in the word, so both small ones count as "o". */
static void append_significant(struct buf *out, int32_t character)
{
    const utf8proc_category_t category = utf8proc_category(character);
    if ((category < UTF8PROC_CATEGORY_PC || category > UTF8PROC_CATEGORY_PO) &&
        (category < UTF8PROC_CATEGORY_ZS || category > UTF8PROC_CATEGORY_ZP)) {
        append_character(out, character == FINAL_SIGMA ? 'o' : utf8proc_tolower(character));
    }
}

static bool is_visible(int32_t character)
{
    const utf8proc_category_t category = utf8proc_category(character);
    return (category < UTF8PROC_CATEGORY_MN || category > UTF8PROC_CATEGORY_ME) &&
           category < UTF8PROC_CATEGORY_CC && character != BRAILLE_BLANK &&
           !utf8proc_get_property(character)->ignorable;
}

static void append_visible(struct buf *out, int32_t character)
{
    int32_t parts[DECOMPOSED_MAX];
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the options are flags */
    const utf8proc_option_t options = UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT;
    const utf8proc_ssize_t count =
        utf8proc_decompose_char(character, parts, DECOMPOSED_MAX, options, NULL);
    for (utf8proc_ssize_t i = 0; i < count && i < DECOMPOSED_MAX; i++) {
        if (is_visible(parts[i])) {
            append_character(out, parts[i]);
        }
    }
}

/* Replaces `out` with what `append` makes of each character. Returns false if `out` is incomplete,
 * or a character is malformed or unassigned. The latter are left out. */
static bool map(struct bytes text, void (*append)(struct buf *, int32_t), struct buf *out)
{
    bool is_known = true;
    buf_reset(out);
    for (size_t at = 0; at < text.size;) {
        int32_t character;
        const utf8proc_ssize_t size = utf8proc_iterate(
            (const uint8_t *)text.data + at, (utf8proc_ssize_t)(text.size - at), &character);
        if (size > 0 && utf8proc_category(character) != UTF8PROC_CATEGORY_CN) {
            append(out, character);
        } else {
            is_known = false;
        }
        at += size > 0 ? (size_t)size : 1;
    }
    return is_known && !buf_failed(out);
}

/* Returns what skeleton_hash() does. Finish `out` in every case. */
static bool make_skeletons(struct bytes name, struct buf out[static SKELETONS])
{
    SCOPED(buf) lowered = {};
    bool is_known = map(name, append_visible, &out[0]);
    is_known &= map(buf_bytes(&out[0]), append_prototype, &out[1]);
    for (size_t i = 0; i < SKELETONS; i++) {
        is_known &= map(buf_bytes(&out[i]), append_lower_prototype, &lowered);
        is_known &= map(buf_bytes(&lowered), append_significant, &out[i]);
    }
    return is_known;
}

bool skeleton_hash(struct bytes name, uint64_t out[static SKELETONS])
{
    struct buf skeletons[SKELETONS] = {0};
    const bool is_known = make_skeletons(name, skeletons);
    for (size_t i = 0; i < SKELETONS; i++) {
        out[i] = skeletons[i].size > 0 ? checksum64(skeletons[i].data, skeletons[i].size) : 0;
        buf_finish(&skeletons[i]);
    }
    return is_known;
}

static bool contains(const struct buf *text, const char *part)
{
    return text->size > 0 && memmem(text->data, text->size, part, strlen(part)) != NULL;
}

static bool has_translated_label(const struct buf *skeleton)
{
    bool has_label = false;
    for (const struct language *each = shipped_languages; each->tag != NULL; each++) {
        const char *label = language_text(each, N_("Webhook"));
        struct buf own[SKELETONS] = {0};
        if (strcmp(label, "Webhook") != 0) {
            has_label |=
                !make_skeletons(bytes_of_text(label), own) || contains(skeleton, buf_text(&own[0]));
        }
        for (size_t i = 0; i < SKELETONS; i++) {
            buf_finish(&own[i]);
        }
    }
    return has_label;
}

/* The hashes of what a notification has in the place of a name, in every language. */
static struct buf own_words;
static bool is_own_word_missing;

static void hash_own_words(void)
{
    static const char *const words[] = {N_("Reminder"), N_("Somebody")};
    for (const struct language *each = shipped_languages; each->tag != NULL; each++) {
        for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
            uint64_t hashes[SKELETONS];
            is_own_word_missing |=
                !skeleton_hash(bytes_of_text(language_text(each, words[i])), hashes);
            buf_append(&own_words, hashes, sizeof(hashes));
        }
    }
}

static bool is_own_word(const struct buf *skeleton)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, hash_own_words);
    const uint64_t hash = checksum64(skeleton->data, skeleton->size);
    return is_own_word_missing || buf_failed(&own_words) ||
           memmem(own_words.data, own_words.size, &hash, sizeof(hash)) != NULL;
}

bool skeleton_is_misleading(struct bytes name)
{
    SCOPED(buf) visible = {};
    struct buf skeletons[SKELETONS] = {0};
    bool is_misleading = !map(name, append_visible, &visible) || !make_skeletons(name, skeletons) ||
                         contains(&visible, "@") || contains(&visible, "\"") ||
                         contains(&visible, CLOSING_QUOTE);
    for (size_t i = 0; i < SKELETONS; i++) {
        is_misleading |= skeletons[i].size == 0 || contains(&skeletons[i], "webhook") ||
                         has_translated_label(&skeletons[i]) || is_own_word(&skeletons[i]);
        buf_finish(&skeletons[i]);
    }
    return is_misleading;
}
