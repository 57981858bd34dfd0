/* Two hosts under one domain may well belong to different people, as at a hosting service. So the
 * token goes only where the domain is Slack's, or the file host has Slack's name for one. */
#include "import/read/slack_address.h"

#include "import/read/public_suffix.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define HTTPS "https://"
#define FILE_HOST "files."
#define ARCHIVES "/archives/"
#define MESSAGES "/messages/"
#define CLIENT "/client/"
#define OPEN_THREAD "/thread/"
#define THREAD "thread_ts="
#define TOKEN "t=xox"
#define DIGITS "0123456789"
#define ALPHANUMERICS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS
#define FRACTION_DIGITS 6

static const char *const domains[] = {"slack.com", "slack-gov.com", NULL};
/* Their addresses are signed. */
static const char *const delivery_domains[] = {"slack-files.com", "slack-edge.com", NULL};

static bool has_prefix(const char *text, const char *prefix)
{
    return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns the domain of the list that the host is, or lies under; NULL if there is none. */
static const char *find_domain(struct bytes host, const char *const *list)
{
    for (; *list != NULL; list++) {
        const size_t size = strlen(*list);
        if (host.size < size) {
            continue;
        }
        const char *end = (const char *)host.data + (host.size - size);
        if (has_prefix(end, *list) && (host.size == size || end[-1] == '.')) {
            break;
        }
    }
    return *list;
}

/* Returns what follows the query at `at`, without the punctuation of a sentence. */
static const char *read_query(const char *at, struct slack_permalink *out)
{
    size_t size = strspn(at, ALPHANUMERICS "?&;=_.%-");
    while (size > 0 && !isalnum((uint8_t)at[size - 1])) {
        size--;
    }
    const char *thread = memmem(at, size, THREAD, strlen(THREAD));
    if (thread != NULL) {
        thread += strlen(THREAD);
        const size_t left = (size_t)(at + size - thread);
        const size_t digits = strspn(thread, DIGITS ".");
        snprintf(out->thread_ts, sizeof(out->thread_ts), "%.*s",
                 (int)(digits < left ? digits : left), thread);
    }
    return at + size;
}

/* Returns where the conversation stands in the path; NULL if it has none. */
static const char *find_conversation(const char *path)
{
    if (has_prefix(path, ARCHIVES) || has_prefix(path, MESSAGES)) {
        return strchr(path + 1, '/') + 1;
    }
    if (!has_prefix(path, CLIENT)) {
        return NULL;
    }
    const char *at = path + strlen(CLIENT);
    at += strspn(at, ALPHANUMERICS);
    /* Other pages, such as "search", stand in the same place. */
    return *at == '/' && isupper((uint8_t)at[1]) ? at + 1 : NULL;
}

/* Reads "/thread/CONVERSATION-TS", and returns what follows it; `at` if it is not there. */
static const char *read_open_thread(const char *at, struct slack_permalink *out)
{
    if (!has_prefix(at, OPEN_THREAD)) {
        return at;
    }
    const char *id = at + strlen(OPEN_THREAD);
    const char *dash = id + strspn(id, ALPHANUMERICS);
    const char *dot = *dash == '-' ? dash + 1 + strspn(dash + 1, DIGITS) : NULL;
    if (dot == NULL || *dot != '.' || strspn(dot + 1, DIGITS) != FRACTION_DIGITS ||
        dot - dash + FRACTION_DIGITS >= SLACK_TS_BYTES) {
        return at;
    }
    out->conversation = (struct bytes){id, (size_t)(dash - id)};
    snprintf(out->ts, sizeof(out->ts), "%.*s", (int)(dot - dash) + FRACTION_DIGITS, dash + 1);
    return dot + 1 + FRACTION_DIGITS;
}

size_t slack_read_permalink(const char *text, struct slack_permalink *out)
{
    if (!has_prefix(text, HTTPS)) {
        return 0;
    }
    const char *at = text + strlen(HTTPS);
    const struct bytes host = {at, strspn(at, ALPHANUMERICS ".-")};
    at = find_conversation(at + host.size);
    if (find_domain(host, domains) == NULL || at == NULL) {
        return 0;
    }
    struct slack_permalink link = {.conversation = {at, strspn(at, ALPHANUMERICS "_-")}};
    at = read_open_thread(at + link.conversation.size, &link);
    const size_t digits = has_prefix(at, "/p") ? strspn(at + 2, DIGITS) : 0;
    if (digits > FRACTION_DIGITS && digits + 1 < SLACK_TS_BYTES) {
        snprintf(link.ts, sizeof(link.ts), "%.*s.%.*s", (int)(digits - FRACTION_DIGITS), at + 2,
                 FRACTION_DIGITS, at + 2 + digits - FRACTION_DIGITS);
        at += 2 + digits;
    }
    at += *at == '/';
    if (link.conversation.size == 0 || isalnum((uint8_t)*at) || *at == '%' || *at == '/') {
        return 0;
    }
    at = *at == '?' ? read_query(at, &link) : at;
    *out = link;
    return (size_t)(at - text);
}

struct bytes slack_find_token(const char *text)
{
    for (const char *at = text; (at = strstr(at, TOKEN)) != NULL; at++) {
        if (at > text && (at[-1] == '?' || at[-1] == '&')) {
            const size_t size = strlen(TOKEN) + strspn(at + strlen(TOKEN), ALPHANUMERICS "-");
            return (struct bytes){at - 1, 1 + size};
        }
    }
    return (struct bytes){0};
}

const char *slack_api_host(const char *origin)
{
    return has_prefix(origin, HTTPS) ? find_domain(bytes_of_text(origin + strlen(HTTPS)), domains)
                                     : NULL;
}

/* Both hosts may end with a port. */
static enum slack_trust trust_sibling(const char *origin, const char *target)
{
    const char *dot = strchr(origin, '.');
    const char *last_dot = strrchr(origin, '.');
    if (dot == last_dot || !isalpha((uint8_t)last_dot[1]) || /* an address has no siblings */
        find_domain(bytes_of_text(target), (const char *const[]){dot + 1, NULL}) == NULL ||
        !public_suffix_same_owner(origin, target)) {
        return SLACK_FOREIGN;
    }
    return has_prefix(origin, FILE_HOST) ? SLACK_WITH_TOKEN : SLACK_WITHOUT_TOKEN;
}

enum slack_trust slack_trust_host(const char *origin, const char *target, bool is_redirect)
{
    if (strcasecmp(origin, target) == 0) {
        return SLACK_WITH_TOKEN;
    }
    if (!has_prefix(origin, HTTPS) || !has_prefix(target, HTTPS)) {
        return SLACK_FOREIGN;
    }
    const char *domain = find_domain(bytes_of_text(origin + strlen(HTTPS)), domains);
    const char *host = target + strlen(HTTPS);
    if (domain == NULL) {
        return is_redirect ? trust_sibling(origin + strlen(HTTPS), host) : SLACK_FOREIGN;
    }
    if (!is_redirect) {
        static const char sibling[] = "files-origin.";
        return has_prefix(host, sibling) && strcasecmp(host + strlen(sibling), domain) == 0
                   ? SLACK_WITH_TOKEN
                   : SLACK_FOREIGN;
    }
    if (find_domain(bytes_of_text(host), domains) == domain) {
        return SLACK_WITH_TOKEN;
    }
    return find_domain(bytes_of_text(host), delivery_domains) != NULL ? SLACK_WITHOUT_TOKEN
                                                                      : SLACK_FOREIGN;
}
