/* Finds the element that a person has used, in the version of the message that they saw. */
#ifndef RAFTOGRAM_SERVICES_BLOCKS_VERSIONS_H
#define RAFTOGRAM_SERVICES_BLOCKS_VERSIONS_H

#include "blocks/blocks.h"
#include "chat/chat.h"

struct element_search {
    struct chat *chat;
    struct channel_key channel;
    uint64_t sequence;
    const char *block_id;
    const char *action_id;
    int64_t now_ms;
    /* The result. The caller releases `layout`, also after an error. */
    json_t *layout;
    struct blocks_element element;
    uint64_t edit_sequence; /* the latest; 0: there is none */
};

/* Reader's thread. Errors: ERR_NOT_FOUND, ERR_NOMEM, those of the store. */
[[nodiscard]] int versions_find_element(struct element_search *search);

#endif
