/* The records of end_users. */
#include "chat/records/record_types.h"

const struct record_type *const end_user_records[] = {NULL};
