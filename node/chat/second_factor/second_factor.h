/* The second factor of an account with a password: a TOTP secret and recovery codes.
 *
 * The account's flag ACCOUNT_HAS_SECOND_FACTOR decides whether a code is needed, so losing these
 * records never unlocks an account. Apply checks each code, at the leader's time in the command.
 * Using up a code, counting a wrong one and blocking further attempts are thus one step of the log,
 * whichever nodes receive the attempts. Commands and records hold only the hashes of codes. */
#ifndef RAFTOGRAM_CHAT_SECOND_FACTOR_H
#define RAFTOGRAM_CHAT_SECOND_FACTOR_H

#include "chat/accounts/account.h"
#include "chat/command.h"
#include "chat/second_factor/totp.h"

#define SECOND_FACTOR_RECOVERY_CODES 10
#define SECOND_FACTOR_RECOVERY_BYTES ((size_t)SECOND_FACTOR_RECOVERY_CODES * ACCOUNT_HASH_BYTES)
#define SECOND_FACTOR_SETUP_TTL_MS (UINT64_C(3600) * 1000)
#define SECOND_FACTOR_INNER_BYTES_MAX ACCOUNT_CHANGE_BYTES_MAX
#define SECOND_FACTOR_CHANGE_BYTES_MAX (SECOND_FACTOR_INNER_BYTES_MAX + 1024)

/* The backoff after wrong codes, as for passwords (dispatch/login/attempts.h). The results of
 * stored commands depend on these values, so they must not change. */
#define SECOND_FACTOR_FAILURES_FREE 10
#define SECOND_FACTOR_BLOCK_MIN_MS 1000
#define SECOND_FACTOR_BLOCK_MAX_MS 900000
#define SECOND_FACTOR_FORGOTTEN_MS 86400000

/* A refused command changes nothing, but a wrong code has to be counted. Its command therefore has
 * the outcome COMMAND_OK, with this as the result's sequence. */
#define SECOND_FACTOR_WRONG_CODE UINT64_MAX

/* ---- records ---- */

struct second_factor {
    struct bytes secret;
    uint64_t last_step;  /* the latest whose code was used */
    uint64_t used_steps; /* bit N: the code of last_step - N was used */
    uint64_t failures;   /* wrong codes in a row */
    uint64_t failed_ms;
    uint64_t failed_proof;   /* a checksum of the last SECOND_FACTOR_PROVE with a wrong code */
    uint64_t accepted_index; /* the log entry that last had a right code */
    /* From the setup, so that its confirmation can be repeated: */
    struct bytes session; /* a token's id */
    uint64_t password_index;
    uint64_t expires_ms;
};
RECORD_TYPE(second_factor_record, struct second_factor, struct bytes user_id);
/* Between BeginTotp and ConfirmTotp. */
RECORD_TYPE(factor_setup_record, struct second_factor, struct bytes user_id);
/* The hashes of the unused recovery codes. */
RECORD_TYPE(recovery_codes_record, struct bytes, struct bytes user_id);

/* Hashes a code or a recovery code as it was typed: case, white space and dashes do not count. */
void second_factor_hash_code(struct bytes user_id, struct bytes code,
                             uint8_t out[ACCOUNT_HASH_BYTES]);

/* ---- what a COMMAND_SECOND_FACTOR carries ---- */

/* Each has a user_id, and names its other fields. */
enum second_factor_operation {
    SECOND_FACTOR_BEGIN = 1,    /* password, session, secret */
    SECOND_FACTOR_CONFIRM = 2,  /* session, code, recovery_codes */
    SECOND_FACTOR_REMOVE = 3,   /* password, code */
    SECOND_FACTOR_OVERRIDE = 4, /* an admin removes another's */
    /* code, inner. Applies the inner command, and uses the code if that needs one. The result is
     * the inner command's. After COMMAND_SECOND_FACTOR_BLOCKED, its sequence is the seconds left.
     */
    SECOND_FACTOR_PROVE = 5,
};

struct second_factor_change {
    uint64_t operation;
    struct bytes user_id;
    struct bytes password; /* the hash that was verified */
    struct bytes session;
    struct bytes secret;
    struct bytes code;           /* its hash */
    struct bytes recovery_codes; /* their hashes */
    uint64_t inner_kind;         /* of accounts or mail */
    struct bytes inner;          /* the one field of that command */
};

void second_factor_change_encode(const struct second_factor_change *change, struct buf *out);
/* Appends the whole command. Here `inner` is an encoded command, which also gives its kind. Errors
 * are those of `out`. */
void second_factor_append_command(const struct second_factor_change *change, struct buf *out);
/* Also checks that the operation is known and has its fields. `inner` is set for
 * SECOND_FACTOR_PROVE. Errors: ERR_CORRUPT, also for another kind of command. */
[[nodiscard]] int second_factor_read_command(const struct command *command,
                                             struct second_factor_change *out,
                                             struct command *inner);
/* "begin" and so on, for a decoded change. */
const char *second_factor_change_name(const struct second_factor_change *change);

#endif
