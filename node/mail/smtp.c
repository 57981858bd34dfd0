/* A mail as a transfer of libcurl. */
#include "mail/smtp.h"

#include "fetch/easy.h"
#include "fetch/transfer.h"
#include "mail/failure.h"
#include "mail/format.h"
#include "mail/idn.h"
#include "mail/layout.h"

#include <sys/param.h>
#include <sys/socket.h>

struct transfer {
    struct mail *mail;
    const struct mail_relay *relay;
    const char *recipient; /* as it is sent */
    size_t size;           /* before encoding */
    size_t text_offset;
    const atomic_uint_fast64_t *stop_ns;
    uint64_t deadline_ns;
    struct curl_slist *recipients;
    struct curl_slist *headers;
    curl_mime *mime;
    struct transcript transcript;
    bool has_sent_contents;
    bool is_unsupported; /* the mail has its result, and was not sent */
    char error[CURL_ERROR_SIZE];
};

/* ---- following the conversation ---- */

static uint64_t deadline_after(const struct mail *mail, uint64_t wait_ns)
{
    const uint64_t limit_ns = clock_monotonic_ns(clock_system()) + wait_ns;
    return MIN(mail->deadline_ns, limit_ns);
}

static int on_trace(CURL *easy, curl_infotype type, char *data, size_t size, void *context)
{
    struct transfer *transfer = context;
    (void)easy;
    if (type == CURLINFO_HEADER_OUT) {
        transcript_note_command(&transfer->transcript, (struct bytes){data, size});
    } else if (type == CURLINFO_HEADER_IN) {
        transcript_note_reply(&transfer->transcript, data, size);
    } else if (type == CURLINFO_DATA_OUT && !transfer->has_sent_contents) {
        transfer->deadline_ns = deadline_after(transfer->mail, MAIL_CONFIRM_MAX_NS);
        transfer->has_sent_contents = true;
    }
    return 0;
}

static int on_progress(void *context, curl_off_t to_read, curl_off_t read, curl_off_t to_write,
                       curl_off_t written)
{
    const struct transfer *transfer = context;
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    (void)to_read, (void)read, (void)to_write, (void)written;
    return now_ns >= transfer->deadline_ns || now_ns >= atomic_load(transfer->stop_ns);
}

/* Runs before MAIL FROM. libcurl would send what the relay has not announced. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's signature */
static int on_ready(void *context, char *peer, char *local, int peer_port, int local_port)
{
    struct transfer *transfer = context;
    const struct smtp_extensions *extensions = &transfer->transcript.extensions;
    (void)peer, (void)local, (void)peer_port, (void)local_port;
    if (!extensions->has_utf8 && !idn_is_ascii((const char *)transfer->relay->from_address.data)) {
        smtp_fail(transfer->mail, MAIL_UNUSABLE,
                  "the relay offers no SMTPUTF8, which the non-ASCII address in mail.from needs",
                  "");
    } else if (!extensions->has_utf8 && !idn_is_ascii(transfer->recipient)) {
        smtp_fail(transfer->mail, MAIL_REJECTED,
                  "the relay offers no SMTPUTF8, which the recipient's non-ASCII address needs",
                  "");
    } else if (extensions->size_max > 0 && transfer->size > extensions->size_max) {
        smtp_fail(transfer->mail, MAIL_REJECTED, "the mail exceeds the relay's SIZE limit", "");
    } else {
        return CURL_PREREQFUNC_OK;
    }
    transfer->is_unsupported = true;
    return CURL_PREREQFUNC_ABORT;
}

/* ---- the request ---- */

static bool append_item(struct curl_slist **list, const char *text)
{
    struct curl_slist *longer = curl_slist_append(*list, text);
    *list = longer != NULL ? longer : *list;
    return longer != NULL;
}

/* libcurl reads this only after the reply to DATA. A relay discards a mail that does not end. */
static size_t read_text(char *out, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    struct mail *mail = transfer->mail;
    if (transfer->text_offset == 0 && mail->is_current != NULL && !mail->is_current(mail)) {
        mail->is_withdrawn = true;
        return CURL_READFUNC_ABORT;
    }
    const size_t taken = MIN(size * count, mail->text.size - transfer->text_offset);
    if (taken > 0) {
        memcpy(out, mail->text.data + transfer->text_offset, taken);
    }
    transfer->text_offset += taken;
    return taken;
}

static int seek_text(void *context, curl_off_t offset, int origin)
{
    ((struct transfer *)context)->text_offset = 0;
    return offset == 0 && origin == SEEK_SET ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_CANTSEEK;
}

static curl_mimepart *add_part(curl_mime *mime, const char *type)
{
    curl_mimepart *part = curl_mime_addpart(mime);
    return part != NULL && curl_mime_type(part, type) == CURLE_OK &&
                   curl_mime_encoder(part, "quoted-printable") == CURLE_OK
               ? part
               : NULL;
}

static bool add_parts(struct transfer *transfer, const struct buf *page)
{
    const struct buf *text = &transfer->mail->text;
    curl_mimepart *plain = add_part(transfer->mime, "text/plain; charset=utf-8");
    curl_mimepart *html = add_part(transfer->mime, "text/html; charset=utf-8");
    return plain != NULL && html != NULL && !buf_failed(text) && !buf_failed(page) &&
           curl_mime_data_cb(plain, (curl_off_t)text->size, read_text, seek_text, NULL, transfer) ==
               CURLE_OK &&
           curl_mime_data(html, (const char *)page->data, page->size) == CURLE_OK;
}

static bool compose(struct smtp *smtp, const struct mail *mail, struct transfer *transfer)
{
    SCOPED(buf) headers = {};
    SCOPED(buf) page = {};
    format_headers(&headers, mail, smtp->relay, clock_wall_ms(clock_system()));
    layout_append_page(&page, mail);
    transfer->size = headers.size + mail->text.size + page.size;
    transfer->mime = curl_mime_init(smtp->easy);
    bool is_done = !buf_failed(&headers) && transfer->mime != NULL && add_parts(transfer, &page) &&
                   append_item(&transfer->recipients, transfer->recipient);
    for (size_t at = 0; is_done && at < headers.size;) {
        const char *header = (const char *)headers.data + at;
        is_done = append_item(&transfer->headers, header);
        at += strlen(header) + 1;
    }
    return is_done && append_item(&transfer->headers, "Content-Type: multipart/alternative");
}

static bool set_relay(CURL *easy, const struct mail_relay *relay, bool skips_tls)
{
    const long use_tls = relay->tls == RELAY_TLS_REQUIRED ? CURLUSESSL_ALL : CURLUSESSL_TRY;
    struct curl_blob ca = {relay->ca.data, relay->ca.size, CURL_BLOB_NOCOPY};
    return EASY_SET(CURLOPT_URL, relay->url.data) &&
           EASY_SET(CURLOPT_PROTOCOLS_STR, "smtp,smtps") && EASY_SET(CURLOPT_PROXY, "") &&
           EASY_SET(CURLOPT_NOSIGNAL, 1L) && EASY_SET(CURLOPT_QUICK_EXIT, 1L) &&
           EASY_SET(CURLOPT_USE_SSL, skips_tls ? (long)CURLUSESSL_NONE : use_tls) &&
           (relay->tls != RELAY_TLS_OPPORTUNISTIC ||
            (EASY_SET(CURLOPT_SSL_VERIFYPEER, 0L) && EASY_SET(CURLOPT_SSL_VERIFYHOST, 0L))) &&
           EASY_SET(CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
           easy_use_system_cas(easy) &&
           (ca.len == 0 ||
            (EASY_SET(CURLOPT_CAINFO, NULL) && EASY_SET(CURLOPT_CAINFO_BLOB, &ca))) &&
           (relay->user.size == 0 || (EASY_SET(CURLOPT_USERNAME, relay->user.data) &&
                                      EASY_SET(CURLOPT_PASSWORD, relay->password.data))) &&
           /* libcurl would prefer Kerberos or NTLM where they are offered, and fail. */
           EASY_SET(CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN") &&
           EASY_SET(CURLOPT_MAIL_FROM, relay->from_address.data);
}

static bool set_transfer(CURL *easy, struct transfer *transfer)
{
    const uint64_t now_ns = clock_monotonic_ns(clock_system());
    /* on_progress() enforces the limit of each phase, to within a second. */
    const uint64_t end_ns =
        deadline_after(transfer->mail, MAIL_ATTEMPT_MAX_NS + MAIL_CONFIRM_MAX_NS);
    const uint64_t left_ns = end_ns > now_ns ? end_ns - now_ns : 0;
    return EASY_SET(CURLOPT_MAIL_RCPT, transfer->recipients) &&
           EASY_SET(CURLOPT_HTTPHEADER, transfer->headers) &&
           EASY_SET(CURLOPT_MIMEPOST, transfer->mime) &&
           EASY_SET(CURLOPT_TIMEOUT_MS, (long)(left_ns / NS_PER_MS) + 1) &&
           EASY_SET(CURLOPT_SERVER_RESPONSE_TIMEOUT, (long)(MAIL_CONFIRM_MAX_NS / NS_PER_S)) &&
           EASY_SET(CURLOPT_PREREQFUNCTION, on_ready) && EASY_SET(CURLOPT_PREREQDATA, transfer) &&
           EASY_SET(CURLOPT_ERRORBUFFER, transfer->error) &&
           EASY_SET(CURLOPT_DEBUGFUNCTION, on_trace) && EASY_SET(CURLOPT_DEBUGDATA, transfer) &&
           EASY_SET(CURLOPT_VERBOSE, 1L) && EASY_SET(CURLOPT_XFERINFOFUNCTION, on_progress) &&
           EASY_SET(CURLOPT_XFERINFODATA, transfer) && EASY_SET(CURLOPT_NOPROGRESS, 0L);
}

static CURLcode perform(struct smtp *smtp, struct mail_relay *relay, const struct mail *mail,
                        struct transfer *transfer)
{
    if (smtp->easy == NULL) {
        smtp->easy = curl_easy_init();
        smtp->relay = mail_relay_keep(relay);
    }
    if (smtp->easy == NULL) {
        return CURLE_OUT_OF_MEMORY;
    }
    CURLcode code = CURLE_OUT_OF_MEMORY;
    if (compose(smtp, mail, transfer) && set_relay(smtp->easy, relay, smtp->skips_tls) &&
        set_transfer(smtp->easy, transfer)) {
        code = transfer_perform(smtp->easy, transfer->error);
    }
    curl_socket_t socket = CURL_SOCKET_BAD;
    (void)curl_easy_getinfo(smtp->easy, CURLINFO_ACTIVESOCKET, &socket);
    smtp->socket = socket;
    smtp->extensions = transfer->transcript.extensions;
    curl_easy_reset(smtp->easy); /* it keeps the connection, and forgets the transfer */
    curl_mime_free(transfer->mime);
    curl_slist_free_all(transfer->headers);
    curl_slist_free_all(transfer->recipients);
    return code;
}

void smtp_close(struct smtp *smtp)
{
    /* libcurl sends QUIT, and would wait two minutes for the reply. */
    if (smtp->easy != NULL && smtp->socket != CURL_SOCKET_BAD) {
        (void)shutdown(smtp->socket, SHUT_RD);
    }
    curl_easy_cleanup(smtp->easy);
    mail_relay_release(smtp->relay);
    *smtp = (struct smtp){0};
}

/* ---- attempts ---- */

/* Sets the mail's result. Returns true if a new connection may do better at once. */
static bool send_once(struct smtp *smtp, struct mail_relay *relay, struct transfer *transfer)
{
    struct mail *mail = transfer->mail;
    const struct transcript *transcript = &transfer->transcript;
    const bool was_open = smtp->easy != NULL;
    const CURLcode code = perform(smtp, relay, mail, transfer);
    if (code == CURLE_OK) {
        smtp_fail(mail, MAIL_ACCEPTED, "", "");
        return false;
    }
    if (transfer->is_unsupported) {
        smtp_close(smtp);
        return false;
    }
    const struct smtp_failure failure = {
        .code = code,
        .words = transfer->error[0] != '\0' ? transfer->error : curl_easy_strerror(code),
        .transcript = transcript,
        .relay = relay,
        .recipient = transfer->recipient,
        .has_sent_contents = transfer->has_sent_contents,
        .is_stopping = clock_monotonic_ns(clock_system()) >= atomic_load(transfer->stop_ns),
    };
    smtp_explain(mail, &failure);
    const bool is_refused = transcript_is_refused(transcript);
    if (transfer->has_sent_contents && !is_refused && !mail->is_withdrawn) {
        mail->may_have_arrived = true;
        mail->unconfirmed_count++;
    }
    /* A whole reply to the contents leaves the session in order, and logins are limited too. After
     * anything else, a late reply could be taken for that to the next mail. */
    const bool is_in_order =
        transfer->has_sent_contents && is_refused && !transcript->is_reply_continued;
    const bool is_closed = strncmp(transcript->reply, "421", 3) == 0;
    if (!is_in_order || is_closed || mail->limit == MAIL_LIMIT_CONNECTIONS) {
        smtp_close(smtp);
    }
    const bool may_be_stale =
        mail->outcome == MAIL_UNUSABLE || (is_closed && mail->limit == MAIL_LIMIT_NONE);
    if (!may_be_stale || transfer->has_sent_contents || on_progress(transfer, 0, 0, 0, 0) != 0) {
        return false;
    }
    smtp->skips_tls = transcript->step == STEP_STARTTLS && relay->tls == RELAY_TLS_OPPORTUNISTIC;
    /* Relays end connections that are idle, or have carried many mails. */
    return was_open || smtp->skips_tls;
}

void smtp_send(struct smtp *smtp, struct mail_relay *relay, struct mail *mail,
               const atomic_uint_fast64_t *stop_ns)
{
    const uint64_t deadline_ns = deadline_after(mail, MAIL_ATTEMPT_MAX_NS);
    SCOPED(buf) recipient = {};
    idn_append_address(&recipient, bytes_of_text(mail->to));
    if (smtp->relay != relay) {
        smtp_close(smtp);
    }
    if (buf_failed(&recipient)) {
        smtp_fail(mail, MAIL_REJECTED, "the recipient's domain is not a valid international name",
                  "");
    }
    /* At most three times: on the open connection, on a new one, and without TLS. */
    for (bool is_due = !buf_failed(&recipient); is_due;) {
        struct transfer transfer = {.mail = mail,
                                    .relay = relay,
                                    .recipient = buf_text(&recipient),
                                    .stop_ns = stop_ns,
                                    .deadline_ns = deadline_ns,
                                    .transcript = {.extensions = smtp->extensions}};
        is_due = send_once(smtp, relay, &transfer);
    }
}
