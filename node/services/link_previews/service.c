/* SetLinkPreviews and PreviewLink. */
#include "services/link_previews/link_previews.h"

#include "dispatch/handler.h"

static bool refuse(struct work *work)
{
    return work_refuse_field(work, "LINK_PREVIEWS_DISABLED", "link previews are turned off");
}

static const struct method_row methods[] = {
    METHOD(SET_LINK_PREVIEWS, "SetLinkPreviews", AUTH_USERS, METHOD_WRITES, refuse, NULL),
    METHOD(PREVIEW_LINK, "PreviewLink", AUTH_SEND, 0, refuse, NULL),
    {0},
};

const struct service link_previews_service = {.methods = {methods}};
