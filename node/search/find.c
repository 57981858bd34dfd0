/* One search. Each round takes the next candidates from the index, in the order of hits, and checks
 * them against the chat. Documents that the caller may not read never become candidates, so they
 * use none of the budget. */
#include "base/check.h"
#include "base/clock.h"
#include "base/errors.h"
#include "search/channel_views.h"
#include "search/coverage.h"
#include "search/database.h"
#include "search/expression.h"
#include "search/filters.h"
#include "search/patience.h"
#include "search/query.h"
#include "search/threads.h"
#include "search/words.h"

#include <stdlib.h>
#include <sys/param.h>

#define ROUND_GROWTH 4
/* To name a channel in the expression costs about as much as to skip so many unreadable documents.
 * Whenever those have doubled, a search tries to name all that its caller may read. */
#define SKIPPED_PER_CHANNEL 8
#define NAMED_CHANNELS_MIN 8
#define NAMED_CHANNELS_MAX 2048

static const struct search_place BEGINNING = {INT64_MAX, UINT64_MAX, 0};

struct candidate {
    struct search_place place;
    const struct view *view;
};

struct finding {
    struct scan scan;
    struct search *search;
    struct scheduler_entry entry;
    uint64_t generation; /* of the index that is scanned */
    const struct search_request *request;
    struct query query;
    struct query excluded; /* only checked against the text, so the budget limits its cost */
    struct search_result *result;
    struct channel_views views;
    struct threads threads;
    bool may_list_threads;
    struct buf expression;              /* the filters first, since they rule out the most */
    struct buf narrow_expression;       /* the same after a segment's channels */
    const struct indexed_channel *only; /* that the request names */
    size_t named_max;                   /* at the next try; 0: the scan names channels */
    int read_error;                     /* of the chat, during a scan */
    bool is_long_scan;                  /* it counts in long_scan_count */
    bool is_narrowing; /* the scan was stopped, to be repeated for the readable channels */

    /* The round. */
    struct candidate *candidates; /* has space for twice as many as are wanted */
    size_t count;
    size_t sorted_count;
    size_t wanted;

    struct search_place position; /* candidates are after it */
    size_t reads;
    size_t read_bytes;
    size_t hit_bytes;
    bool is_done;
};

static uint64_t now(void)
{
    return clock_monotonic_ns(clock_system());
}

/* True if the index that coverage_await() spoke of is still the current one. */
static bool is_current(struct search *search, uint64_t generation)
{
    pthread_mutex_lock(&search->channels.lock);
    bool is_same = search->generation == generation && !search->is_damaged;
    pthread_mutex_unlock(&search->channels.lock);
    return is_same;
}

/* ---- candidates ---- */

/* Negative if `a` comes first. */
static int compare_places(const struct search_place *a, const struct search_place *b)
{
    if (a->timestamp_ms != b->timestamp_ms) {
        return a->timestamp_ms > b->timestamp_ms ? -1 : 1;
    }
    if (a->channel_number != b->channel_number) {
        return a->channel_number > b->channel_number ? -1 : 1;
    }
    return (a->sequence < b->sequence) - (a->sequence > b->sequence);
}

static int compare_candidates(const void *a, const void *b)
{
    return compare_places(&((const struct candidate *)a)->place,
                          &((const struct candidate *)b)->place);
}

/* Keeps the first of the candidates, each once. With enough of them, older ones are not needed. */
static void select_candidates(struct finding *finding)
{
    struct candidate *list = finding->candidates;
    size_t kept = 0;
    qsort(list, finding->count, sizeof(*list), compare_candidates);
    for (size_t i = 0; i < finding->count && kept < finding->wanted; i++) {
        if (kept == 0 || compare_candidates(&list[kept - 1], &list[i]) != 0) {
            list[kept++] = list[i];
        }
    }
    finding->count = finding->sorted_count = kept;
    if (kept == finding->wanted) {
        finding->scan.span.oldest_ms = list[kept - 1].place.timestamp_ms;
    }
}

/* Errors: ERR_FULL (is_narrowing is set), read_error. */
static int skip_unreadable(struct finding *finding)
{
    if (++finding->result->skipped_count != SKIPPED_PER_CHANNEL * finding->named_max ||
        finding->named_max > NAMED_CHANNELS_MAX) {
        return 0;
    }
    const int rc = channel_views_find_all(&finding->views, finding->named_max);
    finding->is_narrowing = rc == 0;
    finding->named_max = finding->is_narrowing ? 0 : 2 * finding->named_max;
    finding->read_error = rc == ERR_FULL ? 0 : rc;
    return finding->is_narrowing ? ERR_FULL : finding->read_error;
}

/* Once the readable channels are known, limits the expression to those that have messages of the
 * segment's time. So a channel costs nothing in the segments before and after its life.
 * Errors: ERR_NOT_FOUND (there is none), ERR_NOMEM. */
static int enter_segment(struct scan *scan, struct time_span span)
{
    struct finding *finding = CONTAINER_OF(scan, struct finding, scan);
    struct buf *narrow = &finding->narrow_expression;
    if (finding->named_max != 0) {
        return 0;
    }
    buf_reset(narrow);
    size_t count = 0;
    for (const struct view *view = finding->views.readable; view != NULL; view = view->next) {
        if (spans_overlap(view->span, span) && spans_overlap(view->span, scan->span)) {
            document_add_channel_term(count == 0 ? expression_add_clause(narrow) : narrow,
                                      view->ordinal);
            count++;
        }
    }
    finding->result->named_count += count;
    buf_append(narrow, finding->expression.data, finding->expression.size);
    scan->expression = buf_bytes(narrow);
    return buf_failed(narrow) ? ERR_NOMEM : count > 0 ? 0 : ERR_NOT_FOUND;
}

static int add_candidate(struct scan *scan, const struct document *document)
{
    struct finding *finding = CONTAINER_OF(scan, struct finding, scan);
    const struct view *view = NULL;
    const int rc = channel_views_find(&finding->views, document->channel, &view);
    if (rc == ERR_NOT_FOUND) {
        return skip_unreadable(finding);
    }
    if (rc != 0) {
        finding->read_error = rc;
        return rc;
    }
    const struct search_place place = {document->timestamp_ms, view->key.number,
                                       document->sequence};
    if (view_shows(view, place.sequence) && compare_places(&place, &finding->position) > 0 &&
        threads_may_pass(&finding->threads, view, place.sequence)) {
        finding->candidates[finding->count++] = (struct candidate){place, view};
    }
    /* The first ones are mostly the newest, and then no other channel has to be looked up. */
    if (finding->count == (finding->sorted_count == 0 ? 1 : 2) * finding->wanted) {
        select_candidates(finding);
    }
    return 0;
}

/* Between two steps of the search. Errors: ERR_TIMEOUT. */
static int yield_if_due(struct finding *finding, uint64_t now_ns)
{
    const struct search_request *request = finding->request;
    return now_ns >= request->deadline_ns || patience_is_abandoned(request->is_abandoned)
               ? ERR_TIMEOUT
               : scheduler_yield(&finding->search->scheduler, &finding->entry, now_ns);
}

static bool may_keep_scanner(struct finding *finding)
{
    struct search *search = finding->search;
    if (scheduler_is_among_oldest(&search->scheduler, &finding->entry)) {
        return true; /* it does not pause */
    }
    pthread_mutex_lock(&search->channels.lock);
    if (!finding->is_long_scan && search->long_scan_count < LONG_SCANS_MAX) {
        finding->is_long_scan = true;
        search->long_scan_count++;
    }
    pthread_mutex_unlock(&search->channels.lock);
    return finding->is_long_scan;
}

/* A full disk, an erasure and a shutdown all wait for the scans of the index that they close.
 * Errors: ERR_BUSY (the scan must start over in the next slice), ERR_TIMEOUT, ERR_CLOSED. */
static int enter_zone(struct scan *scan)
{
    struct finding *finding = CONTAINER_OF(scan, struct finding, scan);
    const uint64_t now_ns = now();
    if (now_ns >= finding->entry.slice_end_ns && !may_keep_scanner(finding)) {
        return ERR_BUSY;
    }
    if (yield_if_due(finding, now_ns) != 0) {
        return ERR_TIMEOUT;
    }
    if (finding->count >= finding->wanted && finding->sorted_count < finding->wanted &&
        finding->count > finding->sorted_count) {
        select_candidates(finding);
    }
    return is_current(finding->search, finding->generation) ? 0 : ERR_CLOSED;
}

static int scan_round(struct finding *finding, struct scanner *scanner)
{
    const struct search_request *request = finding->request;
    CHECK(finding->wanted > 0);
    free(finding->candidates);
    finding->candidates = calloc(finding->wanted, 2 * sizeof(struct candidate));
    if (finding->candidates == NULL) {
        return ERR_NOMEM;
    }
    finding->count = finding->sorted_count = 0;
    struct time_span *span = &finding->scan.span;
    *span = (struct time_span){request->after_ms != 0 ? request->after_ms + 1 : INT64_MIN,
                               finding->position.timestamp_ms};
    if (request->before_ms != 0 && request->before_ms <= span->newest_ms) {
        span->newest_ms = request->before_ms - 1;
    }
    int rc = scanner_run(scanner, &finding->scan);
    if (finding->is_narrowing) {
        finding->is_narrowing = false;
        rc = scanner_run(scanner, &finding->scan);
    }
    select_candidates(finding);
    return rc;
}

/* ---- scanners ---- */

/* `*out` is NULL if none is idle. Errors: ERR_CLOSED (there is no index of this generation). */
static int take_scanner(struct search *search, uint64_t generation, struct scanner **out)
{
    pthread_mutex_lock(&search->channels.lock);
    const bool is_open = search->is_readable && search->generation == generation;
    if (is_open) {
        search->scanning_count++;
        *out = search->idle_count > 0 ? search->idle_scanners[--search->idle_count] : NULL;
    }
    pthread_mutex_unlock(&search->channels.lock);
    return is_open ? 0 : ERR_CLOSED;
}

static void return_scanner(struct finding *finding, struct scanner *scanner, bool is_damaged)
{
    struct search *search = finding->search;
    pthread_mutex_lock(&search->channels.lock);
    if (scanner != NULL && search->idle_count < SCHEDULER_SLOTS) {
        search->idle_scanners[search->idle_count++] = scanner;
    } else {
        scanner_close(scanner);
    }
    search->scanning_count--;
    search->long_scan_count -= finding->is_long_scan;
    finding->is_long_scan = false;
    if (is_damaged) {
        search->is_damaged = true;
        search_wake(search);
    }
    pthread_cond_broadcast(&search->changed);
    pthread_mutex_unlock(&search->channels.lock);
}

/* Finds the round's candidates. Errors: also those of enter_zone(). */
static int scan_index(struct finding *finding)
{
    struct search *search = finding->search;
    struct scanner *scanner = NULL;
    int rc = take_scanner(search, finding->generation, &scanner);
    if (rc != 0) {
        return rc;
    }
    rc = scanner == NULL ? scanner_open(search->dir, &scanner) : 0;
    rc = rc == 0 ? scan_round(finding, scanner) : rc;
    /* Opening may also fail for lack of file descriptors, which is no damage. */
    const bool is_unreadable = rc == ERR_CORRUPT || (rc == ERR_IO && scanner != NULL);
    const bool is_damaged =
        (is_unreadable && finding->read_error == 0) || database_check(search->dir) != 0;
    return_scanner(finding, scanner, is_damaged);
    return is_damaged ? ERR_CLOSED : rc;
}

static int find_candidates(struct finding *finding)
{
    int rc = scan_index(finding);
    while (rc == ERR_BUSY && finding->read_error == 0) {
        rc = yield_if_due(finding, now()) == 0 ? scan_index(finding) : ERR_TIMEOUT;
    }
    return rc;
}

/* ---- the threads of with_user_id ---- */

/* Makes that person's messages the candidates, whatever their time and their words. */
static int find_own_messages(struct finding *finding, size_t wanted)
{
    const struct search_request *request = finding->request;
    const struct search_place position = finding->position;
    const struct buf expression = finding->expression;
    struct search_request timeless = *request;
    timeless.after_ms = timeless.before_ms = 0;
    struct buf *own = &finding->expression;
    *own = (struct buf){0};
    document_add_author_term(expression_add_clause(own), request->with_user_id);
    finding->scan.expression = buf_bytes(own);
    finding->request = &timeless;
    finding->position = BEGINNING;
    finding->wanted = wanted;
    const int rc = buf_failed(own) ? ERR_NOMEM : find_candidates(finding);
    buf_finish(own);
    finding->expression = expression;
    finding->scan.expression = buf_bytes(&expression);
    finding->request = request;
    finding->position = position;
    return rc;
}

/* Errors: also ERR_FULL (it would take too much of the budget). */
static int list_threads(struct finding *finding)
{
    for (size_t i = 0; i < finding->count; i++) {
        const struct candidate *own = &finding->candidates[i];
        if (finding->read_bytes >= SEARCH_READ_BYTES_MAX / 2) {
            return ERR_FULL;
        }
        if (yield_if_due(finding, now()) != 0) {
            return ERR_TIMEOUT;
        }
        const int rc =
            threads_note(&finding->threads, own->view, own->place.sequence, &finding->read_bytes);
        if (rc != 0) {
            return rc;
        }
    }
    int rc = 0;
    while (rc == 0 && !finding->threads.is_listed) {
        rc = yield_if_due(finding, now()) == 0
                 ? threads_list_next(&finding->threads, &finding->read_bytes)
                 : ERR_TIMEOUT;
    }
    return rc;
}

/* Lists the person's threads (threads.h) once the search has checked more messages than they have,
 * so that a search which is about to end loses little.
 * Errors: also ERR_NOT_FOUND (no hit is left). */
static int narrow_to_person(struct finding *finding)
{
    int rc = find_own_messages(finding, finding->reads);
    if (rc != 0 || finding->count == finding->wanted) {
        return rc;
    }
    finding->may_list_threads = false;
    rc = list_threads(finding);
    if (rc == 0 && finding->only == NULL) {
        rc = channel_views_find_private(&finding->views, NAMED_CHANNELS_MAX);
    }
    if (rc != 0) {
        return rc == ERR_FULL ? 0 : rc;
    }
    struct buf *expression = expression_add_clause(&finding->expression);
    const size_t empty_size = expression->size;
    rc = threads_add_channel_terms(&finding->threads, finding->views.readable, expression);
    finding->scan.expression = buf_bytes(expression);
    return rc == 0 && expression->size == empty_size ? ERR_NOT_FOUND : rc;
}

/* ---- hits ---- */

static bool passes_filters(const struct search_request *request, const struct content *content)
{
    return (request->author_id.size == 0 ||
            bytes_equal(request->author_id, message_author_id(content->original))) &&
           (!request->has_file || content->original->files_size > 0) &&
           (!request->has_link || filters_has_link(content)) &&
           (request->file_type.size == 0 || filters_has_file_type(content, request->file_type));
}

/* Errors: ERR_NOT_FOUND (it is no hit), ERR_NOMEM, those of the store. */
static int check(struct finding *finding, const struct candidate *candidate, struct content *out)
{
    finding->reads++;
    const uint64_t sequence = candidate->place.sequence;
    /* First, since the index has not helped with it, and so it rules out the most. */
    int rc = threads_check(&finding->threads, candidate->view, sequence, &finding->read_bytes);
    if (rc == 0) {
        rc = content_read(finding->search->options.chat, &candidate->view->key, sequence, out);
    }
    if (rc != 0) {
        return rc;
    }
    finding->read_bytes +=
        message_page_bytes(out->original) +
        (out->edit != NULL ? (size_t)out->edit->payload_size + out->edit->extras_size : 0);
    if (out->original->timestamp_ms != candidate->place.timestamp_ms ||
        !passes_filters(finding->request, out) ||
        (finding->query.patterns.size == 0 && !words_is_searchable(out))) {
        rc = ERR_NOT_FOUND;
    } else {
        rc = query_check(&finding->query, out, &finding->read_bytes);
    }
    rc = rc == 0 ? query_check_absent(&finding->excluded, out, &finding->read_bytes) : rc;
    if (rc != 0) {
        content_finish(out);
    }
    return rc;
}

/* Takes the content. Sets has_more if the page has no space for it. Errors: ERR_NOMEM. */
static int add_hit(struct finding *finding, const struct view *view, struct content *content)
{
    struct search_result *result = finding->result;
    finding->hit_bytes += message_page_bytes(content->original) + content_text(content).size +
                          content_editor_id(content).size + view->key.id.size;
    result->total += finding->request->wants_count && result->total < SEARCH_COUNT_MAX;
    result->has_more = result->count == finding->request->limit ||
                       (result->count > 0 && finding->hit_bytes > PAGE_BYTES_MAX);
    if (result->has_more) {
        finding->is_done = !finding->request->wants_count || result->total == SEARCH_COUNT_MAX;
        content_finish(content);
        return 0;
    }
    result->hits[result->count++] = (struct search_hit){view->key.id.data, *content};
    return query_list_forms(&finding->query, content, SEARCH_FORMS_BYTES_MAX, &result->forms,
                            &finding->read_bytes);
}

static int check_round(struct finding *finding)
{
    struct search_result *result = finding->result;
    for (size_t i = 0; i < finding->count && !finding->is_done; i++) {
        const struct candidate *candidate = &finding->candidates[i];
        if (finding->reads == SEARCH_READS_MAX || finding->read_bytes >= SEARCH_READ_BYTES_MAX) {
            result->has_more = finding->is_done = true;
            result->is_partial =
                result->count < finding->request->limit || finding->request->wants_count;
            break;
        }
        if (yield_if_due(finding, now()) != 0) {
            return ERR_TIMEOUT;
        }
        struct content content;
        int rc = check(finding, candidate, &content);
        rc = rc == 0 ? add_hit(finding, candidate->view, &content) : rc;
        if (rc != 0 && rc != ERR_NOT_FOUND) {
            return rc;
        }
        finding->position = candidate->place;
        if (!result->has_more) {
            result->end = candidate->place;
        }
    }
    return 0;
}

/* Errors: also ERR_CLOSED (the index is being replaced). */
static int run_rounds(struct finding *finding)
{
    const struct search_request *request = finding->request;
    const size_t needed = MAX(request->limit, request->wants_count ? SEARCH_COUNT_MAX : 0);
    size_t wanted = needed + needed / 4 + 1;
    finding->result->end = finding->position;
    for (bool is_first = true;; is_first = false) {
        size_t reads_left = SEARCH_READS_MAX - finding->reads;
        finding->wanted = wanted <= reads_left ? wanted : reads_left + 1;
        int rc = find_candidates(finding);
        if (rc != 0) {
            return rc;
        }
        rc = check_round(finding);
        if (rc != 0 || finding->is_done || finding->count < finding->wanted) {
            return rc;
        }
        const bool is_half_full = 2 * MAX(finding->result->count, finding->result->total) >= needed;
        rc = finding->may_list_threads && !is_half_full ? narrow_to_person(finding) : 0;
        if (rc != 0) {
            return rc;
        }
        wanted *= is_first && is_half_full ? 1 : ROUND_GROWTH;
    }
}

static int run_scheduled(struct finding *finding)
{
    struct scheduler *scheduler = &finding->search->scheduler;
    int rc = scheduler_enter(scheduler, &finding->entry);
    if (rc == 0 && finding->only != NULL) {
        const struct view *view;
        rc = channel_views_find(&finding->views, finding->only->ordinal, &view);
    }
    if (rc == 0) {
        rc = run_rounds(finding);
    }
    scheduler_leave(scheduler, &finding->entry);
    return rc;
}

/* ---- the search ---- */

static void add_filter_clauses(const struct search_request *request, struct buf *expression)
{
    if (request->file_type.size > 0) {
        document_add_type_term(expression_add_clause(expression), request->file_type);
    }
    if (request->author_id.size > 0) {
        document_add_author_term(expression_add_clause(expression), request->author_id);
    }
    if (request->has_file) {
        document_add_file_term(expression_add_clause(expression));
    }
    if (request->has_link) {
        document_add_link_term(expression_add_clause(expression));
    }
}

/* Errors: ERR_NOT_FOUND (nothing can match), ERR_NOMEM. */
static int prepare(struct finding *finding)
{
    const struct search_request *request = finding->request;
    struct channels *channels = &finding->search->channels;
    struct buf *expression = &finding->expression;
    const bool has_filter = request->author_id.size > 0 || request->has_file || request->has_link ||
                            request->file_type.size > 0 || request->in_thread ||
                            request->with_user_id.size > 0;
    const bool wants_all = request->query.size == 0 && has_filter;
    const struct bytes languages =
        request->matches_forms ? buf_bytes(&finding->search->languages) : (struct bytes){0};
    int rc = query_parse(&finding->query, request->query, languages);
    if (rc == 0 && request->excluded.size > 0) {
        rc = query_parse(&finding->excluded, request->excluded, languages);
    }
    pthread_mutex_lock(&channels->lock);
    const struct indexed_channel *only =
        request->channel_id.size > 0 ? channels_find(channels, request->channel_id) : NULL;
    pthread_mutex_unlock(&channels->lock);
    if (rc != 0) {
        return rc;
    }
    if ((finding->query.patterns.size == 0 && !wants_all) ||
        (request->channel_id.size > 0 && only == NULL) || request->after_ms == INT64_MAX ||
        request->before_ms == INT64_MIN) {
        return ERR_NOT_FOUND;
    }
    add_filter_clauses(request, expression);
    if (finding->query.expression.size > 0) {
        buf_append(expression, finding->query.expression.data, finding->query.expression.size);
    }
    finding->only = only;
    finding->may_list_threads = request->with_user_id.size > 0;
    finding->named_max = only == NULL ? NAMED_CHANNELS_MIN : 0;
    finding->scan.expression = buf_bytes(expression);
    finding->result->hits = malloc(request->limit * sizeof(struct search_hit));
    return buf_failed(expression) || finding->result->hits == NULL
               ? ERR_NOMEM
               : channel_views_init(&finding->views, channels, request);
}

/* Errors: also ERR_CLOSED (the index is being replaced). */
static int find_once(struct search *search, const struct search_request *request,
                     uint64_t generation, struct search_result *out)
{
    struct finding finding = {
        .scan = {.found = add_candidate,
                 .enters_zone = enter_zone,
                 .enters_segment = enter_segment},
        .search = search,
        .entry = {.client = request->client,
                  .deadline_ns = request->deadline_ns,
                  .is_abandoned = request->is_abandoned},
        .generation = generation,
        .request = request,
        .result = out,
        .threads = {.chat = search->options.chat, .request = request},
        .position = request->after != NULL ? *request->after : BEGINNING,
    };
    int rc = prepare(&finding);
    rc = rc == 0 ? run_scheduled(&finding) : rc;
    query_finish(&finding.query);
    query_finish(&finding.excluded);
    free(finding.candidates);
    threads_finish(&finding.threads);
    channel_views_finish(&finding.views);
    buf_finish(&finding.expression);
    buf_finish(&finding.narrow_expression);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

int search_find(struct search *search, const struct search_request *request,
                struct search_result *out)
{
    *out = (struct search_result){0};
    for (;;) {
        bool is_covered = false;
        uint64_t generation = 0;
        int rc = coverage_await(search, request, &is_covered, &generation);
        if (patience_is_abandoned(request->is_abandoned)) {
            return ERR_TIMEOUT;
        }
        rc = rc == 0 ? find_once(search, request, generation, out) : rc;
        if (rc != ERR_CLOSED) {
            out->is_partial |= !is_covered;
            return rc;
        }
        search_result_finish(out);
        /* Without an index, a caller with nothing to read is still covered. */
        bool is_missing = is_current(search, generation);
        if (is_missing || now() >= request->wait_until_ns) {
            out->is_partial = !is_missing || !is_covered;
            return 0;
        }
    }
}

void search_result_finish(struct search_result *result)
{
    for (size_t i = 0; i < result->count; i++) {
        content_finish(&result->hits[i].content);
    }
    free(result->hits);
    buf_finish(&result->forms);
    *result = (struct search_result){0};
}
