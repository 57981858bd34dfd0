/* Takes a code from -code, or asks for it. */
#include "second_factor/code.h"

#include "base/check.h"
#include "cli/complain.h"
#include "cli/field.h"
#include "cli/prompt.h"

#include <string.h>

int second_factor_call(struct cluster *cluster, const struct arguments *arguments,
                       const struct cluster_call *call, char **field, void *out)
{
    CHECK(call->kind == CALL_ONCE);
    struct cluster_call first = *call;
    first.may_need_code = arguments->code == NULL && prompt_has_terminal();
    *field = field_of_text(arguments->code);
    int code = cluster_call(cluster, &first, out);
    if (code != 0 && strcmp(cluster_last_error(cluster)->reason, "SECOND_FACTOR_REQUIRED") == 0) {
        complain("if the account has a second factor, give its code with -code CODE");
    }
    if (code != 0 || *(void **)out != NULL) {
        return code;
    }
    SCOPED(buf) typed = {};
    code = prompt_line("Code of your authenticator app, or a recovery code", &typed);
    if (code == 0) {
        *field = field_of_text(buf_text(&typed));
        code = cluster_call(cluster, call, out);
        *field = field_of_text(NULL);
    }
    return code;
}
