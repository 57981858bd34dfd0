/* Tells whose a host name is, by the public suffix list. */
#ifndef RAFTOGRAM_CTL_IMPORT_PUBLIC_SUFFIX_H
#define RAFTOGRAM_CTL_IMPORT_PUBLIC_SUFFIX_H

/* True if both hosts lie under one registered domain, such as example.co.uk. They may end with a
 * port. False without the list. */
bool public_suffix_same_owner(const char *a, const char *b);

#endif
