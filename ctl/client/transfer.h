/* Runs a stream that moves a file, and repeats it at another node when it breaks. */
#ifndef RAFTOGRAM_CTL_TRANSFER_H
#define RAFTOGRAM_CTL_TRANSFER_H

#include "cli/arguments.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

/* The callbacks run one at a time, on any thread. Those that return an int return 0, or an exit
 * code after a line on stderr, which ends the transfer. */
struct transfer {
    const char *path;       /* /package.Service/Method */
    const char *name;       /* of the file, for errors */
    struct answer *refusal; /* as in struct cluster_call */
    const ProtobufCMessageDescriptor *response;
    /* Packs the next request of an attempt, and says whether it is the last one. */
    int (*pack)(void *context, bool is_first, struct buf *out, bool *is_last);
    /* Takes ownership of `response`. */
    int (*take)(void *context, ProtobufCMessage *response);
    /* Returns whether the transfer is done, however its stream has ended. */
    bool (*is_done)(const void *context);
    const uint64_t *offset; /* how far it is in the file */
    void *context;
};

/* Returns 0, or an exit code after a line on stderr. */
[[nodiscard]] int transfer_run(struct cluster *cluster, const struct arguments *arguments,
                               const struct transfer *transfer);

/* Starts a SHA-256, or starts it again. `*digest` is NULL at first; EVP_MD_CTX_free() frees it.
 * Returns 0, or an exit code after a line on stderr. */
[[nodiscard]] int transfer_digest_begin(EVP_MD_CTX **digest);
/* Ends the digest, and compares it with the hex digits of File.sha256. */
bool transfer_digest_matches(EVP_MD_CTX *digest, const char *sha256);

#endif
