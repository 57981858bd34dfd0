/* The media types of common file name extensions. Threads: any. */
#ifndef RAFTOGRAM_BASE_MEDIA_TYPE_H
#define RAFTOGRAM_BASE_MEDIA_TYPE_H

/* Returns a static string, or NULL for an unknown extension. */
const char *media_type_of_name(const char *name);

#endif
