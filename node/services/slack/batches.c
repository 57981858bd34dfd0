/* Decides which entries of a channel are events for a bot, and collects what describes them. */
#include "base/errors.h"
#include "base/memory.h"
#include "base/unconst.h"
#include "chat/app_features/features.h"
#include "chat/apps/extras.h"
#include "chat/apps/interaction.h"
#include "chat/channel_names/name_queries.h"
#include "chat/messages/content.h"
#include "chat/messages/records.h"
#include "chat/streams/stream.h"
#include "dispatch/subscriptions/channel_rows.h"
#include "services/assistants/assistants.h"
#include "services/channel_names/channel_names.h"
#include "services/slack/relay_internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define BATCH_BYTES (64u << 10) /* a batch with so much is full */
#define MESSAGES_OF_EVENT 3     /* the entry, its target, and a reaction or an edit */

struct place {
    struct channel_info info;
    struct channel_row row;
    bool has_row;
};

struct draft {
    struct slack_batch batch;
    struct message_page *page; /* keeps what the events refer to; not consecutive */
    struct stored_messages *rows;
    struct {
        size_t entry;
        size_t target; /* 0: none */
        char reaction[COMMAND_REACTION_BYTES_MAX];
    } parts[SLACK_BATCH_EVENTS_MAX];
    size_t pressed; /* the pressed message, or its latest edit; 0: none */
    bool is_full;
    struct place home;
    struct place origin; /* of an interaction, or the context of a new chat */
    char origin_name[COMMAND_NAME_BYTES_MAX + 1];
};

/* An entry while it is looked at. */
struct candidate {
    struct message *entry;
    enum slack_event_type type;
    bool is_to_assistant;
    bool is_start_only;
    bool starts_thread;
    struct message *target;   /* these three are references, or NULL */
    struct message *current;  /* has the buttons of a pressed one */
    struct message *reaction; /* that the entry takes back */
    struct buf removed;       /* its slack_removed_reaction_record */
    struct bytes text;        /* of either kind of reaction */
    struct message_interaction interaction;
    uint64_t thread_sequence;
};

void slack_batch_destroy(struct slack_batch *batch)
{
    if (batch == NULL || batch->events[0].key.lane == SLACK_LANE_MEMBERS) {
        free(batch);
        return;
    }
    struct draft *draft = CONTAINER_OF(batch, struct draft, batch);
    struct place *places[] = {&draft->home, &draft->origin};
    for (size_t i = 0; i < 2; i++) {
        if (places[i]->has_row) {
            channel_row_finish(&places[i]->row);
        }
    }
    stored_messages_destroy(draft->rows);
    page_unref(draft->page);
    free(draft);
}

/* Errors: ERR_NOT_FOUND (it is trimmed, or hidden from the member), those of the store. */
static int read_entry(struct chat *chat, const struct channel_info *channel, uint64_t sequence,
                      struct message **out)
{
    const struct channel_key key = channel_key_of(channel);
    struct message_page *page = NULL;
    int rc = sequence > 0 ? chat_read_page(chat, &key, sequence - 1, 1, &page) : ERR_NOT_FOUND;
    if (rc == 0 && page->count > 0) {
        *out = message_ref(page->messages[0]);
    } else if (rc == 0 || rc == ERR_TRIMMED) {
        rc = ERR_NOT_FOUND;
    }
    page_unref(page);
    return rc;
}

/* ---- the lanes. ERR_NOT_FOUND: the entry is no event ---- */

static int find_interaction(const struct reading *reading, struct candidate *candidate)
{
    const struct bytes data = message_extras(candidate->entry);
    struct message_extras extras;
    if (!message_extras_begin_with(data, EXTRA_INTERACTION) ||
        !message_extras_decode(data, &extras) ||
        bytes_equal(message_author_id(candidate->entry), bytes_of_text(reading->bot->id))) {
        return ERR_NOT_FOUND;
    }
    candidate->interaction = extras.interaction;
    candidate->thread_sequence = extras.thread_sequence;
    candidate->type = extras.interaction.sequence == 0 ? SLACK_EVENT_COMMAND : SLACK_EVENT_PRESS;
    if (interaction_type_of(extras.interaction.type) > INTERACTION_ELEMENT) {
        candidate->type = SLACK_EVENT_TYPED;
    }
    return 0;
}

static int find_is_pair(const struct reading *reading, bool *out)
{
    SCOPED(buf) memory = {};
    struct conversation conversation = {0};
    int rc = chat_find_conversation(bot_chat(reading->bot), &reading->channel, &memory);
    rc = rc == 0 ? RECORD_DECODE(conversation_record, buf_bytes(&memory), &conversation) : rc;
    *out = conversation.member_count <= 2;
    return rc;
}

/* As in Slack, a message to the bot alone is no mention. */
static int refuse_pair(const struct reading *reading)
{
    bool is_pair;
    const int rc = find_is_pair(reading, &is_pair);
    return rc == 0 && is_pair ? ERR_NOT_FOUND : rc;
}

/* The recipients lack the author, and whoever was no member of a private channel at the time. */
static int find_mention(const struct reading *reading, struct candidate *candidate)
{
    const struct message *entry = candidate->entry;
    const struct bot *bot = reading->bot;
    if (entry->mentions_size == 0 || !stream_is_whole_message(entry) ||
        !account_list_has(message_mentions(entry).user_ids, bytes_of_text(bot->id))) {
        return ERR_NOT_FOUND;
    }
    SCOPED(buf) memory = {};
    struct recipients recipients;
    const bool is_stream_end = entry->kind == MESSAGE_EDIT;
    const uint64_t sequence = is_stream_end ? entry->target_sequence : entry->sequence;
    int rc = CHAT_FIND(bot_chat(bot), &memory, &recipients, recipients_record,
                       channel_info_life(&reading->channel), sequence);
    if (rc == 0 && (recipient_causes(&recipients, &bot->key) & RECIPIENT_MENTIONED) == 0) {
        rc = ERR_NOT_FOUND;
    }
    if (rc == 0 && is_stream_end) {
        rc = read_entry(bot_chat(bot), &reading->channel, sequence, &candidate->target);
    }
    candidate->type = SLACK_EVENT_MENTION;
    return rc == 0 && reading->channel.is_direct ? refuse_pair(reading) : rc;
}

static int find_removed_reaction(const struct reading *reading, struct candidate *candidate)
{
    struct chat *chat = bot_chat(reading->bot);
    struct slack_removed_reaction removed = {0};
    candidate->type = SLACK_EVENT_REMOVED_REACTION;
    candidate->reaction = candidate->target;
    candidate->target = NULL;
    const struct reader_key author = reader_key_of(message_author_id(candidate->reaction));
    int rc = CHAT_FIND(chat, &candidate->removed, &removed, slack_removed_reaction_record,
                       channel_info_life(&reading->channel), candidate->entry->sequence, &author);
    candidate->text = removed.text;
    return rc == 0 ? read_entry(chat, &reading->channel, candidate->reaction->target_sequence,
                                &candidate->target)
                   : rc;
}

/* A deletion erases what has made its target an aside, so apply marks it. */
static int refuse_marked(const struct reading *reading, const struct message *deletion)
{
    const struct reader_key nobody = {0};
    SCOPED(buf) memory = {};
    struct slack_removed_reaction mark;
    const int rc = CHAT_FIND(bot_chat(reading->bot), &memory, &mark, slack_removed_reaction_record,
                             channel_info_life(&reading->channel), deletion->sequence, &nobody);
    return rc == 0 ? ERR_NOT_FOUND : rc == ERR_NOT_FOUND ? 0 : rc;
}

static int find_assistant(const struct reading *reading, struct candidate *candidate)
{
    SCOPED(buf) id = {};
    const int rc = assistants_find(bot_chat(reading->bot), &reading->channel,
                                   message_author_id(candidate->entry), &id, NULL);
    candidate->is_to_assistant = bytes_equal(buf_bytes(&id), bytes_of_text(reading->bot->id));
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int find_message(const struct reading *reading, struct candidate *candidate)
{
    const struct message *entry = candidate->entry;
    if (entry->kind == MESSAGE_PLAIN) {
        candidate->type = SLACK_EVENT_MESSAGE;
        return message_is_aside(entry) ? ERR_NOT_FOUND : find_assistant(reading, candidate);
    }
    if (entry->kind == MESSAGE_JOINED || entry->kind == MESSAGE_LEFT) {
        return ERR_NOT_FOUND;
    }
    candidate->type = entry->kind == MESSAGE_EDIT     ? SLACK_EVENT_CHANGE
                      : entry->kind == MESSAGE_DELETE ? SLACK_EVENT_DELETION
                                                      : SLACK_EVENT_REACTION;
    candidate->text = entry->kind == MESSAGE_REACTION ? message_payload(entry) : (struct bytes){0};
    int rc = read_entry(bot_chat(reading->bot), &reading->channel, entry->target_sequence,
                        &candidate->target);
    if (rc == 0 && candidate->target->kind == MESSAGE_REACTION) {
        rc = find_removed_reaction(reading, candidate);
    } else if (rc == 0 && candidate->type == SLACK_EVENT_DELETION) {
        rc = refuse_marked(reading, entry);
    }
    if (rc != 0) {
        return rc;
    }
    const bool is_gone = candidate->target->is_deleted && candidate->type != SLACK_EVENT_DELETION;
    return is_gone || message_is_aside(candidate->target) ? ERR_NOT_FOUND : 0;
}

/* ---- subscriptions. An app may fail on an event that Slack would never send it ---- */

int bot_check_event(const struct bot *bot, const char *name)
{
    SCOPED(buf) memory = {};
    struct app_features features;
    int rc =
        CHAT_READ(bot_chat(bot), &memory, &features, app_features_record, bytes_of_text(bot->id));
    if (rc == 0 && !app_gets_event(&features, name)) {
        rc = ERR_NOT_FOUND;
    }
    return rc;
}

static int check_message_event(const struct reading *reading)
{
    if (!reading->channel.is_direct) {
        return bot_check_event(reading->bot, channel_is_private(&reading->channel)
                                                 ? "message.groups"
                                                 : "message.channels");
    }
    bool is_pair;
    const int rc = find_is_pair(reading, &is_pair);
    return rc == 0 ? bot_check_event(reading->bot, is_pair ? "message.im" : "message.mpim") : rc;
}

/* One entry stands for two events. The message of New chat is none. */
static int check_thread_start(const struct reading *reading, struct candidate *candidate)
{
    const int start_rc = bot_check_event(reading->bot, "assistant_thread_started");
    if (start_rc != 0 && start_rc != ERR_NOT_FOUND) {
        return start_rc;
    }
    const int rc = assistants_is_new_chat(message_client_id(candidate->entry))
                       ? ERR_NOT_FOUND
                       : check_message_event(reading);
    candidate->starts_thread = start_rc == 0;
    candidate->is_start_only = rc == ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? start_rc : rc;
}

static int check_subscription(const struct reading *reading, struct candidate *candidate)
{
    if (reading->lane == SLACK_LANE_INTERACTIONS) {
        const enum interaction_type type = interaction_type_of(candidate->interaction.type);
        return type == INTERACTION_HOME_OPENED || type == INTERACTION_MESSAGES_OPENED
                   ? bot_check_event(reading->bot, "app_home_opened")
                   : 0;
    }
    switch (candidate->type) {
    case SLACK_EVENT_MENTION:
        return bot_check_event(reading->bot, "app_mention");
    case SLACK_EVENT_REACTION:
        return bot_check_event(reading->bot, "reaction_added");
    case SLACK_EVENT_REMOVED_REACTION:
        return bot_check_event(reading->bot, "reaction_removed");
    default:
        return candidate->is_to_assistant && candidate->entry->thread_sequence == 0
                   ? check_thread_start(reading, candidate)
                   : check_message_event(reading);
    }
}

/* ---- where an interaction has happened ---- */

/* The bot learns nothing of a channel that it may not read but what Slack's id shows. */
static int find_origin(struct reading *reading, struct bytes id)
{
    struct chat *chat = bot_chat(reading->bot);
    struct place *origin = &reading->draft->origin;
    struct channel_info *info = &origin->info;
    struct private_id memory;
    int rc = conversation_may_be_private(id)
                 ? chat_find_kept_channel(chat, conversation_mark_id(id, &memory), info)
                 : ERR_NOT_FOUND;
    rc = rc == ERR_NOT_FOUND ? chat_find_kept_channel(chat, id, info) : rc;
    if (rc == ERR_NOT_FOUND) {
        *info = (struct channel_info){0};
        memcpy(info->id, id.data, id.size < COMMAND_ID_BYTES_MAX ? id.size : COMMAND_ID_BYTES_MAX);
        return 0;
    }
    struct channel_info own;
    rc = rc == 0 ? channel_lister_find(chat, reading->lister, bytes_of_text(info->id), &own) : rc;
    reading->draft->batch.is_origin_readable = rc == 0;
    if (rc == 0) {
        *info = own;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int find_pressed(struct reading *reading, struct candidate *candidate, uint64_t sequence)
{
    struct draft *draft = reading->draft;
    struct message *pressed = NULL;
    int rc = draft->origin.info.number != 0
                 ? read_entry(bot_chat(reading->bot), &draft->origin.info, sequence, &pressed)
                 : ERR_NOT_FOUND;
    if (rc != 0) {
        return rc == ERR_NOT_FOUND ? 0 : rc;
    }
    draft->batch.pressed_ms = pressed->timestamp_ms;
    rc = chat_find_ts_offset(bot_chat(reading->bot), &draft->origin.info,
                             &draft->batch.pressed_ts_offset);
    if (rc != 0 || !draft->batch.is_origin_readable || pressed->is_deleted) {
        message_unref(pressed);
        return rc;
    }
    candidate->target = pressed;
    const struct channel_key key = channel_key_of(&draft->origin.info);
    struct content content;
    rc = content_read(bot_chat(reading->bot), &key, sequence, &content);
    if (rc == 0) {
        candidate->current = message_ref(content.edit != NULL ? content.edit : content.original);
        content_finish(&content);
    } else if (rc != ERR_NOT_FOUND) {
        return rc;
    }
    struct message_extras extras;
    return message_extras_decode(message_extras(pressed), &extras) &&
                   extras.about_channel_id != NULL
               ? find_origin(reading, bytes_of_text(extras.about_channel_id))
               : 0;
}

static int find_root_time(struct reading *reading, uint64_t sequence)
{
    struct draft *draft = reading->draft;
    struct message *root = NULL;
    const int rc = draft->origin.info.number != 0
                       ? read_entry(bot_chat(reading->bot), &draft->origin.info, sequence, &root)
                       : ERR_NOT_FOUND;
    draft->batch.root_ms = root != NULL ? root->timestamp_ms : 0;
    message_unref(root);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int locate_interaction(struct reading *reading, struct candidate *candidate)
{
    const int rc = find_origin(reading, bytes_of_text(candidate->interaction.channel_id));
    if (rc == 0 && candidate->type == SLACK_EVENT_COMMAND) {
        return find_root_time(reading, candidate->thread_sequence);
    }
    return rc == 0 && candidate->type == SLACK_EVENT_PRESS
               ? find_pressed(reading, candidate, candidate->interaction.sequence)
               : rc;
}

/* ---- the batch ---- */

static size_t keep(struct draft *draft, struct message *message)
{
    if (message == NULL) {
        return 0;
    }
    draft->batch.bytes += message_page_bytes(message);
    draft->page->messages[draft->page->count] = message_ref(message);
    return draft->page->count++;
}

static int begin_draft(struct reading *reading)
{
    struct message_page *page = page_create((size_t)SLACK_BATCH_EVENTS_MAX * MESSAGES_OF_EVENT);
    if (page == NULL) {
        return ERR_NOMEM;
    }
    struct draft *draft = NEW(struct draft);
    draft->page = page;
    draft->batch.bytes = sizeof(*draft);
    reading->draft = draft;
    return 0;
}

/* The bot learns only its id. Leaves `out` as it is if there is none. */
static int find_context(const struct reading *reading, const struct message *entry,
                        const Raftogram__V1__Channel **out)
{
    struct place *origin = &reading->draft->origin;
    const int rc = assistants_find_context(reading->bot->relay->dispatch, entry, &origin->info);
    if (rc == 0) {
        raftogram__v1__channel__init(&origin->row.channel);
        origin->row.channel.channel_id = unconst(channel_plain_id(&origin->info));
        origin->row.channel.is_private = channel_is_private(&origin->info);
        *out = &origin->row.channel;
    }
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int add(struct reading *reading, struct candidate *candidate, uint32_t attempt)
{
    const bool is_interaction = reading->lane == SLACK_LANE_INTERACTIONS;
    int rc = reading->draft == NULL ? begin_draft(reading) : 0;
    rc = rc == 0 && is_interaction ? locate_interaction(reading, candidate) : rc;
    const Raftogram__V1__Channel *context = NULL;
    if (rc == 0 && candidate->type == SLACK_EVENT_MESSAGE && reading->channel.is_direct) {
        rc = find_context(reading, candidate->entry, &context);
    }
    if (rc != 0) {
        return rc;
    }
    struct draft *draft = reading->draft;
    const size_t i = draft->batch.count++;
    const struct message *reactor =
        candidate->reaction != NULL ? candidate->reaction : candidate->entry;
    draft->parts[i].entry = keep(draft, candidate->entry);
    draft->parts[i].target = keep(draft, candidate->target);
    (void)keep(draft, candidate->reaction);
    draft->pressed = keep(draft, candidate->current);
    const size_t size = MIN(candidate->text.size, sizeof(draft->parts[i].reaction));
    if (size > 0) {
        memcpy(draft->parts[i].reaction, candidate->text.data, size);
    }
    draft->batch.events[i] = (struct slack_event){
        .type = candidate->type,
        .key = {channel_info_life(&reading->channel), candidate->entry->sequence, reading->lane},
        .attempt = attempt,
        .is_to_assistant = candidate->is_to_assistant,
        .is_start_only = candidate->is_start_only,
        .starts_thread = candidate->starts_thread,
        .reaction = {draft->parts[i].reaction, size},
        .context = context,
        .reactor_id = message_author_id(reactor)};
    /* A change takes the frontend several calls, behind which a command would wait. */
    draft->is_full = is_interaction || context != NULL || candidate->entry->kind == MESSAGE_EDIT ||
                     draft->batch.count == SLACK_BATCH_EVENTS_MAX ||
                     draft->batch.bytes >= BATCH_BYTES;
    return 0;
}

int reading_consider(struct reading *reading, struct message *entry, uint32_t attempt,
                     enum verdict *out)
{
    const uint64_t time_ms = (uint64_t)entry->timestamp_ms;
    *out = VERDICT_NO_EVENT;
    if (entry->is_deleted || message_is_imported(entry) || time_ms < reading->bot->first_ms) {
        return 0;
    }
    const bool is_interaction = reading->lane == SLACK_LANE_INTERACTIONS;
    struct candidate candidate = {.entry = entry};
    int rc = is_interaction                         ? find_interaction(reading, &candidate)
             : reading->lane == SLACK_LANE_MENTIONS ? find_mention(reading, &candidate)
                                                    : find_message(reading, &candidate);
    rc = rc == 0 ? check_subscription(reading, &candidate) : rc;
    const uint64_t end_ms = time_ms + (is_interaction ? SLACK_INTERACTION_MS : SLACK_EVENT_MS);
    if (rc == 0 && end_ms < reading->bot->relay->now_ms) {
        *out = VERDICT_EXPIRED;
    } else if (rc == 0) {
        rc = add(reading, &candidate, attempt);
        *out = rc == 0 ? VERDICT_ADDED : VERDICT_NO_EVENT;
    }
    message_unref(candidate.target);
    message_unref(candidate.current);
    message_unref(candidate.reaction);
    buf_finish(&candidate.removed);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

bool reading_is_full(const struct reading *reading)
{
    return reading->member_batch != NULL || (reading->draft != NULL && reading->draft->is_full);
}

static int load_origin(struct chat *chat, struct draft *draft)
{
    struct place *origin = &draft->origin;
    int rc = origin->info.number != 0 ? channel_row_load(chat, &origin->info, NULL, &origin->row)
                                      : ERR_NOT_FOUND;
    origin->has_row = rc == 0;
    if (rc != 0 || !draft->batch.is_origin_readable) {
        const Raftogram__V1__Channel whole = origin->row.channel;
        Raftogram__V1__Channel *shown = &origin->row.channel;
        raftogram__v1__channel__init(shown);
        shown->channel_id = unconst(channel_plain_id(&origin->info));
        shown->is_private = channel_is_private(&origin->info);
        shown->is_direct = rc == 0 && whole.is_direct;
        shown->member_count = shown->is_direct ? whole.member_count : 0;
        draft->batch.is_origin_readable = false;
    }
    draft->batch.origin = &origin->row.channel;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int load_names(const struct reading *reading, struct draft *draft)
{
    struct chat *chat = bot_chat(reading->bot);
    struct slack_batch *batch = &draft->batch;
    batch->origin_name = draft->origin_name;
    int rc = chat_find_ts_offset(chat, &draft->home.info, &batch->ts_offset);
    if (rc == 0 && batch->origin != NULL) {
        rc = chat_find_ts_offset(chat, &draft->origin.info, &batch->origin_ts_offset);
    }
    if (rc == 0 && batch->is_origin_readable) {
        rc = names_describe(chat, reading->lister, &draft->origin.info, draft->origin_name);
    }
    return rc;
}

static int load_rows(const struct reading *reading, struct draft *draft)
{
    struct chat *chat = bot_chat(reading->bot);
    draft->home.info = reading->channel;
    int rc = channel_row_load(chat, &draft->home.info, NULL, &draft->home.row);
    draft->home.has_row = rc == 0;
    draft->batch.channel = &draft->home.row.channel;
    rc = rc == 0 && reading->lane == SLACK_LANE_INTERACTIONS ? load_origin(chat, draft) : rc;
    rc = rc == 0 ? load_names(reading, draft) : rc;
    draft->rows = rc == 0 ? stored_messages_create(draft->page) : NULL;
    if (draft->rows == NULL) {
        return rc != 0 ? rc : ERR_NOMEM;
    }
    for (size_t i = 0; i < draft->batch.count; i++) {
        const size_t target = draft->parts[i].target;
        draft->batch.events[i].entry = draft->rows->list[draft->parts[i].entry];
        draft->batch.events[i].target = target != 0 ? draft->rows->list[target] : NULL;
    }
    if (draft->pressed != 0) {
        draft->batch.buttons = draft->rows->list[draft->pressed]->buttons;
        draft->batch.button_count = draft->rows->list[draft->pressed]->n_buttons;
    }
    return 0;
}

int reading_complete(struct reading *reading, struct slack_batch **out)
{
    struct draft *draft = reading->draft;
    reading->draft = NULL;
    *out = reading->member_batch;
    if (draft == NULL) {
        return 0;
    }
    const int rc = draft->batch.count > 0 ? load_rows(reading, draft) : 0;
    if (rc == 0 && draft->batch.count > 0) {
        *out = &draft->batch;
    } else {
        slack_batch_destroy(&draft->batch);
    }
    return rc;
}
