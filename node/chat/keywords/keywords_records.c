/* The records of keywords. */
#include "chat/keywords/keywords.h"
#include "chat/records/record_type.h"

bool keywords_are_valid(struct bytes words)
{
    size_t count = 0;
    for (struct bytes word; account_list_next(&words, &word); count++) {
        if (word.size == 0 || word.size > KEYWORD_BYTES_MAX || !bytes_is_utf8(word)) {
            return false;
        }
    }
    return words.size == 0 && count <= KEYWORDS_MAX;
}

static bool is_valid(const void *value)
{
    return keywords_are_valid(((const struct keywords *)value)->words);
}

static const struct record_field fields[] = {
    RECORD_FIELD(keywords, words, KEYWORDS_BYTES_MAX, MEANS_NAMES),
};

const struct record_type keywords_record = {
    .name = "keywords",
    .format = 14,
    .key = {KEY_TAG("Nw"), KEY_READER},
    .value = {VALUE_STRUCT(keywords, fields), .is_valid = is_valid},
    .on_export = EXPORTED,
    .if_lost = "left out; the person has to enter their keywords again",
    .on_erasure = POLICY_REMOVED,
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

static const struct record_field changes_fields[] = {
    RECORD_NUMBER(keyword_changes, count),
    RECORD_INTERNAL(keyword_changes, readers, KEYWORD_CHANGES_MAX * sizeof(struct reader_key)),
};

const struct record_type keyword_changes_record = {
    .name = "latest changes of keywords",
    .format = 14,
    .key = {KEY_TAG("Nc")},
    .value = {VALUE_STRUCT(keyword_changes, changes_fields)},
    .on_export = NOT_EXPORTED,
    .if_lost = "left out; the next change writes it again",
    .on_erasure = POLICY_KEPT("a hash of the user id, until 128 later changes"),
    .on_channel_deletion = POLICY_UNRELATED,
    .on_restore = RESTORE_KEEPS,
};

const struct record_type *const keywords_records[] = {&keywords_record, &keyword_changes_record,
                                                      NULL};
