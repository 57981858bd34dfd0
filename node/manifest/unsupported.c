/* Names the parts of a manifest that have no effect here. */
#include "chat/app_features/features.h"
#include "manifest/manifest_internal.h"

#define NAME_BYTES_MAX 64
#define NAMES_MAX 64 /* in one note */

static const struct {
    const char *path;
    const char *note;
} settings[] = {
    {"functions", "workflows are not supported"},
    {"workflows", "workflows are not supported"},
    {"features.workflow_steps", "workflows are not supported"},
    {"features.unfurl_domains", "an app cannot unfurl links"},
    {"oauth_config.redirect_urls", "OAuth installs are not supported"},
    {"oauth_config.scopes.user", "user tokens are not supported"},
    {"settings.event_subscriptions.request_url", "events over HTTP are not supported"},
    {"settings.interactivity.request_url", "interactions over HTTP are not supported"},
    {"settings.interactivity.message_menu_options_url", "external selects are not supported"},
    {"settings.allowed_ip_address_ranges", "not supported, so the token works from any address"},
    {"settings.token_rotation_enabled", "token rotation is not supported"},
    {"settings.incoming_webhooks.incoming_webhooks_enabled", "create the webhook separately"},
};

/* Of a list's items or a mapping's keys, the known ones work, do not matter, or have a note above.
 */
static const struct vocabulary {
    const char *path;
    const char *known;
} vocabularies[] = {
    {"",
     "$schema,_metadata,display_information,features,oauth_config,settings,functions,workflows"},
    {"features", "app_home,bot_user,shortcuts,slash_commands,assistant_view,agent_view,"
                 "workflow_steps,unfurl_domains"},
    {"features.app_home", "home_tab_enabled,messages_tab_enabled,messages_tab_read_only_enabled"},
    {"features.assistant_view", "assistant_description,suggested_prompts"},
    {"features.agent_view", "agent_description,suggested_prompts"},
    {"oauth_config.scopes.bot", MANIFEST_SCOPES},
    {"settings", "event_subscriptions,interactivity,socket_mode_enabled,org_deploy_enabled,"
                 "token_rotation_enabled,allowed_ip_address_ranges,incoming_webhooks,"
                 "function_runtime"},
    {"settings.event_subscriptions", "bot_events,request_url"},
    {"settings.event_subscriptions.bot_events", APP_DEFAULT_EVENTS "," APP_OPTIONAL_EVENTS},
};

static const struct {
    const char *scope;
    const char *note;
} privileges[] = {
    {"channels:manage", "to create channels, the bot needs a role that may, such as member"},
    {"users:read.email", "a bot sees email addresses only with the permission users"},
};

static bool is_listed(const char *list, const char *name)
{
    while (*list != '\0') {
        const size_t size = strcspn(list, ",");
        if (strncmp(list, name, size) == 0 && name[size] == '\0') {
            return true;
        }
        list += size + (list[size] == ',');
    }
    return false;
}

static bool is_used(const json_t *value)
{
    if (json_string_length(value) > 0) {
        return !is_listed("false,False,FALSE,no,No,NO,off,Off,OFF", json_string_value(value));
    }
    return json_is_true(value) || json_array_size(value) + json_object_size(value) > 0;
}

static void add_unknown(const struct vocabulary *vocabulary, const char *name, size_t *count,
                        struct buf *notes)
{
    if (name == NULL || is_listed(vocabulary->known, name) || ++*count > NAMES_MAX) {
        return;
    }
    if (*count == 1) {
        buf_printf(notes, "%s: not supported: ",
                   vocabulary->path[0] != '\0' ? vocabulary->path : "manifest");
    } else {
        buf_append_text(notes, ", ");
    }
    (void)document_append_line(name, NAME_BYTES_MAX, notes);
}

static void list_unknown(const struct vocabulary *vocabulary, json_t *value, struct buf *notes)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(value); i++) {
        add_unknown(vocabulary, json_string_value(json_array_get(value, i)), &count, notes);
    }
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at)) {
        if (is_used(json_object_iter_value(at))) {
            add_unknown(vocabulary, json_object_iter_key(at), &count, notes);
        }
    }
    if (count > 0) {
        buf_append_text(notes, count > NAMES_MAX ? ", and more.\n" : ".\n");
    }
}

static bool has_scope(json_t *document, const char *scope)
{
    const json_t *scopes = document_find(document, "oauth_config.scopes.bot");
    for (size_t i = 0; i < json_array_size(scopes); i++) {
        const char *name = json_string_value(json_array_get(scopes, i));
        if (name != NULL && strcmp(name, scope) == 0) {
            return true;
        }
    }
    return false;
}

bool manifest_needs_reading(json_t *document)
{
    static const char *const families[] = {
        "app_mentions:", "bookmarks:", "channels:", "files:", "pins:", "reactions:"};
    const json_t *scopes = document_find(document, "oauth_config.scopes.bot");
    for (size_t i = 0; i < json_array_size(scopes); i++) {
        const char *name = json_string_value(json_array_get(scopes, i));
        for (size_t j = 0; name != NULL && j < sizeof(families) / sizeof(families[0]); j++) {
            if (strncmp(name, families[j], strlen(families[j])) == 0) {
                return true;
            }
        }
    }
    return json_array_size(scopes) == 0 &&
           is_used(document_find(document, "settings.event_subscriptions.bot_events"));
}

void unsupported_list(json_t *document, struct buf *notes)
{
    const bool listens = is_used(document_find(document, "settings.event_subscriptions")) ||
                         is_used(document_find(document, "settings.interactivity.is_enabled")) ||
                         is_used(document_find(document, "features.slash_commands"));
    if (listens && !document_is_true(document_find(document, "settings.socket_mode_enabled"))) {
        buf_append_text(notes, "settings.socket_mode_enabled: the program must use Socket Mode, or "
                               "it gets no events and no commands.\n");
    }
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        if (is_used(document_find(document, settings[i].path))) {
            buf_printf(notes, "%s: %s.\n", settings[i].path, settings[i].note);
        }
    }
    for (size_t i = 0; i < sizeof(vocabularies) / sizeof(vocabularies[0]); i++) {
        list_unknown(&vocabularies[i], document_find(document, vocabularies[i].path), notes);
    }
    for (size_t i = 0; i < sizeof(privileges) / sizeof(privileges[0]); i++) {
        if (has_scope(document, privileges[i].scope)) {
            buf_printf(notes, "%s: %s.\n", privileges[i].scope, privileges[i].note);
        }
    }
}
