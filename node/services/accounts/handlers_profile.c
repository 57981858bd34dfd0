/* What people say about themselves: SetProfile, SetStatus, SetAvatar and GetAvatar. */
#include "base/errors.h"
#include "base/image.h"
#include "base/text_file.h"
#include "base/unconst.h"
#include "dispatch/handler.h"
#include "services/accounts/account_calls.h"
#include "services/accounts/avatar_name.h"
#include "services/guests/guests.h"
#include "services/profiles/profiles.h"

#include <string.h>

/* A small file can describe an image that fills the memory of everyone who sees it. */
#define AVATAR_PIXELS_MAX 2048 /* on each side */

/* A name alone has an older command, which needs no finalized upgrade. */
static bool set_profile_prepare(struct work *work)
{
    const Raftogram__V1__SetProfileRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_NAME);
    struct profile_change change = {0};
    if (task == NULL || !accounts_take_display_name(task, request->display_name) ||
        !profiles_take(work, request, &change) || !accounts_take_caller(task)) {
        return false;
    }
    if (change.fields == 0) {
        return accounts_encode(task);
    }
    change.fields |= request->display_name[0] != '\0' ? PROFILE_NAME : 0;
    change.user_id = task->change.user_id;
    change.name = task->change.name;
    change.folded = buf_bytes(&task->folded);
    profile_encode_command(&change, &work->command);
    work->command.failed |= buf_failed(&task->folded);
    return work_prepare_encoded(work);
}

static void respond_profile(struct catch_up *catch_up, const struct dispatch_status *status)
{
    accounts_respond_user(CONTAINER_OF(catch_up, struct work, catch_up));
}

/* The response reads the profile from this node's store, which may be behind the leader's. The
 * change is committed, so a node that cannot catch up still responds with success. */
static void set_profile_applied(struct work *work)
{
    if (accounts_refuse_result(work)) {
        return;
    }
    work->catch_up.done = respond_profile;
    if (!catch_up_await(work->dispatch, &work->catch_up)) {
        accounts_respond_user(work);
    }
}

static bool set_status_prepare(struct work *work)
{
    const Raftogram__V1__SetStatusRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_STATUS);
    if (task == NULL) {
        return false;
    }
    const struct bytes text = text_trim(bytes_of_text(request->text));
    if (text.size > 0 && (text.size > ACCOUNT_STATUS_BYTES_MAX || !auth_is_subject(text))) {
        return work_refuse_field(work, "INVALID_FIELD",
                                 "text must be at most 256 bytes, without control characters");
    }
    if (request->until_unix_ms < 0) {
        return work_refuse_field(work, "INVALID_FIELD", "until_unix_ms must not be negative");
    }
    task->change.status = text;
    task->change.until_ms = (uint64_t)request->until_unix_ms;
    task->change.options = request->is_quiet ? ACCOUNT_WITH_QUIET : 0;
    return accounts_take_caller(task) && accounts_encode(task);
}

const char *accounts_find_image_problem(struct bytes data)
{
    if (data.size == 0) {
        return NULL;
    }
    if (data.size > ACCOUNT_AVATAR_BYTES_MAX) {
        return "must be at most 64 KiB";
    }
    const struct image image = image_describe(data);
    if (image.content_type == NULL || strcmp(image.content_type, "image/gif") == 0) {
        return "must be a PNG, JPEG or WebP file";
    }
    return image.width > AVATAR_PIXELS_MAX || image.height > AVATAR_PIXELS_MAX
               ? "must be at most 2048 pixels wide and high"
               : NULL;
}

bool accounts_check_image(struct work *work, const char *field, struct bytes image)
{
    const char *problem = accounts_find_image_problem(image);
    return problem == NULL ||
           work_fail(work, DISPATCH_INVALID_ARGUMENT, "INVALID_FIELD", "%s %s", field, problem);
}

const char *accounts_image_type(struct bytes image)
{
    return image_describe(image).content_type;
}

static bool set_avatar_prepare(struct work *work)
{
    const Raftogram__V1__SetAvatarRequest *request = (const void *)work->call->request;
    struct account_work *task = accounts_begin(work, ACCOUNT_SET_AVATAR);
    if (task == NULL) {
        return false;
    }
    task->change.image = (struct bytes){request->image.data, request->image.len};
    if (!accounts_check_image(work, "image", task->change.image)) {
        return false;
    }
    if (request->user_id[0] == '\0' || strcmp(request->user_id, task->caller->subject) == 0) {
        return accounts_take_caller(task) && accounts_encode(task);
    }
    if (request->image.len > 0) {
        return accounts_forbid(work, "people set their own pictures; an admin can only remove one");
    }
    work->further_right = AUTH_USERS;
    return accounts_take_subject(task, request->user_id) && accounts_encode(task);
}

/* The version is computed again, because the account's record may be of another moment. */
static void respond_avatar(struct work *work)
{
    const Raftogram__V1__GetAvatarRequest *request = (const void *)work->call->request;
    struct avatar_name name;
    uint64_t sequence = 0;
    const bool is_known = avatar_name_parse(request->user_id, &name) &&
                          known_people_has(work, name.user_id, &sequence);
    const struct bytes id = bytes_of_text(name.user_id);
    int rc = is_known ? chat_find_avatar(work->dispatch->chat, id, &work->command) : ERR_NOT_FOUND;
    if (rc == ERR_NOT_FOUND) {
        work_fail(work, DISPATCH_NOT_FOUND, "AVATAR_NOT_FOUND", "this user has no picture");
        return;
    }
    const char *type = rc == 0 ? accounts_image_type(buf_bytes(&work->command)) : NULL;
    if (type == NULL) {
        work_finish_with_error(work, rc != 0 ? rc : ERR_CORRUPT);
        return;
    }
    uint8_t version[ACCOUNT_KEY_BYTES];
    account_subject_key(buf_bytes(&work->command), version);
    Raftogram__V1__GetAvatarResponse response = RAFTOGRAM__V1__GET_AVATAR_RESPONSE__INIT;
    response.image = (ProtobufCBinaryData){work->command.size, work->command.data};
    response.content_type = unconst(type);
    response.avatar_url = accounts_avatar_url(&work->arena, id, version);
    dispatch_finish_work(work, &response.base);
}

static void get_avatar_read(struct work *work)
{
    const Raftogram__V1__GetAvatarRequest *request = (const void *)work->call->request;
    struct avatar_name name;
    const bool is_valid = avatar_name_parse(request->user_id, &name);
    const struct known_query query = {(char *[]){name.user_id}, is_valid, name.channel_id,
                                      &name.sequence, 1};
    known_people_find(work, &query, respond_avatar);
}

const struct method_row profile_methods[] = {
    METHOD(SET_PROFILE, "SetProfile", ANY_CALLER, METHOD_WRITES | METHOD_AUDITED,
           set_profile_prepare, set_profile_applied),
    METHOD(SET_STATUS, "SetStatus", ANY_CALLER, METHOD_WRITES, set_status_prepare,
           accounts_respond_user),
    METHOD(SET_AVATAR, "SetAvatar", ANY_CALLER, METHOD_WRITES | METHOD_AUDITED, set_avatar_prepare,
           accounts_respond_user, .request_size = DISPATCH_REQUEST_LARGE,
           .activity = "Changing an account"),
    METHOD(GET_AVATAR, "GetAvatar", ANY_CALLER, METHOD_FOR_END_USERS, accounts_prepare_read,
           work_finish_with_outcome, get_avatar_read),
    {0},
};
