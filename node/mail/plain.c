/* In the text part, an empty line ends each block. */
#include "mail/plain.h"

#include <string.h>

#define BLOCK_END "\r\n\r\n"

struct bytes mail_plain_text(const struct mail *mail)
{
    return buf_bytes(&mail->text);
}

void mail_set_plain_text(struct mail *mail, struct bytes text)
{
    const char *at = text.data;
    const char *last = at + text.size;
    for (const char *end;
         (end = memmem(at, (size_t)(last - at), BLOCK_END, strlen(BLOCK_END))) != NULL;
         at = end + strlen(BLOCK_END)) {
        if (at == text.data) {
            buf_append(&mail->subject, at, (size_t)(end - at));
            mail_add_heading(mail, buf_bytes(&mail->subject));
        } else {
            mail_add_paragraph(mail, "%.*s", (int)(end - at), at);
        }
    }
}
