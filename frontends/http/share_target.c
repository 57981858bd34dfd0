/* The manifest's share target. The service worker takes those posts, so a node gets one only if the
 * browser has none, as after a logout. The body is not read. */
#include "http_internal.h"

void serve_share_target(struct http_frontend *frontend, const struct request *request,
                        struct answer *answer)
{
    (void)frontend;
    (void)request;
    answer_notice(200, "Nothing was shared",
                  "<p>The app was not ready to receive it. <a href=\"./\">Open the chat</a>, log "
                  "in, and then share it again.</p><p>If this page comes back, your browser "
                  "blocks the app's storage. Attach the file in the chat instead.</p>",
                  answer);
}
