/* The service `metadata`: an application's own data on channels. It also reads the metadata of any
 * request. For a response, use metadata_map_set(). */
#ifndef RAFTOGRAM_SERVICES_METADATA_H
#define RAFTOGRAM_SERVICES_METADATA_H

#include "chat/metadata/metadata_map.h"

struct work;

extern const struct service metadata_service;

/* For prepare(): replaces `out` with the stored form of the field `metadata` of `request`. False:
 * the call has been ended, with an error that names the limit. */
[[nodiscard]] bool metadata_prepare(struct work *work, const ProtobufCMessage *request,
                                    struct buf *out);

#endif
