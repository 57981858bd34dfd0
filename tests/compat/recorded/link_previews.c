/* Link previews, and the setting that allows them. */
#include "commands.h"
#include "scenes.h"

#include "chat/link_previews/setting.h"

void allow_link_previews(bool is_enabled)
{
    struct buf entry = {0};
    link_previews_encode_command(is_enabled, &entry);
    DO(by_admin("SetLinkPreviews", "", decoded(&entry)));
}

static struct command linking(const char *who, struct bytes cards)
{
    struct command command = say(SUPPORT, who, none, false);
    command.link_previews = cards;
    return command;
}

void record_link_previews(void)
{
    const char *const first = "https://example.org/1", *const second = "https://example.org/2";
    const struct command link = linking("ann", card(first, false));
    EXPECT(LINK_PREVIEWS_DISABLED, link);
    allow_link_previews(true);
    const uint64_t original = DO(link);
    send_batch(COMMAND_OK, &link, &link, 1);
    EXPECT(FORBIDDEN, linking(CUSTOMER, card(first, false)));

    /* While they are off, an edit can keep a card, but not add one. */
    allow_link_previews(false);
    DO(about(MESSAGE_EDIT, original, link));
    DO(about(MESSAGE_EDIT, original, linking("ann", join(card(first, true), card(second, true)))));
    EXPECT(LINK_PREVIEWS_DISABLED,
           about(MESSAGE_EDIT, original, linking("ann", card(second, false))));
}
