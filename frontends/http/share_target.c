/* The manifest's share target. The service worker takes those posts, so a node gets one only if the
 * browser has none, as after a logout. The body is not read. */
#include "http_internal.h"
#include "notice_page.h"

void serve_share_target(struct http_frontend *frontend, const struct request *request,
                        struct answer *answer)
{
    static const struct notice_page page = {
        200, N_("Nothing was shared"),
        N_("The app was not ready to receive it. Open the chat, log in, and then share it again. "
           "If this page comes back, your browser blocks the app's storage. Attach the file in the "
           "chat instead."),
        false};
    (void)frontend;
    notice_page_show(&page, language_negotiate(request->head->accept_language), answer);
}
