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

static int get(struct cluster *cluster, Raftogram__V1__OrganizationResponse **out)
{
    const Raftogram__V1__GetOrganizationRequest request =
        RAFTOGRAM__V1__GET_ORGANIZATION_REQUEST__INIT;
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("GetOrganization"),
        .request = &request.base,
        .response = &raftogram__v1__organization_response__descriptor,
    };
    return cluster_call(cluster, &call, (ProtobufCMessage **)out);
}

/* Frees the response. */
static int print(Raftogram__V1__OrganizationResponse *response, bool is_json)
{
    static const char *const headers[] = {"NAME", "LOGO"};
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        struct table table = {.headers = headers, .columns = 2};
        table_add_text(&table, response->name[0] != '\0' ? response->name : "-");
        table_add_text(&table, response->logo_url[0] != '\0' ? response->logo_url : "-");
        table_print(&table);
        table_finish(&table);
    }
    raftogram__v1__organization_response__free_unpacked(response, NULL);
    return EXIT_DONE;
}

static int set(struct cluster *cluster, const char *name, struct bytes logo, bool is_json)
{
    Raftogram__V1__SetOrganizationRequest request = RAFTOGRAM__V1__SET_ORGANIZATION_REQUEST__INIT;
    request.name = field_of_text(name);
    request.logo = field_of_bytes(logo);
    const struct cluster_call call = {
        .kind = CALL_ONCE,
        .path = ACCOUNTS_PATH("SetOrganization"),
        .request = &request.base,
        .response = &raftogram__v1__organization_response__descriptor,
    };
    Raftogram__V1__OrganizationResponse *response;
    int code = cluster_call(cluster, &call, (ProtobufCMessage **)&response);
    return code != 0 ? code : print(response, is_json);
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__OrganizationResponse *response;
    int code = get(cluster, &response);
    return code != 0 ? code : print(response, arguments->is_json);
}

static int download_logo(struct cluster *cluster, Raftogram__V1__GetLogoResponse **out)
{
    const Raftogram__V1__GetLogoRequest request = RAFTOGRAM__V1__GET_LOGO_REQUEST__INIT;
    const struct cluster_call call = {
        .kind = CALL_READ,
        .path = ACCOUNTS_PATH("GetLogo"),
        .request = &request.base,
        .response = &raftogram__v1__get_logo_response__descriptor,
    };
    return cluster_call(cluster, &call, (ProtobufCMessage **)out);
}

/* SetOrganization replaces both, so the logo is sent again. */
static int run_name(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__OrganizationResponse *current;
    int code = get(cluster, &current);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__GetLogoResponse *logo = NULL;
    code = current->logo_url[0] != '\0' ? download_logo(cluster, &logo) : 0;
    raftogram__v1__organization_response__free_unpacked(current, NULL);
    if (code != 0) {
        return code;
    }
    const struct bytes image =
        logo != NULL ? (struct bytes){logo->image.data, logo->image.len} : (struct bytes){0};
    code = set(cluster, arguments->operands[1], image, arguments->is_json);
    raftogram__v1__get_logo_response__free_unpacked(logo, NULL);
    return code;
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
    struct buf logo = {0};
    Raftogram__V1__OrganizationResponse *current = NULL;
    int code = arguments->operand_count > 1 ? read_logo(arguments->operands[1], &logo) : 0;
    code = code == 0 ? get(cluster, &current) : code;
    if (code == 0) {
        code = set(cluster, current->name, buf_bytes(&logo), arguments->is_json);
        raftogram__v1__organization_response__free_unpacked(current, NULL);
    }
    buf_finish(&logo);
    return code;
}

static const struct action actions[] = {
    {"show", "", 0, 0, 0, run_show},
    {"name", "NAME", 1, 1, 0, run_name},
    {"logo", "FILE", 1, 1, 0, run_logo},
    {"remove-logo", "", 0, 0, 0, run_logo},
};

static int run_organization(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 0) {
        return run_show(cluster, arguments);
    }
    const struct action *action =
        action_find(actions, sizeof(actions) / sizeof(actions[0]), arguments);
    if (action == NULL) {
        complain("organization is followed by show, name, logo or remove-logo, not by \"%s\"; see "
                 "raftogramctl organization -h",
                 arguments->operands[0]);
        return EXIT_USAGE;
    }
    return action_run(action, cluster, arguments);
}

const struct verb verb_organization = {
    .name = "organization",
    .synopsis = "[show|name NAME|logo FILE|remove-logo]",
    .summary = "Shows or sets the name and the logo",
    .help = "  show         prints the name, and the path of the logo; this is the default\n"
            "  name NAME    sets the name, of at most 128 bytes; \"\" removes it\n"
            "  logo FILE    sets the logo: a PNG, JPEG or WebP image of at most 64 KiB\n"
            "  remove-logo  removes it\n"
            "\n"
            "Only admins may change them. Everybody who can reach the server sees them.\n"
            "\n"
            "Examples:\n"
            "  raftogramctl organization name \"Fernwick Ltd\"\n"
            "  raftogramctl organization logo logo.png\n",
    .operands_max = 2,
    .first_operand = "show|name|logo|remove-logo",
    .run = run_organization,
};
