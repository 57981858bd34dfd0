/* A message's link previews in the HTML export. */
#ifndef RAFTOGRAM_CTL_EXPORT_HTML_CARDS_H
#define RAFTOGRAM_CTL_EXPORT_HTML_CARDS_H

#include "export/html_page.h"

/* `list` is as in chat/link_previews/cards.h. */
void html_cards_append(struct html_page *page, struct bytes list);

#endif
