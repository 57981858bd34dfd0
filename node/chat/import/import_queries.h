/* Reads what imports have made, and what they would. As of chat_applied() or later. Any thread.
 * Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_IO, ERR_NOMEM. */
#ifndef RAFTOGRAM_CHAT_IMPORT_QUERIES_H
#define RAFTOGRAM_CHAT_IMPORT_QUERIES_H

#include "chat/chat.h"
#include "chat/import/import.h"

/* What apply would do with an ACCOUNT_IMPORT. */
struct import_user_preview {
    char id[ACCOUNT_ID_BYTES_MAX + 1];
    bool is_created;
    bool is_erased;
};
[[nodiscard]] int chat_preview_import_user(struct chat *chat, const struct account_change *change,
                                           struct import_user_preview *out);

/* The same for a COMMAND_IMPORT_CHANNEL, which needs its timestamp. */
struct import_channel_preview {
    enum command_outcome outcome;
    char id[COMMAND_ID_BYTES_MAX + 1];         /* empty unless it exists */
    char private_id[COMMAND_ID_BYTES_MAX + 1]; /* of one that was made private */
    bool is_created;
    struct import_channel_result result;
    uint64_t refused_count; /* of members; one without an account is not counted */
    bool is_complete;       /* the command would change nothing */
};
[[nodiscard]] int chat_preview_import_channel(struct chat *chat, const struct command *command,
                                              struct import_channel_preview *out);
/* Amends the preview if this earlier life of the command's public id was made private. */
[[nodiscard]] int chat_preview_earlier_life(struct chat *chat, const struct command *command,
                                            uint64_t life, struct import_channel_preview *preview);

/* A channel that takes imports, for the look-ups below. */
struct import_lookup {
    struct channel_info info;
    uint64_t base_sequence;
    int64_t earliest_ms;        /* see import_earliest_time() */
    int64_t forgotten_until_ms; /* see import_forgotten_until() */
    int64_t newest_ms;          /* see FindImportedResponse.newest_imported_unix_ms */
    bool is_confidential;       /* it is private, and people have used it here */
};
/* ERR_NOT_FOUND: no such channel takes imports. */
[[nodiscard]] int chat_begin_import_lookup(struct chat *chat, struct bytes channel_id,
                                           int64_t now_ms, struct import_lookup *out);
/* Finds an imported message or reaction, which may be purged. `*sequence` is 0 if there is none. */
[[nodiscard]] int chat_find_imported(struct chat *chat, const struct import_lookup *lookup,
                                     const struct import_id *id, uint64_t *sequence);
/* Finds whether an import has pinned the message. */
[[nodiscard]] int chat_find_imported_pin(struct chat *chat, const struct import_lookup *lookup,
                                         uint64_t sequence, bool *out);
/* Sets `is_missing` for each of up to MESSAGE_FILES_MAX names: the message is there, and has no
 * file of that name, or fewer than are named. ERR_NOT_FOUND: no such channel. */
[[nodiscard]] int chat_find_missing_files(struct chat *chat, struct bytes channel_id,
                                          const struct import_id *id, char *const *names,
                                          size_t count, bool *is_missing);

/* The end of a channel since its latest import began. */
struct import_span {
    uint64_t first_sequence; /* 0: nothing is known to be imported */
    uint64_t other_count;    /* at most so many entries from there on are not imported */
};
[[nodiscard]] int chat_find_import_span(struct chat *chat, const struct channel_info *channel,
                                        struct import_span *out);
/* For counting the others. What a salvage has put in the place of a lost message has no author and
 * no id. If it passed for one that is not imported, a count would miss another. */
static inline bool message_may_be_imported(const struct message *message)
{
    return message_is_imported(message) ||
           (message->is_deleted && message->author_size == 0 && message->client_id_size == 0);
}

/* What imports have brought to a channel. */
struct import_summary {
    uint32_t member_count;
    bool has_messages;
};
/* Also sets `is_listed` for each account. Errors: as chat_begin_import_lookup(). */
[[nodiscard]] int chat_summarize_import(struct chat *chat, struct bytes channel_id,
                                        char *const *user_ids, size_t count, bool *is_listed,
                                        struct import_summary *out);

#define IMPORT_SEARCHED_ENTRIES_MAX 1000000

/* Appends a list of a private channel's present members whom an import has added, the owner first.
 * Older formats did not record who added a member, so for those it searches the newest entries for
 * a JOINED by an account without any of `admin_roles`. Errors: as chat_begin_import_lookup(). */
[[nodiscard]] int chat_list_imported_members(struct chat *chat, struct bytes channel_id,
                                             struct bytes admin_roles, struct buf *ids,
                                             bool *has_others);

#endif
