/* The cluster's open invites are the only state that outlasts a run. */
#include "mail/invite_run.h"

#include "base/clock.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "client/pager.h"
#include "mail/relay_calls.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define RELAY_FAILURES_MAX 3 /* in a row; then the others would fail as well */
#define LOSSES_MAX 3         /* of one person: mails that fail after their call */
#define PENDING_MAX 3        /* a node has four connections for such mails */
#define PATIENCE_MS (UINT64_C(15) * 60 * 1000)
#define PAUSE_MS_MAX UINT64_C(60000)
#define PACE_MS_MAX UINT64_C(2000)
#define POLL_MS 1000
#define REFRESH_MS 10000 /* another admin may be sending too */
#define PROGRESS_MS 2000

enum state { DUE, PENDING, SENT, SKIPPED, UNADDRESSED, FAILED, UNKNOWN, STATES };
/* A person's best invite. */
enum found { FOUND_NONE, FOUND_UNKNOWN, FOUND_PENDING, FOUND_SENT };

struct run {
    struct cluster *cluster;
    const struct arguments *arguments;
    struct invitee *people;
    size_t count;
    invite_row_fn print;
    bool is_mailing;
    size_t counts[STATES];
    struct buf ignored; /* the token ids of earlier invites that do not count */
    unsigned failures;  /* these two: since the last success */
    unsigned deferrals;
    uint64_t sent_ms;
    uint64_t pace_ms; /* between two mails */
    uint64_t resume_ms;
    uint64_t refreshed_ms; /* 0: not yet */
    uint64_t shown_ms;
};

static uint64_t now_ms(void)
{
    return clock_monotonic_ns(clock_system()) / NS_PER_MS;
}

static uint64_t backoff_ms(unsigned earlier_count)
{
    return MIN(UINT64_C(1000) << MIN(earlier_count, 6u), PAUSE_MS_MAX);
}

static void move(struct run *run, struct invitee *person, enum state state)
{
    run->counts[person->state]--;
    run->counts[state]++;
    person->state = state;
    if (state == SENT) {
        run->failures = run->deferrals = 0;
        run->sent_ms = now_ms();
        run->pace_ms = run->pace_ms * 7 / 8;
        run->resume_ms = run->sent_ms + run->pace_ms;
    }
}

static void conclude(struct run *run, struct invitee *person, enum state state, const char *text)
{
    const Raftogram__V1__CreateInviteResponse none = RAFTOGRAM__V1__CREATE_INVITE_RESPONSE__INIT;
    move(run, person, state);
    run->print(run->arguments, person->user, &none, text);
    if (state == FAILED || state == UNKNOWN) {
        complain("user \"%s\": %s", person->user->user_id, text);
    }
}

/* ---- the cluster's invites ---- */

static int compare_id(const void *id, const void *person)
{
    return strcmp(id, ((const struct invitee *)person)->user->user_id);
}

static void note_invite(struct run *run, const Raftogram__V1__MailedInvite *invite)
{
    struct invitee *person =
        bsearch(invite->user_id, run->people, run->count, sizeof(*person), compare_id);
    if (person == NULL || person->state > PENDING) {
        return;
    }
    const unsigned unsent = invite->is_pending ? FOUND_PENDING : FOUND_UNKNOWN;
    const unsigned found = invite->is_sent ? FOUND_SENT : unsent;
    const bool mails_all = (run->arguments->options & OPTION(ALL)) != 0;
    if (strstr(buf_text(&run->ignored), invite->token_id) != NULL) {
        return;
    }
    const bool is_watched = person->losses > 0 && !person->is_response_lost;
    if ((run->refreshed_ms == 0 && mails_all) || (found == FOUND_UNKNOWN && !is_watched)) {
        buf_printf(&run->ignored, "%s ", invite->token_id);
    } else {
        person->found = MAX(person->found, found);
    }
}

static void follow_invite(struct run *run, struct invitee *person)
{
    const bool is_own = person->state == PENDING && person->losses > 0;
    if (person->found == FOUND_SENT) {
        conclude(run, person, is_own ? SENT : SKIPPED, is_own ? "sent" : "sent earlier");
    } else if (person->found == FOUND_PENDING) {
        move(run, person, PENDING);
    } else if (is_own && person->found == FOUND_UNKNOWN) {
        run->failures++;
        conclude(run, person, UNKNOWN, "the mail may still arrive, and its link works");
    } else if (is_own && person->losses >= LOSSES_MAX) {
        run->failures++;
        conclude(run, person, FAILED, "the mail has failed: see raftogramctl mail status");
    } else {
        move(run, person, DUE);
    }
    person->found = FOUND_NONE;
}

static int refresh(struct run *run)
{
    Raftogram__V1__GetMailStatusRequest request = RAFTOGRAM__V1__GET_MAIL_STATUS_REQUEST__INIT;
    request.with_invites = true;
    SCOPED(pager) pager = {.cluster = run->cluster,
                           .call = {.method = "GetMailStatus", .request = &request.base}};
    while (pager_next(&pager)) {
        const Raftogram__V1__GetMailStatusResponse *page = pager.page;
        for (size_t i = 0; i < page->n_invites; i++) {
            note_invite(run, page->invites[i]);
        }
    }
    if (pager.code != 0) {
        return pager.code;
    }
    for (size_t i = 0; i < run->count; i++) {
        if (run->people[i].state <= PENDING) {
            follow_invite(run, &run->people[i]);
        }
    }
    run->refreshed_ms = now_ms();
    return 0;
}

/* ---- one attempt ---- */

/* A lost response may mean that the node died before it sent the mail. That is looked up before
 * the next mail. */
static void await_result(struct run *run, struct invitee *person, bool is_response_lost)
{
    person->losses++;
    person->is_response_lost = is_response_lost;
    run->refreshed_ms = now_ms();
    if (is_response_lost) {
        run->resume_ms = run->refreshed_ms + POLL_MS;
    }
    move(run, person, PENDING);
}

/* One deferral may be greylisting. Several in a row mean that the relay throttles. */
static int defer(struct run *run, struct invitee *person, const struct answer *refusal)
{
    const uint64_t now = now_ms();
    const uint64_t asked_ms = (uint64_t)refusal->retry_after_s * 1000;
    if (asked_ms >= PATIENCE_MS || now - run->sent_ms > PATIENCE_MS) {
        conclude(run, person, FAILED, refusal->message);
        complain("stopped, since the relay still defers mail, or its quota is used up");
        return EXIT_REFUSED;
    }
    person->due_ms = now + MAX(asked_ms, backoff_ms(person->deferrals));
    person->deferrals++;
    if (++run->deferrals == 2) {
        run->pace_ms = MIN(2 * run->pace_ms + 100, PACE_MS_MAX);
    }
    run->resume_ms = run->deferrals >= 2 ? now + backoff_ms(run->deferrals - 2) : now;
    accounts_say(stderr, "Will try %s again: %s", person->user->user_id, refusal->message);
    return 0;
}

/* One bad address does not keep the others from their mails. */
static int note_refusal(struct run *run, struct invitee *person, const struct answer *refusal)
{
    const bool is_of_mail = strcmp(refusal->reason, "MAIL_FAILED") == 0;
    const bool is_unknown = bytes_has_prefix(bytes_of_text(refusal->message),
                                             bytes_of_text("the mail may still arrive"));
    if (is_of_mail && refusal->retry_after_s > 0) {
        return defer(run, person, refusal);
    }
    if (is_unknown && strstr(refusal->message, "still sending") != NULL) {
        await_result(run, person, false);
        return 0;
    }
    cluster_note_error(run->cluster, refusal);
    if (is_of_mail || strcmp(refusal->reason, "EMAIL_OF_DISABLED_USER") == 0) {
        run->failures += is_of_mail && strstr(refusal->message, "recipient") == NULL;
        conclude(run, person, is_unknown ? UNKNOWN : FAILED, refusal->message);
        return 0;
    }
    complain("user \"%s\": %s (%s)", person->user->user_id, refusal->message,
             refusal->reason[0] != '\0' ? refusal->reason : answer_code_name(refusal->code));
    if (strcmp(refusal->reason, "TOO_MANY_TOKENS") == 0) {
        complain("the links so far work; invite the others when these are used or have "
                 "expired, or %s",
                 run->is_mailing ? "let another admin resume"
                                 : "share the people among several admins with -prefix");
    }
    return EXIT_REFUSED;
}

/* A run may take hours, and the link would then reset a password. */
static int skip_if_claimed(struct run *run, struct invitee *person)
{
    char *id = person->user->user_id;
    Raftogram__V1__GetUsersRequest request = RAFTOGRAM__V1__GET_USERS_REQUEST__INIT;
    request.user_ids = &id;
    request.n_user_ids = 1;
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *response = NULL;
    const int code = CLUSTER_CALL(run->cluster, CALL_READ, "GetUsers", &request.base, &response);
    if (code != 0) {
        return code;
    }
    if (response->n_users == 1 && !response->users[0]->is_unclaimed) {
        conclude(run, person, SKIPPED, "has logged in");
    }
    return 0;
}

static int attempt(struct run *run, struct invitee *person)
{
    Raftogram__V1__CreateInviteRequest request = RAFTOGRAM__V1__CREATE_INVITE_REQUEST__INIT;
    request.ttl_ms = run->arguments->ttl_ms;
    request.user_id = person->user->user_id;
    request.language = field_of_text(run->arguments->language);
    request.is_mailed = run->is_mailing && person->user->email[0] != '\0';
    struct answer refusal = {0};
    struct cluster_call call = {
        .kind = CALL_REPEATABLE, /* nobody has the code of a lost response */
        .method = "CreateInvite",
        .what = "user",
        .name = request.user_id,
        .refusal = &refusal,
        .request = &request.base,
    };
    if (request.is_mailed) {
        const int checked = skip_if_claimed(run, person);
        if (checked != 0 || person->state == SKIPPED) {
            return checked;
        }
        mail_allow_for_relay(run->cluster, run->arguments, &call);
    }
    SCOPED_PROTO Raftogram__V1__CreateInviteResponse *response = NULL;
    int code = cluster_call(run->cluster, &call, &response);
    if (code == EXIT_UNAVAILABLE && request.is_mailed &&
        answer_classify(cluster_last_error(run->cluster)) == ANSWER_UNKNOWN) {
        await_result(run, person, true);
        return 0;
    }
    if (response == NULL) {
        return code != 0 ? code : note_refusal(run, person, &refusal);
    }
    move(run, person, request.is_mailed ? SENT : UNADDRESSED);
    run->print(run->arguments, person->user, response, request.is_mailed ? "sent" : "no address");
    return 0;
}

/* ---- the run ---- */

static size_t count_left(const struct run *run)
{
    return run->counts[DUE] + run->counts[PENDING];
}

/* Those who have not been tried come first. */
static struct invitee *find_next(const struct run *run)
{
    struct invitee *next = NULL;
    for (size_t i = 0; i < run->count && (next == NULL || next->due_ms > 0); i++) {
        struct invitee *each = &run->people[i];
        next = each->state == DUE && (next == NULL || each->due_ms < next->due_ms) ? each : next;
    }
    return next;
}

static int step(struct run *run)
{
    if (run->failures >= RELAY_FAILURES_MAX) {
        complain("stopped, since the relay takes no mail");
        return EXIT_REFUSED;
    }
    const uint64_t now = now_ms();
    const uint64_t refresh_ms =
        run->refreshed_ms + (run->counts[PENDING] > 0 ? POLL_MS : REFRESH_MS);
    if (run->is_mailing && (run->refreshed_ms == 0 || now >= refresh_ms)) {
        return refresh(run);
    }
    struct invitee *next = run->counts[PENDING] < PENDING_MAX ? find_next(run) : NULL;
    const uint64_t due_ms = next != NULL ? MAX(next->due_ms, run->resume_ms) : refresh_ms;
    if (run->is_mailing && now >= run->shown_ms + PROGRESS_MS) {
        run->shown_ms = now;
        accounts_say(stderr, "%zu of %zu done.%s", run->count - count_left(run), run->count,
                     due_ms > now ? " Waiting for the relay." : "");
    }
    if (next != NULL && due_ms <= now) {
        return attempt(run, next);
    }
    (void)poll(NULL, 0, (int)(MIN(due_ms, refresh_ms) - now));
    return 0;
}

static void summarize(const struct run *run)
{
    const size_t *counts = run->counts;
    accounts_say(stderr, "Mailed: %zu. Failed: %zu. Without an address: %zu%s", counts[SENT],
                 counts[FAILED], counts[UNADDRESSED],
                 counts[UNADDRESSED] > 0 ? "; pass their links on yourself." : ".");
    if (counts[SKIPPED] > 0) {
        accounts_say(
            stderr,
            "Skipped: %zu, who already have a mailed invite or a login. -all mails invites again.",
            counts[SKIPPED]);
    }
    if (counts[UNKNOWN] > 0) {
        accounts_say(stderr, "Not confirmed by the relay: %zu.", counts[UNKNOWN]);
    }
    if (count_left(run) > 0) {
        accounts_say(stderr, "Left: %zu. Run invite -unclaimed -mail again to resume.",
                     count_left(run));
    }
}

int invite_run(struct cluster *cluster, const struct arguments *arguments, struct invitee *people,
               size_t count, invite_row_fn print)
{
    struct run run = {.cluster = cluster,
                      .arguments = arguments,
                      .people = people,
                      .count = count,
                      .print = print,
                      .is_mailing = (arguments->options & OPTION(MAIL)) != 0,
                      .counts[DUE] = count,
                      .sent_ms = now_ms(),
                      .shown_ms = now_ms()};
    int code = 0;
    while (code == 0 && count_left(&run) > 0) {
        code = step(&run);
        (void)fflush(stdout); /* the run may be interrupted */
    }
    if (run.is_mailing && count_left(&run) < count) {
        summarize(&run);
    } else if (code == 0) {
        accounts_say(stderr, "Whoever opens a link gets that account and its private "
                             "conversations. Send each person only their own.");
    }
    buf_finish(&run.ignored);
    return code == 0 && run.counts[FAILED] + run.counts[UNKNOWN] > 0 ? EXIT_REFUSED : code;
}
