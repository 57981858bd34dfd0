/* Who the caller, the team and a bot are: auth.test, team.info and bots.info. */
#include "base/unconst.h"
#include "slack/call.h"
#include "slack/objects.h"

#define TEAM_NAME "Raftogram" /* until the organization has one */

static void get_organization(struct slack_call *call, slack_step *next)
{
    const Raftogram__V1__GetOrganizationRequest request =
        RAFTOGRAM__V1__GET_ORGANIZATION_REQUEST__INIT;
    slack_request(call, DISPATCH_GET_ORGANIZATION, &request.base, next);
}

static const char *found_team_name(const struct slack_call *call)
{
    const Raftogram__V1__OrganizationResponse *organization = call->exchange.response;
    return organization->name[0] != '\0' ? organization->name : TEAM_NAME;
}

static void get_user(struct slack_call *call, const char *user_id, slack_step *next)
{
    char *ids[] = {unconst(user_id)};
    lookup_users(slack_then(call, next), ids, 1);
}

static const Raftogram__V1__User *found_user(const struct slack_call *call)
{
    const Raftogram__V1__GetUsersResponse *list = call->exchange.response;
    return list->n_users > 0 ? list->users[0] : NULL;
}

/* ---- auth.test ---- */

static void on_own_team(struct slack_call *call)
{
    slack_put_text(call, call->result, "team", found_team_name(call));
    slack_ok(call);
}

static void on_self(struct slack_call *call)
{
    const Raftogram__V1__User *user = found_user(call);
    const char *id = slack_caller_id(call);
    slack_put_text(call, call->result, "url", call->base_url);
    slack_put_text(call, call->result, "user", id);
    slack_put_text(call, call->result, "team_id", SLACK_TEAM_ID);
    slack_put_text(call, call->result, "user_id", slack_id('U', id).text);
    if (user != NULL && user->is_bot) {
        slack_put_text(call, call->result, "bot_id", slack_id('B', id).text);
        slack_put_text(call, call->result, "app_id", slack_id('A', id).text);
    }
    (void)slack_put(call, call->result, "is_enterprise_install", json_false());
    get_organization(call, on_own_team);
}

static void test_auth(struct slack_call *call)
{
    get_user(call, slack_caller_id(call), on_self);
}

/* ---- team.info ---- */

/* The first label of the host, as in DOMAIN.slack.com. */
static const char *domain_of(struct slack_call *call)
{
    const char *host = strstr(call->base_url, "://");
    host = host != NULL ? host + strlen("://") : "";
    return slack_copy(call, (struct bytes){host, strcspn(host, ".:/")});
}

static void on_team(struct slack_call *call)
{
    static const char *const sizes[] = {"image_34",  "image_44",  "image_68",  "image_88",
                                        "image_102", "image_132", "image_230", NULL};
    const Raftogram__V1__OrganizationResponse *organization = call->exchange.response;
    json_t *team = slack_put(call, call->result, "team", json_object());
    slack_put_text(call, team, "id", SLACK_TEAM_ID);
    slack_put_text(call, team, "name", found_team_name(call));
    slack_put_text(call, team, "url", call->base_url);
    slack_put_text(call, team, "domain", domain_of(call));
    slack_put_text(call, team, "email_domain", "");
    (void)slack_put(call, team, "is_verified", json_false());
    json_t *icon = slack_put(call, team, "icon",
                             slack_images_json(sizes, organization->logo_url, call->base_url));
    (void)slack_put(call, icon, "image_default", json_boolean(organization->logo_url[0] == '\0'));
    slack_ok(call);
}

static void get_team(struct slack_call *call)
{
    const char *team = slack_text(call, "team");
    if (team[0] != '\0' && strcmp(team, SLACK_TEAM_ID) != 0) {
        slack_fail(call, "team_not_found", NULL);
    } else {
        get_organization(call, on_team);
    }
}

/* ---- bots.info ---- */

static void on_bot(struct slack_call *call)
{
    static const char *const sizes[] = {"image_36", "image_48", "image_72", NULL};
    const Raftogram__V1__User *user = found_user(call);
    if (user == NULL || !user->is_bot) {
        slack_fail(call, "bot_not_found", NULL);
        return;
    }
    json_t *bot = slack_put(call, call->result, "bot", json_object());
    slack_put_text(call, bot, "id", slack_id('B', user->user_id).text);
    slack_put_text(call, bot, "name",
                   user->display_name[0] != '\0' ? user->display_name : user->user_id);
    slack_put_text(call, bot, "app_id", slack_id('A', user->user_id).text);
    slack_put_text(call, bot, "user_id", slack_id('U', user->user_id).text);
    (void)slack_put(call, bot, "deleted", json_boolean(user->is_disabled));
    (void)slack_put(call, bot, "updated", json_integer(0));
    (void)slack_put(call, bot, "icons", slack_images_json(sizes, user->avatar_url, call->base_url));
    slack_ok(call);
}

/* Without `bot`, Slack responds with `ok` alone. */
static void get_bot(struct slack_call *call)
{
    const struct bytes text = bytes_of_text(slack_text(call, "bot"));
    char id[LOOKUP_ID_BYTES_MAX + 1];
    if (text.size == 0) {
        slack_ok(call);
    } else if (slack_read_user(text, id)) {
        get_user(call, id, on_bot);
    } else {
        slack_fail(call, "bot_not_found", NULL);
    }
}

static const struct slack_error bot_errors[] = {
    {"INVALID_FIELD", "bot_not_found"},
    {"USER_NOT_FOUND", "bot_not_found"},
    {0},
};

const struct slack_method slack_identity_methods[] = {
    {.name = "auth.test", .start = test_auth},
    {.name = "team.info", .start = get_team},
    {.name = "bots.info", .start = get_bot, .errors = bot_errors},
    {0},
};
