/* Tickets: what the URL of a socket, an upload or a response carries in place of a token.
 *
 * A ticket names an API token by its id, and is signed with a key that is derived from the token's
 * hash and the cluster's secret. So every node can check it, it ends with the token, and the
 * token's holder cannot make one. A backup has both, so a ticket also has a seal from the keyring.
 * Its content is not secret. */
#ifndef RAFTOGRAM_SERVICES_SLACK_TICKET_H
#define RAFTOGRAM_SERVICES_SLACK_TICKET_H

#include "dispatch/dispatch.h"
#include "services/keyring/keyring.h"

#define TICKET_SOCKET_MS UINT64_C(30000)
#define TICKET_UPLOAD_MS (UINT64_C(30) * 60000)
#define TICKET_RESPONSE_MS (UINT64_C(30) * 60000)
#define TICKET_CHANNEL_ID_BYTES_MAX 256
#define TICKET_FILE_NAME_BYTES_MAX 255
#define TICKET_TOKEN_ID_BYTES 12
#define TICKET_KEY_BYTES 32

enum ticket_purpose { TICKET_SOCKET = 1, TICKET_UPLOAD = 2, TICKET_RESPONSE = 3 };

/* An interaction, as its message has it. */
struct ticket_response {
    char direct_channel_id[TICKET_CHANNEL_ID_BYTES_MAX + 1]; /* where that message is */
    uint64_t direct_sequence;
    char channel_id[TICKET_CHANNEL_ID_BYTES_MAX + 1]; /* interaction.channel_id */
    uint64_t sequence;                                /* interaction.sequence; 0: a command */
    /* Of a press on a private answer: that answer's about_channel_id. Else empty. */
    char about_channel_id[TICKET_CHANNEL_ID_BYTES_MAX + 1];
};

struct ticket_upload {
    uint8_t file_id[16];
    uint64_t size;
    char name[TICKET_FILE_NAME_BYTES_MAX + 1];
};

struct ticket {
    enum ticket_purpose purpose;
    uint64_t expires_ms; /* wall time */
    union {
        struct ticket_response response;
        struct ticket_upload upload;
    };
};

/* Signs the tickets of one token. It is a secret, and may be copied. */
struct ticket_signer {
    uint8_t token_id[TICKET_TOKEN_ID_BYTES];
    uint8_t key[TICKET_KEY_BYTES];
    struct keyring_key sealer;
    uint64_t now_ms; /* of ticket_find_signer(): the key suits only tickets that are dated by it */
};

/* Appends the ticket in base64url. Any thread; no I/O. Without memory, `out` fails. */
void ticket_append(const struct ticket_signer *signer, const struct ticket *ticket,
                   struct buf *out);

/* Reads a ticket, without checking it. False: `text` is none. */
[[nodiscard]] bool ticket_parse(struct bytes text, struct ticket *ticket,
                                uint8_t token_id[TICKET_TOKEN_ID_BYTES]);
/* True if this signer has made `text`, which ticket_parse() accepts. */
[[nodiscard]] bool ticket_is_signed(const struct ticket_signer *signer, struct bytes text);
/* Checks the seal of such a text. Errors: those of keyring_check(). */
[[nodiscard]] int ticket_check_seal(const struct keyring *ring, struct bytes text);

/* ---- ticket_checks.c ---- */

/* The memory, and that of the arguments, is the caller's until done(). */
struct ticket_check {
    /* In: runs once, on any thread, perhaps at once. Must only signal. */
    void (*done)(struct ticket_check *check);
    /* Out. */
    struct dispatch_status status;
    struct ticket_signer signer;
    struct ticket ticket;        /* these two: of ticket_redeem() */
    struct principal *principal; /* the caller's, for dispatch_drop_principal() */
};

/* Finds the signer of the caller's API token. Creates the cluster's secret if there is none. */
void ticket_find_signer(struct dispatch *dispatch, const struct dispatch_caller *caller,
                        struct ticket_check *check);
/* Checks a ticket, as of everything that was acknowledged before. */
void ticket_redeem(struct dispatch *dispatch, const char *address, enum ticket_purpose purpose,
                   struct bytes text, struct ticket_check *check);
/* Counts one use of a response_url. After the fifth, the reason is TICKET_USED. */
void ticket_count_use(struct dispatch *dispatch, const struct dispatch_caller *caller,
                      const struct ticket_response *response, struct ticket_check *check);

#endif
