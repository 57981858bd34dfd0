/* ReadRelated: what came after messages and is about them. */
#include "base/errors.h"
#include "chat/messages/content.h"
#include "chat/messages/records.h"
#include "dispatch/handler.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Where a response ends: edits come before reactions, and each list ascends. */
struct place {
    uint64_t list; /* two for each target */
    uint64_t sequence;
};

struct collection {
    struct message_page *page;
    size_t bytes;
    struct place after; /* the last message that the client has */
};

#define TOKEN_DIGITS 20 /* 4 of the list, 16 of the sequence */

static bool parse_token(const char *token, struct place *out)
{
    char list[5] = "";
    *out = (struct place){0};
    if (strspn(token, "0123456789abcdef") != TOKEN_DIGITS || token[TOKEN_DIGITS] != '\0') {
        return token[0] == '\0';
    }
    memcpy(list, token, sizeof(list) - 1);
    *out = (struct place){strtoull(list, NULL, 16), strtoull(token + sizeof(list) - 1, NULL, 16)};
    return true;
}

static bool read_related_prepare(struct work *work)
{
    const Raftogram__V1__ReadRelatedRequest *request = (const void *)work->call->request;
    struct place place;
    if (!work_check_targets(work, request->channel_id, request->n_target_sequences)) {
        return false;
    }
    if (!parse_token(request->page_token, &place)) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "page_token is not the next_page_token of a response");
    }
    work->request.kind = NODE_REQUEST_READ;
    return true;
}

/* Whether an edit with `erases_earlier` has erased it. */
static bool is_superseded(struct chat *chat, const struct channel_key *channel,
                          const struct message *entry)
{
    struct message *original = NULL;
    const bool is_so =
        entry->kind == MESSAGE_EDIT && entry->is_deleted &&
        content_read_original(chat, channel, entry->target_sequence, &original) == 0 &&
        original->is_rewritten;
    message_unref(original);
    return is_so;
}

/* Adds the messages of a list of sequences. ERR_FULL: the page is full. */
static int add_listed(struct chat *chat, const struct channel_key *channel,
                      const struct record_key *record, uint64_t number, struct collection *found)
{
    struct message_page *page = found->page;
    SCOPED(buf) list = {};
    int rc = chat_get_value(chat, record_key_bytes(record), &list);
    for (size_t at = 0; at + sizeof(uint64_t) <= list.size && rc == 0; at += sizeof(uint64_t)) {
        struct message_page *one = NULL;
        uint64_t sequence = load_u64(list.data + at);
        if (number == found->after.list && sequence <= found->after.sequence) {
            continue;
        }
        rc = chat_read_page(chat, channel, sequence - 1, 1, &one);
        /* An edit that was erased since the list was read would say that its target is deleted. */
        if (rc != 0 || one->count == 0 || is_superseded(chat, channel, one->messages[0])) {
            page_unref(one);
            continue;
        }
        found->bytes += message_page_bytes(one->messages[0]);
        if (page->count == PAGE_MESSAGES_MAX ||
            (page->count > 0 && found->bytes > PAGE_BYTES_MAX)) {
            rc = ERR_FULL;
        } else {
            page->messages[page->count++] = message_ref(one->messages[0]);
            found->after = (struct place){number, sequence};
        }
        page_unref(one);
    }
    return rc == ERR_NOT_FOUND || rc == ERR_TRIMMED ? 0 : rc;
}

static int add_related(struct chat *chat, const struct channel_info *info,
                       const Raftogram__V1__ReadRelatedRequest *request, struct collection *found)
{
    const struct channel_key channel = channel_key_of(info);
    uint64_t life = channel_info_life(info);
    int rc = 0;
    for (uint64_t i = found->after.list; i < 2 * request->n_target_sequences && rc == 0; i++) {
        uint64_t target = request->target_sequences[i / 2];
        const struct record_key record = i % 2 == 0
                                             ? RECORD_KEY(edit_list_record, life, target)
                                             : RECORD_KEY(reaction_list_record, life, target);
        rc = target < info->floor ? 0 : add_listed(chat, &channel, &record, i, found);
    }
    return rc;
}

static void read_related_read(struct work *work)
{
    const Raftogram__V1__ReadRelatedRequest *request = (const void *)work->call->request;
    struct chat *chat = work->dispatch->chat;
    struct channel_info channel;
    if (!work_find_channel(work, request->channel_id, &channel)) {
        return;
    }
    struct message_page *page = page_create(PAGE_MESSAGES_MAX);
    struct collection found = {.page = page};
    (void)parse_token(request->page_token, &found.after);
    int rc = page != NULL ? add_related(chat, &channel, request, &found) : ERR_NOMEM;
    bool has_more = rc == ERR_FULL;
    rc = has_more ? 0 : rc;
    struct stored_messages *messages = rc == 0 ? stored_messages_create(page) : NULL;
    if (messages == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_NOMEM);
    } else {
        Raftogram__V1__ReadRelatedResponse response = RAFTOGRAM__V1__READ_RELATED_RESPONSE__INIT;
        response.n_messages = messages->count;
        response.messages = messages->list;
        response.has_more = has_more;
        if (has_more) {
            response.next_page_token = arena_printf(
                &work->arena, "%04x%016" PRIx64, (uint16_t)found.after.list, found.after.sequence);
        }
        dispatch_finish_work(work, &response.base);
    }
    stored_messages_destroy(messages);
    page_unref(page);
}

const struct method_row related_methods[] = {
    METHOD(READ_RELATED, "ReadRelated", AUTH_READ, METHOD_COMPRESSIBLE | METHOD_FOR_END_USERS,
           read_related_prepare, work_finish_with_outcome, read_related_read,
           .action = CHANNEL_READ),
    {0},
};
