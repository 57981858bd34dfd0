/* Stems, from libstemmer. Its rules need a word's accents, so they are removed from the stem. */
#include "search/forms.h"

#include "base/check.h"
#include "base/checksum.h"
#include "base/errors.h"
#include "base/memory.h"
#include "search/words.h"

#include <libstemmer.h>
#include <stdlib.h>
#include <string.h>

struct forms {
    struct sb_stemmer *stemmers[FORMS_LANGUAGES_MAX];
    size_t count;
    struct buf word;
    struct buf stem;
};

int forms_create(struct bytes languages, struct forms **out)
{
    struct forms *forms = NEW(struct forms);
    const char *names = languages.data;
    for (size_t at = 0; at < languages.size; at += strlen(names + at) + 1) {
        CHECK(forms->count < FORMS_LANGUAGES_MAX);
        struct sb_stemmer *stemmer = sb_stemmer_new(names + at, "UTF_8");
        if (stemmer == NULL) {
            forms_destroy(forms);
            return ERR_NOMEM;
        }
        forms->stemmers[forms->count++] = stemmer;
    }
    *out = forms;
    return 0;
}

void forms_destroy(struct forms *forms)
{
    if (forms == NULL) {
        return;
    }
    for (size_t i = 0; i < forms->count; i++) {
        sb_stemmer_delete(forms->stemmers[i]);
    }
    buf_finish(&forms->word);
    buf_finish(&forms->stem);
    free(forms);
}

uint64_t forms_version(struct bytes languages)
{
    /* The library has no version number, but the releases that change rules also add languages. */
    uint64_t library = 0;
    for (const char **name = sb_stemmer_list(); *name != NULL; name++) {
        library = checksum64_seed(library, *name, strlen(*name));
    }
    const char *names = languages.data;
    uint64_t version = 0;
    for (size_t at = 0; at < languages.size; at += strlen(names + at) + 1) {
        version += checksum64_seed(library, names + at, strlen(names + at));
    }
    return version;
}

/* Numbers, ids such as "3des", and names such as "c++" have no forms. */
static bool is_inflectable(struct bytes word)
{
    const uint8_t *data = word.data;
    if (word.size > WORDS_TERM_BYTES_MAX || words_is_run(word)) {
        return false;
    }
    for (size_t i = 0; i < word.size; i++) {
        if (data[i] < 'a') {
            return false;
        }
    }
    return true;
}

/* Sets `out` to the folded word, which may be in `scratch`. Returns false if nothing is left. */
static bool fold_word(struct bytes word, struct buf *scratch, struct bytes *out)
{
    const uint8_t *data = word.data;
    size_t plain = 0;
    while (plain < word.size && data[plain] >= 'a' && data[plain] <= 'z') {
        plain++;
    }
    if (plain < word.size) {
        buf_reset(scratch);
        (void)words_fold(word, scratch);
        struct bytes folded = buf_failed(scratch) ? (struct bytes){0} : buf_bytes(scratch);
        if (!words_next(&folded, &word)) {
            return false;
        }
    }
    return words_next_term(&word, out);
}

int forms_walk_word(struct forms *forms, struct bytes word, forms_stem_fn each, void *context)
{
    struct stem stem = {.word = word};
    bool has_forms =
        is_inflectable(word) && fold_word(word, &forms->word, &stem.folded) && stem.folded.size > 1;
    for (; has_forms && stem.language < forms->count; stem.language++) {
        struct sb_stemmer *stemmer = forms->stemmers[stem.language];
        const sb_symbol *text = sb_stemmer_stem(stemmer, word.data, (int)word.size);
        if (text != NULL && fold_word((struct bytes){text, (size_t)sb_stemmer_length(stemmer)},
                                      &forms->stem, &stem.text)) {
            each(context, &stem);
        } else if (text == NULL || buf_failed(&forms->stem)) {
            return ERR_NOMEM;
        }
    }
    return buf_failed(&forms->word) ? ERR_NOMEM : 0;
}

int forms_walk(struct forms *forms, const struct buf *spelled, forms_stem_fn each, void *context)
{
    int rc = buf_failed(spelled) ? ERR_NOMEM : 0;
    struct bytes word;
    for (struct bytes rest = buf_bytes(spelled); rc == 0 && words_next(&rest, &word);) {
        rc = forms_walk_word(forms, word, each, context);
    }
    return rc;
}
