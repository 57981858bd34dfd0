/* Routes the requests for files and pictures. */
#include "files.h"

#include "connect/connect.h"
#include "services/accounts/accounts.h"
#include "services/emoji/emoji.h"
#include "services/organization/organization.h"

static bool is_of_avatar(const char *path)
{
    return strncmp(path, ACCOUNTS_AVATARS_PATH, strlen(ACCOUNTS_AVATARS_PATH)) == 0;
}

static bool is_of_emoji(const char *path)
{
    return strncmp(path, EMOJI_PATH, strlen(EMOJI_PATH)) == 0;
}

bool files_is_of_logo(const char *path)
{
    return strncmp(path, ORGANIZATION_LOGO_PATH, strlen(ORGANIZATION_LOGO_PATH)) == 0;
}

bool files_has_path(const char *path)
{
    size_t size = strlen(FILES_PATH);
    return is_of_avatar(path) || is_of_emoji(path) || files_is_of_logo(path) ||
           tus_has_path(path) ||
           (strncmp(path, FILES_PATH, size) == 0 && (path[size] == '\0' || path[size] == '/'));
}

bool files_serve(const struct request *request, struct answer *answer)
{
    const char *rest = request->path + strlen(FILES_PATH);
    enum http_method method = request->head->method;
    bool has_id = rest[0] != '\0';
    if (request->is_over) {
        connect_refuse(503, DISPATCH_UNAVAILABLE, "too many connections: try again later", answer);
        return false;
    }
    if (tus_has_path(request->path)) {
        return tus_serve(request, answer);
    }
    if (is_of_avatar(request->path)) {
        return avatar_serve(request, request->path + strlen(ACCOUNTS_AVATARS_PATH), answer);
    }
    if (is_of_emoji(request->path)) {
        return emoji_serve(request, request->path + strlen(EMOJI_PATH), answer);
    }
    if (files_is_of_logo(request->path)) {
        return logo_serve(request, request->path + strlen(ORGANIZATION_LOGO_PATH), answer);
    }
    if (!has_id && method == HTTP_METHOD_POST) {
        return file_upload_serve(request, answer);
    }
    if (has_id && (method == HTTP_METHOD_GET || method == HTTP_METHOD_HEAD)) {
        char side[8];
        return request_argument(request, "preview", side, sizeof(side))
                   ? file_preview_serve(request, rest + 1, side, answer)
                   : file_download_serve(request, rest + 1, answer);
    }
    connect_refuse(405, DISPATCH_UNIMPLEMENTED,
                   "upload with POST " FILES_PATH ", and download with GET " FILES_PATH "/ID",
                   answer);
    answer->allow = has_id ? "GET, HEAD" : "POST";
    return false;
}
