/* Calls ConfirmLogin with what the user types. */
#include "accounts/confirm_login.h"

#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "second_factor/code.h"

int confirm_login(struct cluster *cluster)
{
    struct password password = {.label = "This needs a recent login. Password"};
    int code = prompt_passwords(NULL, &password, 1);
    if (code == 0) {
        Raftogram__V1__ConfirmLoginRequest request = RAFTOGRAM__V1__CONFIRM_LOGIN_REQUEST__INIT;
        request.password = field_of_text(buf_text(&password.text));
        const struct cluster_call call = {
            .kind = CALL_ONCE,
            .path = "/raftogram.v1.Accounts/ConfirmLogin",
            .request = &request.base,
            .response = &raftogram__v1__confirm_login_response__descriptor,
        };
        const struct arguments no_flags = {0};
        ProtobufCMessage *response = NULL;
        code = second_factor_call(cluster, &no_flags, &call, &request.second_factor, &response);
        protobuf_c_message_free_unpacked(response, NULL);
    }
    buf_finish(&password.text);
    return code;
}
