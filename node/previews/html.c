/* Reads a card from a web page, with libgumbo. og:url is ignored: any page can claim any URL. */
#include "base/ascii.h"
#include "previews/charset.h"
#include "previews/preview_internal.h"

#include <gumbo.h>

#define HEAD_BYTES (64u << 10) /* in which a page must declare its charset */

/* Where a page has several of one, the first counts. */
enum field {
    OG_TITLE,
    OG_DESCRIPTION,
    OG_SITE_NAME,
    OG_IMAGE,
    TWITTER_TITLE,
    TWITTER_IMAGE,
    DESCRIPTION,
    CONTENT_TYPE,
    REFRESH,
    TITLE,
    CHARSET,
    BASE,
    PASSWORD,
    FIELDS,
};
#define NAMED_FIELDS (REFRESH + 1) /* by a <meta> */

static const char *const meta_names[NAMED_FIELDS] = {
    "og:title",      "og:description", "og:site_name", "og:image", "twitter:title",
    "twitter:image", "description",    "content-type", "refresh",
};

/* None is NULL. */
struct page {
    const char *fields[FIELDS];
};

static const char *attribute(const GumboElement *element, const char *name)
{
    const GumboAttribute *found = gumbo_get_attribute(&element->attributes, name);
    return found != NULL ? found->value : "";
}

static void note(struct page *page, enum field field, const char *text)
{
    if (page->fields[field][0] == '\0') {
        page->fields[field] = text + strspn(text, " \t\r\n");
    }
}

static void read_meta(struct page *page, const GumboElement *element)
{
    static const char *const keys[] = {"property", "name", "http-equiv"};
    note(page, CHARSET, attribute(element, "charset"));
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        const char *name = attribute(element, keys[i]);
        for (enum field field = 0; field < NAMED_FIELDS; field++) {
            if (strcasecmp(name, meta_names[field]) == 0) {
                note(page, field, attribute(element, "content"));
            }
        }
    }
}

static void read_element(struct page *page, const GumboElement *element)
{
    const GumboNode *child = element->children.length > 0 ? element->children.data[0] : NULL;
    if (element->tag == GUMBO_TAG_META) {
        read_meta(page, element);
    } else if (element->tag == GUMBO_TAG_TITLE && child != NULL && child->type == GUMBO_NODE_TEXT) {
        note(page, TITLE, child->v.text.text);
    } else if (element->tag == GUMBO_TAG_BASE) {
        note(page, BASE, attribute(element, "href"));
    } else if (element->tag == GUMBO_TAG_INPUT &&
               strcasecmp(attribute(element, "type"), "password") == 0) {
        note(page, PASSWORD, "password");
    }
}

/* Templates, <noscript> and drawings, which have titles of their own, say nothing of the page. */
static bool counts(const GumboNode *node)
{
    return node->type == GUMBO_NODE_ELEMENT && node->v.element.tag != GUMBO_TAG_NOSCRIPT &&
           node->v.element.tag_namespace == GUMBO_NAMESPACE_HTML;
}

/* The tree can be as deep as the page is long, so the walk has a stack on the heap. For the same
 * reason the tree is never freed: libgumbo would recurse. */
static struct page parse(struct bytes html)
{
    struct page page;
    for (size_t i = 0; i < FIELDS; i++) {
        page.fields[i] = "";
    }
    GumboOptions options = kGumboDefaultOptions;
    options.max_errors = 0; /* each would copy the open elements */
    const void *root = gumbo_parse_with_options(&options, html.data, html.size)->root;
    SCOPED(buf) stack = {};
    buf_append(&stack, (const void *)&root, sizeof(root));
    while (stack.size > 0) {
        const void *top;
        memcpy((void *)&top, stack.data + stack.size - sizeof(top), sizeof(top));
        buf_cut(&stack, stack.size - sizeof(top));
        const GumboNode *node = top;
        if (counts(node)) {
            const GumboVector *children = &node->v.element.children;
            read_element(&page, &node->v.element);
            for (unsigned i = children->length; i-- > 0;) {
                buf_append(&stack, (const void *)&children->data[i], sizeof(top));
            }
        }
    }
    require(!buf_failed(&stack));
    return page;
}

static struct bytes find_charset(struct bytes html, const char *content_type)
{
    const struct bytes label = charset_of_type(content_type);
    if (label.size > 0) {
        return label;
    }
    const struct page head =
        parse((struct bytes){html.data, html.size < HEAD_BYTES ? html.size : HEAD_BYTES});
    return head.fields[CHARSET][0] != '\0' ? ascii_trim(bytes_of_text(head.fields[CHARSET]))
                                           : charset_of_type(head.fields[CONTENT_TYPE]);
}

static struct bytes either(const struct page *page, enum field first, enum field second)
{
    return bytes_of_text(page->fields[page->fields[first][0] != '\0' ? first : second]);
}

/* A URL that does not fit is left out. */
static void set_url(char out[CARD_URL_BYTES_MAX + 1], struct bytes url)
{
    if (url.size <= CARD_URL_BYTES_MAX) {
        card_set_text(out, CARD_URL_BYTES_MAX + 1, url);
    }
}

/* Many pages have a form to log in beside their content. They tend to have Open Graph too. */
static bool is_in_the_way(const struct page *page)
{
    const bool leads_elsewhere = strcasestr(page->fields[REFRESH], "url") != NULL;
    return page->fields[OG_TITLE][0] == '\0' &&
           (leads_elsewhere || page->fields[PASSWORD][0] != '\0');
}

void html_read_card(struct bytes html, const char *content_type, struct card *out)
{
    SCOPED(buf) utf8 = {};
    require(charset_convert(html, find_charset(html, content_type), &utf8));
    require(utf8.size > 0 && !buf_failed(&utf8));
    struct page page = parse(buf_bytes(&utf8));
    note(&page, TWITTER_TITLE, page.fields[TITLE]);
    char shown_title[CARD_TITLE_BYTES_MAX + 1];
    card_set_text(shown_title, sizeof(shown_title), bytes_of_text(page.fields[TITLE]));
    card_set_text(out->title, sizeof(out->title), either(&page, OG_TITLE, TWITTER_TITLE));
    require(!is_in_the_way(&page) && !title_is_obstacle(shown_title) &&
            !title_is_obstacle(out->title));
    card_set_text(out->description, sizeof(out->description),
                  either(&page, OG_DESCRIPTION, DESCRIPTION));
    card_set_text(out->site_name, sizeof(out->site_name), bytes_of_text(page.fields[OG_SITE_NAME]));
    set_url(out->image_url, either(&page, OG_IMAGE, TWITTER_IMAGE));
    set_url(out->base_url, bytes_of_text(page.fields[BASE]));
}
