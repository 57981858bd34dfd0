/* Edits, reactions and deleted messages have sequences too, but do not count. So a transcript that
 * goes back in time first seeks its oldest message. It is then read forward, page by page. */
#include "common/transcript.h"

#include "base/unconst.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define READ_STEP 100  /* each read asks for so many more entries, up to the limit of dispatch */
#define CALLS_MAX 1000 /* for one transcript */
#define LATEST_FIRST_LIMIT 8
#define LATEST_READS_MAX 10

/* ---- entries ---- */

bool transcript_is_hidden(const Raftogram__V1__StoredMessage *entry)
{
    return entry->cause_case == RAFTOGRAM__V1__STORED_MESSAGE__CAUSE_INTERACTION &&
           entry->interaction->kind_case == RAFTOGRAM__V1__INTERACTION__KIND_TYPE;
}

bool transcript_counts(const Raftogram__V1__StoredMessage *entry)
{
    return entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE && !entry->is_deleted &&
           !transcript_is_hidden(entry);
}

const char *transcript_writer(const Raftogram__V1__StoredMessage *entry)
{
    return entry->sender_case == RAFTOGRAM__V1__STORED_MESSAGE__SENDER_SENDER_ID ? entry->sender_id
                                                                                 : entry->author_id;
}

static bool is_of_id(uint8_t byte)
{
    return isalnum(byte) || byte == '-' || byte == '_';
}

size_t transcript_mention_size(struct bytes text, const char *user_id)
{
    const char *at = text.data;
    size_t size = 1 + strlen(user_id);
    bool is_mention = text.size >= size && at[0] == '@' &&
                      strncasecmp(at + 1, user_id, size - 1) == 0 &&
                      (text.size == size || !is_of_id((uint8_t)at[size]));
    return is_mention ? size : 0;
}

bool transcript_mentions(const Raftogram__V1__StoredMessage *entry, const char *user_id)
{
    if (entry->decision_case == RAFTOGRAM__V1__STORED_MESSAGE__DECISION_MENTIONED) {
        for (size_t i = 0; i < entry->mentioned->n_user_ids; i++) {
            if (strcmp(entry->mentioned->user_ids[i], user_id) == 0) {
                return true;
            }
        }
        return false;
    }
    /* Each reader asks, so a text full of "@" must not cost more than one with many mentions. */
    enum { SIGNS_MAX = 64, SEARCHED_BYTES_MAX = 4096 };
    const uint8_t *text = entry->payload.data;
    size_t size = entry->payload.len < SEARCHED_BYTES_MAX ? entry->payload.len : SEARCHED_BYTES_MAX;
    for (size_t at = 0, count = 0; at < size && count < SIGNS_MAX; at++, count++) {
        const uint8_t *sign = memchr(text + at, '@', size - at);
        if (sign == NULL) {
            break;
        }
        at = (size_t)(sign - text);
        if ((at == 0 || !is_of_id(sign[-1])) &&
            transcript_mention_size((struct bytes){sign, entry->payload.len - at}, user_id) > 0) {
            return true;
        }
    }
    return false;
}

static bool is_after(const Raftogram__V1__StoredMessage *entry,
                     const struct transcript_bound *bound)
{
    return bound->is_time ? entry->timestamp_unix_ms > bound->time_ms
                          : entry->sequence > bound->sequence;
}

static bool is_before(const Raftogram__V1__StoredMessage *entry,
                      const struct transcript_bound *bound)
{
    return bound->is_time ? entry->timestamp_unix_ms < bound->time_ms
                          : entry->sequence < bound->sequence;
}

static bool is_change(const struct transcript *transcript,
                      const Raftogram__V1__StoredMessage *entry)
{
    return transcript->has_changes && !entry->is_deleted && entry->sequence > transcript->earlier &&
           entry->target_sequence <= transcript->earlier &&
           (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT ||
            entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__DELETE);
}

static bool is_event(const struct transcript *transcript, const Raftogram__V1__StoredMessage *entry)
{
    return transcript->has_events && (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__MESSAGE
                                          ? entry->is_deleted
                                          : entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__JOINED ||
                                                entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__LEFT);
}

/* ---- calls ---- */

/* A short transcript would say that the history ends here, so it fails. */
static enum transcript_state call(struct transcript *transcript, enum dispatch_method_id method,
                                  const ProtobufCMessage *request)
{
    if (++transcript->call_count > CALLS_MAX) {
        client_set_overloaded(&transcript->exchange->status,
                              "Too many edits, reactions and deletions are in this range");
        return TRANSCRIPT_FAILED;
    }
    exchange_call(transcript->exchange, method, request, NULL);
    return TRANSCRIPT_READING;
}

static enum transcript_state read_entries(struct transcript *transcript)
{
    if (transcript->root_sequence != 0) {
        Raftogram__V1__ReadThreadRequest thread = RAFTOGRAM__V1__READ_THREAD_REQUEST__INIT;
        thread.channel_id = unconst(transcript->channel_id);
        thread.root_sequence = transcript->root_sequence;
        thread.after_sequence = transcript->cursor;
        transcript->call = TRANSCRIPT_PAGE;
        return call(transcript, DISPATCH_READ_THREAD, &thread.base);
    }
    Raftogram__V1__ReadHistoryRequest read = RAFTOGRAM__V1__READ_HISTORY_REQUEST__INIT;
    read.channel_id = unconst(transcript->channel_id);
    read.limit = (transcript->call_count + 1) * READ_STEP;
    if (transcript->to_seek > 0) {
        transcript->call = TRANSCRIPT_OLDER;
        read.before_sequence = transcript->cursor;
    } else {
        transcript->call = TRANSCRIPT_PAGE;
        read.after_sequence = transcript->cursor;
    }
    return call(transcript, DISPATCH_READ_HISTORY, &read.base);
}

static enum transcript_state read_related(struct transcript *transcript, const char *page_token)
{
    Raftogram__V1__ReadRelatedRequest read = RAFTOGRAM__V1__READ_RELATED_REQUEST__INIT;
    read.channel_id = unconst(transcript->channel_id);
    read.target_sequences = transcript->targets;
    read.n_target_sequences = transcript->target_count;
    read.page_token = unconst(page_token);
    transcript->call = TRANSCRIPT_RELATED;
    transcript->related_at = 0;
    return call(transcript, DISPATCH_READ_RELATED, &read.base);
}

/* ---- responses ---- */

/* The kept page, of either method. */
static Raftogram__V1__ReadHistoryResponse kept_page(const struct transcript *transcript)
{
    if (transcript->root_sequence == 0) {
        return *(const Raftogram__V1__ReadHistoryResponse *)transcript->exchange->kept;
    }
    const Raftogram__V1__ReadThreadResponse *thread = transcript->exchange->kept;
    return (Raftogram__V1__ReadHistoryResponse){.n_messages = thread->n_messages,
                                                .messages = thread->messages,
                                                .has_more = thread->has_more};
}

static void seek_back(struct transcript *transcript, const Raftogram__V1__ReadHistoryResponse *page)
{
    size_t at = page->n_messages;
    while (at > 0 && transcript->to_seek > 0 &&
           is_after(page->messages[at - 1], &transcript->lower)) {
        const Raftogram__V1__StoredMessage *entry = page->messages[--at];
        transcript->to_seek -= transcript_counts(entry) && is_before(entry, &transcript->upper);
        transcript->cursor = entry->sequence;
    }
    transcript_begin_before(transcript, transcript->cursor,
                            at == 0 && page->has_more ? transcript->to_seek : 0);
}

static void select_entries(struct transcript *transcript,
                           const Raftogram__V1__ReadHistoryResponse *page)
{
    transcript->at = transcript->end = transcript->target_at = transcript->target_count = 0;
    for (; transcript->end < page->n_messages; transcript->end++) {
        const Raftogram__V1__StoredMessage *entry = page->messages[transcript->end];
        bool is_full = transcript->count + transcript->target_count == transcript->limit;
        if ((is_full && (!transcript->has_events || transcript_counts(entry))) ||
            !is_before(entry, &transcript->upper)) {
            transcript->is_at_end = true;
            return;
        }
        if (!is_after(entry, &transcript->lower)) {
            transcript->earlier = entry->sequence;
        } else if (transcript_counts(entry)) {
            transcript->targets[transcript->target_count++] = entry->sequence;
        }
        transcript->cursor = entry->sequence;
    }
    transcript->is_at_end = !page->has_more;
}

static void drop_buttons(struct transcript *transcript)
{
    raftogram__v1__stored_message__free_unpacked(transcript->edit_buttons, NULL);
    transcript->edit_buttons = NULL;
}

/* The edit's response may be gone before the next one shows that it was the latest. */
static void keep_buttons(struct transcript *transcript, const Raftogram__V1__StoredMessage *edit)
{
    drop_buttons(transcript);
    if (edit->n_buttons == 0) {
        return;
    }
    Raftogram__V1__StoredMessage holder = RAFTOGRAM__V1__STORED_MESSAGE__INIT;
    holder.buttons = edit->buttons;
    holder.n_buttons = edit->n_buttons;
    transcript->edit_buttons = (Raftogram__V1__StoredMessage *)client_copy_message(&holder.base);
    transcript->edit.failed |= transcript->edit_buttons == NULL;
}

/* They come in the order of the targets. Returns false if the next response may have more. */
static bool take_edits(struct transcript *transcript,
                       const Raftogram__V1__ReadRelatedResponse *related,
                       Raftogram__V1__StoredMessage *message)
{
    for (; transcript->related_at < related->n_messages; transcript->related_at++) {
        const Raftogram__V1__StoredMessage *entry = related->messages[transcript->related_at];
        if (entry->target_sequence != message->sequence) {
            return true;
        }
        if (entry->kind == RAFTOGRAM__V1__MESSAGE_KIND__EDIT) {
            buf_reset(&transcript->edit);
            buf_append(&transcript->edit, entry->payload.data, entry->payload.len);
            (void)snprintf(transcript->editor, sizeof(transcript->editor), "%s",
                           transcript_writer(entry));
            keep_buttons(transcript, entry);
            transcript->is_edited = true;
            message->is_deleted = entry->is_deleted; /* since the page was read */
        }
    }
    return !related->has_more;
}

static enum transcript_state take_entry(struct transcript *transcript)
{
    const Raftogram__V1__ReadRelatedResponse *related = transcript->exchange->response;
    while (transcript->at < transcript->end) {
        Raftogram__V1__StoredMessage *entry = kept_page(transcript).messages[transcript->at];
        bool is_target = transcript->target_at < transcript->target_count &&
                         transcript->targets[transcript->target_at] == entry->sequence;
        if (is_target && !take_edits(transcript, related, entry)) {
            return read_related(transcript, related->next_page_token);
        }
        if (buf_failed(&transcript->edit)) {
            client_set_overloaded(&transcript->exchange->status, "This node is short of memory");
            return TRANSCRIPT_FAILED;
        }
        transcript->entry = *entry;
        transcript->entry.form_case = RAFTOGRAM__V1__STORED_MESSAGE__FORM__NOT_SET; /* it is text */
        transcript->editor_id = transcript->is_edited ? transcript->editor : NULL;
        if (transcript->is_edited) {
            transcript->entry.payload =
                (ProtobufCBinaryData){transcript->edit.size, transcript->edit.data};
            const Raftogram__V1__StoredMessage *holder = transcript->edit_buttons;
            transcript->entry.buttons = holder != NULL ? holder->buttons : NULL;
            transcript->entry.n_buttons = holder != NULL ? holder->n_buttons : 0;
        }
        transcript->is_edited = false;
        transcript->target_at += is_target;
        transcript->at++;
        if (is_target ? transcript_counts(entry)
                      : is_change(transcript, entry) || is_event(transcript, entry)) {
            transcript->count += is_target;
            return TRANSCRIPT_ENTRY;
        }
        /* A message that was deleted meanwhile leaves space for another. */
        transcript->is_at_end &= !is_target;
    }
    return transcript->is_at_end || transcript->count == transcript->limit
               ? TRANSCRIPT_END
               : read_entries(transcript);
}

enum transcript_state transcript_next(struct transcript *transcript)
{
    struct exchange *exchange = transcript->exchange;
    unsigned ended = transcript->call;
    transcript->call = TRANSCRIPT_NO_CALL;
    if (ended == TRANSCRIPT_PAGE && client_has_reason(&exchange->status, "CURSOR_TRIMMED")) {
        transcript->cursor = 0;
    } else if (ended != TRANSCRIPT_NO_CALL && exchange->response == NULL) {
        return TRANSCRIPT_FAILED;
    } else if (ended == TRANSCRIPT_OLDER) {
        seek_back(transcript, exchange->response);
    } else if (ended == TRANSCRIPT_PAGE) {
        (void)exchange_keep(exchange);
        const Raftogram__V1__ReadHistoryResponse page = kept_page(transcript);
        select_entries(transcript, &page);
        if (transcript->target_count > 0) {
            return read_related(transcript, "");
        }
    }
    return take_entry(transcript);
}

void transcript_begin_after(struct transcript *transcript)
{
    transcript->cursor = transcript->lower.sequence - (transcript->lower.is_time ? 1 : 0);
    transcript->earlier = transcript->cursor;
    transcript->has_changes = true;
}

void transcript_begin_before(struct transcript *transcript, uint64_t sequence, size_t count)
{
    transcript->to_seek = count;
    transcript->cursor = sequence - (count == 0 ? 1 : 0);
}

void transcript_finish(struct transcript *transcript)
{
    buf_finish(&transcript->edit);
    drop_buttons(transcript);
}

/* ---- the latest message: exchange->sequence counts the reads ---- */

const Raftogram__V1__StoredMessage *transcript_found_latest(const struct exchange *exchange)
{
    const Raftogram__V1__ReadHistoryResponse *page = exchange->response;
    for (size_t at = page->n_messages; at > 0; at--) {
        if (transcript_counts(page->messages[at - 1]) || (at == 1 && page->has_more)) {
            return page->messages[at - 1];
        }
    }
    return NULL;
}

static void on_newest(struct exchange *exchange)
{
    const Raftogram__V1__StoredMessage *latest =
        exchange->response != NULL ? transcript_found_latest(exchange) : NULL;
    if (latest != NULL && !transcript_counts(latest) && ++exchange->sequence < LATEST_READS_MAX) {
        lookup_before(exchange, exchange->channel_id, latest->sequence, READ_STEP, on_newest);
    } else {
        exchange_end(exchange);
    }
}

void transcript_look_up_latest(struct exchange *exchange, const char *channel_id)
{
    exchange->channel_id = channel_id;
    exchange->sequence = 0;
    lookup_before(exchange, channel_id, UINT64_MAX, LATEST_FIRST_LIMIT, on_newest);
}
