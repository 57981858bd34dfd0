/* The members are those of the response types of Slack's SDK. What we do not store is empty or 0.
 */
#include "slack/objects.h"

#include "base/percent.h"
#include "base/utf8.h"
#include "markup/markup.h"

#include <ctype.h>
#include <stdlib.h>

/* ---- strings ---- */

json_t *slack_string_json(struct bytes text)
{
    SCOPED(buf) valid = {};
    utf8_append_repaired(&valid, text);
    const char *data = buf_text(&valid);
    return buf_failed(&valid) ? NULL : json_stringn_nocheck(data, valid.size);
}

json_t *slack_take_string(struct buf *text)
{
    json_t *string = buf_failed(text) ? NULL : slack_string_json(buf_bytes(text));
    buf_finish(text);
    return string;
}

json_t *slack_name_json(const char *name)
{
    struct buf escaped = {0};
    for (; *name != '\0'; name++) {
        if (*name == '&') {
            buf_append_byte(&escaped, '&');
        } else {
            mrkdwn_escape((struct bytes){name, 1}, &escaped);
        }
    }
    return slack_take_string(&escaped);
}

/* As slack_name_json(), and finishes the buffer. */
static json_t *take_name(struct buf *name)
{
    const char *text = buf_text(name);
    json_t *string = buf_failed(name) ? NULL : slack_name_json(text);
    buf_finish(name);
    return string;
}

json_t *slack_plain_json(const char *text)
{
    struct buf escaped = {0};
    SCOPED(buf) coded = {};
    markup_append_with_codes(bytes_of_text(text), &coded);
    mrkdwn_escape(bytes_of_text(buf_text(&coded)), &escaped);
    escaped.failed |= buf_failed(&coded);
    return slack_take_string(&escaped);
}

json_t *slack_reaction_json(struct bytes payload)
{
    const char *data = payload.data;
    struct buf name = {0};
    if (!markup_name_emoji(payload, &name)) {
        const size_t colon = payload.size > 2 && data[0] == ':' && data[payload.size - 1] == ':';
        buf_append(&name, colon > 0 ? data + 1 : data, payload.size - 2 * colon);
    }
    return take_name(&name);
}

json_t *slack_merge(json_t *object, json_t *more)
{
    const bool is_merged = object != NULL && more != NULL && json_object_update(object, more) == 0;
    json_decref(more);
    if (!is_merged) {
        json_decref(object);
    }
    return is_merged ? object : NULL;
}

/* ---- users ---- */

json_t *slack_images_json(const char *const *names, const char *path, const char *base_url)
{
    json_auto_t *url = json_pack("s+", base_url, path[0] != '\0' ? path + 1 : "push/icon-192.png");
    json_auto_t *images = json_object();
    for (; *names != NULL; names++) {
        if (json_object_set(images, *names, url) != 0) {
            return NULL;
        }
    }
    return json_incref(images);
}

/* As in Slack, only an uploaded picture has the two largest sizes. */
static json_t *picture_json(const char *path, const char *base_url)
{
    static const char *const sizes[] = {"image_original", "image_1024", "image_512",
                                        "image_192",      "image_72",   "image_48",
                                        "image_32",       "image_24",   NULL};
    const char *version = strrchr(path, '/');
    return slack_merge(slack_images_json(version != NULL ? sizes : sizes + 2, path, base_url),
                       json_pack("{ss,sb}", "avatar_hash",
                                 version != NULL ? version + 1 : "g00000000000", "is_custom_image",
                                 version != NULL));
}

/* Slack, too, splits a name at its first space. */
static json_t *name_parts_json(const char *name)
{
    const size_t size = strcspn(name, " ");
    struct buf first = {0};
    buf_append(&first, name, size);
    return json_pack("{so,so}", "first_name", take_name(&first), "last_name",
                     slack_name_json(name + size + (name[size] == ' ')));
}

static json_t *profile_json(const Raftogram__V1__User *user, const char *name, const char *base_url)
{
    json_t *profile = json_pack(
        "{so,so,so,so,so,ss,sI,so,so,ss,ss,ss,s[],s{}}", "real_name", slack_name_json(name),
        "real_name_normalized", slack_name_json(name), "display_name", slack_name_json(name),
        "display_name_normalized", slack_name_json(name), "status_text",
        slack_plain_json(user->status != NULL ? user->status->text : ""), "status_emoji", "",
        "status_expiration",
        (json_int_t)(user->status != NULL ? user->status->until_unix_ms / 1000 : 0), "title",
        slack_name_json(user->job_case != 0 ? user->title : ""), "phone",
        slack_name_json(user->contact_case != 0 ? user->phone : ""), "team", SLACK_TEAM_ID, "skype",
        "", "status_text_canonical", "", "status_emoji_display_info", "fields");
    profile = slack_merge(profile, name_parts_json(name));
    profile = slack_merge(profile, picture_json(user->avatar_url, base_url));
    if (user->form_of_address_case != 0) {
        profile =
            slack_merge(profile, json_pack("{so}", "pronouns", slack_name_json(user->pronouns)));
    }
    if (user->email[0] != '\0') {
        profile = slack_merge(profile, json_pack("{so}", "email", slack_name_json(user->email)));
    }
    if (user->is_bot) {
        profile = slack_merge(profile, json_pack("{sb,ss,ss}", "always_active", false, "bot_id",
                                                 slack_id('B', user->user_id).text, "api_app_id",
                                                 slack_id('A', user->user_id).text));
    }
    return profile;
}

/* Only the user and admins see the roles. To others, nobody is an admin. */
static bool is_admin(const Raftogram__V1__User *user)
{
    for (size_t i = 0; i < user->n_roles; i++) {
        if (strcmp(user->roles[i], "admin") == 0) {
            return true;
        }
    }
    return false;
}

json_t *slack_user_json(const Raftogram__V1__User *user, int32_t offset_s, const char *base_url)
{
    const char *zone =
        user->zone_case == RAFTOGRAM__V1__USER__ZONE_TIME_ZONE ? user->time_zone : "UTC";
    const char *name = user->display_name[0] != '\0' ? user->display_name : user->user_id;
    return json_pack("{ss,ss,so,so,sb,sb,sb,sb,sb,sb,sb,sb,sb,si,ss,ss,si,ss,ss,so}", "id",
                     slack_id('U', user->user_id).text, "team_id", SLACK_TEAM_ID, "name",
                     slack_name_json(user->user_id), "real_name", slack_name_json(name), "deleted",
                     user->is_disabled, "is_bot", user->is_bot, "is_app_user", false, "is_admin",
                     is_admin(user), "is_owner", false, "is_primary_owner", false, "is_restricted",
                     user->is_guest, "is_ultra_restricted", false, "is_email_confirmed",
                     user->is_email_confirmed, "updated", 0, "tz", zone, "tz_label", zone,
                     "tz_offset", (int)offset_s, "color", "757575", "who_can_share_contact_card",
                     "EVERYONE", "profile", profile_json(user, name, base_url));
}

/* ---- conversations ---- */

const char *slack_channel_name(const Raftogram__V1__Channel *channel)
{
    if (channel->former_case == RAFTOGRAM__V1__CHANNEL__FORMER_FORMER_ID) {
        return channel->former_id;
    }
    return channel->is_private && channel->name[0] != '\0' ? channel->name : channel->channel_id;
}

const char *slack_channel_type(const Raftogram__V1__Channel *channel)
{
    if (channel->is_direct) {
        return channel->n_member_ids <= 2 ? "im" : "mpim";
    }
    return channel->is_private ? "group" : "channel";
}

static int compare_with_channel(const void *id, const void *channel)
{
    return strcmp(id, (*(Raftogram__V1__Channel *const *)channel)->channel_id);
}

bool slack_is_member(const Raftogram__V1__Channel *channel, const char *user_id,
                     const Raftogram__V1__ListChannelsResponse *joined)
{
    for (size_t i = 0; i < channel->n_member_ids; i++) {
        if (strcmp(channel->member_ids[i], user_id) == 0) {
            return true; /* also if they have hidden it */
        }
    }
    return (channel->is_private && channel->is_archived) ||
           (joined->n_channels > 0 &&
            bsearch(channel->channel_id, (const void *)joined->channels, joined->n_channels,
                    sizeof(Raftogram__V1__Channel *), compare_with_channel) != NULL);
}

static json_t *name_json(const Raftogram__V1__Channel *channel)
{
    if (!channel->is_direct) {
        return slack_name_json(slack_channel_name(channel));
    }
    struct buf name = {0};
    for (size_t i = 0; i < channel->n_member_ids; i++) {
        buf_printf(&name, "%s%s", i == 0 ? "mpdm-" : "--", channel->member_ids[i]);
    }
    buf_append_text(&name, "-1");
    return take_name(&name);
}

static bool refer_to_nothing(void *context, char sign, struct bytes name, struct buf *out)
{
    (void)context;
    (void)sign;
    (void)name;
    (void)out;
    return false;
}

/* Nothing records whom a topic mentions, so its names stay as they are written. */
static json_t *topic_json(const char *text)
{
    struct buf topic = {0};
    mrkdwn_from_markup(bytes_of_text(text), &(struct mrkdwn_references){.append = refer_to_nothing},
                       &topic);
    return json_pack("{so,ss,si}", "value", slack_take_string(&topic), "creator", "", "last_set",
                     0);
}

json_t *slack_conversation_json(const Raftogram__V1__Channel *channel, const char *self_id,
                                bool is_member)
{
    const bool is_pair = channel->is_direct && channel->n_member_ids <= 2;
    json_t *common = json_pack(
        "{ss,si,sb,sb,sb,sb,sb,sb,sb,sb,sb,sb,ss}", "id", slack_channel_id(channel).text, "created",
        0, "is_channel", !channel->is_direct, "is_group", channel->is_private && !is_pair, "is_im",
        is_pair, "is_mpim", channel->is_direct && !is_pair, "is_private", channel->is_private,
        "is_archived", channel->is_archived, "is_member", is_member, "is_shared", false,
        "is_ext_shared", false, "is_org_shared", false, "context_team_id", SLACK_TEAM_ID);
    common = slack_merge(common,
                         json_pack("{si,si,sb,s[s],s[],s[]}", "updated", 0, "unlinked", 0,
                                   "is_pending_ext_shared", false, "shared_team_ids", SLACK_TEAM_ID,
                                   "pending_shared", "pending_connected_team_ids"));
    if (is_pair) {
        const char *other = self_id;
        for (size_t i = 0; i < channel->n_member_ids; i++) {
            other = strcmp(channel->member_ids[i], self_id) != 0 ? channel->member_ids[i] : other;
        }
        return slack_merge(common, json_pack("{ss,si,sb}", "user", slack_id('U', other).text,
                                             "priority", 0, "is_user_deleted", false));
    }
    return slack_merge(
        common,
        json_pack("{so,so,sb,ss*,so,so,sI,s[]}", "name", name_json(channel), "name_normalized",
                  name_json(channel), "is_general", channel->is_default, "creator",
                  channel->creator_id[0] != '\0' ? slack_id('U', channel->creator_id).text : NULL,
                  "topic", topic_json(channel->topic), "purpose", topic_json(""), "num_members",
                  (json_int_t)channel->joined_count, "previous_names"));
}

/* ---- files ---- */

static json_t *file_url_json(const Raftogram__V1__File *file, const char *base_url)
{
    struct buf url = {0};
    buf_printf(&url, "%s%s%s/", base_url, &SLACK_FILES_PATH[1], slack_id('F', file->file_id).text);
    percent_append(&url, bytes_of_text(file->name));
    return slack_take_string(&url);
}

static json_t *file_type_json(const char *name)
{
    const char *dot = strrchr(name, '.');
    struct buf type = {0};
    for (const char *at = dot != NULL && dot[1] != '\0' ? dot + 1 : "binary"; *at != '\0'; at++) {
        buf_append_byte(&type, (uint8_t)tolower((unsigned char)*at));
    }
    return take_name(&type);
}

json_t *slack_file_json(const Raftogram__V1__File *file,
                        const Raftogram__V1__StoredMessage *message, const char *base_url)
{
    json_t *object = json_pack(
        "{ss,so,so,so,so,sI,ss,sb,ss,so,so}", "id", slack_id('F', file->file_id).text, "name",
        slack_name_json(file->name), "title", slack_name_json(file->name), "mimetype",
        slack_name_json(file->content_type), "filetype", file_type_json(file->name), "size",
        (json_int_t)file->size, "mode", "hosted", "is_external", false, "file_access", "visible",
        "url_private", file_url_json(file, base_url), "url_private_download",
        file_url_json(file, base_url));
    /* No file is public. Programs take the fourth part between this link's dashes for a secret. */
    const char *url = json_string_value(json_object_get(object, "url_private"));
    object = slack_merge(object,
                         json_pack("{ss,ss+,sb,sb,sb,ss,so}", "permalink", url, "permalink_public",
                                   url, "#needs-the-bot-token", "public_url_shared", false,
                                   "is_public", false, "editable", false, "external_type", "",
                                   "pretty_type", file_type_json(file->name)));
    if (message == NULL) {
        return object;
    }
    const json_int_t second = message->timestamp_unix_ms / 1000;
    return slack_merge(object, json_pack("{sI,sI,ss}", "created", second, "timestamp", second,
                                         "user", slack_id('U', message->author_id).text));
}
