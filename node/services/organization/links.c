/* SetLinks. */
#include "services/organization/links.h"

#include "base/unconst.h"
#include "base/utf8.h"
#include "fetch/fetch.h"
#include "services/accounts/accounts.h"

#include <stdio.h>
#include <string.h>
#include <utf8proc.h>

#define PLACEHOLDER "{id}"

void links_fill(const struct links *links, struct arena *arena,
                Raftogram__V1__OrganizationResponse *response)
{
    response->call_url = arena_text(arena, links->call_url);
    const char *texts = links->patterns.data;
    for (size_t at = 0; at < links->patterns.size;) {
        Raftogram__V1__LinkPattern *pattern = PROTO_ADD(arena, response, patterns);
        pattern->prefix = unconst(texts + at);
        at += strlen(pattern->prefix) + 1;
        pattern->url = unconst(texts + at);
        at += strlen(pattern->url) + 1;
    }
}

/* Whether it is UTF-8 without spaces, and without characters that cannot be seen. */
static bool is_one_word(const char *text)
{
    const utf8proc_uint8_t *at = (const utf8proc_uint8_t *)text;
    while (*at != '\0') {
        utf8proc_int32_t point;
        const utf8proc_ssize_t size = utf8proc_iterate(at, -1, &point);
        /* The categories of separators and controls come last. */
        if (size < 0 || utf8proc_category(point) >= UTF8PROC_CATEGORY_ZS) {
            return false;
        }
        at += size;
    }
    return true;
}

/* Returns NULL, or the end of a sentence about the URL. Nothing fetches it, so all that follows the
 * host is the browser's business. */
static const char *problem_of_url(const char *url)
{
    if (strlen(url) > LINKS_URL_BYTES_MAX) {
        return "has more than 1024 bytes";
    }
    if (!is_one_word(url)) {
        return "has a space or an invisible character";
    }
    const char *host = strstr(url, "://");
    const size_t end = host != NULL ? (size_t)(host + 3 - url) + strcspn(host + 3, "/?#") : 0;
    char origin[LINKS_URL_BYTES_MAX + 1];
    (void)snprintf(origin, sizeof(origin), "%.*s", (int)end, url);
    for (char *id = strstr(origin, PLACEHOLDER); id != NULL; id = strstr(id, PLACEHOLDER)) {
        memset(id, 'a', strlen(PLACEHOLDER));
    }
    struct fetch_origin unused;
    const char *problem = fetch_find_origin(origin, &unused);
    return problem == NULL && strstr(url, PLACEHOLDER) == NULL ? "must contain {id}" : problem;
}

static const char *problem_of_prefix(const Raftogram__V1__SetLinksRequest *request, size_t position)
{
    const char *prefix = request->patterns[position]->prefix;
    if (!is_one_word(prefix)) {
        return "has a space or an invisible character";
    }
    const size_t length = utf8_count(bytes_of_text(prefix));
    if (length == 0 || length > LINKS_PREFIX_CHARACTERS_MAX) {
        return "must have 1 to 32 characters";
    }
    if (strstr(prefix, PLACEHOLDER) != NULL) {
        return "must be only what stands before the digits, without {id}";
    }
    for (size_t i = 0; i < position; i++) {
        if (strcmp(request->patterns[i]->prefix, prefix) == 0) {
            return "is given twice";
        }
    }
    return NULL;
}

/* Returns false. The text is quoted only if it is safe to print. */
static bool refuse(struct work *work, const char *field, const char *text, const char *problem)
{
    if (strlen(text) <= 150 && is_one_word(text)) {
        return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s \"%s\" %s", field,
                         text, problem);
    }
    return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s %s", field, problem);
}

static bool check_request(struct work *work, const Raftogram__V1__SetLinksRequest *request)
{
    const char *problem = request->call_url[0] != '\0' ? problem_of_url(request->call_url) : NULL;
    if (problem != NULL) {
        return refuse(work, "callUrl", request->call_url, problem);
    }
    if (request->n_patterns > LINKS_PATTERNS_MAX) {
        return work_refuse_field(work, "INVALID_FIELD", "there may be at most 50 patterns");
    }
    for (size_t i = 0; i < request->n_patterns; i++) {
        const Raftogram__V1__LinkPattern *pattern = request->patterns[i];
        char field[48];
        problem = problem_of_prefix(request, i);
        if (problem != NULL) {
            (void)snprintf(field, sizeof(field), "patterns[%zu].prefix", i);
            return refuse(work, field, pattern->prefix, problem);
        }
        problem = problem_of_url(pattern->url);
        if (problem != NULL) {
            (void)snprintf(field, sizeof(field), "patterns[%zu].url", i);
            return refuse(work, field, pattern->url, problem);
        }
    }
    return true;
}

static bool set_prepare(struct work *work)
{
    const Raftogram__V1__SetLinksRequest *request = (const void *)work->call->request;
    if (!accounts_check_enabled(work) || !check_request(work, request)) {
        return false;
    }
    SCOPED(buf) patterns = {};
    for (size_t i = 0; i < request->n_patterns; i++) {
        const Raftogram__V1__LinkPattern *pattern = request->patterns[i];
        buf_append(&patterns, pattern->prefix, strlen(pattern->prefix) + 1);
        buf_append(&patterns, pattern->url, strlen(pattern->url) + 1);
    }
    links_encode_command(&(struct links){bytes_of_text(request->call_url), buf_bytes(&patterns)},
                         &work->command);
    work->command.failed |= buf_failed(&patterns);
    return work_prepare_encoded(work);
}

static void set_applied(struct work *work)
{
    const Raftogram__V1__SetLinksRequest *request = (const void *)work->call->request;
    Raftogram__V1__SetLinksResponse response = RAFTOGRAM__V1__SET_LINKS_RESPONSE__INIT;
    response.call_url = request->call_url;
    response.n_patterns = request->n_patterns;
    response.patterns = request->patterns;
    if (!work_refuse_result(work)) {
        dispatch_finish_work(work, &response.base);
    }
}

static bool set_event(const struct command *command, struct admin_event *out)
{
    (void)out;
    return command->kind == COMMAND_LINKS;
}

const struct method_row links_methods[] = {
    METHOD(SET_LINKS, "SetLinks", AUTH_USERS,
           METHOD_WRITES | METHOD_AUDITED | METHOD_TARGET_OPTIONAL, set_prepare, set_applied,
           .request_size = DISPATCH_REQUEST_LARGE, .event = set_event,
           .activity = "Changing the organization"),
    {0},
};
