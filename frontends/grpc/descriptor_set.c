/* Embeds the descriptors of proto/, from which server reflection responds. */
#include "descriptors.h"

static const unsigned char encoded[] = {
#embed DESCRIPTORS_FILE
};

const struct bytes descriptor_set_of_proto = {encoded, sizeof(encoded)};
