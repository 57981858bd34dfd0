/* A card shows its URL as text, as the message does, and has its image inline. So the page contacts
 * nobody. */
#include "export/html_cards.h"

#include "base/base64.h"
#include "base/image.h"
#include "chat/link_previews/cards.h"

static void append_line(struct html_page *page, const char *class, const char *text)
{
    if (text[0] != '\0') {
        buf_printf(&page->text, "<p class=\"%s\">", class);
        html_page_name(page, text);
        buf_append_text(&page->text, "</p>");
    }
}

void html_cards_append(struct html_page *page, struct bytes list)
{
    for (struct link_card card; link_cards_next(&list, &card);) {
        buf_append_text(&page->text, "<div class=\"card\">");
        append_line(page, "note", card.site_name);
        append_line(page, "title", card.title);
        append_line(page, "text", card.description);
        append_line(page, "note", card.url);
        const char *type = image_describe(card.image).content_type;
        if (type != NULL) {
            buf_printf(&page->text, "<img alt=\"\" src=\"data:%s;base64,", type);
            base64_append(&page->text, card.image, BASE64_PADDED);
            buf_append_text(&page->text, "\">");
        }
        buf_append_text(&page->text, "</div>");
    }
}
