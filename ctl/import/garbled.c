/* Asks the cluster for both spellings of each key that is not ASCII. */
#include "import/garbled.h"

#include "cli/complain.h"
#include "import/earlier.h"
#include "import/identity.h"

#include <jansson.h>
#include <string.h>

struct survey {
    struct importer *importer;
    json_t *spellings; /* the garbled keys so far */
    const char *known; /* a key of which the cluster has only the garbled spelling */
    /* One that must not be garbled: the cluster has it as it is, or it would equal another one. */
    const char *obstacle;
};

typedef int key_finder(struct importer *importer, char *key, bool *out);

static int look(struct survey *survey, const char *key, key_finder *find)
{
    char full[IMPORT_KEY_BYTES];
    SCOPED(buf) garbled = {};
    source_garble(key, &garbled);
    const char *spelling = buf_text(&garbled);
    if (buf_failed(&garbled)) {
        return importer_fail_without_memory();
    }
    bool has_own = false;
    bool has_garbled = false;
    if (strcmp(spelling, key) != 0) {
        int code = find(survey->importer, importer_key(survey->importer, key, full), &has_own);
        if (code == 0 && !has_own && garbled.size <= SOURCE_KEY_BYTES_MAX) {
            code = find(survey->importer, importer_key(survey->importer, spelling, full),
                        &has_garbled);
        }
        if (code != 0) {
            return code;
        }
    }
    if (strstr(spelling, "\uFFFD") == NULL) {
        return 0;
    }
    const bool is_twin = json_object_get(survey->spellings, spelling) != NULL;
    survey->obstacle = has_own || is_twin ? key : survey->obstacle;
    survey->known = has_garbled ? key : survey->known;
    return json_object_set_new(survey->spellings, spelling, json_true()) == 0
               ? 0
               : importer_fail_without_memory();
}

int garbled_is_needed(struct importer *importer, const struct source_contents *contents, bool *out)
{
    struct survey survey = {.importer = importer, .spellings = json_object()};
    int code = survey.spellings == NULL ? importer_fail_without_memory() : 0;
    for (size_t i = 0; code == 0 && i < contents->person_count; i++) {
        code = look(&survey, contents->people[i]->key, identity_has_key);
    }
    /* The key of a direct conversation follows from those of its people. */
    for (size_t i = 0; code == 0 && i < contents->conversation_count; i++) {
        const struct source_conversation *each = contents->conversations[i];
        code = each->kind != SOURCE_DIRECT ? look(&survey, each->key, earlier_has_key) : 0;
    }
    json_decref(survey.spellings);
    if (code == 0 && survey.known != NULL && survey.obstacle != NULL) {
        complain("warning: an older release has imported \"%s\" without its accents. That spelling "
                 "cannot be used for \"%s\", so such names are imported anew",
                 survey.known, survey.obstacle);
    }
    *out = code == 0 && survey.known != NULL && survey.obstacle == NULL;
    return code;
}

/* People come first, and then conversations. */
static size_t count_keys(const struct source_contents *contents)
{
    return contents->person_count + contents->conversation_count;
}

static const char *key_at(const struct source_contents *contents, size_t index)
{
    return index < contents->person_count
               ? contents->people[index]->key
               : contents->conversations[index - contents->person_count]->key;
}

bool garbled_has_lost_bytes(const struct source_contents *contents)
{
    for (size_t i = 0; contents->invalid_file_count > 0 && i < count_keys(contents); i++) {
        if (strstr(key_at(contents, i), "\uFFFD") != NULL) {
            return true;
        }
    }
    return false;
}

int garbled_has_earlier_names(struct importer *importer, const struct source_contents *contents,
                              const struct source_contents *earlier, bool *out)
{
    json_auto_t *keys = json_object();
    *out = false;
    for (size_t i = 0; i < count_keys(contents); i++) {
        if (json_object_set_new_nocheck(keys, key_at(contents, i), json_true()) != 0) {
            return importer_fail_without_memory();
        }
    }
    int code = 0;
    for (size_t i = 0; code == 0 && !*out && i < count_keys(earlier); i++) {
        const char *key = key_at(earlier, i);
        key_finder *find = i < earlier->person_count ? identity_has_key : earlier_has_key;
        char full[IMPORT_KEY_BYTES];
        if (json_object_get(keys, key) == NULL) {
            code = find(importer, importer_key(importer, key, full), out);
        }
    }
    return code;
}
