/* user title, user pronouns and user phone. */
#include "profiles/profiles.h"

#include <string.h>

void profiles_print(const Raftogram__V1__User *user)
{
    if (user->job_case != 0) {
        accounts_say(stdout, "Title: %s", user->title);
    }
    if (user->form_of_address_case != 0) {
        accounts_say(stdout, "Pronouns: %s", user->pronouns);
    }
    if (user->contact_case != 0) {
        accounts_say(stdout, "Phone: %s", user->phone);
    }
}

int profiles_set(struct cluster *cluster, const struct arguments *arguments)
{
    Raftogram__V1__SetProfileRequest request = RAFTOGRAM__V1__SET_PROFILE_REQUEST__INIT;
    if (strcmp(arguments->operands[0], "title") == 0) {
        request.job_case = RAFTOGRAM__V1__SET_PROFILE_REQUEST__JOB_TITLE;
        request.title = arguments->operands[1];
    } else if (strcmp(arguments->operands[0], "pronouns") == 0) {
        request.form_of_address_case = RAFTOGRAM__V1__SET_PROFILE_REQUEST__FORM_OF_ADDRESS_PRONOUNS;
        request.pronouns = arguments->operands[1];
    } else {
        request.contact_case = RAFTOGRAM__V1__SET_PROFILE_REQUEST__CONTACT_PHONE;
        request.phone = arguments->operands[1];
    }
    SCOPED_PROTO Raftogram__V1__UserResponse *response = NULL;
    const int code = CLUSTER_CALL(cluster, CALL_ONCE, "SetProfile", &request.base, &response);
    if (code == 0) {
        accounts_print_user(response, arguments->is_json);
    }
    if (code == 0 && !arguments->is_json) {
        profiles_print(response->user);
    }
    return code;
}
