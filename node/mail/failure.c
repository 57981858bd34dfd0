/* Failures of the connection are explained here, and the relay's replies in refusals.c. */
#include "mail/failure.h"

#include "mail/format.h"
#include "mail/refusals.h"

#include <stdio.h>

#define CODE_PIECE_BYTES 12
#define CODE_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

void smtp_fail(struct mail *mail, enum mail_outcome outcome, const char *lead, const char *words)
{
    SCOPED(buf) line = {};
    buf_append_text(&line, lead);
    format_line(&line, bytes_of_text(words), MAIL_ERROR_BYTES_MAX);
    (void)snprintf(mail->error, sizeof(mail->error), "%s", buf_text(&line));
    mail->outcome = outcome;
    mail->retry_after_s = 0;
    mail->limit = MAIL_LIMIT_NONE;
}

/* A filter may quote the link that it dislikes, also in pieces, and its words are logged. */
static void hide_codes(const struct mail *mail, char *reply)
{
    const char *text = (const char *)mail->text.data;
    size_t size;
    for (char *word = reply; *word != '\0'; word += size > 0 ? size : 1) {
        size = strspn(word, CODE_LETTERS);
        for (size_t at = 0; text != NULL && at + CODE_PIECE_BYTES <= size; at++) {
            const char *found = memmem(text, mail->text.size, word + at, CODE_PIECE_BYTES);
            while (found != NULL && found > text && strchr(CODE_LETTERS, found[-1]) != NULL) {
                found--;
            }
            if (found != NULL && found > text && found[-1] == '=') {
                memset(word, '*', size);
                break;
            }
        }
    }
}

static void explain_refusal(struct mail *mail, const struct smtp_failure *failure)
{
    const struct mail_relay *relay = failure->relay;
    const struct refusal refusal = refusal_classify(
        failure->transcript, (const char *)relay->from_address.data, relay->user.size > 0);
    SCOPED(buf) words = {};
    char reply[REPLY_BYTES_MAX];
    memcpy(reply, failure->transcript->reply, sizeof(reply));
    hide_codes(mail, reply);
    const char *rest = reply;
    /* An erasure looks for the address as the account has it, not in Punycode. */
    for (const char *found; (found = strstr(rest, failure->recipient)) != NULL;) {
        buf_printf(&words, "%.*s%s", (int)(found - rest), rest, mail->to);
        rest = found + strlen(failure->recipient);
    }
    buf_append_text(&words, rest);
    smtp_fail(mail, refusal.outcome, refusal.lead, buf_text(&words));
    mail->retry_after_s = refusal.retry_after_s;
    mail->limit = refusal.limit;
}

/* libcurl has one code for all of these. */
static const char *certificate_lead(const char *words)
{
    if (strstr(words, "subject name") != NULL) {
        return "the relay's certificate is for another name than that in mail.url: ";
    }
    if (strstr(words, "has expired") != NULL || strstr(words, "not yet valid") != NULL) {
        return "the relay's certificate is out of date, or this node's clock is wrong: ";
    }
    return "the relay's certificate is not trusted (mail.ca_file): ";
}

void smtp_explain(struct mail *mail, const struct smtp_failure *failure)
{
    const CURLcode code = failure->code;
    const struct transcript *transcript = failure->transcript;
    const char *words = failure->words;
    if (mail->is_withdrawn) {
        smtp_fail(mail, MAIL_CANCELED, "the mail is out of date", "");
    } else if (code == CURLE_LOGIN_DENIED && transcript->step < STEP_LOGIN) {
        smtp_fail(
            mail, MAIL_UNUSABLE,
            "mail.credentials_file needs the login PLAIN or LOGIN, and the relay offers only ",
            transcript->extensions.mechanisms);
    } else if (code == CURLE_USE_SSL_FAILED && transcript->step != STEP_STARTTLS) {
        smtp_fail(mail, MAIL_UNUSABLE, "the relay offers no STARTTLS, and TLS is required",
                  failure->relay->user.size > 0
                      ? " for a login: check the port in mail.url"
                      : ": for an internal relay, set mail.allow_plaintext");
    } else if (transcript_is_refused(transcript)) {
        explain_refusal(mail, failure);
    } else if (failure->is_stopping) {
        smtp_fail(mail, MAIL_CANCELED, "the node is shutting down", "");
    } else if (code == CURLE_OPERATION_TIMEDOUT || code == CURLE_ABORTED_BY_CALLBACK) {
        /* At RCPT, a relay may be waiting for the recipient's own DNS or server. */
        smtp_fail(mail, transcript->step == STEP_RECIPIENT ? MAIL_DEFERRED : MAIL_UNUSABLE,
                  "the relay did not respond in time",
                  transcript->step == STEP_CONNECT
                      ? ": check mail.url (port 465 needs smtps://), DNS and the firewall"
                      : "");
    } else if (code == CURLE_COULDNT_RESOLVE_HOST) {
        smtp_fail(mail, MAIL_UNUSABLE, "DNS has no address for the host in mail.url: ", words);
    } else if (code == CURLE_PEER_FAILED_VERIFICATION) {
        smtp_fail(mail, MAIL_UNUSABLE, certificate_lead(words), words);
    } else if (transcript->step == STEP_STARTTLS) {
        smtp_fail(mail, MAIL_UNUSABLE,
                  "STARTTLS with the relay failed (it needs TLS 1.2 or later): ", words);
    } else if (code == CURLE_SSL_CONNECT_ERROR) {
        smtp_fail(mail, MAIL_UNUSABLE,
                  "TLS with the relay failed (port 587 needs smtp://): ", words);
    } else if (code == CURLE_OUT_OF_MEMORY) {
        smtp_fail(mail, MAIL_REJECTED, "the mail is too large, or memory is short", "");
    } else if (failure->has_sent_contents) {
        smtp_fail(mail, MAIL_UNUSABLE, "the relay did not confirm the mail: ", words);
    } else {
        smtp_fail(mail, MAIL_UNUSABLE, "cannot use the relay (mail.url): ", words);
    }
}
