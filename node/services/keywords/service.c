/* Checks and shows a person's keywords, and has the leader's check of their command. */
#include "base/text_file.h"
#include "chat/keywords/keyword_queries.h"
#include "dispatch/command_rows.h"
#include "services/keywords/keywords.h"

bool keywords_take(struct work *work, const Raftogram__V1__Keywords *keywords, struct buf *out)
{
    if (keywords->n_words > KEYWORDS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "keywords may have at most 20 words");
    }
    for (size_t i = 0; i < keywords->n_words; i++) {
        const struct bytes word = text_trim(bytes_of_text(keywords->words[i]));
        if (word.size > KEYWORD_BYTES_MAX || !auth_is_subject(word)) {
            return work_refuse_field(work, "INVALID_FIELD",
                                     "a keyword must be 1 to 64 bytes, without control characters");
        }
        if (!account_list_has(buf_bytes(out), word)) {
            account_list_add(out, word);
        }
    }
    return true;
}

int keywords_show(struct work *work, Raftogram__V1__NotificationSettings *settings)
{
    const struct reader_key reader =
        reader_key_of(bytes_of_text(work->call->caller.principal->subject));
    SCOPED(buf) memory = {};
    struct keywords stored;
    const int rc = chat_read_keywords(work->dispatch->chat, &reader, &memory, &stored);
    if (rc != 0) {
        return rc;
    }
    settings->alerts_case = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__ALERTS__NOT_SET;
    if (stored.words.size > 0) {
        settings->alerts_case = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__ALERTS_KEYWORDS;
        Raftogram__V1__Keywords *keywords = PROTO_SET(&work->arena, settings, keywords);
        PROTO_ADD_TEXTS(&work->arena, keywords, words, stored.words);
    }
    return 0;
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct keywords_change change;
    const bool is_allowed = keywords_change_decode(command->value, &change) == 0 &&
                            leader->principal != NULL &&
                            leader_check_is_caller(leader, change.settings.set.user_id);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_KEYWORDS, .check = check, .is_of_accounts = true},
    {0},
};

const struct service keywords_service = {.rules = rules};
