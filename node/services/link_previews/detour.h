/* Recognizes redirects that lead away from the page that was asked for. Pure. */
#ifndef RAFTOGRAM_SERVICES_LINK_PREVIEWS_DETOUR_H
#define RAFTOGRAM_SERVICES_LINK_PREVIEWS_DETOUR_H

struct link;

/* True if `reached` looks like a page for a login, consent, a check or an error, or is the site's
 * front page, and `asked` does not. Unlike a title, a URL says so in every language. */
bool link_is_detour(const struct link *asked, const struct link *reached);

#endif
