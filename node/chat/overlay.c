/* The overlay: channels and values in memory, and their two generations. */
#include "chat/overlay.h"

#include "base/array.h"
#include "base/check.h"
#include "base/errors.h"
#include "base/prefetch.h"
#include "base/references.h"
#include "chat/chat.h"

#include <stdlib.h>
#include <string.h>

enum {
    RUN_CAPACITY_MIN = 4,
    RUN_SHRINK_MIN = 64,
    MESSAGE_OVERHEAD = 32, /* allocator, slots in the run and in the generation */
    ROTATE_MAX = 8,
    PREFETCH_MESSAGES = 16,
};

/* A key in one generation. */
struct value_slot {
    struct ordered_node order;
    struct overlay_value *published; /* NULL: not in this generation for readers */
    struct overlay_change pending;   /* of the open batch; without a value: unchanged by it */
    uint8_t key[];
};

size_t overlay_message_bytes(const struct message *message)
{
    /* With the payload that it had, so that a run's bytes are the same after a deletion. */
    return sizeof(*message) + message_first_bytes(message) + MESSAGE_OVERHEAD;
}

static void add_memory(struct overlay *overlay, size_t bytes)
{
    overlay->active->memory_bytes += bytes;
    atomic_fetch_add_explicit(&overlay->memory_bytes, bytes, memory_order_relaxed);
}

/* ---- channels ---- */

static struct message **run_slot(const struct overlay_channel *channel, size_t position)
{
    return &channel->run[(channel->run_start + position) & (channel->run_capacity - 1)];
}

struct message *channel_run_message(const struct overlay_channel *channel, uint64_t sequence)
{
    uint64_t first = channel_run_first(channel);
    CHECK(sequence >= first);
    CHECK(sequence <= channel->state.last_sequence);
    return *run_slot(channel, (size_t)(sequence - first));
}

static int resize_run(struct overlay_channel *channel, size_t capacity)
{
    CHECK(capacity >= channel->run_count);
    struct message **run = malloc(capacity * sizeof(struct message *));
    if (run == NULL) {
        return ERR_NOMEM;
    }
    for (size_t i = 0; i < channel->run_count; i++) {
        run[i] = *run_slot(channel, i);
    }
    free(channel->run);
    channel->run = run;
    channel->run_start = 0;
    channel->run_capacity = capacity;
    return 0;
}

static int reserve_run(struct overlay_channel *channel)
{
    if (channel->run_count < channel->run_capacity) {
        return 0;
    }
    return resize_run(channel,
                      channel->run_capacity != 0 ? channel->run_capacity * 2 : RUN_CAPACITY_MIN);
}

/* Drops the first message of the run, which must be durable. */
static struct message *pop_tail(struct overlay *overlay, struct overlay_channel *channel)
{
    CHECK(channel->run_count > 0);
    CHECK(channel_run_first(channel) <= channel->durable_sequence);
    struct message *message = *run_slot(channel, 0);
    if (channel->run_count > PREFETCH_MESSAGES) {
        message_prefetch(*run_slot(channel, PREFETCH_MESSAGES));
    }
    channel->run_start = (channel->run_start + 1) & (channel->run_capacity - 1);
    channel->run_count--;
    size_t bytes = overlay_message_bytes(message);
    CHECK(overlay->tail_bytes >= bytes);
    overlay->tail_bytes -= bytes;
    return message;
}

static bool has_tail(const struct overlay_channel *channel)
{
    return channel->run_count > 0 && channel_run_first(channel) <= channel->durable_sequence;
}

static void make_recent(struct overlay *overlay, struct overlay_channel *channel)
{
    list_remove(&channel->recent_link);
    list_push_back(&overlay->recent, &channel->recent_link);
}

static struct overlay_id *find_id(struct overlay *overlay, struct bytes id)
{
    struct overlay_id *found = NULL;
    HASH_FIND(by_id, overlay->by_id, id.data, id.size, found);
    if (found != NULL) {
        make_recent(overlay, found->channel);
    }
    return found;
}

struct overlay_channel *overlay_find_channel(struct overlay *overlay, struct bytes id)
{
    const struct overlay_id *found = find_id(overlay, id);
    return found != NULL ? found->published : NULL;
}

struct overlay_channel *overlay_find_working_channel(struct overlay *overlay, struct bytes id)
{
    const struct overlay_id *found = find_id(overlay, id);
    return found != NULL ? found->channel : NULL;
}

struct overlay_channel *overlay_find_number(struct overlay *overlay, uint64_t number)
{
    struct overlay_channel *channel = NULL;
    HASH_FIND(by_number, overlay->by_number, &number, sizeof(number), channel);
    if (channel != NULL) {
        make_recent(overlay, channel);
    }
    return channel;
}

static struct overlay_name *name_create(struct bytes text)
{
    struct overlay_name *name = malloc(sizeof(*name) + text.size);
    if (name == NULL) {
        return NULL;
    }
    atomic_init(&name->references, 1);
    name->size = (uint32_t)text.size;
    if (text.size > 0) {
        memcpy(name->text, text.data, text.size);
    }
    return name;
}

static struct overlay_name *name_ref(struct overlay_name *name)
{
    atomic_fetch_add_explicit(&name->references, 1, memory_order_relaxed);
    return name;
}

static void name_unref(struct overlay_name *name)
{
    if (name != NULL && references_drop(&name->references)) {
        free(name);
    }
}

/* Lets `*slot` have the name too, in place of another one. */
static void name_replace(struct overlay_name **slot, struct overlay_name *name)
{
    if (*slot != name) {
        struct overlay_name *old = *slot;
        *slot = name_ref(name);
        name_unref(old);
    }
}

static void free_channel(struct overlay_channel *channel)
{
    name_unref(channel->name);
    name_unref(channel->published_name);
    free(channel->id);
    free(channel->run);
    free(channel);
}

static int add_channel(struct overlay *overlay, const struct store_channel *row,
                       struct overlay_channel **out)
{
    struct overlay_channel *channel = calloc(1, sizeof(*channel));
    if (channel == NULL) {
        return ERR_NOMEM;
    }
    struct overlay_id *id = channel->id = calloc(1, sizeof(*id) + row->id.size);
    channel->name = name_create(row->name);
    if (id == NULL || channel->name == NULL) {
        goto free_channel;
    }
    channel->published_name = name_ref(channel->name);
    channel->number = row->number;
    channel->state = row->state;
    channel->published = row->state;
    channel->durable_sequence = row->state.last_sequence;
    channel->published_id = id;
    id->channel = id->published = channel;
    id->order.key = (struct bytes){memcpy(id->text, row->id.data, row->id.size), row->id.size};
    HASH_ADD_KEYPTR(by_id, overlay->by_id, id->text, row->id.size, id);
    if (id->by_id.tbl == NULL) {
        goto free_channel;
    }
    HASH_ADD(by_number, overlay->by_number, number, sizeof(channel->number), channel);
    if (channel->by_number.tbl == NULL) {
        goto remove_id;
    }
    ordered_insert(&overlay->channels, &id->order);
    list_push_back(&overlay->recent, &channel->recent_link);
    overlay->channel_count++;
    *out = channel;
    return 0;
remove_id:
    HASH_DELETE(by_id, overlay->by_id, id);
free_channel:
    free_channel(channel);
    return ERR_NOMEM;
}

static void remove_channel(struct overlay *overlay, struct overlay_channel *channel)
{
    CHECK(channel->pins == 0);
    CHECK(channel->run_count == 0);
    HASH_DELETE(by_id, overlay->by_id, channel->id);
    HASH_DELETE(by_number, overlay->by_number, channel);
    ordered_remove(&overlay->channels, &channel->id->order);
    list_remove(&channel->recent_link);
    overlay->channel_count--;
}

/* Bounds the table while no flush trims it: drops the oldest clean channel, if one of the oldest
 * few is clean. */
static void make_way(struct overlay *overlay)
{
    if (overlay->channel_count < OVERLAY_CHANNELS_MAX) {
        return;
    }
    for (int i = 0; i < ROTATE_MAX; i++) {
        struct overlay_channel *channel =
            LIST_ENTRY(overlay->recent.next, struct overlay_channel, recent_link);
        if (channel->pins > 0) {
            make_recent(overlay, channel);
            continue;
        }
        while (channel->run_count > 0) {
            message_unref(pop_tail(overlay, channel));
        }
        remove_channel(overlay, channel);
        free_channel(channel);
        return;
    }
}

int overlay_load_channel(struct overlay *overlay, const struct store_channel *row,
                         struct overlay_channel **out)
{
    make_way(overlay);
    int rc = add_channel(overlay, row, out);
    if (rc == 0) {
        (*out)->is_published = true;
    }
    return rc;
}

/* ---- changes ---- */

static int reserve_listing(struct generation *generation)
{
    return ARRAY_RESERVE(&generation->channels, generation->channel_count,
                         &generation->channel_capacity);
}

static int reserve_message(struct generation *generation)
{
    return ARRAY_RESERVE(&generation->messages, generation->message_count,
                         &generation->message_capacity);
}

static size_t listed_bytes(const struct overlay_channel *channel)
{
    return sizeof(*channel) + sizeof(*channel->id) + channel_id(channel).size + channel->name->size;
}

/* Lists the channel in the active generation. Must follow reserve_listing(). */
static void list_channel(struct overlay *overlay, struct overlay_channel *channel)
{
    struct generation *active = overlay->active;
    if (channel->generation == active->number) {
        return;
    }
    channel->generation = active->number;
    channel->generation_slot = active->channel_count;
    channel->pins++;
    active->channels[active->channel_count++] =
        (struct listed_channel){.channel = channel,
                                .state = channel->published,
                                .name = name_ref(channel->published_name),
                                .id = channel_published_id(channel)};
    add_memory(overlay, listed_bytes(channel));
}

int overlay_create_channel(struct overlay *overlay, const struct store_channel *row,
                           struct overlay_channel **out)
{
    int rc = reserve_listing(overlay->active);
    if (rc == 0) {
        rc = add_channel(overlay, row, out);
    }
    if (rc == 0) {
        list_channel(overlay, *out);
    }
    return rc;
}

void overlay_take_back_channel(struct overlay *overlay, struct overlay_channel *channel)
{
    struct generation *active = overlay->active;
    CHECK(!channel->is_published);
    CHECK(channel->generation_slot + 1 == active->channel_count);
    const size_t bytes = listed_bytes(channel);
    active->memory_bytes -= bytes;
    atomic_fetch_sub_explicit(&overlay->memory_bytes, bytes, memory_order_relaxed);
    name_unref(active->channels[--active->channel_count].name);
    channel->pins--;
    remove_channel(overlay, channel);
    free_channel(channel);
}

static void set_state(struct overlay *overlay, struct overlay_channel *channel,
                      const struct store_channel_state *state)
{
    const struct store_channel_state *before = &channel->state;
    if (state->trimmed_sequence > before->trimmed_sequence ||
        state->kept_count < before->kept_count || (state->is_deleted && !before->is_deleted)) {
        overlay->removal_count++;
    }
    channel->state = *state;
}

int overlay_change_channel(struct overlay *overlay, struct overlay_channel *channel,
                           const struct store_channel_state *state, const struct bytes *name)
{
    CHECK(state->last_sequence == channel->state.last_sequence);
    struct overlay_name *changed = NULL;
    int rc = reserve_listing(overlay->active);
    if (rc == 0 && name != NULL) {
        changed = name_create(*name);
        rc = changed != NULL ? 0 : ERR_NOMEM;
    }
    if (rc != 0) {
        return rc;
    }
    if (changed != NULL) {
        name_unref(channel->name);
        channel->name = changed;
    }
    set_state(overlay, channel, state);
    list_channel(overlay, channel);
    return 0;
}

/* The two channels trade their entries, so the tables do not change again when that is published.
 * A channel without a name was known by its id, so that becomes its name. */
int overlay_move_channel(struct overlay *overlay, struct overlay_channel *channel,
                         const struct store_channel *row, struct overlay_channel **out)
{
    CHECK(channel->generation == overlay->active->number);
    struct overlay_name *name =
        channel->name->size > 0 ? name_ref(channel->name) : name_create(channel_id(channel));
    if (name == NULL) {
        return ERR_NOMEM;
    }
    int rc = overlay_create_channel(overlay, row, out);
    if (rc == 0) {
        name_replace(&channel->name, name);
    }
    name_unref(name);
    if (rc != 0) {
        return rc;
    }
    struct overlay_id *former = channel->id;
    channel->id = (*out)->id;
    channel->id->channel = channel;
    (*out)->id = former;
    former->channel = *out;
    /* The news have listed it under the former id, if at all. */
    channel->news_round = channel->major_round = channel->changes_round = 0;
    return 0;
}

void overlay_publish_channel(struct overlay *overlay, struct overlay_channel *channel)
{
    CHECK(channel->generation == overlay->active->number);
    struct listed_channel *listed = &overlay->active->channels[channel->generation_slot];
    channel->is_published = true;
    channel->published = channel->state;
    channel->published_id = channel->id;
    channel->id->published = channel;
    listed->id = channel_id(channel);
    listed->state = channel->state;
    name_replace(&channel->published_name, channel->name);
    name_replace(&listed->name, channel->name);
}

int overlay_append_message(struct overlay *overlay, struct overlay_channel *channel,
                           struct message *message, const struct client_id_digest *client_id,
                           const struct store_channel_state *state)
{
    struct generation *active = overlay->active;
    CHECK(message->sequence == channel->state.last_sequence + 1);
    CHECK(message->sequence == state->last_sequence);
    int rc = reserve_listing(active);
    if (rc == 0) {
        rc = reserve_message(active);
    }
    if (rc == 0) {
        rc = reserve_run(channel);
    }
    struct store_message row = {.channel_number = channel->number, .message = message};
    size_t dedupe_bytes = 0;
    if (rc == 0 && message->client_id_size > 0) {
        row.client_id = *client_id;
        dedupe_bytes = DEDUPE_ENTRY_BYTES;
        rc = dedupe_add(&active->dedupe, channel->number, client_id, message->sequence);
    }
    if (rc != 0) {
        return rc;
    }
    prefetch_ahead(&active->messages[active->message_count], 2 * CACHE_LINE_BYTES, 1);
    active->messages[active->message_count++] = row;
    set_state(overlay, channel, state);
    channel->run_count++;
    *run_slot(channel, channel->run_count - 1) = message;
    list_channel(overlay, channel);
    add_memory(overlay, overlay_message_bytes(message) + dedupe_bytes);
    return 0;
}

void overlay_take_back_message(struct overlay *overlay, struct overlay_channel *channel)
{
    struct generation *active = overlay->active;
    CHECK(active->message_count > 0);
    CHECK(channel->run_count > 0);
    const struct store_message *row = &active->messages[--active->message_count];
    struct message *message = row->message;
    CHECK(message == *run_slot(channel, channel->run_count - 1));
    size_t bytes = overlay_message_bytes(message);
    if (message->client_id_size > 0) {
        dedupe_take_back(&active->dedupe, channel->number, &row->client_id);
        bytes += DEDUPE_ENTRY_BYTES;
    }
    channel->run_count--;
    channel->state.last_sequence--;
    channel->extent_sequence = 0;
    active->memory_bytes -= bytes;
    atomic_fetch_sub_explicit(&overlay->memory_bytes, bytes, memory_order_relaxed);
    message_unref(message);
}

static struct value_slot *slot_of(const struct ordered_node *node)
{
    return CONTAINER_OF(node, struct value_slot, order);
}

static struct overlay_value *create_value(struct bytes key, struct bytes bytes, bool is_deleted)
{
    struct overlay_value *value = malloc(sizeof(*value) + key.size + bytes.size);
    if (value == NULL) {
        return NULL;
    }
    atomic_init(&value->references, 1);
    value->is_deleted = is_deleted;
    value->key_size = (uint32_t)key.size;
    value->value_size = (uint32_t)bytes.size;
    memcpy(value->data, key.data, key.size);
    if (bytes.size > 0) {
        memcpy(value->data + key.size, bytes.data, bytes.size);
    }
    return value;
}

static struct value_slot *create_slot(struct bytes key)
{
    struct value_slot *slot = calloc(1, sizeof(*slot) + key.size);
    if (slot != NULL) {
        memcpy(slot->key, key.data, key.size);
        slot->order.key = (struct bytes){slot->key, key.size};
        list_init(&slot->pending.link);
    }
    return slot;
}

struct overlay_change *overlay_prepare_value(struct bytes key, struct bytes value, bool is_deleted)
{
    struct value_slot *slot = create_slot(key);
    if (slot == NULL) {
        return NULL;
    }
    slot->pending.value = create_value(key, value, is_deleted);
    if (slot->pending.value == NULL) {
        free(slot);
        return NULL;
    }
    return &slot->pending;
}

void overlay_drop_change(struct overlay_change *change)
{
    if (change != NULL) {
        value_unref(change->value);
        free(CONTAINER_OF(change, struct value_slot, pending));
    }
}

void overlay_carry_out(struct overlay *overlay, struct overlay_change *change,
                       struct ordered_hints *hints)
{
    struct generation *active = overlay->active;
    struct value_slot *spare = CONTAINER_OF(change, struct value_slot, pending);
    struct overlay_value *value = change->value;
    struct bytes key = value_key(value);
    change->value = NULL;
    struct ordered_node *node = ordered_add(&active->values, &spare->order, hints);
    if (node == &spare->order) {
        spare = NULL;
        active->value_count++;
        add_memory(overlay, sizeof(struct value_slot) + key.size);
    }
    struct value_slot *slot = slot_of(node);
    if (slot->pending.value == NULL) {
        list_push_back(&active->changed_values, &slot->pending.link);
    }
    /* A published value stays counted until the flush: a key that is overwritten again and again
     * must make a flush due too. A record of the same batch does not, or a batch of reactions, each
     * of which rewrites their list, would fill the overlay. */
    size_t bytes = sizeof(*value) + key.size + value->value_size;
    size_t freed = slot->pending.value != NULL && store_is_record(key)
                       ? sizeof(*slot->pending.value) + key.size + slot->pending.value->value_size
                       : 0;
    add_memory(overlay, bytes > freed ? bytes - freed : 0);
    value_unref(slot->pending.value);
    slot->pending.value = value;
    free(spare);
}

int overlay_set_value(struct overlay *overlay, struct bytes key, struct bytes value,
                      bool is_deleted)
{
    struct overlay_change *change = overlay_prepare_value(key, value, is_deleted);
    if (change == NULL) {
        return ERR_NOMEM;
    }
    overlay_carry_out(overlay, change, NULL);
    return 0;
}

/* ---- erased messages ---- */

/* A generation lists a message as it was sent, so the entry that stays must keep that alive. */
static void take_first_version(struct erased_message *later, struct erased_message *earlier)
{
    struct message *first = earlier->replaced;
    earlier->replaced = later->replaced;
    later->replaced = first;
}

void overlay_erase(struct overlay *overlay, struct overlay_channel *channel,
                   struct erased_message *erased)
{
    struct generation *active = overlay->active;
    uint64_t sequence = erased->message->sequence;
    CHECK(channel->generation == active->number);
    /* A message that this generation has rewritten can be rewritten again, or deleted. */
    struct ordered_node *node = ordered_find(&active->erased, erased->order.key);
    struct erased_message *earlier = NULL;
    if (node != NULL) {
        earlier = CONTAINER_OF(node, struct erased_message, order);
        ordered_remove(&active->erased, node);
    } else {
        active->erased_count++;
    }
    ordered_insert(&active->erased, &erased->order);
    add_memory(overlay,
               sizeof(*erased) + overlay_message_bytes(erased->message) +
                   (erased->message->is_rewritten ? message_data_bytes(erased->message) : 0));
    if (sequence >= channel_run_first(channel)) {
        struct message **slot = run_slot(channel, (size_t)(sequence - channel_run_first(channel)));
        erased->replaced = *slot;
        *slot = message_ref(erased->message);
    }
    if (earlier != NULL) {
        take_first_version(erased, earlier);
        erased_destroy(earlier);
    }
}

struct message *overlay_find_erased(const struct overlay *overlay, uint64_t channel_number,
                                    uint64_t sequence)
{
    struct message *found = erased_find(&overlay->active->erased, channel_number, sequence);
    return found != NULL || overlay->frozen == NULL
               ? found
               : erased_find(&overlay->frozen->erased, channel_number, sequence);
}

void overlay_publish_values(struct overlay *overlay)
{
    struct list *link = NULL;
    while ((link = list_pop_front(&overlay->active->changed_values)) != NULL) {
        struct value_slot *slot = LIST_ENTRY(link, struct value_slot, pending.link);
        value_unref(slot->published);
        slot->published = slot->pending.value;
        slot->pending.value = NULL;
    }
}

/* ---- look-ups ---- */

bool overlay_find_client_id(const struct overlay *overlay, uint64_t channel_number,
                            const struct client_id_digest *client_id, uint64_t *out_sequence)
{
    return dedupe_find(&overlay->active->dedupe, channel_number, client_id, out_sequence) ||
           (overlay->frozen != NULL &&
            dedupe_find(&overlay->frozen->dedupe, channel_number, client_id, out_sequence));
}

struct overlay_value *overlay_find_published_value(const struct overlay *overlay, struct bytes key)
{
    const struct generation *generations[] = {overlay->active, overlay->frozen};
    for (size_t i = 0; i < 2 && generations[i] != NULL; i++) {
        const struct ordered_node *node = ordered_find(&generations[i]->values, key);
        if (node != NULL && slot_of(node)->published != NULL) {
            return slot_of(node)->published;
        }
    }
    return NULL;
}

struct overlay_value *overlay_find_working_value(const struct overlay *overlay, struct bytes key)
{
    const struct ordered_node *node = ordered_find(&overlay->active->values, key);
    if (node != NULL && slot_of(node)->pending.value != NULL) {
        return slot_of(node)->pending.value;
    }
    return overlay_find_published_value(overlay, key);
}

struct overlay_value *overlay_next_working_value(const struct overlay *overlay, struct bytes after)
{
    const struct ordered_node *newer = ordered_seek(&overlay->active->values, after, true);
    const struct ordered_node *older =
        overlay->frozen != NULL ? ordered_seek(&overlay->frozen->values, after, true) : NULL;
    const struct ordered_node *node =
        newer == NULL || (older != NULL && bytes_compare(older->key, newer->key) < 0) ? older
                                                                                      : newer;
    return node != NULL ? overlay_find_working_value(overlay, node->key) : NULL;
}

static const struct ordered_node *skip_unpublished(const struct ordered_node *node)
{
    while (node != NULL && slot_of(node)->published == NULL) {
        node = ordered_next(node);
    }
    return node;
}

void overlay_seek_values(const struct overlay *overlay, struct bytes from, bool is_exclusive,
                         struct overlay_value_cursor *out)
{
    *out = (struct overlay_value_cursor){
        .newer = ordered_seek(&overlay->active->values, from, is_exclusive),
        .older = overlay->frozen != NULL
                     ? ordered_seek(&overlay->frozen->values, from, is_exclusive)
                     : NULL,
    };
}

struct overlay_value *overlay_next_value(struct overlay_value_cursor *cursor)
{
    cursor->newer = skip_unpublished(cursor->newer);
    cursor->older = skip_unpublished(cursor->older);
    if (cursor->newer == NULL && cursor->older == NULL) {
        return NULL;
    }
    int order = cursor->older == NULL   ? -1
                : cursor->newer == NULL ? 1
                                        : bytes_compare(cursor->newer->key, cursor->older->key);
    struct overlay_value *value =
        order <= 0 ? slot_of(cursor->newer)->published : slot_of(cursor->older)->published;
    if (order <= 0) {
        cursor->newer = ordered_next(cursor->newer);
    }
    if (order >= 0) {
        cursor->older = ordered_next(cursor->older);
    }
    return value;
}

struct overlay_value *value_ref(struct overlay_value *value)
{
    atomic_fetch_add_explicit(&value->references, 1, memory_order_relaxed);
    return value;
}

void value_unref(struct overlay_value *value)
{
    if (value != NULL && references_drop(&value->references)) {
        free(value);
    }
}

/* ---- generations ---- */

struct generation *generation_create(void)
{
    struct generation *generation = calloc(1, sizeof(*generation));
    if (generation != NULL) {
        list_init(&generation->changed_values);
    }
    return generation;
}

void generation_destroy(struct generation *generation)
{
    if (generation == NULL) {
        return;
    }
    struct ordered_node *node = ordered_first(&generation->values);
    while (node != NULL) {
        struct value_slot *slot = slot_of(node);
        node = ordered_next(node);
        value_unref(slot->published);
        value_unref(slot->pending.value);
        free(slot);
    }
    for (size_t i = 0; i < generation->channel_count; i++) {
        name_unref(generation->channels[i].name);
    }
    erased_finish(&generation->erased);
    dedupe_finish(&generation->dedupe);
    free(generation->messages);
    free(generation->channels);
    free(generation);
}

const struct overlay_value *generation_value(const struct ordered_node *node)
{
    return slot_of(node)->published;
}

void overlay_freeze(struct overlay *overlay, struct generation *next, const struct store_meta *meta)
{
    CHECK(overlay->frozen == NULL);
    CHECK(list_is_empty(&overlay->active->changed_values));
    next->number = overlay->active->number + 1;
    overlay->frozen = overlay->active;
    overlay->frozen->meta = *meta;
    overlay->active = next;
}

struct generation *overlay_detach_frozen(struct overlay *overlay)
{
    struct generation *frozen = overlay->frozen;
    CHECK(frozen != NULL);
    overlay->frozen = NULL;
    overlay->epoch++;
    atomic_fetch_sub_explicit(&overlay->memory_bytes, frozen->memory_bytes, memory_order_relaxed);
    return frozen;
}

/* Makes the active generation's lists large enough for those of the frozen one too. */
static int reserve_merge(struct generation *active, const struct generation *frozen)
{
    size_t message_count = active->message_count + frozen->message_count + 1;
    struct store_message *messages = realloc(active->messages, message_count * sizeof(*messages));
    if (messages == NULL) {
        return ERR_NOMEM;
    }
    active->messages = messages;
    active->message_capacity = message_count;
    size_t channel_count = active->channel_count + frozen->channel_count + 1;
    struct listed_channel *channels = realloc(active->channels, channel_count * sizeof(*channels));
    if (channels == NULL) {
        return ERR_NOMEM;
    }
    active->channels = channels;
    active->channel_capacity = channel_count;
    return 0;
}

static void merge_channels(struct generation *active, const struct generation *frozen)
{
    for (size_t i = 0; i < frozen->channel_count; i++) {
        struct listed_channel listed = frozen->channels[i];
        if (listed.channel->generation == active->number) {
            listed.channel->pins--;
            continue;
        }
        listed.channel->generation = active->number;
        listed.channel->generation_slot = active->channel_count;
        listed.name = name_ref(listed.name);
        active->channels[active->channel_count++] = listed;
    }
}

/* Moves the nodes whose keys `newer` lacks, and returns their number. */
static size_t merge_ordered(struct ordered *newer, struct ordered *older)
{
    size_t count = 0;
    struct ordered_node *next = ordered_first(older);
    while (next != NULL) {
        struct ordered_node *node = next;
        next = ordered_next(node);
        if (ordered_find(newer, node->key) == NULL) {
            ordered_remove(older, node);
            ordered_insert(newer, node);
            count++;
        }
    }
    return count;
}

int overlay_thaw(struct overlay *overlay)
{
    struct generation *active = overlay->active;
    struct generation *frozen = overlay->frozen;
    CHECK(list_is_empty(&active->changed_values));
    int rc = reserve_merge(active, frozen);
    if (rc == 0) {
        rc = dedupe_add_older(&active->dedupe, &frozen->dedupe);
    }
    if (rc != 0) {
        return rc;
    }
    if (frozen->message_count > 0) {
        memmove(active->messages + frozen->message_count, active->messages,
                active->message_count * sizeof(*active->messages));
        memcpy(active->messages, frozen->messages,
               frozen->message_count * sizeof(*active->messages));
    }
    active->message_count += frozen->message_count;
    merge_channels(active, frozen);
    active->value_count += merge_ordered(&active->values, &frozen->values);
    active->erased_count += merge_ordered(&active->erased, &frozen->erased);
    for (struct ordered_node *node = ordered_first(&frozen->erased); node != NULL;
         node = ordered_next(node)) {
        struct ordered_node *later = ordered_find(&active->erased, node->key);
        take_first_version(CONTAINER_OF(later, struct erased_message, order),
                           CONTAINER_OF(node, struct erased_message, order));
    }
    active->entry_count += frozen->entry_count;
    active->data_bytes += frozen->data_bytes;
    active->file_bytes += frozen->file_bytes;
    active->bulk_bytes += frozen->bulk_bytes;
    active->memory_bytes += frozen->memory_bytes;
    overlay->frozen = NULL;
    generation_destroy(frozen);
    return 0;
}

void overlay_settle_channel(struct overlay *overlay, struct overlay_channel *channel,
                            uint64_t last_sequence, size_t message_bytes)
{
    CHECK(channel->pins > 0);
    CHECK(last_sequence >= channel->durable_sequence);
    CHECK(last_sequence <= channel->state.last_sequence);
    channel->durable_sequence = last_sequence;
    overlay->tail_bytes += message_bytes;
}

static bool drop_front(struct overlay *overlay, struct overlay_channel *channel,
                       struct overlay_garbage *garbage)
{
    if (garbage->message_count == OVERLAY_TRIM_MAX) {
        return false;
    }
    garbage->messages[garbage->message_count++] = pop_tail(overlay, channel);
    return true;
}

bool overlay_trim_channel(struct overlay *overlay, struct overlay_channel *channel,
                          struct overlay_garbage *garbage)
{
    while (channel->run_count > CHAT_TAIL_MESSAGES && has_tail(channel)) {
        if (!drop_front(overlay, channel, garbage)) {
            return true;
        }
    }
    if (channel->run_capacity > RUN_SHRINK_MIN && channel->run_capacity / 4 > channel->run_count) {
        size_t capacity = channel->run_capacity;
        while (capacity > RUN_SHRINK_MIN && capacity / 2 > channel->run_count) {
            capacity /= 2;
        }
        /* If there is no memory, the larger array is kept. */
        (void)resize_run(channel, capacity);
    }
    return false;
}

bool overlay_trim(struct overlay *overlay, struct overlay_garbage *garbage)
{
    for (size_t i = 0; i < OVERLAY_TRIM_MAX; i++) {
        bool has_many_channels = overlay->channel_count > OVERLAY_CHANNELS_MAX;
        if (overlay->tail_bytes <= CHAT_TAIL_BYTES_MAX && !has_many_channels) {
            return false;
        }
        struct overlay_channel *channel =
            LIST_ENTRY(overlay->recent.next, struct overlay_channel, recent_link);
        bool is_going = has_many_channels && channel->pins == 0;
        while (has_tail(channel) && (is_going || overlay->tail_bytes > CHAT_TAIL_BYTES_MAX)) {
            if (!drop_front(overlay, channel, garbage)) {
                return true;
            }
        }
        if (is_going) {
            if (garbage->channel_count == OVERLAY_TRIM_MAX) {
                return true;
            }
            remove_channel(overlay, channel);
            garbage->channels[garbage->channel_count++] = channel;
        } else if (overlay->tail_bytes > CHAT_TAIL_BYTES_MAX || channel->pins > 0) {
            make_recent(overlay, channel);
        }
        if (channel->run_count == 0) {
            free(channel->run);
            channel->run = NULL;
            channel->run_capacity = 0;
        }
    }
    /* Without progress everything left is pinned; the next flush tries again. */
    return garbage->message_count + garbage->channel_count > 0;
}

void overlay_garbage_free(struct overlay_garbage *garbage)
{
    for (size_t i = 0; i < garbage->message_count; i++) {
        message_unref(garbage->messages[i]);
    }
    for (size_t i = 0; i < garbage->channel_count; i++) {
        free_channel(garbage->channels[i]);
    }
    garbage->message_count = 0;
    garbage->channel_count = 0;
}

/* ---- lifetime ---- */

int overlay_init(struct overlay *overlay)
{
    *overlay = (struct overlay){0};
    list_init(&overlay->recent);
    overlay->active = generation_create();
    if (overlay->active == NULL) {
        return ERR_NOMEM;
    }
    overlay->active->number = 1;
    return 0;
}

void overlay_move(struct overlay *overlay, struct overlay *to, struct generation *fresh)
{
    *to = (struct overlay){
        .by_id = overlay->by_id,
        .by_number = overlay->by_number,
        .channels = overlay->channels,
        .channel_count = overlay->channel_count,
        .tail_bytes = overlay->tail_bytes,
        .active = overlay->active,
        .frozen = overlay->frozen,
        .epoch = overlay->epoch,
    };
    list_init(&to->recent);
    list_splice_back(&to->recent, &overlay->recent);
    fresh->number = overlay->active->number + 1;
    overlay->by_id = NULL;
    overlay->by_number = NULL;
    overlay->channels = (struct ordered){0};
    overlay->channel_count = 0;
    overlay->tail_bytes = 0;
    overlay->active = fresh;
    overlay->frozen = NULL;
    overlay->epoch++;
    /* Other threads read it without the lock. */
    atomic_store_explicit(&overlay->memory_bytes, 0, memory_order_relaxed);
}

void overlay_finish(struct overlay *overlay)
{
    /* HASH_CLEAR() frees only the tables; the list of recent channels has every channel. */
    HASH_CLEAR(by_id, overlay->by_id);
    HASH_CLEAR(by_number, overlay->by_number);
    struct list *link = NULL;
    while ((link = list_pop_front(&overlay->recent)) != NULL) {
        struct overlay_channel *channel = LIST_ENTRY(link, struct overlay_channel, recent_link);
        for (size_t i = 0; i < channel->run_count; i++) {
            message_unref(*run_slot(channel, i));
        }
        free_channel(channel);
    }
    generation_destroy(overlay->active);
    generation_destroy(overlay->frozen);
}
