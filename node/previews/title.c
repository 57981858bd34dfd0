/* Recognizes the titles of pages that stand in for the one that was asked for, although their
 * status is 200. A missing card does less harm than a wrong one. */
#include "base/ascii.h"
#include "previews/preview_internal.h"

/* A part of a title must be one of these, or with a final space begin with it. */
static const char *const phrases[] = {
    /* errors */
    "404",
    "404 not found",
    "404 page not found",
    "error 404",
    "not found",
    "page not found",
    "error",
    "403 forbidden",
    "forbidden",
    "access denied",
    "access to this page has been denied",
    "request rejected",
    "service unavailable",
    "too many requests",
    "unsupported browser",
    /* checks for bots */
    "just a moment",
    "one moment, please",
    "please wait",
    "attention required",
    "captcha",
    "checking your browser",
    "checking your browser ",
    "are you a robot",
    "robot check",
    "robot or human",
    "verify you are human",
    "human verification",
    "security check",
    "making sure you're not a bot",
    "pardon our interruption",
    "client challenge",
    "ddos-guard",
    /* logins */
    "login",
    "log in",
    "sign in",
    "sign-in",
    "log in to your account",
    "sign in to your account",
    "log in to continue",
    "sign in to continue",
    "log in or sign up",
    "single sign-on",
    "anmelden",
    "anmeldung",
    "connexion",
    "iniciar sesión",
    "ログイン",
    "登录",
    /* consent */
    "before you continue",
    "before you continue to ",
    "bevor sie zu ",
    "avant d'accéder à ",
    "cookie consent",
    "cookie wall",
    "we value your privacy",
    "your privacy choices",
    /* pages that a script replaces */
    "redirecting",
    "loading",
};

static const char *const separators[] = {" | ", " - ", " – ", " — ", " · ", " • "};

static bool is_phrase(struct bytes part)
{
    static const char ellipsis[] = "…";
    const char *text = part.data;
    const size_t size = strlen(ellipsis);
    if (part.size >= size && memcmp(text + part.size - size, ellipsis, size) == 0) {
        part.size -= size;
    }
    while (part.size > 0 && strchr(".!? ", text[part.size - 1]) != NULL) {
        part.size--;
    }
    for (size_t i = 0; i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        const bool is_prefix = phrases[i][strlen(phrases[i]) - 1] == ' ';
        if (is_prefix ? ascii_has_prefix(part, phrases[i]) : ascii_equal(part, phrases[i])) {
            return true;
        }
    }
    return false;
}

bool title_is_obstacle(const char *title)
{
    const char *part = title;
    for (const char *at = title; *at != '\0'; at++) {
        for (size_t i = 0; at >= part && i < sizeof(separators) / sizeof(separators[0]); i++) {
            if (ascii_has_prefix(bytes_of_text(at), separators[i])) {
                if (is_phrase((struct bytes){part, (size_t)(at - part)})) {
                    return true;
                }
                part = at + strlen(separators[i]);
            }
        }
    }
    return is_phrase(bytes_of_text(part));
}
