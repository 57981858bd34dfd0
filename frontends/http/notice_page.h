/* A small page for a person, outside the web UI. */
#ifndef RAFTOGRAM_HTTP_NOTICE_PAGE_H
#define RAFTOGRAM_HTTP_NOTICE_PAGE_H

#include "languages/languages.h"

struct answer;

/* Its texts are translated and escaped. */
struct notice_page {
    int status;
    const char *title;
    const char *text;
    bool offers_unsubscribe; /* otherwise it links to the chat */
};

void notice_page_show(const struct notice_page *page, const struct language *language,
                      struct answer *answer);

#endif
