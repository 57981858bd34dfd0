/* What the service offers to others and to the daemon. */
#include "chat/organization/organization.h"
#include "chat/records/record_queries.h"
#include "services/mail/state.h"

struct mail_options mail_options_of(const struct dispatch *dispatch)
{
    struct mail_state *state = mail_state_of(dispatch);
    pthread_mutex_lock(&state->lock);
    const struct mail_options options = state->options;
    pthread_mutex_unlock(&state->lock);
    return options;
}

void dispatch_set_mail(struct dispatch *dispatch, const struct mail_settings *settings)
{
    struct mail_state *state = mail_state_of(dispatch);
    mailer_set_relay(state->mailer, settings->relay);
    pthread_mutex_lock(&state->lock);
    state->options = (struct mail_options){.is_on = settings->relay != NULL,
                                           .delay_ns = settings->delay_ns,
                                           .missed_per_day = settings->missed_per_day,
                                           .includes_text = settings->includes_text};
    pthread_cond_signal(&state->outbox_changed);
    pthread_mutex_unlock(&state->lock);
}

int mail_send(struct dispatch *dispatch, struct mail *mail)
{
    return mailer_submit(mail_state_of(dispatch)->mailer, mail);
}

bool mail_check_enabled(struct work *work)
{
    if (mail_options_of(work->dispatch).is_on) {
        return true;
    }
    return work_fail(work, DISPATCH_FAILED_PRECONDITION, "MAIL_DISABLED",
                     "mail is off on this node: see mail.url");
}

bool mail_check_address(struct work *work, struct bytes email)
{
    return mail_is_address(email) ||
           work_refuse_field(work, "INVALID_FIELD",
                             "email must be one address of at most 254 bytes, without a name, "
                             "such as ann@example.com");
}

void mail_append_site_name(struct dispatch *dispatch, struct buf *out)
{
    SCOPED(buf) memory = {};
    struct organization organization;
    if (CHAT_FIND(dispatch->chat, &memory, &organization, organization_record) == 0 &&
        organization.name.size > 0) {
        buf_append(out, organization.name.data, organization.name.size);
    } else {
        const char *host = strstr(dispatch->options.public_url, "://") + 3;
        buf_append(out, host, strcspn(host, "/"));
    }
}
