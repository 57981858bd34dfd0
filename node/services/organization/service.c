/* SetOrganization, GetOrganization and GetLogo. */
#include "base/errors.h"
#include "base/hex.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "chat/link_previews/setting.h"
#include "chat/organization/organization.h"
#include "chat/records/record_queries.h"
#include "dispatch/command_rows.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/accounts/accounts.h"
#include "services/calls/calls.h"
#include "services/organization/links.h"
#include "services/organization/organization.h"

/* The reads need no credential, so they must not fill the node's queue. Further ones get what this
 * node has applied. */
#define LINEARIZABLE_READS_MAX 64

struct organization_state {
    atomic_uint linearizable_reads;
};

static char *write_url(struct arena *arena, struct bytes version)
{
    char digits[2 * ORGANIZATION_VERSION_BYTES + 1];
    hex_write(version.data, version.size, digits);
    return arena_printf(arena, "%s%s", version.size > 0 ? ORGANIZATION_LOGO_PATH : "", digits);
}

/* `previews` is NULL if it is not to be shown. */
static void respond(struct work *work, const struct organization *organization,
                    const struct links *links, const struct link_previews_setting *previews)
{
    Raftogram__V1__OrganizationResponse response = RAFTOGRAM__V1__ORGANIZATION_RESPONSE__INIT;
    response.name = arena_text(&work->arena, organization->name);
    response.logo_url = write_url(&work->arena, organization->logo_version);
    links_fill(links, &work->arena, &response);
    if (work->has_login && calls_are_available(work->dispatch)) {
        response.calls_case = RAFTOGRAM__V1__ORGANIZATION_RESPONSE__CALLS_HAS_CALLS;
        response.has_calls = true;
    }
    if (previews != NULL) {
        response.previews_case = RAFTOGRAM__V1__ORGANIZATION_RESPONSE__PREVIEWS_HAS_LINK_PREVIEWS;
        response.has_link_previews = previews->is_enabled != 0;
    }
    dispatch_finish_work(work, &response.base);
}

/* ---- SetOrganization ---- */

static struct organization_change change_of(const struct work *work)
{
    const Raftogram__V1__SetOrganizationRequest *request = (const void *)work->call->request;
    return (struct organization_change){text_trim(bytes_of_text(request->name)),
                                        {request->logo.data, request->logo.len}};
}

static bool set_prepare(struct work *work)
{
    const struct organization_change change = change_of(work);
    if (!accounts_check_enabled(work)) {
        return false;
    }
    if (change.name.size > 0 &&
        (change.name.size > ORGANIZATION_NAME_BYTES_MAX || !auth_is_subject(change.name))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "name must be at most 128 bytes, without control characters");
    }
    if (!accounts_check_image(work, "logo", change.logo)) {
        return false;
    }
    work->expected_rows = 2;
    organization_encode_command(&change, &work->command);
    return work_prepare_encoded(work);
}

static void set_applied(struct work *work)
{
    if (!work_refuse_result(work)) {
        const struct organization_change change = change_of(work);
        uint8_t memory[ACCOUNT_KEY_BYTES];
        respond(work,
                &(struct organization){change.name, organization_version_of(change.logo, memory)},
                &(struct links){0}, NULL);
    }
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    return auth_accounts_of(leader->rules)->is_enabled &&
                   leader_check_has_rights(leader, AUTH_USERS)
               ? NODE_OK
               : NODE_FORBIDDEN;
}

/* ---- reads ---- */

static void run_read(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    work->call->method->row->read(work);
}

/* Also after a failed barrier: the login page has a name and a logo without a quorum too. */
static void read_locally(struct work *work)
{
    work_post(work, run_read);
}

static void count_down(void *count)
{
    atomic_fetch_sub((atomic_uint *)count, 1);
}

static void start_read(struct work *work)
{
    struct organization_state *state = dispatch_state_of(work->dispatch, &organization_service);
    if (atomic_fetch_add(&state->linearizable_reads, 1) >= LINEARIZABLE_READS_MAX) {
        count_down(&state->linearizable_reads);
        read_locally(work);
        return;
    }
    work_keep(work, &state->linearizable_reads, count_down);
    work_submit(work);
}

static bool get_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    work->start = start_read;
    return accounts_check_enabled(work);
}

static void get_organization_read(struct work *work)
{
    struct organization organization;
    int rc = CHAT_READ(work->dispatch->chat, &work->command, &organization, organization_record);
    struct links links = {0};
    SCOPED(buf) memory = {};
    if (rc == 0 && work->has_login) {
        rc = CHAT_READ(work->dispatch->chat, &memory, &links, links_record);
    }
    struct link_previews_setting previews;
    bool is_decided = false;
    if (rc == 0 && work->has_login) {
        rc = CHAT_FIND(work->dispatch->chat, NULL, &previews, link_previews_record);
        is_decided = rc == 0;
        rc = rc == ERR_NOT_FOUND ? 0 : rc;
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
    } else {
        respond(work, &organization, &links, is_decided ? &previews : NULL);
    }
}

static void get_logo_read(struct work *work)
{
    struct organization_logo logo;
    int rc = CHAT_FIND(work->dispatch->chat, &work->command, &logo, logo_record);
    if (rc == ERR_NOT_FOUND) {
        work_fail(work, DISPATCH_NOT_FOUND, "AVATAR_NOT_FOUND", "the organization has no logo");
        return;
    }
    const char *type = rc == 0 ? accounts_image_type(logo.image) : NULL;
    if (type == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_CORRUPT);
        return;
    }
    Raftogram__V1__GetLogoResponse response = RAFTOGRAM__V1__GET_LOGO_RESPONSE__INIT;
    response.image = (ProtobufCBinaryData){logo.image.size, unconst(logo.image.data)};
    response.content_type = unconst(type);
    response.logo_url = write_url(&work->arena, logo.version);
    dispatch_finish_work(work, &response.base);
}

static const struct method_row methods[] = {
    METHOD(SET_ORGANIZATION, "SetOrganization", AUTH_USERS, METHOD_WRITES | METHOD_AUDITED,
           set_prepare, set_applied, .request_size = DISPATCH_REQUEST_LARGE,
           .activity = "Changing the organization"),
    METHOD(GET_ORGANIZATION, "GetOrganization", ANY_CALLER, METHOD_OPEN | METHOD_SEES_LOGIN,
           get_prepare, read_locally, get_organization_read),
    METHOD(GET_LOGO, "GetLogo", ANY_CALLER, METHOD_OPEN, get_prepare, read_locally, get_logo_read),
    {0},
};

static const struct command_rule rules[] = {
    {COMMAND_ORGANIZATION, .check = check, .is_of_accounts = true},
    {COMMAND_LINKS, .check = check, .is_of_accounts = true},
    {0},
};

const struct service organization_service = {
    .methods = {methods, links_methods},
    .rules = rules,
    .state_size = sizeof(struct organization_state),
};
