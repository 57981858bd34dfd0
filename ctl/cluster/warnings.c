/* The lines of `status` on what is wrong with one node. */
#include "cluster/warnings.h"

#include "cli/text.h"
#include "cluster/upgrade_view.h"

#include <stdio.h>

static void print_line(const char *node_id, const char *label, const char *text)
{
    SCOPED(buf) line = {};
    text_append_printable(&line, bytes_of_text(node_id));
    buf_printf(&line, ": %s", label);
    text_append_printable(&line, bytes_of_text(text));
    puts(buf_text(&line));
}

bool warnings_is_refusal(const struct node_answer *answer)
{
    return answer != NULL && !answer->answer.is_token_withheld &&
           (answer->answer.code == GRPC_STATUS_UNAUTHENTICATED ||
            answer->answer.code == GRPC_STATUS_PERMISSION_DENIED);
}

void warnings_print(const char *node_id, const struct node_answer *answer, bool has_leader)
{
    if (warnings_is_refusal(answer)) {
        print_line(node_id, "REFUSES this caller, unlike other nodes: ", answer->answer.message);
    } else if (answer != NULL &&
               (answer->answer.is_wrong_port || answer->answer.is_token_withheld)) {
        print_line(node_id, "CANNOT BE ASKED: it ", answer->answer.message);
    } else if (answer != NULL && answer->answer.is_misdirected) {
        print_line(node_id, "CANNOT BE ASKED: ", answer->answer.message);
    }
    if (answer == NULL || answer->status == NULL) {
        return;
    }
    if (upgrade_is_too_old(answer->status)) {
        print_line(node_id, "TOO OLD: ", UPGRADE_TOO_OLD_TEXT);
    }
    /* The table shows such a node as an ordinary follower. */
    if (has_leader && !answer->status->has_quorum) {
        print_line(node_id, "OUT OF TOUCH: ",
                   "it is starting, hangs or is cut off; see its /readyz?verbose");
    }
    for (size_t i = 0; i < answer->status->n_warnings; i++) {
        print_line(node_id, "", answer->status->warnings[i]);
    }
}
