/* A room has the places and signals of one channel's call. There are few, so they form a list. */
#include "services/calls/rooms.h"

#include "base/errors.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct room {
    struct list link;
    uint64_t life;
    struct room_place places[ROOM_PLACES_MAX];
    struct list signals;
    size_t signal_count;
};

static struct room *find_room(const struct rooms *rooms, uint64_t life)
{
    LIST_FOR_EACH (link, &rooms->all) {
        struct room *room = LIST_ENTRY(link, struct room, link);
        if (room->life == life) {
            return room;
        }
    }
    return NULL;
}

static struct room *open_room(struct rooms *rooms, uint64_t life)
{
    struct room *room = find_room(rooms, life);
    if (room == NULL && rooms->count < ROOMS_MAX) {
        room = NEW(struct room);
        room->life = life;
        list_init(&room->signals);
        list_push_back(&rooms->all, &room->link);
        rooms->count++;
    }
    return room;
}

void rooms_init(struct rooms *rooms)
{
    *rooms = (struct rooms){0};
    list_init(&rooms->all);
}

void rooms_finish(struct rooms *rooms)
{
    uint64_t lives[ROOMS_MAX];
    const size_t count = rooms_list(rooms, lives);
    for (size_t i = 0; i < count; i++) {
        rooms_prune(rooms, lives[i], &(struct call_participants){0}, UINT64_MAX);
    }
}

/* ---- places ---- */

struct room_place *rooms_place(struct rooms *rooms, struct participant_id id, uint64_t now_ns)
{
    struct room *room = id.index != 0 ? open_room(rooms, id.life) : NULL;
    struct room_place *unused = NULL;
    for (size_t i = 0; room != NULL && i < ROOM_PLACES_MAX; i++) {
        struct room_place *place = &room->places[i];
        if (place->index == id.index) {
            return place;
        }
        unused = place->index == 0 ? place : unused;
    }
    if (unused != NULL) {
        *unused = (struct room_place){.index = id.index, .seen_ns = now_ns};
    }
    return unused;
}

bool rooms_is_silent(const struct room_place *place, uint64_t since_ns, uint64_t now_ns)
{
    return now_ns >= MAX(place->seen_ns, since_ns) + ROOMS_SILENCE_NS;
}

/* ---- signals ---- */

static uint64_t pay(uint64_t paid_ns, size_t size, uint64_t bytes_per_s, uint64_t now_ns)
{
    return MAX(paid_ns, now_ns) + (size + ROOMS_SIGNAL_COST_BYTES) * NS_PER_S / bytes_per_s;
}

bool rooms_charge(struct rooms *rooms, struct participant_id from, size_t size, uint64_t now_ns)
{
    struct room_place *place = rooms_place(rooms, from, now_ns);
    if (place == NULL) {
        return false;
    }
    const uint64_t own_ns = pay(place->paid_ns, size, ROOMS_PARTICIPANT_BYTES_PER_S, now_ns);
    const uint64_t all_ns = pay(rooms->paid_ns, size, ROOMS_NODE_BYTES_PER_S, now_ns);
    if (MAX(own_ns, all_ns) > now_ns + ROOMS_BURST_NS) {
        return false;
    }
    place->paid_ns = own_ns;
    rooms->paid_ns = all_ns;
    return true;
}

static struct room_signal *find_signal(const struct room *room, uint64_t from, uint64_t to)
{
    LIST_FOR_EACH (link, &room->signals) {
        struct room_signal *signal = LIST_ENTRY(link, struct room_signal, link);
        if (signal->from == from && signal->to == to) {
            return signal;
        }
    }
    return NULL;
}

static void drop_signal(struct rooms *rooms, struct room *room, struct room_signal *signal)
{
    list_remove(&signal->link);
    room->signal_count--;
    rooms->signal_bytes -= signal->size;
    free(signal);
}

int rooms_put_signal(struct rooms *rooms, struct participant_id from, uint64_t to, uint32_t version,
                     struct bytes data)
{
    struct room *room = data.size <= ROOMS_SIGNAL_BYTES_MAX ? open_room(rooms, from.life) : NULL;
    if (room == NULL) {
        return ERR_FULL;
    }
    struct room_signal *earlier = find_signal(room, from.index, to);
    if (earlier != NULL && earlier->version >= version) {
        return 0;
    }
    const size_t kept_bytes = rooms->signal_bytes - (earlier != NULL ? earlier->size : 0);
    if (kept_bytes + data.size > ROOMS_BYTES_MAX ||
        (earlier == NULL && room->signal_count == ROOM_SIGNALS_MAX)) {
        return ERR_FULL;
    }
    struct room_signal *signal = malloc(sizeof(*signal) + data.size);
    if (signal == NULL) {
        return ERR_NOMEM;
    }
    if (earlier != NULL) {
        drop_signal(rooms, room, earlier);
    }
    *signal =
        (struct room_signal){.from = from.index, .to = to, .version = version, .size = data.size};
    if (data.size > 0) {
        memcpy(signal->data, data.data, data.size);
    }
    list_push_back(&room->signals, &signal->link);
    room->signal_count++;
    rooms->signal_bytes += data.size;
    return 0;
}

const struct room_signal *rooms_find_signal(struct rooms *rooms, struct participant_id from,
                                            uint64_t to)
{
    const struct room *room = find_room(rooms, from.life);
    return room != NULL ? find_signal(room, from.index, to) : NULL;
}

/* ---- pruning ---- */

size_t rooms_list(const struct rooms *rooms, uint64_t out[ROOMS_MAX])
{
    size_t count = 0;
    LIST_FOR_EACH (link, &rooms->all) {
        out[count++] = LIST_ENTRY(link, struct room, link)->life;
    }
    return count;
}

static bool has_left(uint64_t index, struct call_participants *participants, uint64_t applied)
{
    return index <= applied && call_find_participant(participants, index) == NULL;
}

void rooms_prune(struct rooms *rooms, uint64_t life, struct call_participants *participants,
                 uint64_t applied)
{
    struct room *room = find_room(rooms, life);
    if (room == NULL) {
        return;
    }
    for (struct list *link = room->signals.next, *next; link != &room->signals; link = next) {
        struct room_signal *signal = LIST_ENTRY(link, struct room_signal, link);
        next = link->next;
        if (has_left(signal->from, participants, applied) ||
            has_left(signal->to, participants, applied)) {
            drop_signal(rooms, room, signal);
        }
    }
    bool is_used = room->signal_count > 0;
    for (size_t i = 0; i < ROOM_PLACES_MAX; i++) {
        struct room_place *place = &room->places[i];
        place->index = has_left(place->index, participants, applied) ? 0 : place->index;
        is_used |= place->index != 0;
    }
    if (!is_used) {
        list_remove(&room->link);
        rooms->count--;
        free(room);
    }
}
