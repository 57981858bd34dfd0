/* Generated from the METHOD() rows by ./do generate. DO NOT EDIT. */
#include <stddef.h>

/* clang-format off */
static const char *const methods_with_optional_target[] = {
    "Backup",
    "CreateInvite",
    "Export",
    "SetLinkPreviews",
    "SetLinks",
    "SetRetentionPolicy",
    NULL,
};
