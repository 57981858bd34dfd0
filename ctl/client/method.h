/* Finds a method of the client API by its name. */
#ifndef RAFTOGRAM_CTL_METHOD_H
#define RAFTOGRAM_CTL_METHOD_H

#include <protobuf-c/protobuf-c.h>

#define METHOD_PATH_BYTES_MAX 128

/* Also writes "/package.Service/Method" to `path`. The method must exist (CHECKed). */
[[nodiscard]] const ProtobufCMethodDescriptor *method_find(const char *name,
                                                           char path[METHOD_PATH_BYTES_MAX]);

#endif
