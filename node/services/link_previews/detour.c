/* A missing card does less harm than a wrong one, so the rules are generous. */
#include "services/link_previews/detour.h"

#include "base/ascii.h"
#include "fetch/link.h"

/* Labels of the host, and segments of the path without their extension. */
static const char *const places[] = {
    "login",   "logon",   "signin",     "sign_in", "sign-in", "sso",   "authorize", "authwall",
    "consent", "cookies", "cookiewall", "captcha", "sorry",   "error", "404",       NULL,
};
/* Parameters that say where to go afterwards. */
static const char *const ways_back[] = {
    "continue", "next",        "return_to",    "returnto",     "returnurl",   "return_url",
    "redirect", "redirect_to", "redirect_uri", "redirect_url", "samlrequest", NULL,
};

static bool has_word(struct bytes text, const char *separators, const char *const *words)
{
    const char *data = text.data;
    for (size_t at = 0; at < text.size;) {
        const size_t size = strcspn(data + at, separators);
        for (size_t i = 0; words[i] != NULL; i++) {
            if (ascii_equal((struct bytes){data + at, size}, words[i])) {
                return true;
            }
        }
        at += size + 1;
    }
    return false;
}

static bool is_obstacle(const char *url)
{
    const size_t query = strcspn(url, "?");
    return has_word((struct bytes){url, query}, "/.:;?", places) ||
           has_word(bytes_of_text(url + query), "?&=", ways_back);
}

static const char *path_of(const struct link *link)
{
    const char *host = strstr(link->url, "://") + strlen("://");
    return host + strcspn(host, "/");
}

bool link_is_detour(const struct link *asked, const struct link *reached)
{
    const char *path = path_of(asked);
    const bool was_deep =
        strcspn(path, "?") > 1 && !ascii_has_prefix(bytes_of_text(path), "/index.");
    const bool is_front_page =
        strcmp(path_of(reached), "/") == 0 &&
        strcmp(asked->origin.address.host, reached->origin.address.host) == 0;
    return (was_deep && is_front_page) || (is_obstacle(reached->url) && !is_obstacle(asked->url));
}
