/* Composes mails and delivers them to an SMTP relay, with libcurl.
 *
 *     struct mail *mail = mail_create(MAIL_BULK, "missed", address, user_id);
 *     buf_printf(&mail->subject, "%s wrote to you", name);
 *     mail_add_quote(mail, author, "14:05", text);
 *     mail_add_button(mail, "Open the chat", url);
 *
 * All texts are plain UTF-8 and may be anybody's: they are escaped where they are used. A mail gets
 * From, To, Subject, Date, Message-ID and Auto-Submitted, and has a text and an HTML part. */
#ifndef RAFTOGRAM_MAIL_H
#define RAFTOGRAM_MAIL_H

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "languages/languages.h"

#define MAIL_ADDRESS_BYTES_MAX 254
#define MAIL_USER_ID_BYTES_MAX 32
#define MAIL_ID_BYTES 16
#define MAIL_SUBJECT_BYTES_MAX 1024
#define MAIL_PART_BYTES_MAX (256u << 10)
#define MAIL_ERROR_BYTES_MAX 1200            /* our own text, plus a whole SMTP reply */
#define MAIL_ATTEMPT_MAX_NS (60 * NS_PER_S)  /* until the relay takes the contents */
#define MAIL_CONFIRM_MAX_NS (600 * NS_PER_S) /* from then on: RFC 5321, 4.5.3.2.6 */

/* True for LOCAL@DOMAIN in any script, without quotes, comments or anything else that could name a
 * second recipient. */
bool mail_is_address(struct bytes address);

/* ---- a mail ---- */

/* Each lane has its own queue and connections, so none waits for another. The mails of one
 * account take at most half of a lane's connections. */
enum mail_lane {
    MAIL_AWAITED,    /* a call waits for it */
    MAIL_BACKGROUND, /* retried for most of an hour, or for a day if the relay throttles */
    MAIL_BULK,
    MAIL_LANES,
};

enum mail_outcome {
    MAIL_ACCEPTED,
    MAIL_DEFERRED, /* a 4xx to this mail, or a limit of the relay: it may succeed later */
    MAIL_REJECTED, /* a 5xx to its recipient or its contents: it never will */
    MAIL_UNUSABLE, /* no connection, TLS or login, a refused sender, a stall: others fail too */
    MAIL_CANCELED, /* by mailer_stop() or is_current() */
};

/* A limit of the relay that all mails share. */
enum mail_limit { MAIL_LIMIT_NONE, MAIL_LIMIT_CONNECTIONS, MAIL_LIMIT_RATE };

struct mail {
    struct buf subject;
    const struct language *language; /* English, unless it is replaced before anything is added */
    uint8_t id[MAIL_ID_BYTES];       /* in the Message-ID; random unless it is replaced */
    uint32_t owner;                  /* a hash of who has caused it: owners take turns */
    uint64_t deadline_ns;            /* monotonic; UINT64_MAX: none */
    /* Runs once, on a thread of the mailer, which then destroys the mail. May be NULL. */
    void (*done)(const struct mail *mail);
    /* Called on that thread when the relay is ready for the contents. Returning false withdraws the
     * mail, which does not count as an attempt. May be NULL. */
    bool (*is_current)(const struct mail *mail);
    void *context;
    uint64_t version; /* for is_current(): of the data from which the mail was written */

    /* From mail_create(). */
    enum mail_lane lane;
    const char *purpose;
    char to[MAIL_ADDRESS_BYTES_MAX + 1];
    char user_id[MAIL_USER_ID_BYTES_MAX + 1];

    /* The result. */
    enum mail_outcome outcome;
    char error[MAIL_ERROR_BYTES_MAX + 1]; /* one line: the relay's words, or the cause */
    bool may_have_arrived;                /* the relay got it, and neither confirmed nor refused */
    uint32_t retry_after_s; /* if the relay has refused it only for now; otherwise 0 */
    bool is_withdrawn;
    unsigned attempts;

    /* Private. */
    struct buf headers;
    struct buf text;
    struct buf html;
    struct list link;
    uint64_t retry_ns;
    enum mail_limit limit;
    unsigned limited_count; /* attempts that have met a limit */
    unsigned unconfirmed_count;
};

/* `purpose` is a static word, and `user_id` the recipient's account or empty: both are for reports
 * of failures. A mail to an invalid address is MAIL_REJECTED. */
struct mail *mail_create(enum mail_lane lane, const char *purpose, struct bytes to,
                         struct bytes user_id);
/* Accepts NULL. */
void mail_destroy(struct mail *mail);
/* True if both have the same recipient, subject and text. */
bool mail_equals(const struct mail *a, const struct mail *b);

/* The value must be printable ASCII of at most 900 bytes, or the mail fails. */
void mail_add_header(struct mail *mail, const char *name, const char *value);

/* These append to both parts. A mail whose part outgrows MAIL_PART_BYTES_MAX fails. */
void mail_add_heading(struct mail *mail, struct bytes text);
void mail_add_paragraph(struct mail *mail, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* A paragraph in the mail's language, as with TRANSLATE(). */
#define MAIL_TRANSLATE(mail, ...) mail_add_translated(mail, LANGUAGE_ARGUMENTS(__VA_ARGS__))
void mail_add_translated(struct mail *mail, const char *const *arguments);
/* Translates the label. */
void mail_add_button(struct mail *mail, const char *label, const char *url);
/* A title, which links to `url`, for the quotes that follow. */
void mail_add_section(struct mail *mail, struct bytes title, const char *url);
/* In the `text` of the next two functions, a pair of these encloses text that is struck out. */
#define MAIL_STRUCK "\x1e"
/* What those quotes reply to, on one line. */
void mail_add_context(struct mail *mail, struct bytes author, struct bytes text);
/* Somebody's text, which may be empty. */
void mail_add_quote(struct mail *mail, struct bytes author, const char *when, struct bytes text);
/* Small print, followed by a link unless `url` is NULL. Translates both texts. */
void mail_add_note(struct mail *mail, const char *text, const char *label, const char *url);

/* ---- a relay: the section `mail`, with its files read ---- */

struct mail_relay;

struct mail_relay_options {
    const char *url;              /* smtp://HOST[:PORT] or smtps://HOST[:PORT] */
    const char *from;             /* ADDRESS or NAME <ADDRESS> */
    const char *credentials_file; /* "": none */
    const char *ca_file;          /* "": the system's CAs */
    const char *ehlo_name;        /* "": from `public_url` or the host's name */
    const char *public_url;
    bool allows_plaintext; /* has no effect with credentials or CAs */
};

/* `error` names the key and the cause.
 * Errors: ERR_INVALID, ERR_NOT_FOUND, ERR_ACCESS, ERR_IO, ERR_NOMEM. */
[[nodiscard]] int mail_relay_create(const struct mail_relay_options *options,
                                    struct mail_relay **out, char *error, size_t error_size);
/* Accepts NULL. */
void mail_relay_release(struct mail_relay *relay);

/* ---- the mailer: queues, and a thread per connection, started on demand. Any thread ---- */

#define MAILER_QUEUE_MAX 1024 /* of a lane, with the mails that are being sent */
#define MAILER_SHARE_MAX 128  /* of one owner in a lane, except for owner 0 */

struct mailer;

/* `on_attempt` runs after each attempt, before the mail's done(). Errors: ERR_NOMEM. */
[[nodiscard]] int mailer_create(void (*on_attempt)(void *context, const struct mail *mail),
                                void *context, struct mailer **out);
/* Takes the reference. NULL switches mail off, which fails the mails in the queues. */
void mailer_set_relay(struct mailer *mailer, struct mail_relay *relay);
/* Takes the mail. On error it is destroyed, and its done() does not run.
 * Errors: ERR_FULL, ERR_CLOSED, ERR_NOMEM. */
[[nodiscard]] int mailer_submit(struct mailer *mailer, struct mail *mail);
/* True if the mail would be taken after `count` others, of which `own_count` have its owner. */
bool mailer_has_room(struct mailer *mailer, const struct mail *mail, size_t count,
                     size_t own_count);
size_t mailer_count(struct mailer *mailer);
/* Gives the mails a second, cancels the rest, and waits for the threads. May be repeated. */
void mailer_stop(struct mailer *mailer);
/* Accepts NULL. */
void mailer_destroy(struct mailer *mailer);

#endif
