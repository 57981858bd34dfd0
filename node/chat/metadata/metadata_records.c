/* The records of metadata. */
#include "chat/records/record_types.h"

const struct record_type *const metadata_records[] = {NULL};
