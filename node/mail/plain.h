/* Saves and rebuilds a mail that has only its subject as a heading, and paragraphs. */
#ifndef RAFTOGRAM_MAIL_PLAIN_H
#define RAFTOGRAM_MAIL_PLAIN_H

#include "mail/mail.h"

/* A view of the mail. */
struct bytes mail_plain_text(const struct mail *mail);
/* Gives a new mail the subject and both parts. */
void mail_set_plain_text(struct mail *mail, struct bytes text);

#endif
