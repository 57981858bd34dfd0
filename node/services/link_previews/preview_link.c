/* PreviewLink. Each call has a thread of its own, so a slow site delays no other. */
#include "base/ascii.h"
#include "base/clock.h"
#include "base/errors.h"
#include "base/image.h"
#include "base/memory.h"
#include "base/table_hash.h"
#include "chat/link_previews/setting.h"
#include "fetch/link.h"
#include "previews/preview.h"
#include "services/link_previews/detour.h"
#include "services/link_previews/link_previews_internal.h"
#include "services/outbound/outbound.h"

#include <stdlib.h>

#define PAGE_BYTES_MAX (1u << 20)
#define PAGE_NS (5 * NS_PER_S)
#define PICTURE_BYTES_MAX (4u << 20)
#define PICTURE_SIDE_MIN 16 /* a smaller one only counts visitors */
#define PICTURE_NS (3 * NS_PER_S)
#define TOTAL_NS (9 * NS_PER_S)
#define RESPONSE_NS (200 * NS_PER_MS) /* kept of the caller's deadline */

/* One call. */
struct fetching {
    struct work *work;
    struct link_previews *service;
    struct preview_slot *slot;
    uint64_t deadline_ns;
    struct link link; /* of the request, and then of the page that it leads to */
    struct card card;
};

static uint64_t now_ns(void)
{
    return clock_monotonic_ns(clock_system());
}

static bool is_cancelled(void *context)
{
    const struct work *work = ((const struct fetching *)context)->work;
    return atomic_load(&work->dispatch->is_ending) ||
           (work->call->is_abandoned != NULL && atomic_load(work->call->is_abandoned));
}

static bool is_allowed(void *context, const struct address *host)
{
    struct link_previews *service = ((struct fetching *)context)->service;
    pthread_mutex_lock(&service->hosts_lock);
    const bool is_listed = outbound_targets_have(service->hosts, host);
    pthread_mutex_unlock(&service->hosts_lock);
    return is_listed;
}

static int get(struct fetching *fetching, const struct link *link, struct link_request request,
               uint64_t timeout_ns, struct link_response *out)
{
    const uint64_t end_ns = now_ns() + timeout_ns;
    request.deadline_ns = end_ns < fetching->deadline_ns ? end_ns : fetching->deadline_ns;
    request.is_allowed = is_allowed;
    request.is_cancelled = is_cancelled;
    request.context = fetching;
    return link_get(link, &request, out);
}

static bool begin_decoding(struct fetching *fetching, struct preview_limit *limit)
{
    const bool has_begun = preview_begin_decoding(&fetching->service->admission, fetching->slot,
                                                  fetching->deadline_ns);
    const uint64_t begin_ns = now_ns();
    *limit = (struct preview_limit){
        fetching->deadline_ns > begin_ns ? fetching->deadline_ns - begin_ns : 0, is_cancelled,
        fetching};
    return has_begun;
}

/* ---- the page ---- */

static bool is_html(const char *content_type)
{
    return ascii_has_prefix(bytes_of_text(content_type), "text/html") ||
           ascii_has_prefix(bytes_of_text(content_type), "application/xhtml+xml");
}

/* Returns false. */
static bool fail(const struct fetching *fetching, const char *reason)
{
    atomic_fetch_add(&fetching->service->failed, 1);
    dispatch_status_set(&fetching->work->call->status, DISPATCH_NOT_FOUND, "NO_LINK_PREVIEW",
                        "the link has no preview: %s", reason);
    return false;
}

/* False: the call's status says why not. */
static bool read_page(struct fetching *fetching)
{
    const struct link_request request = {.accept = "Accept: text/html,application/xhtml+xml",
                                         .body_bytes_max = PAGE_BYTES_MAX,
                                         .is_wanted = is_html};
    SCOPED(link_response) page = {};
    const int rc = get(fetching, &fetching->link, request, PAGE_NS, &page);
    if (rc == ERR_ACCESS) {
        atomic_fetch_add(&fetching->service->refused, 1);
        dispatch_status_set(
            &fetching->work->call->status, DISPATCH_PERMISSION_DENIED, "HOST_NOT_ALLOWED",
            "the link leads to %s, and its host is not in link_previews.allowed_hosts", page.error);
        return false;
    }
    if (rc != 0) {
        return fail(fetching, page.error);
    }
    if (link_is_detour(&fetching->link, &page.link)) {
        return fail(fetching, "it redirects to a login, a consent form or another substitute");
    }
    fetching->link = page.link;
    struct preview_limit limit;
    enum preview_outcome outcome = PREVIEW_TIMED_OUT;
    if (begin_decoding(fetching, &limit)) {
        outcome =
            preview_read_page(buf_bytes(&page.body), page.content_type, &limit, &fetching->card);
        preview_end_decoding(&fetching->service->admission, fetching->slot);
    }
    if (outcome == PREVIEW_IMPOSSIBLE) {
        return fail(fetching,
                    "the page has no readable title, or is for an error, a login or consent");
    }
    return outcome == PREVIEW_MADE ||
           fail(fetching, outcome == PREVIEW_NO_SANDBOX ? "this node has no sandbox; see its log"
                                                        : "the page could not be read in time");
}

/* ---- the picture ---- */

/* Servers often mislabel images, so the bytes decide. */
static bool is_not_html(const char *content_type)
{
    return !is_html(content_type);
}

static bool find_picture(const struct fetching *fetching, struct link *out)
{
    const struct card *card = &fetching->card;
    struct link base = fetching->link;
    (void)link_parse(card->base_url, &base, &base); /* an invalid one is ignored */
    return link_parse(card->image_url, &base, out) == NULL;
}

/* Returns an empty buffer after any failure: the card is still of use. */
static struct buf make_picture(struct fetching *fetching)
{
    const struct link_request request = {.accept = "Accept: image/jpeg,image/png,image/webp",
                                         .body_bytes_max = PICTURE_BYTES_MAX,
                                         .is_wanted = is_not_html};
    struct link link;
    SCOPED(link_response) picture = {};
    if (!find_picture(fetching, &link) ||
        get(fetching, &link, request, PICTURE_NS, &picture) != 0 || picture.is_cut) {
        return (struct buf){};
    }
    const struct image image = image_describe(buf_bytes(&picture.body));
    struct preview_limit limit;
    if (image.width < PICTURE_SIDE_MIN || image.height < PICTURE_SIDE_MIN ||
        !begin_decoding(fetching, &limit)) {
        return (struct buf){};
    }
    const struct preview preview = preview_make_thumbnail(buf_bytes(&picture.body), &limit);
    preview_end_decoding(&fetching->service->admission, fetching->slot);
    return preview.image;
}

/* ---- the call ---- */

static char *url_of(const struct work *work)
{
    const Raftogram__V1__PreviewLinkRequest *request = (const void *)work->call->request;
    return request->url;
}

static void run(void *context)
{
    struct fetching *fetching = context;
    struct link_previews *service = fetching->service;
    atomic_fetch_add(&service->running, 1);
    const bool has_card = read_page(fetching);
    SCOPED(buf) picture = has_card ? make_picture(fetching) : (struct buf){};
    atomic_fetch_add(&service->made, has_card);
    atomic_fetch_sub(&service->running, 1);
    preview_leave(&service->admission, fetching->slot);

    Raftogram__V1__LinkPreview preview = RAFTOGRAM__V1__LINK_PREVIEW__INIT;
    preview.url = url_of(fetching->work);
    preview.title = fetching->card.title;
    preview.description = fetching->card.description;
    preview.site_name = fetching->card.site_name;
    preview.image = (ProtobufCBinaryData){picture.size, picture.data};
    Raftogram__V1__PreviewLinkResponse response = RAFTOGRAM__V1__PREVIEW_LINK_RESPONSE__INIT;
    response.preview = &preview;
    dispatch_finish_work(fetching->work, has_card ? &response.base : NULL);
}

static void start(struct work *work)
{
    struct fetching *fetching = NEW(struct fetching);
    work_keep(work, fetching, free);
    const char *problem = link_parse(url_of(work), NULL, &fetching->link);
    if (problem != NULL) {
        work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "url %s", problem);
        return;
    }
    fetching->work = work;
    fetching->service = dispatch_state_of(work->dispatch, &link_previews_service);
    struct dispatch_call *call = work->call;
    const uint64_t begin_ns = now_ns();
    const char *host = fetching->link.origin.text;
    fetching->deadline_ns = call->deadline_ns < begin_ns + TOTAL_NS + RESPONSE_NS
                                ? call->deadline_ns - RESPONSE_NS
                                : begin_ns + TOTAL_NS;
    fetching->slot = preview_admit(&fetching->service->admission, dispatch_owner_of(&call->caller),
                                   table_hash(host, strlen(host)), begin_ns, &call->status);
    if (fetching->slot == NULL) {
        dispatch_finish_work(work, NULL);
    } else if (dispatch_run_apart(work->dispatch, run, fetching) != 0) {
        preview_leave(&fetching->service->admission, fetching->slot);
        work_finish_with_error(work, ERR_NOMEM);
    }
}

/* After a barrier, so that no node fetches anything once an admin has turned previews off. */
static void read_setting(struct work *work)
{
    bool is_enabled = false;
    const int rc = chat_has_link_previews(work->dispatch->chat, &is_enabled);
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else if (is_enabled) {
        start(work);
    } else {
        dispatch_status_of_refusal(COMMAND_LINK_PREVIEWS_DISABLED, &work->call->status);
        dispatch_finish_work(work, NULL);
    }
}

const struct method_row preview_link_methods[] = {
    METHOD(PREVIEW_LINK, "PreviewLink", ANY_CALLER, METHOD_NO_GUESTS | METHOD_CANCELLABLE,
           work_prepare_read, work_finish_with_outcome, read_setting),
    {0},
};
