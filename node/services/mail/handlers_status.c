/* TestMail and GetMailStatus. */
#include "base/text_file.h"
#include "chat/mail/mail.h"
#include "chat/records/record_queries.h"
#include "dispatch/login/account_fields.h"
#include "raftogram/v1/accounts.pb-c.h"
#include "services/agreement/agreement.h"
#include "services/mail/awaited.h"
#include "services/mail/letters.h"
#include "services/mail/open_invites.h"
#include "services/mail/state.h"

/* ---- TestMail ---- */

static struct bytes email_of(const struct work *work)
{
    const Raftogram__V1__TestMailRequest *request = (const void *)work->call->request;
    return text_trim(bytes_of_text(request->email));
}

static void test_respond(struct work *work)
{
    Raftogram__V1__TestMailResponse response = RAFTOGRAM__V1__TEST_MAIL_RESPONSE__INIT;
    dispatch_finish_work(work, &response.base);
}

static void test_send(struct reader_job *job, struct reader *reader)
{
    struct work *work = CONTAINER_OF(job, struct work, job);
    (void)reader;
    mail_await(work, letter_test(work->dispatch, email_of(work)), test_respond);
}

static void test_start(struct work *work)
{
    if (mail_check_enabled(work)) {
        work_post(work, test_send);
    }
}

static bool test_prepare(struct work *work)
{
    work->start = test_start;
    return accounts_check_enabled(work) && mail_check_address(work, email_of(work));
}

/* ---- GetMailStatus ---- */

struct failure_list {
    struct arena *arena;
    Raftogram__V1__GetMailStatusResponse *response;
};

static int add_failure(void *context, struct bytes key, struct bytes value)
{
    const struct failure_list *list = context;
    struct mail_failure failure;
    const int rc = RECORD_DECODE(mail_failure_record, value, &failure);
    if (rc == 0) {
        Raftogram__V1__MailFailure *row = PROTO_ADD(list->arena, list->response, failures);
        row->unix_ms = (int64_t)failure.time_ms;
        row->purpose = arena_text(list->arena, failure.purpose);
        row->user_id = arena_text(list->arena, failure.user_id);
        row->error = arena_text(list->arena, failure.error);
    }
    return rc;
}

static bool status_prepare(struct work *work)
{
    work->request.kind = NODE_REQUEST_READ;
    return accounts_check_enabled(work);
}

static void status_read(struct work *work)
{
    struct mail_state *state = mail_state_of(work->dispatch);
    Raftogram__V1__GetMailStatusResponse response = RAFTOGRAM__V1__GET_MAIL_STATUS_RESPONSE__INIT;
    struct mail_success success;
    int rc = CHAT_READ(work->dispatch->chat, NULL, &success, mail_success_record);
    if (rc == 0) {
        rc = chat_walk_records(work->dispatch->chat, NULL, RECORD_PREFIX(mail_failure_record),
                               MAIL_FAILURES_MAX, add_failure,
                               &(struct failure_list){&work->arena, &response});
    }
    if (rc != 0) {
        work_finish_with_error(work, rc);
        return;
    }
    const Raftogram__V1__GetMailStatusRequest *request = (const void *)work->call->request;
    if (request->with_invites && !mail_list_invites(work, request->page_token, &response)) {
        return;
    }
    struct agreement_gaps off;
    agreement_find_gaps(work->dispatch, "mail.url", &off);
    response.n_disabled_node_ids = off.count;
    response.disabled_node_ids = off.node_ids;
    pthread_mutex_lock(&state->lock);
    response.is_enabled = state->options.is_on && !off.has_leader;
    response.last_sent_unix_ms = state->last_sent_ms > (int64_t)success.time_ms
                                     ? state->last_sent_ms
                                     : (int64_t)success.time_ms;
    pthread_mutex_unlock(&state->lock);
    dispatch_finish_work(work, &response.base);
}

const struct method_row mail_status_methods[] = {
    METHOD(TEST_MAIL, "TestMail", AUTH_USERS, METHOD_CHANGES_CLUSTER | METHOD_AUDITED, test_prepare,
           work_finish_with_outcome, .activity = "Sending a test"),
    METHOD(GET_MAIL_STATUS, "GetMailStatus", AUTH_USERS, 0, status_prepare,
           work_finish_with_outcome, status_read),
    {0},
};
