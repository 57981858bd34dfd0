/* The subcommands schedule, remind and scheduled. */
#include "accounts/accounts.h"
#include "attention/thread.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "cli/action.h"
#include "cli/age.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/moment.h"
#include "cli/output.h"
#include "cli/text.h"
#include "cli/weekdays.h"
#include "client/input.h"
#include "client/pager.h"
#include "files/attachments.h"
#include "verbs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID_RANDOM_BYTES 16
#define WHEN_HELP                                                                               \
    "  WHEN        a duration from now (90m, 3d, 2w), or a time (2027-03-01T09:00+01:00)\n"     \
    "              within a year. Without an offset it is UTC.\n"                               \
    "  TEXT        the text; - reads it from stdin\n"                                           \
    "  -every DAYS -zone ZONE\n"                                                                \
    "              repeats it on these days, at the time that WHEN is in this zone. DAYS is\n"  \
    "              day, weekdays such as mon-fri or mon,thu, or a day of the month: 1 to 31.\n" \
    "  -id ID      the client message id (default: random); a repeat returns the first result\n"

static const char *const headers[] = {"ID", "TIME", "CHANNEL", "FILES", "STATE", "MESSAGE"};
#define COLUMNS (sizeof(headers) / sizeof(headers[0]))

/* A series shows its days in place of "waiting", so that the columns stay the same. */
static void add_state(struct table *table, const Raftogram__V1__Scheduled *scheduled)
{
    if (scheduled->failure[0] != '\0' ||
        scheduled->series_case != RAFTOGRAM__V1__SCHEDULED__SERIES_REPEAT) {
        table_add_text(table, scheduled->failure[0] != '\0' ? scheduled->failure : "waiting");
        return;
    }
    const Raftogram__V1__Repeat *repeat = scheduled->repeat;
    SCOPED(buf) text = {};
    buf_append_text(&text, "every:");
    for (size_t i = 0; i < repeat->n_weekdays; i++) {
        buf_printf(&text, "%s%s", i > 0 ? "," : "", weekdays_name(repeat->weekdays[i]));
    }
    if (repeat->day_of_month != 0) {
        buf_printf(&text, "%u", repeat->day_of_month);
    }
    table_add_text(table, buf_text(&text));
}

static void print(const struct arguments *arguments, struct table *table,
                  Raftogram__V1__Scheduled *const *list, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const Raftogram__V1__SendMessageRequest *message = list[i]->message;
        char time[32];
        if (arguments->is_json) {
            output_json(&list[i]->base, NULL);
        } else if (message != NULL) {
            output_format_time((uint64_t)list[i]->send_unix_ms, time, sizeof(time));
            table_add_text(table, list[i]->scheduled_id);
            table_add_text(table, time);
            table_add_text(table, list[i]->is_reminder ? "(reminder)" : message->channel_id);
            table_add_number(table, message->n_file_ids);
            add_state(table, list[i]);
            table_add(table, (struct bytes){message->payload.data, message->payload.len});
        }
    }
    if (!arguments->is_json) {
        table_print(table);
    }
}

/* ---- schedule and remind ---- */

static bool parse_time(const char *text, int64_t *out_unix_ms)
{
    char memory[TEXT_TIME_BYTES];
    text = text_simplify_time(text, memory);
    uint64_t ahead_ms;
    if (!age_parse_short(text, &ahead_ms)) {
        return moment_parse(text, out_unix_ms);
    }
    *out_unix_ms = clock_wall_ms(clock_system()) + (int64_t)ahead_ms;
    return true;
}

/* `out` has space for all weekdays. */
static bool parse_days(const char *at, Raftogram__V1__Repeat *out)
{
    char *end = NULL;
    const long day = strtol(at, &end, 10);
    if (end != at) {
        out->day_of_month = (uint32_t)day;
        return *end == '\0' && day >= 1 && day <= 31;
    }
    bool is_chosen[WEEKDAYS + 1] = {};
    at = strcmp(at, "day") == 0 ? "mon-sun" : at;
    do {
        uint32_t range[WEEKDAYS];
        const size_t count = weekdays_read(&at, range);
        if (count == 0 || (*at != ',' && *at != '\0')) {
            return false;
        }
        for (size_t i = 0; i < count; i++) {
            is_chosen[range[i]] = true;
        }
    } while (*at++ == ',');
    for (uint32_t weekday = 1; weekday <= WEEKDAYS; weekday++) {
        if (is_chosen[weekday]) {
            out->weekdays[out->n_weekdays++] = weekday;
        }
    }
    return true;
}

static bool parse_repeat(const struct arguments *arguments, Raftogram__V1__Repeat *out)
{
    if (arguments->every == NULL || arguments->zone == NULL) {
        complain("-every and -zone need each other: -every mon-fri -zone Europe/Berlin");
        return false;
    }
    if (!parse_days(arguments->every, out)) {
        complain("-every takes day, weekdays such as mon-fri or mon,thu, or 1 to 31, not \"%s\"",
                 arguments->every);
        return false;
    }
    if (arguments->file_count > 0) {
        complain("a repeating message cannot have files");
        return false;
    }
    out->time_zone = field_of_text(arguments->zone);
    return true;
}

static int submit(struct cluster *cluster, const struct arguments *arguments, const char *when,
                  Raftogram__V1__SendMessageRequest message, Raftogram__V1__Repeat *repeat)
{
    Raftogram__V1__ScheduleMessageRequest request = RAFTOGRAM__V1__SCHEDULE_MESSAGE_REQUEST__INIT;
    SCOPED_PROTO Raftogram__V1__ScheduleMessageResponse *response = NULL;
    uint8_t random[ID_RANDOM_BYTES];
    char id[2 * ID_RANDOM_BYTES + 1];
    random_bytes(random, sizeof(random));
    hex_write(random, sizeof(random), id);
    message.client_message_id = arguments->id == NULL ? id : field_of_text(arguments->id);
    request.message = &message;
    request.repeat = repeat;
    request.is_reminder = message.channel_id[0] == '\0';
    (void)parse_time(when, &request.send_unix_ms); /* a duration counts from after the uploads */
    const struct cluster_call call = {
        .kind = message.client_message_id[0] == '\0' ? CALL_ONCE : CALL_REPEATABLE,
        .method = "ScheduleMessage",
        .what = request.is_reminder ? NULL : "channel",
        .name = message.channel_id,
        .request = &request.base,
    };
    const int code = cluster_call(cluster, &call, &response);
    if (code == EXIT_UNAVAILABLE && call.kind == CALL_REPEATABLE) {
        complain("to try again without doubling it: -id %s", message.client_message_id);
    }
    if (code != 0) {
        return code;
    }
    SCOPED(table) table = {.headers = headers, .columns = COLUMNS};
    print(arguments, &table, &response->scheduled, response->scheduled != NULL);
    return EXIT_DONE;
}

/* An empty `channel_id` makes it a reminder. */
static int schedule(struct cluster *cluster, const struct arguments *arguments,
                    const char *channel_id, const char *when, const char *text)
{
    int64_t unix_ms;
    if (!parse_time(when, &unix_ms)) {
        complain("\"%s\" is neither a duration such as 90m nor a time such as 2027-03-01T09:00Z",
                 when);
        return EXIT_USAGE;
    }
    const bool repeats = (arguments->options & (OPTION(EVERY) | OPTION(ZONE))) != 0;
    uint32_t weekdays[WEEKDAYS];
    Raftogram__V1__Repeat repeat = RAFTOGRAM__V1__REPEAT__INIT;
    repeat.weekdays = weekdays;
    if (repeats && !parse_repeat(arguments, &repeat)) {
        return EXIT_USAGE;
    }
    Raftogram__V1__SendMessageRequest message = RAFTOGRAM__V1__SEND_MESSAGE_REQUEST__INIT;
    SCOPED(attachments) attachments = {};
    SCOPED(buf) input = {};
    const bool is_from_stdin = strcmp(text, "-") == 0;
    int code = is_from_stdin ? input_read(cluster, &input, "a message") : 0;
    message.channel_id = field_of_text(channel_id);
    message.payload = field_of_bytes(is_from_stdin ? buf_bytes(&input) : bytes_of_text(text));
    thread_set_reply(arguments, &message);
    if (code == 0 && message.payload.len == 0 && arguments->file_count == 0) {
        complain("the text is empty: nothing was scheduled");
        return EXIT_USAGE;
    }
    code = code != 0 ? code : attachments_upload(cluster, arguments, &attachments);
    if (code != 0) {
        return code;
    }
    message.n_file_ids = attachments.count;
    message.file_ids = attachments.ids;
    return submit(cluster, arguments, when, message, repeats ? &repeat : NULL);
}

static int run_schedule(struct cluster *cluster, const struct arguments *arguments)
{
    const char *text = arguments->operand_count > 2 ? arguments->operands[2] : "";
    for (size_t i = 0; i < arguments->file_count; i++) {
        if (strcmp(text, "-") == 0 && strcmp(arguments->files[i], "-") == 0) {
            complain("stdin can be the text or a file, but not both");
            return EXIT_USAGE;
        }
    }
    if ((arguments->options & OPTION(ALSO_IN_CHANNEL)) != 0 && arguments->thread == 0) {
        complain("-also-in-channel needs -thread; see raftogramctl schedule -h");
        return EXIT_USAGE;
    }
    const int code = attachments_check(arguments);
    return code != 0
               ? code
               : schedule(cluster, arguments, arguments->operands[0], arguments->operands[1], text);
}

const struct verb verb_schedule = {
    .name = "schedule",
    .synopsis = "CHANNEL WHEN [TEXT|-] [-file FILE]... [-name NAME] [-id ID] [-thread N] "
                "[-every DAYS -zone ZONE]",
    .summary = "Sends a message later",
    .help = WHEN_HELP
    "  -file FILE, -name NAME, -thread N, -also-in-channel  as for send\n"
    "\n"
    "It needs an account. scheduled lists and cancels what waits.\n"
    "\n"
    "Examples:\n"
    "  raftogramctl schedule general 2h \"The numbers\" -file q3.pdf\n"
    "  raftogramctl schedule general 3d Stand-up -every mon-fri -zone Europe/Berlin\n",
    .operands_min = 2,
    .operands_max = 3,
    .options = OPTION(ID) | OPTION(FILE) | OPTION(NAME) | OPTION(THREAD) | OPTION(ALSO_IN_CHANNEL) |
               OPTION(EVERY) | OPTION(ZONE),
    .is_of_channel = true,
    .first_operand = "channel",
    .run = run_schedule,
};

static int run_remind(struct cluster *cluster, const struct arguments *arguments)
{
    return schedule(cluster, arguments, "", arguments->operands[0], arguments->operands[1]);
}

const struct verb verb_remind = {
    .name = "remind",
    .synopsis = "WHEN TEXT|- [-id ID] [-every DAYS -zone ZONE]",
    .summary = "Sets a reminder for yourself",
    .help = WHEN_HELP "\n"
                      "It arrives in your direct channel with yourself, and notifies you.\n"
                      "\n"
                      "Examples:\n"
                      "  raftogramctl remind 45m \"Check the deployment\"\n",
    .operands_min = 2,
    .operands_max = 2,
    .options = OPTION(ID) | OPTION(EVERY) | OPTION(ZONE),
    .run = run_remind,
};

/* ---- scheduled ---- */

static int run_list(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__ListScheduledRequest request = RAFTOGRAM__V1__LIST_SCHEDULED_REQUEST__INIT;
    SCOPED(pager) pager = {
        .cluster = cluster,
        .call = {.method = "ListScheduled", .request = &request.base},
        .has_default_page_size = true,
    };
    SCOPED(table) table = {.headers = headers, .columns = COLUMNS};
    while (pager_next(&pager)) {
        const Raftogram__V1__ListScheduledResponse *page = pager.page;
        print(arguments, &table, page->scheduled, page->n_scheduled);
    }
    return pager.code;
}

static int run_cancel(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__CancelScheduledRequest request = RAFTOGRAM__V1__CANCEL_SCHEDULED_REQUEST__INIT;
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    request.scheduled_id = arguments->operands[1];
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "CancelScheduled", &request.base, &response);
    if (code != 0) {
        return code;
    }
    accounts_report(arguments, response, "%s is cancelled", request.scheduled_id);
    return EXIT_DONE;
}

static const struct action actions[] = {
    {"list", "", 0, 0, 0, run_list},
    {"cancel", "ID", 1, 1, 0, run_cancel},
};

static int run_scheduled(struct cluster *cluster, const struct arguments *arguments)
{
    return action_dispatch(actions, sizeof(actions) / sizeof(actions[0]), cluster, arguments);
}

const struct verb verb_scheduled = {
    .name = "scheduled",
    .synopsis = "list|cancel [ID]",
    .summary = "Lists and cancels your scheduled messages",
    .help = "  list       shows the messages and reminders that wait, and those that have failed.\n"
            "             Times are UTC. With -o json each is one line.\n"
            "  cancel ID  removes one, with its files\n"
            "\n"
            "Examples:\n"
            "  raftogramctl scheduled list\n"
            "  raftogramctl scheduled cancel 00000000000004d2\n",
    .operands_min = 1,
    .operands_max = 2,
    .first_operand = "list|cancel",
    .run = run_scheduled,
};
