/* POST /v1/files, GET and HEAD /v1/files/ID, and /v1/uploads. Errors have Connect's form.
 *
 * Reading order: files.c, file_upload.c, tus.c, file_download.c, file_headers.c, file_preview.c. */
#ifndef RAFTOGRAM_HTTP_FILES_H
#define RAFTOGRAM_HTTP_FILES_H

#include "http_internal.h"

#define FILES_PATH "/v1/files"
#define UPLOADS_PATH "/v1/uploads"

/* True for UPLOADS_PATH and the paths below it. */
bool tus_has_path(const char *path);
/* True for those, FILES_PATH, the paths below it, and those of pictures. */
bool files_has_path(const char *path);
/* The only one of them that needs no credential. */
bool files_is_of_logo(const char *path);
/* Each returns true if the response comes later. Otherwise it is `answer`. */
bool files_serve(const struct request *request, struct answer *answer);
/* avatar.c: `rest` is what follows ACCOUNTS_AVATARS_PATH or EMOJI_PATH. */
bool avatar_serve(const struct request *request, const char *rest, struct answer *answer);
bool emoji_serve(const struct request *request, const char *rest, struct answer *answer);
bool logo_serve(const struct request *request, const char *version, struct answer *answer);
bool file_upload_serve(const struct request *request, struct answer *answer);
struct dispatch_status;
/* Reads the value of durationMs; 0 if it is empty. False: it is invalid, and `status` says so. */
bool file_upload_read_duration(struct bytes text, uint32_t *out, struct dispatch_status *status);
struct dispatch_upload_head;
/* For an upload that was announced: `file` describes it, whatever the request says, and must last
 * until `done`. That always runs, also if this returns false. The response is plain text. */
bool file_upload_serve_announced(struct session *session, const struct dispatch_upload_head *file,
                                 void (*done)(const struct dispatch_upload_head *file),
                                 struct answer *answer);
struct dispatch_upload;
struct Raftogram__V1__File;
typedef void file_upload_describe(const struct session *session,
                                  const struct dispatch_upload *upload,
                                  const struct Raftogram__V1__File *file, struct answer *answer);
/* For a request about an upload that can be continued. `describe` makes a successful response. */
bool file_upload_serve_resumable(struct session *session, const struct dispatch_upload_head *head,
                                 file_upload_describe *describe, struct answer *answer);
bool tus_serve(const struct request *request, struct answer *answer);
enum http_method tus_method_of(const struct http_head *head);
bool file_download_serve(const struct request *request, const char *file_id, struct answer *answer);
bool file_preview_serve(const struct request *request, const char *file_id, const char *side,
                        struct answer *answer);

#endif
