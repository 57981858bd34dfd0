/* The subcommand organization. */
#include "accounts/accounts.h"
#include "base/text_file.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "verbs.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define LOGO_BYTES_MAX (64u << 10)
#define LINKS_MAX 50

static int get(struct cluster *cluster, Raftogram__V1__OrganizationResponse **out)
{
    return CLUSTER_CALL(cluster, CALL_READ, "GetOrganization", NULL, out);
}

static int print(const Raftogram__V1__OrganizationResponse *response, bool is_json)
{
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(table) table = TABLE("NAME", "LOGO");
        table_add_text(&table, response->name[0] != '\0' ? response->name : "-");
        table_add_text(&table, response->logo_url[0] != '\0' ? response->logo_url : "-");
        table_print(&table);
    }
    return EXIT_DONE;
}

static int set(struct cluster *cluster, const char *name, struct bytes logo, bool is_json)
{
    Raftogram__V1__SetOrganizationRequest request = RAFTOGRAM__V1__SET_ORGANIZATION_REQUEST__INIT;
    request.name = field_of_text(name);
    request.logo = field_of_bytes(logo);
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "SetOrganization", &request.base, &response);
    return code != 0 ? code : print(response, is_json);
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *response = NULL;
    int code = get(cluster, &response);
    return code != 0 ? code : print(response, arguments->is_json);
}

/* SetOrganization replaces both, so the logo is sent again. */
static int run_name(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *current = NULL;
    int code = get(cluster, &current);
    if (code != 0) {
        return code;
    }
    SCOPED_PROTO Raftogram__V1__GetLogoResponse *logo = NULL;
    code =
        current->logo_url[0] != '\0' ? CLUSTER_CALL(cluster, CALL_READ, "GetLogo", NULL, &logo) : 0;
    if (code != 0) {
        return code;
    }
    const struct bytes image =
        logo != NULL ? (struct bytes){logo->image.data, logo->image.len} : (struct bytes){0};
    return set(cluster, arguments->operands[1], image, arguments->is_json);
}

static int read_logo(const char *operand, struct buf *out)
{
    char path[PATH_MAX];
    char error[PATH_MAX + 256];
    int code = arguments_expand_path(operand, path);
    if (code != 0) {
        return code;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int rc = fd < 0 ? text_file_fail(path, errno, error, sizeof(error))
                    : text_file_read_bytes(fd, path, LOGO_BYTES_MAX, out, error, sizeof(error));
    if (fd >= 0) {
        close(fd);
    }
    if (rc != 0) {
        complain("%s", error);
        return EXIT_REFUSED;
    }
    if (out->size == 0) {
        complain("%s: the file is empty; give a PNG, JPEG or WebP image", path);
        return EXIT_REFUSED;
    }
    return 0;
}

static int run_logo(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED(buf) logo = {};
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *current = NULL;
    int code = arguments->operand_count > 1 ? read_logo(arguments->operands[1], &logo) : 0;
    code = code == 0 ? get(cluster, &current) : code;
    return code == 0 ? set(cluster, current->name, buf_bytes(&logo), arguments->is_json) : code;
}

/* ---- links ---- */

static void print_links(const char *call_url, Raftogram__V1__LinkPattern **patterns, size_t count)
{
    SCOPED(table) table = TABLE("FOR", "URL");
    table_add_text(&table, "(calls)");
    table_add_text(&table, call_url[0] != '\0' ? call_url : "-");
    for (size_t i = 0; i < count; i++) {
        table_add_text(&table, patterns[i]->prefix);
        table_add_text(&table, patterns[i]->url);
    }
    table_print(&table);
}

/* GetOrganization leaves the links out for a caller without a valid login, so that is checked. */
static int get_links(struct cluster *cluster, Raftogram__V1__OrganizationResponse **out)
{
    const int code = CLUSTER_CALL(cluster, CALL_READ, "WhoAmI", NULL, NULL);
    return code != 0 ? code : get(cluster, out);
}

static int run_links(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *current = NULL;
    int code = get_links(cluster, &current);
    if (code != 0 || arguments->is_json) {
        return code != 0 ? code : print(current, true);
    }
    print_links(current->call_url, current->patterns, current->n_patterns);
    return EXIT_DONE;
}

static int set_links(struct cluster *cluster, const Raftogram__V1__SetLinksRequest *request,
                     bool is_json)
{
    SCOPED_PROTO Raftogram__V1__SetLinksResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_ONCE, "SetLinks", &request->base, &response);
    if (code != 0) {
        return code;
    }
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        print_links(response->call_url, response->patterns, response->n_patterns);
    }
    return EXIT_DONE;
}

/* SetLinks replaces all, so the others are sent again. Without a `prefix`, `url` is that of calls.
 * Without a `url`, the prefix is removed. */
static int change_link(struct cluster *cluster, const char *prefix, const char *url, bool is_json)
{
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *current = NULL;
    int code = get_links(cluster, &current);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__LinkPattern *patterns[LINKS_MAX + 1];
    Raftogram__V1__LinkPattern added = RAFTOGRAM__V1__LINK_PATTERN__INIT;
    Raftogram__V1__SetLinksRequest request = RAFTOGRAM__V1__SET_LINKS_REQUEST__INIT;
    request.call_url = prefix == NULL ? field_of_text(url) : current->call_url;
    request.patterns = patterns;
    for (size_t i = 0; i < current->n_patterns && i < LINKS_MAX; i++) {
        if (prefix == NULL || strcmp(current->patterns[i]->prefix, prefix) != 0) {
            patterns[request.n_patterns++] = current->patterns[i];
        }
    }
    if (prefix != NULL && url != NULL) {
        added.prefix = field_of_text(prefix);
        added.url = field_of_text(url);
        patterns[request.n_patterns++] = &added;
    }
    if (url == NULL && request.n_patterns == current->n_patterns) {
        complain("no link has the prefix \"%s\"; see raftogramctl organization links", prefix);
        code = EXIT_REFUSED;
    } else {
        code = set_links(cluster, &request, is_json);
    }
    return code;
}

static int run_link(struct cluster *cluster, const struct arguments *arguments)
{
    return change_link(cluster, arguments->operands[1],
                       arguments->operand_count > 2 ? arguments->operands[2] : NULL,
                       arguments->is_json);
}

static int run_call_url(struct cluster *cluster, const struct arguments *arguments)
{
    return change_link(cluster, NULL, arguments->operands[1], arguments->is_json);
}

/* ---- link previews ---- */

static int run_previews(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count > 1) {
        const char *word = arguments->operands[1];
        Raftogram__V1__SetLinkPreviewsRequest request =
            RAFTOGRAM__V1__SET_LINK_PREVIEWS_REQUEST__INIT;
        request.is_enabled = strcmp(word, "on") == 0;
        if (!request.is_enabled && strcmp(word, "off") != 0) {
            complain("link-previews takes on or off, not \"%s\"", word);
            return EXIT_USAGE;
        }
        const int code = CLUSTER_CALL(cluster, CALL_ONCE, "SetLinkPreviews", &request.base, NULL);
        if (code != 0) {
            return code;
        }
    }
    SCOPED_PROTO Raftogram__V1__OrganizationResponse *current = NULL;
    const int code = get_links(cluster, &current);
    if (code != 0 || arguments->is_json) {
        return code != 0 ? code : print(current, true);
    }
    SCOPED(table) table = TABLE("LINK PREVIEWS");
    table_add_text(&table, current->has_link_previews ? "on" : "off");
    table_print(&table);
    return EXIT_DONE;
}

static const struct action actions[] = {
    {"show", "", 0, 0, 0, run_show},
    {"name", "NAME", 1, 1, 0, run_name},
    {"logo", "FILE", 1, 1, 0, run_logo},
    {"remove-logo", "", 0, 0, 0, run_logo},
    {"links", "", 0, 0, 0, run_links},
    {"link", "PREFIX URL", 2, 2, 0, run_link},
    {"remove-link", "PREFIX", 1, 1, 0, run_link},
    {"call-url", "URL", 1, 1, 0, run_call_url},
    {"link-previews", "[on|off]", 0, 1, 0, run_previews},
};

static int run_organization(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 0) {
        return run_show(cluster, arguments);
    }
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_organization = {
    .name = "organization",
    .synopsis = "[show|name|logo|remove-logo|links|link|remove-link|call-url|link-previews] ...",
    .summary = "Shows or sets the name, the logo and the links",
    .help = "  show                prints the name, and the path of the logo; the default\n"
            "  name NAME           sets the name, of at most 128 bytes; \"\" removes it\n"
            "  logo FILE           sets the logo: a PNG, JPEG or WebP image of at most 64 KiB\n"
            "  remove-logo         removes it\n"
            "  links               prints where calls and ticket numbers lead\n"
            "  link PREFIX URL     links PREFIX and digits to URL, where {id} is the digits\n"
            "  remove-link PREFIX  removes that link\n"
            "  call-url URL        sets where calls are held; {id} is the room; \"\" removes it\n"
            "  link-previews       prints whether outside links have previews; on or off sets it\n"
            "\n"
            "Only admins may change them. Everybody who can reach the server sees the name and\n"
            "the logo. Everybody who has logged in sees the links.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl organization name \"Fernwick Ltd\"\n"
            "  raftogramctl organization logo logo.png\n"
            "  raftogramctl organization link-previews on\n"
            "  raftogramctl organization link PAY- 'https://jira.example.com/browse/PAY-{id}'\n",
    .operands_max = 3,
    .first_operand = "show|name|logo|remove-logo|links|link|remove-link|call-url|link-previews",
    .run = run_organization,
};
