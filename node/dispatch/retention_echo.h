/* Lets a client keep `expire_newest: false` when it reads a Retention and writes it back.
 *
 * Stubs in which that field has no presence omit a false, which would then mean true. But they do
 * send back the fields that they do not know, so a response repeats the false in a reserved one. */
#ifndef RAFTOGRAM_DISPATCH_RETENTION_ECHO_H
#define RAFTOGRAM_DISPATCH_RETENTION_ECHO_H

#include "raftogram/v1/messaging.pb-c.h"

#define RETENTION_ECHO_FIELD 6

/* For a response. The field is static, so the message must not be freed by protobuf-c. */
static inline void retention_echo_add(Raftogram__V1__Retention *retention)
{
    static uint8_t one = 1;
    static ProtobufCMessageUnknownField echo = {RETENTION_ECHO_FIELD, PROTOBUF_C_WIRE_TYPE_VARINT,
                                                sizeof(one), &one};
    if (retention->max_age_ms != 0 && !retention->expire_newest) {
        retention->base.n_unknown_fields = 1;
        retention->base.unknown_fields = &echo;
    }
}

/* For a request that still has its unknown fields. An explicit expire_newest keeps its value. */
static inline void retention_echo_read(Raftogram__V1__Retention *retention)
{
    for (unsigned i = 0; i < retention->base.n_unknown_fields; i++) {
        if (retention->base.unknown_fields[i].tag == RETENTION_ECHO_FIELD) {
            retention->newest_case = RAFTOGRAM__V1__RETENTION__NEWEST_EXPIRE_NEWEST;
        }
    }
}

#endif
