/* What a search may ask of a message, apart from its words. */
#ifndef RAFTOGRAM_SEARCH_FILTERS_H
#define RAFTOGRAM_SEARCH_FILTERS_H

#include "chat/messages/content.h"

/* True if the current text has an http or https URL. */
bool filters_has_link(const struct content *content);
/* `type` is "image", "video", "audio", or the end of a name after a dot. ASCII case is ignored. */
bool filters_has_file_type(const struct content *content, struct bytes type);
/* Appends the terms (documents.h) of the content's author, link and files. */
void filters_add_terms(const struct content *content, struct buf *out);

#endif
