/* The cluster remembers which restrictions were followed as *facts*: see identity_has_fact(). */
#include "import/restrictions.h"

#include "accounts/accounts.h"
#include "base/proto_builder.h"
#include "cli/complain.h"
#include "import/channels.h"
#include "import/identity.h"
#include "import/overlap.h"
#include "raftogram/v1/messaging.pb-c.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define TEXT_BYTES 512

struct step {
    struct importer *importer;
    char caller_id[IMPORT_USER_ID_BYTES_MAX + 1];
};

/* Somebody whom the export restricts. */
struct subject {
    struct importer *importer;
    const struct source_person *person;
    const Raftogram__V1__User *user;
    bool is_spared; /* their restrictions are only reported */
};

struct restriction {
    char fact[TEXT_BYTES];
    const char *there;        /* what the export says */
    const char *here;         /* what the account becomes */
    char command[TEXT_BYTES]; /* that does the same */
    struct cluster_call call;
};

static void report_restriction(const struct subject *subject, const struct restriction *restriction,
                               bool is_followed)
{
    struct report *report = &subject->importer->report;
    const char *id = subject->user->user_id;
    char text[2 * TEXT_BYTES];
    overlap_await_earlier(subject->importer);
    if (is_followed) {
        (void)snprintf(text, sizeof(text), "accounts %s", restriction->here);
        report_tally(report, &report->altered, text, 1, id);
        (void)snprintf(text, sizeof(text), "%s; %s", restriction->here, restriction->there);
    } else {
        report_tally(report, &report->skipped, "restrictions that the account does not have", 1,
                     id);
        (void)snprintf(text, sizeof(text), "%s; to follow: raftogramctl %s", restriction->there,
                       restriction->command);
    }
    report_plan(report, subject->person->is_bot ? "bot" : "person", subject->person->name, id,
                text);
}

/* Finds whether this run follows a restriction that the account lacks. */
static int is_due(const struct subject *subject, const char *fact, bool *out)
{
    bool was_followed = true;
    const int code = subject->is_spared ? 0
                                        : identity_has_fact(subject->importer, subject->person,
                                                            fact, &was_followed);
    *out = !was_followed;
    return code;
}

/* A refusal, such as LAST_ADMIN, leaves the restriction to the admin. */
static int follow(const struct subject *subject, struct restriction *restriction)
{
    struct importer *importer = subject->importer;
    bool is_followed = false;
    int code = is_due(subject, restriction->fact, &is_followed);
    if (is_followed && !importer->is_dry_run) {
        struct answer refusal = {0};
        SCOPED_PROTO ProtobufCMessage *response = NULL;
        restriction->call.kind = CALL_REPEATABLE;
        restriction->call.refusal = &refusal;
        restriction->call.may_be_forbidden = true;
        code = overlap_call(importer, &restriction->call, &response);
        is_followed = response != NULL;
        if (code == 0 && !is_followed) {
            complain("warning: %s %s, but cannot be %s (%s); have an admin run: raftogramctl %s",
                     subject->user->user_id, restriction->there, restriction->here,
                     refusal.reason[0] != '\0' ? refusal.reason : "FORBIDDEN",
                     restriction->command);
        }
    }
    if (code != 0) {
        return code;
    }
    /* A new guest's end date is no news: ImportUser has no field for it. */
    const struct import_account *account = &importer->accounts[subject->person->index];
    if (!account->is_new || !is_followed) {
        report_restriction(subject, restriction, is_followed);
    }
    /* Whoever names an account in -user knows that it has more access, and that stays so. */
    return is_followed || account->is_newly_mapped
               ? identity_store_fact(importer, subject->person, restriction->fact)
               : 0;
}

static int follow_departure(const struct subject *subject)
{
    Raftogram__V1__SetDisabledRequest request = RAFTOGRAM__V1__SET_DISABLED_REQUEST__INIT;
    request.user_id = subject->user->user_id;
    request.is_disabled = true;
    struct restriction restriction = {
        .fact = "left",
        .there = "has left there",
        .here = "disabled",
        .call = {.method = "SetDisabled", .request = &request.base},
    };
    (void)snprintf(restriction.command, TEXT_BYTES, "user disable %s", request.user_id);
    return subject->user->is_disabled
               ? identity_store_fact(subject->importer, subject->person, restriction.fact)
               : follow(subject, &restriction);
}

/* ---- guests ---- */

static int remove_from(const struct subject *subject,
                       const struct source_conversation *conversation)
{
    Raftogram__V1__RemoveChannelMemberRequest request =
        RAFTOGRAM__V1__REMOVE_CHANNEL_MEMBER_REQUEST__INIT;
    request.channel_id = subject->importer->channels[conversation->index].id;
    request.user_id = subject->user->user_id;
    char there[TEXT_BYTES];
    struct restriction restriction = {
        .there = there,
        .here = "removed from a public channel",
        .call = {.method = "RemoveChannelMember", .request = &request.base},
    };
    SCOPED(buf) word = {};
    import_channel_append_word(request.channel_id, "", &word);
    (void)snprintf(there, sizeof(there), "is no guest of %s there", request.channel_id);
    (void)snprintf(restriction.fact, TEXT_BYTES, "out of %s", request.channel_id);
    (void)snprintf(restriction.command, TEXT_BYTES, "channel remove %s %s", buf_text(&word),
                   request.user_id);
    return follow(subject, &restriction);
}

static bool is_listed(const struct source_conversation *conversation,
                      const struct source_person *person)
{
    for (size_t i = 0; i < conversation->member_count; i++) {
        if (conversation->members[i] == person) {
            return true;
        }
    }
    return false;
}

/* A guest whom no export has listed in the channel was invited here, and stays. */
static int review_channel(const struct subject *subject, const char *id, bool becomes_guest)
{
    struct importer *importer = subject->importer;
    const struct source_conversation *unlisting = NULL;
    char fact[TEXT_BYTES];
    (void)snprintf(fact, sizeof(fact), "in %s", id);
    for (size_t i = 0; i < importer->contents->conversation_count; i++) {
        const struct source_conversation *conversation = importer->contents->conversations[i];
        const struct import_channel *channel = &importer->channels[i];
        if (!channel->is_public || channel->id == NULL || strcmp(channel->id, id) != 0) {
            continue;
        }
        if (is_listed(conversation, subject->person)) {
            return identity_store_fact(importer, subject->person, fact);
        }
        unlisting = conversation;
    }
    if (unlisting == NULL) {
        return 0;
    }
    bool was_listed = true;
    const int code = becomes_guest
                         ? identity_store_fact(importer, subject->person, fact)
                         : identity_has_fact(importer, subject->person, fact, &was_listed);
    return code == 0 && was_listed ? remove_from(subject, unlisting) : code;
}

static int review_channels(const struct subject *subject, bool becomes_guest)
{
    Raftogram__V1__ListChannelsRequest request = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    Raftogram__V1__ListChannelsRequest__Kind kind =
        RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__KIND__PUBLIC;
    char after[TEXT_BYTES] = "";
    request.member_id = subject->user->user_id;
    request.after_channel_id = after;
    request.kinds = &kind;
    request.n_kinds = 1;
    int code = 0;
    for (bool has_more = true; code == 0 && has_more;) {
        SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
        code = OVERLAP_CALL(subject->importer, CALL_READ, "ListChannels", &request.base, &page);
        for (size_t i = 0; code == 0 && i < page->n_channels; i++) {
            (void)snprintf(after, sizeof(after), "%s", page->channels[i]->channel_id);
            code = review_channel(subject, after, becomes_guest);
        }
        has_more = code == 0 && page->has_more && page->n_channels > 0;
    }
    return code;
}

/* A new guest keeps the channels that they have joined, so they leave the others first. */
static int follow_guest(const struct subject *subject)
{
    const Raftogram__V1__User *user = subject->user;
    Raftogram__V1__SetGuestRequest request = RAFTOGRAM__V1__SET_GUEST_REQUEST__INIT;
    request.user_id = user->user_id;
    request.is_guest = true;
    request.until_unix_ms = (int64_t)subject->person->guest_until_ms;
    struct restriction restriction = {
        .there = user->is_guest ? "has an earlier end date there" : "is a guest there",
        .here = user->is_guest ? "given an end date" : "made a guest",
        .call = {.method = "SetGuest", .request = &request.base},
    };
    char time[ACCOUNTS_TIME_BYTES];
    const bool has_end = request.until_unix_ms != 0;
    (void)snprintf(restriction.fact, TEXT_BYTES, "guest until %" PRId64, request.until_unix_ms);
    (void)snprintf(restriction.command, TEXT_BYTES, "user guest %s%s%s", user->user_id,
                   has_end ? " -until " : "",
                   has_end ? accounts_format_time(request.until_unix_ms, time) : "");
    bool becomes_guest = false;
    int code = user->is_guest ? 0 : is_due(subject, restriction.fact, &becomes_guest);
    if (code == 0 && (user->is_guest || becomes_guest)) {
        code = review_channels(subject, becomes_guest);
    }
    if (code != 0) {
        return code;
    }
    const bool stays_longer = has_end && (user->guest_until_unix_ms == 0 ||
                                          user->guest_until_unix_ms > request.until_unix_ms);
    return !user->is_guest || stays_longer
               ? follow(subject, &restriction)
               : identity_store_fact(subject->importer, subject->person, restriction.fact);
}

/* ---- people ---- */

static bool is_restricted(const struct source_person *person)
{
    return person->has_left || (person->is_guest && !person->is_bot);
}

/* -user can give several people one account. */
static bool is_shared_with_member(const struct importer *importer, const char *id)
{
    for (size_t i = 0; i < importer->contents->person_count; i++) {
        if (!is_restricted(importer->contents->people[i]) &&
            strcmp(importer->accounts[i].id, id) == 0) {
            return true;
        }
    }
    return false;
}

/* A bot has only the tokens that it was given here, and an identity provider knows better than an
 * export. A foreigner may be a full member of another workspace that was imported. */
static bool is_spared(const struct step *step, const struct source_person *person,
                      const Raftogram__V1__User *user)
{
    const struct importer *importer = step->importer;
    const struct import_account *account = &importer->accounts[person->index];
    if (account->is_new) {
        return false;
    }
    return (importer->arguments->options & OPTION(KEEP_ACCESS)) != 0 || person->is_bot ||
           user->is_provisioned || (person->is_foreign && !user->is_guest) ||
           account->is_newly_mapped || strcmp(user->user_id, step->caller_id) == 0 ||
           is_shared_with_member(importer, user->user_id);
}

static int restrict_person(void *context, size_t index)
{
    const struct step *step = context;
    struct importer *importer = step->importer;
    const struct source_person *person = importer->contents->people[index];
    const struct import_account *account = &importer->accounts[index];
    if (!is_restricted(person) || person->is_unlisted || account->is_erased ||
        (account->is_new && importer->is_dry_run)) {
        return 0;
    }
    SCOPED_PROTO Raftogram__V1__GetUsersResponse *found = NULL;
    const int code = identity_get_user(importer, account->id, &found);
    if (code != 0 || found->n_users != 1) {
        return code;
    }
    const Raftogram__V1__User *user = found->users[0];
    const struct subject subject = {importer, person, user, is_spared(step, person, user)};
    if (person->has_left) {
        return follow_departure(&subject);
    }
    const bool is_member_elsewhere = person->is_of_other_team && user->n_roles > 0;
    return user->is_disabled || is_member_elsewhere ? 0 : follow_guest(&subject);
}

int import_restrictions(struct importer *importer)
{
    struct step step = {.importer = importer};
    const int code = identity_find_caller(importer, step.caller_id);
    return code != 0 ? code
                     : overlap_run(importer, "access", importer->contents->person_count,
                                   restrict_person, &step);
}
