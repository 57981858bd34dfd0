/* Checks and shows profiles, and has the leader's check of their command. */
#include "auth/guest.h"
#include "base/text_file.h"
#include "chat/provisioning/provisioning.h"
#include "chat/records/record_queries.h"
#include "dispatch/command_rows.h"
#include "services/profiles/profiles.h"

#include <string.h>

bool profiles_take(struct work *work, const Raftogram__V1__SetProfileRequest *request,
                   struct profile_change *change)
{
    const struct {
        const char *name;
        const char *text; /* NULL if it is left out */
        struct bytes *out;
        int size_max;
        enum profile_field bit;
    } fields[] = {
        {"title", request->job_case != 0 ? request->title : NULL, &change->profile.title,
         PROFILE_TITLE_BYTES_MAX, PROFILE_TITLE},
        {"pronouns", request->form_of_address_case != 0 ? request->pronouns : NULL,
         &change->profile.pronouns, PROFILE_PRONOUNS_BYTES_MAX, PROFILE_PRONOUNS},
        {"phone", request->contact_case != 0 ? request->phone : NULL, &change->profile.phone,
         PROFILE_PHONE_BYTES_MAX, PROFILE_PHONE},
    };
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        if (fields[i].text == NULL) {
            continue;
        }
        const struct bytes text = text_trim(bytes_of_text(fields[i].text));
        if (text.size > 0 && (text.size > (size_t)fields[i].size_max || !auth_is_subject(text))) {
            return work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD",
                             "%s must be at most %d bytes, without control characters",
                             fields[i].name, fields[i].size_max);
        }
        *fields[i].out = text;
        change->fields |= fields[i].bit;
    }
    return true;
}

static void fill(struct arena *arena, const struct profile *profile, Raftogram__V1__User *user)
{
    if (profile->title.size > 0) {
        user->job_case = RAFTOGRAM__V1__USER__JOB_TITLE;
        user->title = arena_text(arena, profile->title);
    }
    if (profile->pronouns.size > 0) {
        user->form_of_address_case = RAFTOGRAM__V1__USER__FORM_OF_ADDRESS_PRONOUNS;
        user->pronouns = arena_text(arena, profile->pronouns);
    }
    if (profile->phone.size > 0) {
        user->contact_case = RAFTOGRAM__V1__USER__CONTACT_PHONE;
        user->phone = arena_text(arena, profile->phone);
    }
}

/* A call without a caller is a login, whose response has only that person's own account. An erased
 * account keeps its records until the leader has removed them. */
int profiles_show(struct work *work, Raftogram__V1__User *user)
{
    const struct principal *caller = work->call->caller.principal;
    if (user->is_erased || principal_is_end_user(caller)) {
        return 0;
    }
    struct chat *chat = work->dispatch->chat;
    const struct bytes id = bytes_of_text(user->user_id);
    SCOPED(buf) memory = {}, provided_memory = {};
    struct profile profile;
    struct provisioned_user provided;
    int rc = CHAT_READ(chat, &memory, &profile, profile_record, id);
    if (rc == 0) {
        rc = CHAT_READ(chat, &provided_memory, &provided, provisioned_user_record, id);
    }
    if (rc != 0) {
        return rc;
    }
    if (provided.texts[PROVISIONED_TITLE].size > 0) {
        profile.title = provided.texts[PROVISIONED_TITLE];
    }
    if (principal_is_guest(caller) && strcmp(caller->subject, user->user_id) != 0) {
        profile = (struct profile){.title = profile.title};
    }
    fill(&work->arena, &profile, user);
    return 0;
}

static enum node_outcome check(const struct leader_check *leader, const struct command *command)
{
    struct profile_change change;
    const bool is_allowed = profile_change_decode(command->value, &change) == 0 &&
                            leader->principal != NULL &&
                            leader_check_is_caller(leader, change.user_id);
    return is_allowed ? NODE_OK : NODE_FORBIDDEN;
}

static const struct command_rule rules[] = {
    {COMMAND_PROFILE, .check = check, .is_of_accounts = true},
    {0},
};

const struct service profiles_service = {.rules = rules};
