/* From a ticket to its preview. One of an entry's tickets gets a job, and loads the file into it.
 * Only a complete file queues for the decoder, which thus never waits for S3 or a client.
 *
 * An image of under 1 MB can take 10 s, so ordering the queue is not enough. A request's *rank* is
 * what counts against it (usage.h), plus the time spent on its image. A decoder is killed for a
 * request of much lower rank, and its image queues again. An image that has waited long enough
 * since is *protected*, and runs to its end. Protections take at most a quarter of the decoder's
 * time, so light callers wait for at most one slow image. */
#include "base/clock.h"
#include "base/errors.h"
#include "base/thread.h"
#include "chat/files/file_queries.h"
#include "dispatch/handler.h"
#include "previews/preview.h"
#include "services/previews/cache.h"
#include "services/previews/usage.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#define WAITING_MAX 1024
#define OWNER_WAITING_MAX 128
#define JOBS_MAX 32
#define PERSON_JOBS_MAX 8       /* for one reader, or of one author */
#define PERSON_JOBS_AHEAD_MAX 3 /* from then on, only a pair without a job gets one */
#define PART_FOR_FILES 2        /* of limits.memory */
#define PART_FOR_PERSON 16      /* the same, apart from their largest file */
#define DECODE_NS_MAX (60 * NS_PER_S)
#define TIMED_OUT_NS (30 * NS_PER_S)
#define SWEEP_NS NS_PER_S
#define SWEEP_ENTRIES 512
#define UNINTERRUPTED_NS (NS_PER_S / 4)
#define USAGE_LEAD_NS (2 * NS_PER_S)
#define PREEMPTIBLE_NS (5 * NS_PER_S) /* of a job, from its first preemption */
#define PROTECTED_PART 4              /* of the decoder's time */

struct preview_job {
    struct preview_entry *entry; /* NULL: unused */
    struct preview_pair pair;
    bool is_queued;    /* the file is complete, and is not being decoded */
    uint64_t spent_ns; /* in attempts that were preempted */
    uint64_t due_ns;   /* from when it may be protected; 0: it was never preempted */
    struct buf file;   /* its max_bytes is the file's size; the loader's, and then the decoder's */
};

struct preview_metrics {
    uint64_t made;
    uint64_t hits;
    uint64_t impossible;
    uint64_t interrupted;
    uint64_t preempted;
    uint64_t protections;
    uint64_t rejected;
    uint64_t cpu_ms;
    uint64_t waiting;
    uint64_t cache_bytes;
    bool is_on;
    bool has_failed;
};

struct previews {
    struct dispatch *dispatch;
    struct metric_source source;
    atomic_bool is_stopping;
    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    pthread_t thread;
    bool has_thread;
    struct preview_cache cache;
    size_t swept_bucket;
    struct list waiting; /* tickets without a result, the oldest first */
    struct preview_job jobs[JOBS_MAX];
    struct preview_usage usage;
    uint64_t next_protection_ns;
    struct preview_metrics metrics;
};

/* One run of the decoder. */
struct attempt {
    struct previews *previews;
    const struct preview_job *job;
    struct preview_pair pair;
    uint64_t rank_ns;
    uint64_t begin_ns;
    bool is_preempted;
    bool is_protected; /* it runs to its end */
};

/* The jobs of one person. */
struct holding {
    size_t count;
    uint64_t bytes;
    uint64_t largest_bytes;
};

static struct preview_pair pair_of(const struct preview_ticket *ticket)
{
    return (struct preview_pair){ticket->owner, ticket->author};
}

static bool is_same_pair(struct preview_pair a, struct preview_pair b)
{
    return a.reader == b.reader && a.author == b.author;
}

/* ---- jobs, with the lock held ---- */

static void set_result(struct preview_ticket *ticket)
{
    ticket->state = ticket->entry->state;
    ticket->image = buf_bytes(&ticket->entry->image);
    ticket->content_type =
        preview_format_of(ticket->image) == PREVIEW_PNG ? "image/png" : "image/jpeg";
    ticket->etag = ticket->entry->etag;
}

static void stop_waiting(struct previews *self, struct preview_ticket *ticket)
{
    self->metrics.waiting -= !list_is_empty(&ticket->link);
    list_remove(&ticket->link);
}

static void add_file(struct holding *holding, uint64_t bytes)
{
    holding->count++;
    holding->bytes += bytes;
    holding->largest_bytes = bytes > holding->largest_bytes ? bytes : holding->largest_bytes;
}

/* Loading ahead leaves capacity, so that one author's files do not keep out the reader's other
 * images, nor one reader's requests the author's other readers. */
static bool is_in_share(const struct budget *memory, struct holding holding, uint64_t file_bytes,
                        bool is_ahead)
{
    const uint64_t share_bytes = memory->limit_bytes / PART_FOR_PERSON;
    add_file(&holding, file_bytes);
    if (is_ahead) {
        return holding.count <= PERSON_JOBS_AHEAD_MAX && holding.bytes <= share_bytes;
    }
    return holding.count <= PERSON_JOBS_MAX && holding.bytes - holding.largest_bytes <= share_bytes;
}

/* Returns NULL if the ticket has to wait. */
static struct preview_job *reserve_job(struct previews *self, const struct preview_ticket *ticket,
                                       bool may_load_ahead)
{
    struct budget *memory = self->cache.memory;
    struct preview_job *unused = NULL;
    uint64_t all_bytes = ticket->file_bytes;
    struct holding reader = {0};
    struct holding author = {0};
    bool is_ahead = false;
    for (struct preview_job *job = self->jobs; job < self->jobs + JOBS_MAX; job++) {
        if (job->entry == NULL) {
            unused = job;
            continue;
        }
        all_bytes += job->file.max_bytes;
        is_ahead |= is_same_pair(job->pair, pair_of(ticket));
        if (job->pair.reader == ticket->owner) {
            add_file(&reader, job->file.max_bytes);
        }
        if (job->pair.author == ticket->author) {
            add_file(&author, job->file.max_bytes);
        }
    }
    const bool is_entitled = (may_load_ahead || !is_ahead) &&
                             is_in_share(memory, reader, ticket->file_bytes, is_ahead) &&
                             is_in_share(memory, author, ticket->file_bytes, is_ahead);
    if (unused == NULL || !is_entitled || all_bytes > memory->limit_bytes / PART_FOR_FILES) {
        return NULL;
    }
    /* Below budget_is_short(), so that no client is evicted for a preview. */
    return budget_take_sparing(memory, ticket->file_bytes, memory->limit_bytes / 4) ? unused : NULL;
}

static void start_some_jobs(struct previews *self, bool may_load_ahead)
{
    LIST_FOR_EACH (link, &self->waiting) {
        struct preview_ticket *ticket = LIST_ENTRY(link, struct preview_ticket, link);
        struct preview_job *job =
            ticket->entry->job == NULL ? reserve_job(self, ticket, may_load_ahead) : NULL;
        if (job != NULL) {
            *job = (struct preview_job){.entry = ticket->entry,
                                        .pair = pair_of(ticket),
                                        .file.max_bytes = ticket->file_bytes};
            ticket->entry->job = job;
            ticket->state = PREVIEW_LOADING;
            ticket->changed(ticket);
        }
    }
}

/* Pairs without a job go first. */
static void start_jobs(struct previews *self)
{
    start_some_jobs(self, false);
    start_some_jobs(self, true);
}

/* The other tickets of its reader go behind everybody else's, and those for its author behind them.
 * So both also take turns for memory. */
static void end_job(struct previews *self, struct preview_job *job)
{
    struct list of_reader;
    struct list of_author;
    struct list of_both;
    list_init(&of_reader);
    list_init(&of_author);
    list_init(&of_both);
    for (struct list *link = self->waiting.next; link != &self->waiting;) {
        struct preview_ticket *ticket = LIST_ENTRY(link, struct preview_ticket, link);
        const bool is_of_reader = ticket->owner == job->pair.reader;
        link = link->next;
        if (ticket->entry->state != PREVIEW_WAITING) {
            stop_waiting(self, ticket);
            set_result(ticket);
            ticket->changed(ticket);
        } else if (ticket->author == job->pair.author) {
            list_remove(&ticket->link);
            list_push_back(is_of_reader ? &of_both : &of_author, &ticket->link);
        } else if (is_of_reader) {
            list_remove(&ticket->link);
            list_push_back(&of_reader, &ticket->link);
        }
    }
    list_splice_back(&self->waiting, &of_reader);
    list_splice_back(&self->waiting, &of_author);
    list_splice_back(&self->waiting, &of_both);
    budget_give(self->cache.memory, job->file.max_bytes);
    buf_finish(&job->file);
    job->entry->job = NULL;
    *job = (struct preview_job){0};
    start_jobs(self);
}

static void conclude(struct previews *self, struct preview_entry *entry, struct preview preview)
{
    static const enum preview_state states[] = {
        [PREVIEW_MADE] = PREVIEW_READY,      [PREVIEW_IMPOSSIBLE] = PREVIEW_NEVER,
        [PREVIEW_NO_SANDBOX] = PREVIEW_OFF,  [PREVIEW_INTERRUPTED] = PREVIEW_LATER,
        [PREVIEW_TIMED_OUT] = PREVIEW_LATER,
    };
    entry->state = states[preview.outcome];
    entry->image = preview.image;
    if (preview.outcome == PREVIEW_TIMED_OUT) {
        entry->expiry_ns = clock_monotonic_ns(clock_system()) + TIMED_OUT_NS;
    }
    self->metrics.made += entry->state == PREVIEW_READY;
    self->metrics.impossible += entry->state == PREVIEW_NEVER;
    self->metrics.interrupted += entry->state == PREVIEW_LATER;
    self->metrics.is_on &= entry->state != PREVIEW_OFF;
    self->metrics.has_failed = !self->metrics.is_on;
    end_job(self, entry->job);
    preview_cache_keep(&self->cache, entry);
}

/* ---- turns, with the lock held ----
 * A fair_queue would let an owner delay each request of another by one item, which here is 15 s. */

/* The lowest goes first. A slow image does not start afresh with each person who views it. */
static uint64_t rank_ns_of(const struct previews *self, const struct preview_ticket *ticket)
{
    return preview_usage_of(&self->usage, pair_of(ticket)) + ticket->entry->job->spent_ns;
}

/* Steady light callers would otherwise preempt a slow image for ever. */
static bool may_protect(const struct previews *self, const struct preview_job *job)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    return job->due_ns != 0 && now_ns >= job->due_ns && now_ns >= self->next_protection_ns;
}

/* Tickets are ranked, not jobs, so a heavy reader cannot delay an image by asking for it first.
 * `except` may be NULL. */
static const struct preview_ticket *find_next(const struct previews *self, bool is_protected,
                                              const struct preview_pair *except)
{
    const struct preview_ticket *next = NULL;
    LIST_FOR_EACH (link, &self->waiting) {
        const struct preview_ticket *ticket = LIST_ENTRY(link, struct preview_ticket, link);
        const struct preview_job *job = ticket->entry->job;
        const bool is_eligible = job != NULL && job->is_queued &&
                                 (!is_protected || may_protect(self, job)) &&
                                 (except == NULL || !is_same_pair(pair_of(ticket), *except));
        if (is_eligible && (next == NULL || rank_ns_of(self, ticket) < rank_ns_of(self, next))) {
            next = ticket;
        }
    }
    return next;
}

/* With the factor, two authors of slow images get ever longer attempts, until these finish. */
static bool must_yield(const struct previews *self, const struct attempt *attempt)
{
    const uint64_t spent_ns = clock_monotonic_ns(clock_system()) - attempt->begin_ns;
    const struct preview_ticket *next =
        spent_ns >= UNINTERRUPTED_NS ? find_next(self, false, &attempt->pair) : NULL;
    return next != NULL && attempt->rank_ns + spent_ns > 2 * rank_ns_of(self, next) + USAGE_LEAD_NS;
}

/* ---- the thread, which releases the lock for whatever may wait ---- */

static bool is_stopping(void *context)
{
    struct previews *self = context;
    return atomic_load(&self->is_stopping);
}

static bool is_cancelled(void *context)
{
    struct attempt *attempt = context;
    struct previews *self = attempt->previews;
    pthread_mutex_lock(&self->lock);
    if (!attempt->is_protected && !attempt->is_preempted && must_yield(self, attempt)) {
        attempt->is_protected = may_protect(self, attempt->job);
        attempt->is_preempted = !attempt->is_protected;
        self->metrics.protections += attempt->is_protected;
    }
    pthread_mutex_unlock(&self->lock);
    return attempt->is_preempted || is_stopping(self);
}

static void decode(struct previews *self, const struct preview_ticket *ticket)
{
    struct preview_entry *entry = ticket->entry;
    struct preview_job *job = entry->job;
    struct attempt attempt = {.previews = self,
                              .job = job,
                              .is_protected = may_protect(self, job),
                              .pair = pair_of(ticket),
                              .rank_ns = rank_ns_of(self, ticket),
                              .begin_ns = clock_monotonic_ns(clock_system())};
    const struct preview_limit limit = {DECODE_NS_MAX, is_cancelled, &attempt};
    job->is_queued = false;
    self->metrics.protections += attempt.is_protected;
    entry->references++;
    pthread_mutex_unlock(&self->lock); /* the ticket may end from here on */
    struct preview preview = preview_make(buf_bytes(&job->file), entry->key.side, &limit);
    /* Of the bytes, because nodes with other libraries make other ones. */
    (void)snprintf(entry->etag, sizeof(entry->etag), "\"%" PRIu32 "-%016" PRIx64 "\"",
                   entry->key.side, (uint64_t)XXH3_64bits(preview.image.data, preview.image.size));
    const uint64_t spent_ns = clock_monotonic_ns(clock_system()) - attempt.begin_ns;
    pthread_mutex_lock(&self->lock);
    preview_usage_charge(&self->usage, attempt.pair, spent_ns);
    self->metrics.cpu_ms += (preview.cpu_ns + NS_PER_MS / 2) / NS_PER_MS;
    self->metrics.preempted += attempt.is_preempted;
    if (attempt.is_protected) {
        self->next_protection_ns = attempt.begin_ns + PROTECTED_PART * spent_ns;
    }
    if (!attempt.is_preempted) {
        conclude(self, entry, preview);
    } else if (entry->references > 1) {
        job->spent_ns += spent_ns;
        if (job->due_ns == 0) {
            job->due_ns = attempt.begin_ns + spent_ns + PREEMPTIBLE_NS;
        }
        job->is_queued = true;
    } else {
        end_job(self, job);
    }
    preview_cache_release(&self->cache, entry);
}

static bool is_deleted(struct chat *chat, const struct preview_key *key)
{
    SCOPED(buf) memory = {};
    struct file file;
    int rc = chat_find_file(chat, key->file_id, &memory, &file);
    return rc == ERR_NOT_FOUND || (rc == 0 && !file_is_in_share(&file));
}

/* Polling covers every way in which a file goes, also a snapshot from the leader. */
static void sweep(struct previews *self)
{
    struct preview_entry *entries[2 * SWEEP_ENTRIES]; /* with space for the last bucket */
    size_t count = 0;
    for (size_t i = 0; i < PREVIEW_BUCKETS && count < SWEEP_ENTRIES; i++) {
        self->swept_bucket = (self->swept_bucket + 1) % PREVIEW_BUCKETS;
        LIST_FOR_EACH (link, &self->cache.buckets[self->swept_bucket]) {
            struct preview_entry *entry = LIST_ENTRY(link, struct preview_entry, bucket_link);
            if (entry->state != PREVIEW_WAITING && count < (size_t)2 * SWEEP_ENTRIES) {
                entry->references++;
                entries[count++] = entry;
            }
        }
    }
    for (size_t i = 0; i < count; i++) {
        pthread_mutex_unlock(&self->lock);
        bool is_gone = is_deleted(self->dispatch->chat, &entries[i]->key);
        pthread_mutex_lock(&self->lock);
        if (is_gone) {
            preview_cache_evict(&self->cache, entries[i]);
        }
        preview_cache_release(&self->cache, entries[i]);
    }
    preview_cache_trim(&self->cache);
    start_jobs(self); /* clients may have freed memory */
}

static void *run(void *context)
{
    struct previews *self = context;
    uint64_t sweep_ns = 0;
    const bool has_sandbox =
        preview_probe(&(struct preview_limit){DECODE_NS_MAX, is_stopping, self});
    pthread_mutex_lock(&self->lock);
    self->metrics.is_on = has_sandbox;
    self->metrics.has_failed = !has_sandbox;
    while (!is_stopping(self)) {
        const uint64_t now_ns = clock_monotonic_ns(clock_system());
        preview_usage_decay(&self->usage, now_ns);
        const struct preview_ticket *due = find_next(self, true, NULL);
        const struct preview_ticket *next = due != NULL ? due : find_next(self, false, NULL);
        if (list_is_empty(&self->waiting) && self->cache.count == 0) {
            pthread_cond_wait(&self->changed, &self->lock);
        } else if (now_ns >= sweep_ns) {
            sweep(self);
            sweep_ns = clock_monotonic_ns(clock_system()) + SWEEP_NS;
        } else if (next == NULL) {
            (void)thread_wait_until(&self->changed, &self->lock, sweep_ns);
        } else if (!self->metrics.is_on) {
            conclude(self, next->entry, (struct preview){.outcome = PREVIEW_NO_SANDBOX});
        } else {
            decode(self, next);
        }
    }
    pthread_mutex_unlock(&self->lock);
    return NULL;
}

static void start_thread(struct previews *self)
{
    if (!self->has_thread) {
        self->has_thread = thread_start_masked(&self->thread, "previews", run, self) == 0;
    }
}

/* ---- tickets ---- */

/* The more an owner has waiting, the more capacity it must leave to others. */
static bool may_wait(const struct previews *self, uint32_t owner)
{
    size_t count = 0;
    LIST_FOR_EACH (link, &self->waiting) {
        count += LIST_ENTRY(link, struct preview_ticket, link)->owner == owner;
    }
    return count < OWNER_WAITING_MAX && self->metrics.waiting + count < WAITING_MAX;
}

static void admit(struct previews *self, struct preview_ticket *ticket)
{
    start_thread(self);
    struct preview_entry *entry =
        self->has_thread ? preview_cache_get(&self->cache, &ticket->key) : NULL;
    ticket->entry = entry;
    if (entry != NULL && entry->state != PREVIEW_WAITING) {
        self->metrics.hits++;
        set_result(ticket);
    } else if (entry != NULL && may_wait(self, ticket->owner)) {
        self->metrics.waiting++;
        list_push_back(&self->waiting, &ticket->link);
        start_jobs(self);
        pthread_cond_signal(&self->changed);
    } else {
        self->metrics.rejected++;
        ticket->state = PREVIEW_OVERLOADED;
    }
}

void previews_open(struct dispatch *dispatch, struct preview_ticket *ticket)
{
    struct previews *self = dispatch_state_of(dispatch, &previews_service);
    ticket->previews = self;
    list_init(&ticket->link);
    pthread_mutex_lock(&self->lock);
    if (!self->metrics.is_on) {
        ticket->state = PREVIEW_OFF;
    } else if (ticket->file_bytes == 0 ||
               ticket->file_bytes > self->cache.memory->limit_bytes / PART_FOR_FILES) {
        ticket->state = PREVIEW_NEVER;
    } else {
        admit(self, ticket);
    }
    pthread_mutex_unlock(&self->lock);
}

enum preview_state previews_poll(struct preview_ticket *ticket)
{
    pthread_mutex_lock(&ticket->previews->lock);
    enum preview_state state = ticket->state;
    pthread_mutex_unlock(&ticket->previews->lock);
    return state;
}

void previews_supply(struct preview_ticket *ticket, struct bytes piece)
{
    struct previews *self = ticket->previews;
    struct preview_job *job = ticket->entry->job;
    if (job->file.size == 0 && buf_extend(&job->file, ticket->file_bytes) != NULL) {
        buf_reset(&job->file); /* one allocation for all pieces */
    }
    buf_append(&job->file, piece.data, piece.size);
    pthread_mutex_lock(&self->lock);
    if (buf_failed(&job->file) || piece.size == 0) {
        conclude(self, job->entry, (struct preview){.outcome = PREVIEW_INTERRUPTED});
    } else if (preview_format_of(buf_bytes(&job->file)) == PREVIEW_UNKNOWN) {
        conclude(self, job->entry, (struct preview){.outcome = PREVIEW_IMPOSSIBLE});
    } else if (job->file.size == ticket->file_bytes) {
        ticket->state = PREVIEW_WAITING;
        job->is_queued = true;
        pthread_cond_signal(&self->changed);
    }
    pthread_mutex_unlock(&self->lock);
}

void previews_close(struct preview_ticket *ticket)
{
    struct previews *self = ticket->previews;
    struct preview_entry *entry = ticket->entry;
    if (entry == NULL) {
        return;
    }
    pthread_mutex_lock(&self->lock);
    stop_waiting(self, ticket);
    /* Another ticket takes a loader's place. The decoder has a reference, and is not interrupted.
     */
    if (entry->job != NULL && (ticket->state == PREVIEW_LOADING || entry->references == 1)) {
        end_job(self, entry->job);
    }
    preview_cache_release(&self->cache, entry);
    ticket->entry = NULL;
    pthread_mutex_unlock(&self->lock);
}

/* ---- the service ---- */

#define ROW(type, field, name, help) \
    METRIC_ROW_AS(METRIC_##type, preview_metrics, field, name, NULL, help)

static const struct metric metric_rows[] = {
    ROW(FLAG, is_on, "previews_enabled", "0 if previews are off, or their sandbox has failed."),
    ROW(FLAG, has_failed, "previews_sandbox_failed",
        "1 if previews are off because their sandbox has failed."),
    ROW(COUNTER, made, "previews_made_total", "Previews that this node has made."),
    ROW(COUNTER, hits, "previews_cache_hits_total", "Requests for a cached preview or failure."),
    ROW(COUNTER, impossible, "previews_impossible_total", "Files found to have no preview."),
    ROW(COUNTER, interrupted, "previews_interrupted_total",
        "Decoders that were killed, late, or could not start."),
    ROW(COUNTER, preempted, "previews_preempted_total",
        "Decoders that were stopped for a lighter caller."),
    ROW(COUNTER, protections, "previews_protected_total",
        "Slow decodes for which lighter callers had to wait."),
    ROW(COUNTER, rejected, "previews_rejected_total", "Requests that found the queue full."),
    ROW(OFFSET, cpu_ms, "previews_cpu_seconds", "CPU time of all decoders since the start."),
    ROW(GAUGE, waiting, "previews_waiting", "Requests that wait for a preview."),
    ROW(GAUGE, cache_bytes, "previews_cache_bytes", "Memory of the cached previews."),
};

static void read_metrics(void *context, void *figures)
{
    struct previews *self = context;
    pthread_mutex_lock(&self->lock);
    self->metrics.cache_bytes = self->cache.bytes;
    *(struct preview_metrics *)figures = self->metrics;
    pthread_mutex_unlock(&self->lock);
}

void previews_enable(struct dispatch *dispatch, struct budget *memory, bool expects_files)
{
    struct previews *self = dispatch_state_of(dispatch, &previews_service);
    self->cache.memory = memory;
    self->metrics.is_on = true;
    if (expects_files) {
        start_thread(self);
    }
}

static int start(struct dispatch *dispatch, void *state)
{
    struct previews *self = state;
    self->dispatch = dispatch;
    pthread_mutex_init(&self->lock, NULL);
    pthread_cond_init(&self->changed, NULL);
    preview_cache_init(&self->cache);
    list_init(&self->waiting);
    self->source = (struct metric_source){
        .rows = metric_rows,
        .row_count = sizeof(metric_rows) / sizeof(metric_rows[0]),
        .size = sizeof(struct preview_metrics),
        .read = read_metrics,
        .context = self,
    };
    dispatch_add_metrics(dispatch, &self->source);
    return 0;
}

static void stop(void *state)
{
    struct previews *self = state;
    dispatch_remove_metrics(self->dispatch, &self->source);
    pthread_mutex_lock(&self->lock);
    atomic_store(&self->is_stopping, true);
    pthread_cond_signal(&self->changed);
    pthread_mutex_unlock(&self->lock);
    if (self->has_thread) {
        pthread_join(self->thread, NULL);
    }
}

static void finish(void *state)
{
    struct previews *self = state;
    preview_cache_finish(&self->cache);
    pthread_cond_destroy(&self->changed);
    pthread_mutex_destroy(&self->lock);
}

const struct service previews_service = {
    .state_size = sizeof(struct previews), .start = start, .stop = stop, .finish = finish};
