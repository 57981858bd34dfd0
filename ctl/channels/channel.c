/* Calls about one channel, and how a channel is printed. */
#include "channels/channel.h"

#include "channels/member_pages.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/plural.h"
#include "metadata/metadata.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

int channel_call(struct cluster *cluster, enum call_kind kind, const char *method,
                 const char *channel_id, const ProtobufCMessage *request, void *out)
{
    const char *what = channel_id[0] == '\0' ? NULL : "channel";
    return CLUSTER_CALL(cluster, kind, method, request, out, .what = what, .name = channel_id);
}

int channel_find(struct cluster *cluster, const char *channel_id,
                 Raftogram__V1__ListChannelsResponse **out)
{
    Raftogram__V1__ListChannelsRequest request = RAFTOGRAM__V1__LIST_CHANNELS_REQUEST__INIT;
    Raftogram__V1__ListChannelsResponse *page;
    /* The id sorts before all longer ids that begin with it. */
    request.prefix = field_of_text(channel_id);
    request.limit = 1;
    int code = channel_call(cluster, CALL_READ, "ListChannels", channel_id, &request.base, &page);
    if (code != 0) {
        return code;
    }
    if (page->n_channels == 0 || strcmp(page->channels[0]->channel_id, channel_id) != 0) {
        raftogram__v1__list_channels_response__free_unpacked(page, NULL);
        page = NULL;
    }
    *out = page;
    return 0;
}

int channel_report_absent(const struct arguments *arguments, const char *channel_id)
{
    bool has_login = arguments_have_login(arguments);
    char subject[CLUSTER_SUBJECT_BYTES_MAX];
    cluster_describe("channel", channel_id, subject);
    complain("%sno such channel%s (CHANNEL_NOT_FOUND)", subject,
             has_login ? ", or no permission to read it" : "");
    return EXIT_REFUSED;
}

int channel_find_end(struct cluster *cluster, const struct arguments *arguments, uint64_t *out)
{
    SCOPED_PROTO Raftogram__V1__ListChannelsResponse *page = NULL;
    int code = channel_find(cluster, arguments->operands[0], &page);
    if (code != 0) {
        return code;
    }
    if (page == NULL) {
        return channel_report_absent(arguments, arguments->operands[0]);
    }
    *out = page->channels[0]->last_sequence;
    return 0;
}

void channel_set_retention(const struct arguments *arguments, Raftogram__V1__Retention *retention)
{
    const bool keeps_newest = retention->max_age_ms != 0 && !retention->expire_newest;
    if ((arguments->options & OPTION(MAX_MESSAGES)) != 0) {
        retention->max_messages = arguments->max_messages;
    }
    if ((arguments->options & OPTION(MAX_BYTES)) != 0) {
        retention->max_bytes = arguments->max_bytes;
    }
    if ((arguments->options & OPTION(MAX_AGE)) != 0) {
        retention->max_age_ms = arguments->max_age_ms;
    }
    if ((arguments->options & OPTION(DEDUPE_WINDOW)) != 0) {
        retention->dedupe_window_ms = arguments->dedupe_window_ms;
    }
    retention->newest_case = RAFTOGRAM__V1__RETENTION__NEWEST_EXPIRE_NEWEST;
    retention->expire_newest = (arguments->options & OPTION(EXPIRE_NEWEST)) != 0
                                   ? arguments->expire_newest
                                   : retention->max_age_ms != 0 && !keeps_newest;
}

static void add_number(struct table *table, const char *name, uint64_t value)
{
    table_add_text(table, name);
    table_add_number(table, value);
}

static void add_if_set(struct table *table, const char *name, bool is_set)
{
    if (is_set) {
        table_add_text(table, name);
        table_add_text(table, "yes");
    }
}

/* 0 is shown as `none`. */
static void add_limit(struct table *table, const char *name, uint64_t value, const char *unit,
                      const char *none)
{
    char text[40];
    (void)snprintf(text, sizeof(text), "%" PRIu64 "%s", value, unit);
    table_add_text(table, name);
    table_add_text(table, value == 0 ? none : text);
}

/* In the largest unit that is exact, as the flags take it. */
static void add_duration(struct table *table, const char *name, uint64_t ms, const char *none)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{60 * 60 * 1000, "h"}, {60 * 1000, "min"}, {1000, "s"}, {1, "ms"}};
    size_t i = 0;
    while (ms % units[i].ms != 0) {
        i++;
    }
    add_limit(table, name, ms / units[i].ms, units[i].name, none);
}

static void add_name(struct table *table, const Raftogram__V1__Channel *channel, bool has_kind)
{
    SCOPED(buf) text = {};
    /* A public channel must not pass for a private one. */
    bool is_misleading = has_kind && (strcasestr(channel->name, "(direct") != NULL ||
                                      strcasestr(channel->name, "(private") != NULL ||
                                      strcasestr(channel->name, "(archived") != NULL);
    buf_printf(&text, is_misleading ? "\"%s\"" : "%s", channel->name);
    for (size_t i = 0; i < channel->n_member_ids && channel->name[0] == '\0'; i++) {
        buf_printf(&text, "%s%s", i == 0 ? "" : ", ", channel->member_ids[i]);
    }
    const char *space = text.size == 0 ? "" : " ";
    if (has_kind && channel->is_direct) {
        buf_printf(&text, "%s(direct)", space);
    } else if (has_kind && channel->is_private) {
        buf_printf(&text, "%s(private, %" PRIu32 " member%s)", space, channel->member_count,
                   plural(channel->member_count));
    }
    if (has_kind && channel->is_archived) {
        buf_printf(&text, "%s(archived)", text.size == 0 ? "" : " ");
    }
    table_add_text(table, buf_text(&text));
}

void channel_add_name(struct table *table, const Raftogram__V1__Channel *channel)
{
    add_name(table, channel, true);
}

/* `owner` may be NULL. */
static void print_channel(const Raftogram__V1__Channel *channel, const char *owner)
{
    const Raftogram__V1__Retention none = RAFTOGRAM__V1__RETENTION__INIT;
    const Raftogram__V1__Retention *retention =
        channel->retention != NULL ? channel->retention : &none;
    SCOPED(table) table = TABLE("FIELD", "VALUE");
    table_add_text(&table, "channel");
    table_add_text(&table, channel->channel_id);
    table_add_text(&table, "name");
    add_name(&table, channel, false);
    add_number(&table, "messages", channel->last_sequence + 1 - channel->first_sequence);
    add_number(&table, "bytes", channel->stored_bytes);
    add_number(&table, "first sequence", channel->first_sequence);
    add_number(&table, "last sequence", channel->last_sequence);
    add_limit(&table, "max messages", retention->max_messages, "", "no limit");
    add_limit(&table, "max bytes", retention->max_bytes, "", "no limit");
    add_duration(&table, "max age", retention->max_age_ms, "no limit");
    if (retention->max_age_ms != 0) {
        table_add_text(&table, "expire newest");
        table_add_text(&table, retention->expire_newest ? "yes" : "no");
    }
    add_duration(&table, "client ids known", retention->dedupe_window_ms, "for ever");
    if (channel->topic[0] != '\0') {
        table_add_text(&table, "topic");
        table_add_text(&table, channel->topic);
    }
    if (channel->is_private) {
        table_add_text(&table, "kind");
        table_add_text(&table, channel->is_direct ? "direct" : "private");
        add_number(&table, "members", channel->member_count);
    } else if (channel->joined_count > 0) {
        add_number(&table, "joined", channel->joined_count);
    }
    if (owner != NULL) {
        table_add_text(&table, "owner");
        table_add_text(&table, owner);
    }
    if (channel->creator_id[0] != '\0') {
        table_add_text(&table, "creator");
        table_add_text(&table, channel->creator_id);
    }
    if (channel->n_metadata > 0) {
        table_add_text(&table, "metadata");
        metadata_add_cell(&table, &channel->base);
    }
    add_if_set(&table, "shares reads", channel->shares_reads);
    add_if_set(&table, "default", channel->is_default);
    add_if_set(&table, "archived", channel->is_archived);
    table_print(&table);
}

void channel_show(const struct arguments *arguments, const Raftogram__V1__Channel *channel)
{
    if (arguments->is_json) {
        output_json(&channel->base, NULL);
    } else {
        print_channel(channel, NULL);
    }
}

static const char *find_owner(const Raftogram__V1__ListChannelMembersResponse *page)
{
    for (size_t i = 0; i < page->n_members; i++) {
        if (page->members[i]->is_owner) {
            return page->members[i]->user_id;
        }
    }
    return page->has_more ? NULL : "none: add a member who is no guest, and run channel owner";
}

int channel_show_with_owner(struct cluster *cluster, const struct arguments *arguments,
                            const Raftogram__V1__Channel *channel)
{
    if (arguments->is_json || !channel->is_private || channel->is_direct) {
        channel_show(arguments, channel);
        return 0;
    }
    SCOPED(member_pages) pages = {.channel_id = channel->channel_id, .may_be_refused = true};
    const char *owner = NULL;
    while (owner == NULL && member_pages_next(cluster, &pages)) {
        owner = find_owner(pages.page);
    }
    print_channel(channel, owner);
    return pages.code;
}
