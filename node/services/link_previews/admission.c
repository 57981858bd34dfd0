/* The tables are small, so they are searched from the beginning. */
#include "services/link_previews/admission.h"

#include "base/clock.h"
#include "base/thread.h"

#define MINUTE_NS (60 * NS_PER_S)
#define PREVIEW_NS (MINUTE_NS / PREVIEWS_PER_MINUTE)

void preview_admission_init(struct preview_admission *admission)
{
    pthread_mutex_init(&admission->lock, NULL);
    pthread_cond_init(&admission->decoder_ended, NULL);
}

void preview_admission_finish(struct preview_admission *admission)
{
    pthread_cond_destroy(&admission->decoder_ended);
    pthread_mutex_destroy(&admission->lock);
}

/* Returns the person's entry, or else a free one, or else NULL. */
static struct preview_rate *find_rate(struct preview_admission *admission, uint32_t person,
                                      uint64_t now_ns)
{
    struct preview_rate *free_rate = NULL;
    for (struct preview_rate *rate = admission->rates; rate < admission->rates + PREVIEW_PEOPLE_MAX;
         rate++) {
        if (rate->full_ns <= now_ns) {
            free_rate = rate;
        } else if (rate->person == person) {
            return rate;
        }
    }
    if (free_rate != NULL) {
        *free_rate = (struct preview_rate){person, now_ns};
    }
    return free_rate;
}

static struct preview_slot *refuse(struct dispatch_status *status, const char *reason,
                                   const char *subject, int limit, const char *period)
{
    dispatch_status_set(status, DISPATCH_RESOURCE_EXHAUSTED, reason,
                        "%s may have only %d link previews %s: try again later", subject, limit,
                        period);
    status->retry_after_s = 1;
    return NULL;
}

static struct preview_slot *admit(struct preview_admission *admission, uint32_t person,
                                  uint32_t host, uint64_t now_ns, struct dispatch_status *status)
{
    struct preview_slot *free_slot = NULL;
    unsigned of_person = 0;
    unsigned of_host = 0;
    for (struct preview_slot *slot = admission->slots; slot < admission->slots + PREVIEWS_MAX;
         slot++) {
        free_slot = slot->is_used ? free_slot : slot;
        of_person += slot->is_used && slot->person == person;
        of_host += slot->is_used && slot->host == host;
    }
    struct preview_rate *rate = find_rate(admission, person, now_ns);
    if (rate != NULL && rate->full_ns + PREVIEW_NS > now_ns + MINUTE_NS) {
        return refuse(status, "RATE_LIMITED", "one person", PREVIEWS_PER_MINUTE, "in a minute");
    }
    if (of_person == PREVIEWS_PER_PERSON_MAX) {
        return refuse(status, "RATE_LIMITED", "one person", PREVIEWS_PER_PERSON_MAX, "at once");
    }
    if (of_host == PREVIEWS_PER_HOST_MAX) {
        return refuse(status, "OVERLOADED", "one site", PREVIEWS_PER_HOST_MAX, "at once");
    }
    if (free_slot == NULL || rate == NULL) {
        return refuse(status, "OVERLOADED", "one node", PREVIEWS_MAX, "at once");
    }
    rate->full_ns += PREVIEW_NS;
    *free_slot = (struct preview_slot){.is_used = true, .person = person, .host = host};
    return free_slot;
}

struct preview_slot *preview_admit(struct preview_admission *admission, uint32_t person,
                                   uint32_t host, uint64_t now_ns, struct dispatch_status *status)
{
    pthread_mutex_lock(&admission->lock);
    struct preview_slot *slot = admit(admission, person, host, now_ns, status);
    pthread_mutex_unlock(&admission->lock);
    return slot;
}

void preview_leave(struct preview_admission *admission, struct preview_slot *slot)
{
    pthread_mutex_lock(&admission->lock);
    slot->is_used = false;
    pthread_mutex_unlock(&admission->lock);
}

static bool may_decode(const struct preview_admission *admission, uint32_t person)
{
    unsigned count = 0;
    for (size_t i = 0; i < PREVIEWS_MAX; i++) {
        const struct preview_slot *slot = &admission->slots[i];
        if (slot->is_decoding && slot->person == person) {
            return false;
        }
        count += slot->is_decoding;
    }
    return count < PREVIEW_DECODERS_MAX;
}

bool preview_begin_decoding(struct preview_admission *admission, struct preview_slot *slot,
                            uint64_t deadline_ns)
{
    pthread_mutex_lock(&admission->lock);
    bool is_in_time = true;
    while (is_in_time && !may_decode(admission, slot->person)) {
        is_in_time = thread_wait_until(&admission->decoder_ended, &admission->lock, deadline_ns);
    }
    slot->is_decoding = is_in_time;
    pthread_mutex_unlock(&admission->lock);
    return is_in_time;
}

void preview_end_decoding(struct preview_admission *admission, struct preview_slot *slot)
{
    pthread_mutex_lock(&admission->lock);
    slot->is_decoding = false;
    pthread_cond_broadcast(&admission->decoder_ended);
    pthread_mutex_unlock(&admission->lock);
}
