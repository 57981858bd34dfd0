/* Calls ConfirmLogin with what the user types. */
#include "accounts/confirm_login.h"

#include "cli/field.h"
#include "cli/prompt.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "second_factor/code.h"

int confirm_login(struct cluster *cluster)
{
    SCOPED(password) password = {.label = "This needs a recent login. Password"};
    const int code = prompt_passwords(NULL, &password, 1);
    if (code != 0) {
        return code;
    }
    Raftogram__V1__ConfirmLoginRequest request = RAFTOGRAM__V1__CONFIRM_LOGIN_REQUEST__INIT;
    request.password = field_of_text(buf_text(&password.text));
    const struct cluster_call call = {
        .kind = CALL_ONCE, .method = "ConfirmLogin", .request = &request.base};
    const struct arguments no_flags = {0};
    SCOPED_PROTO ProtobufCMessage *response = NULL;
    return second_factor_call(cluster, &no_flags, &call, &request.second_factor, &response);
}
