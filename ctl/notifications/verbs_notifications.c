/* The subcommand notifications. */
#include "accounts/accounts.h"
#include "base/unconst.h"
#include "cli/action.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/weekdays.h"
#include "verbs.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define SPANS_MAX 10

static Raftogram__V1__NotificationSettings
settings_of(const Raftogram__V1__NotificationsResponse *response)
{
    const Raftogram__V1__NotificationSettings none = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    return response->settings != NULL ? *response->settings : none;
}

static int print(const Raftogram__V1__NotificationsResponse *response, bool is_json)
{
    const Raftogram__V1__NotificationSettings settings = settings_of(response);
    if (is_json) {
        output_json(&response->base, NULL);
    } else {
        SCOPED(table) table = TABLE("MAIL", "ZONE", "HOURS");
        SCOPED(buf) text = {};
        for (size_t i = 0; i < settings.n_hours; i++) {
            const Raftogram__V1__NotificationHours *hours = settings.hours[i];
            buf_printf(&text, "%s%s=%u:%02u-%u:%02u", i > 0 ? " " : "",
                       weekdays_name(hours->weekday), hours->from_minute / 60,
                       hours->from_minute % 60, hours->to_minute / 60, hours->to_minute % 60);
        }
        table_add_text(&table, settings.is_mail_off ? "off" : "on");
        table_add_text(&table, settings.time_zone[0] != '\0' ? settings.time_zone : "-");
        table_add_text(&table, text.size > 0 ? buf_text(&text) : "always");
        table_print(&table);
        for (size_t i = 0; settings.keywords != NULL && i < settings.keywords->n_words; i++) {
            accounts_say(stdout, "%s%s", i == 0 ? "Keywords: " : "          ",
                         settings.keywords->words[i]);
        }
    }
    return EXIT_DONE;
}

/* SetNotifications replaces the mail and the hours together, so it gets the current ones for what
 * `changed` is not about. */
static int change(struct cluster *cluster, Raftogram__V1__NotificationSettings changed,
                  bool is_of_hours, bool is_json)
{
    SCOPED_PROTO Raftogram__V1__NotificationsResponse *current = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "GetNotifications", NULL, &current);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__NotificationSettings settings = is_of_hours ? changed : settings_of(current);
    const bool is_of_mail = !is_of_hours && changed.keywords == NULL;
    settings.is_mail_off = is_of_mail ? changed.is_mail_off : settings_of(current).is_mail_off;
    settings.alerts_case = changed.alerts_case;
    settings.keywords = changed.keywords;
    Raftogram__V1__SetNotificationsRequest request = RAFTOGRAM__V1__SET_NOTIFICATIONS_REQUEST__INIT;
    request.settings = &settings;
    SCOPED_PROTO Raftogram__V1__NotificationsResponse *response = NULL;
    code = CLUSTER_CALL(cluster, CALL_ONCE, "SetNotifications", &request.base, &response);
    return code != 0 ? code : print(response, is_json);
}

static int run_show(struct cluster *cluster, const struct arguments *arguments)
{
    SCOPED_PROTO Raftogram__V1__NotificationsResponse *response = NULL;
    int code = CLUSTER_CALL(cluster, CALL_READ, "GetNotifications", NULL, &response);
    return code != 0 ? code : print(response, arguments->is_json);
}

static int run_mail(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__NotificationSettings settings = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    settings.is_mail_off = strcmp(arguments->operands[1], "off") == 0;
    if (!settings.is_mail_off && strcmp(arguments->operands[1], "on") != 0) {
        complain("notifications mail is followed by on or off, not by \"%s\"",
                 arguments->operands[1]);
        return EXIT_USAGE;
    }
    return change(cluster, settings, false, arguments->is_json);
}

static int run_keywords(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__Keywords keywords = RAFTOGRAM__V1__KEYWORDS__INIT;
    const bool is_none = arguments->operand_count == 2 && arguments->operands[1][0] == '\0';
    keywords.words = unconst(&arguments->operands[1]);
    keywords.n_words = is_none ? 0 : arguments->operand_count - 1;
    Raftogram__V1__NotificationSettings settings = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    settings.alerts_case = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__ALERTS_KEYWORDS;
    settings.keywords = &keywords;
    return change(cluster, settings, false, arguments->is_json);
}

static bool skip(const char **at, char wanted)
{
    const bool is_there = **at == wanted;
    *at += is_there;
    return is_there;
}

static bool read_number(const char **at, uint32_t max, uint32_t *out)
{
    const char *start = *at;
    for (*out = 0; isdigit((unsigned char)**at) && *out <= max; ++*at) {
        *out = *out * 10 + (uint32_t)(**at - '0');
    }
    return *at > start && *out <= max;
}

static bool read_minute(const char **at, uint32_t *out)
{
    uint32_t hour = 0;
    uint32_t minute = 0;
    const bool is_valid =
        read_number(at, 24, &hour) && (!skip(at, ':') || read_number(at, 59, &minute));
    *out = hour * 60 + minute;
    return is_valid;
}

/* Adds an entry for each day of DAY[-DAY]=FROM-TO. `items` has room for seven more. */
static bool add_span(const char *at, Raftogram__V1__NotificationHours *items,
                     Raftogram__V1__NotificationSettings *settings)
{
    Raftogram__V1__NotificationHours hours = RAFTOGRAM__V1__NOTIFICATION_HOURS__INIT;
    uint32_t weekdays[WEEKDAYS];
    const size_t count = weekdays_read(&at, weekdays);
    if (count == 0 || !skip(&at, '=') || !read_minute(&at, &hours.from_minute) || !skip(&at, '-') ||
        !read_minute(&at, &hours.to_minute) || *at != '\0') {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        hours.weekday = weekdays[i];
        items[settings->n_hours] = hours;
        settings->hours[settings->n_hours] = &items[settings->n_hours];
        settings->n_hours++;
    }
    return true;
}

static int run_hours(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__NotificationHours items[7 * SPANS_MAX];
    Raftogram__V1__NotificationHours *list[7 * SPANS_MAX];
    Raftogram__V1__NotificationSettings settings = RAFTOGRAM__V1__NOTIFICATION_SETTINGS__INIT;
    settings.hours = list;
    settings.time_zone = field_of_text(arguments->operand_count > 1 ? arguments->operands[1] : "");
    for (size_t i = 2; i < arguments->operand_count; i++) {
        if (!add_span(arguments->operands[i], items, &settings)) {
            complain("\"%s\" is not DAYS=FROM-TO, such as mon-fri=9:00-17:30",
                     arguments->operands[i]);
            return EXIT_USAGE;
        }
    }
    return change(cluster, settings, true, arguments->is_json);
}

static const struct action actions[] = {
    {"show", "", 0, 0, 0, run_show},
    {"mail", "on|off", 1, 1, 0, run_mail},
    {"hours", "ZONE DAYS=FROM-TO...", 2, 1 + SPANS_MAX, 0, run_hours},
    {"always", "", 0, 0, 0, run_hours},
    {"keywords", "WORD...", 1, ARGUMENTS_OPERANDS_MAX - 1, 0, run_keywords},
};

static int run_notifications(struct cluster *cluster, const struct arguments *arguments)
{
    if (arguments->operand_count == 0) {
        return run_show(cluster, arguments);
    }
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_notifications = {
    .name = "notifications",
    .synopsis = "[show|mail|hours|always|keywords]",
    .summary = "Shows or sets your hours, keywords and mail",
    .help = "  show                        prints your settings; this is the default\n"
            "  mail on|off                 turns mail about missed messages on or off\n"
            "  hours ZONE DAYS=FROM-TO...  allows push, sounds and mail only in these hours\n"
            "  always                      removes the hours\n"
            "  keywords WORD...            replaces the words that notify you; '' removes all\n"
            "\n"
            "Examples:\n"
            "  raftogramctl notifications mail off\n"
            "  raftogramctl notifications hours Europe/Berlin mon-fri=9-17:30 sat=10-12\n",
    .operands_max = ARGUMENTS_OPERANDS_MAX,
    .first_operand = "show|mail|hours|always|keywords",
    .run = run_notifications,
};
