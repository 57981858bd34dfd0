/* The table of flags: what the command line takes, help explains and the shells complete. */
#ifndef RAFTOGRAM_CTL_FLAGS_H
#define RAFTOGRAM_CTL_FLAGS_H

#include <stddef.h>
#include <stdint.h>

/* Indexes of the table. */
enum flag_id {
    FLAG_ADDR,
    FLAG_FORWARD,
    FLAG_OUTPUT,
    FLAG_TIMEOUT,
    FLAG_CA,
    FLAG_CERT,
    FLAG_KEY,
    FLAG_TOKEN_FILE,
    FLAG_HELP,
    FLAG_VERSION,
    FLAG_AUTHOR,
    FLAG_ID,
    FLAG_NAME,
    FLAG_AFTER,
    FLAG_LIMIT,
    FLAG_ALL,
    FLAG_LIVE,
    FLAG_PREFIX,
    FLAG_LAST,
    FLAG_WATCH,
    FLAG_LINES,
    FLAG_ROLES,
    FLAG_AUD,
    FLAG_ISS,
    FLAG_KID,
    FLAG_TTL,
    FLAG_MAX_MESSAGES,
    FLAG_MAX_BYTES,
    FLAG_MAX_AGE,
    FLAG_DEDUPE_WINDOW,
    FLAG_EXPIRE_NEWEST,
    FLAG_INVITE,
    FLAG_INVITE_FILE,
    FLAG_PASSWORD_FILE,
    FLAG_USES,
    FLAG_RENEW,
    FLAG_ADD_NODE,
    FLAG_IN_PLACE,
    FLAG_SAN,
    FLAG_PRIVATE,
    FLAG_MEMBERS,
    FLAG_TOPIC,
    FLAG_HISTORY,
    FLAG_FILE,
    FLAG_FORCE,
    FLAG_CHANNEL,
    FLAG_SINCE,
    FLAG_BEFORE,
    FLAG_PAGE,
    FLAG_FILES,
    FLAG_FORMAT,
    FLAG_CREATOR,
    FLAG_THREAD,
    FLAG_ALSO_IN_CHANNEL,
    FLAG_JOINED,
    FLAG_QUERY,
    FLAG_UNREAD,
    FLAG_MESSAGES,
    FLAG_ACME,
    FLAG_DOMAIN,
    FLAG_ACME_DIRECTORY,
    FLAG_ACME_CA,
    FLAG_ACME_PORT,
    FLAG_DRY_RUN,
    FLAG_RENAME,
    FLAG_USER,
    FLAG_TEAM,
    FLAG_FILES_TOKEN_FILE,
    FLAG_FILES_ORIGIN,
    FLAG_UNCLAIMED,
    FLAG_MATCH_FORMS,
    FLAG_REPLICA,
    FLAG_QUICK,
    FLAG_WITHOUT,
    FLAG_HAS_FILE,
    FLAG_ACME_EAB_KEY_ID,
    FLAG_ACME_EAB_KEY_FILE,
    FLAG_YES,
    FLAG_GUEST,
    FLAG_CHANNELS,
    FLAG_UNTIL,
    FLAG_FILTER,
    FLAG_BACKUP_S3,
    FLAG_BACKUP_CREDENTIALS,
    FLAG_BACKUP_REGION,
    FLAG_CODE,
    FLAG_CONFIG,
    FLAG_CLUSTER,
    FLAG_EMAIL,
    FLAG_MAIL,
    FLAG_BACKUP_KEY,
    FLAG_SKIP_DAMAGED,
    FLAG_ACTOR,
    FLAG_TARGET,
    FLAG_MANIFEST,
    FLAG_LANGUAGE,
    FLAG_ADOPT,
    FLAG_KINDS,
    FLAG_DEFAULT_ONLY,
    FLAG_DELAY,
    FLAG_USERS,
    FLAG_MEMBER_ID,
    FLAG_HAS_LINK,
    FLAG_FILE_TYPE,
    FLAG_BACKUP,
    FLAG_DELETED,
    FLAG_HOLD,
    FLAG_WITHOUT_S3_FILES,
    FLAG_KEEP_ACCESS,
    FLAG_AS_IT_WAS,
    FLAG_ALL_CONVERSATIONS,
    FLAG_METADATA,
    FLAG_SHARES_READS,
    FLAG_EVERY,
    FLAG_ZONE,
    FLAG_IN_THREAD,
    FLAG_WITH_USER,
    FLAGS_COUNT,
};
/* An abbreviation that fits a flag before one of these never means a later one, so that new flags
 * do not break scripts. */
#define FLAGS_FIRST_LATE                                                                     \
    FLAG_INVITE, FLAG_FILE, FLAG_FORMAT, FLAG_CREATOR, FLAG_THREAD, FLAG_ACME, FLAG_DRY_RUN, \
        FLAG_REPLICA, FLAG_QUICK, FLAG_WITHOUT, FLAG_GUEST, FLAG_BACKUP_KEY, FLAG_KINDS,     \
        FLAG_BACKUP, FLAG_HOLD, FLAG_WITHOUT_S3_FILES, FLAG_ALL_CONVERSATIONS

/* Every subcommand takes the flags before this one. The others are options. */
#define FLAGS_FIRST_OPTION FLAG_AUTHOR
/* A set of options, with a bit for each: OPTION(LIMIT) | OPTION(ALL). It is a scalar, so that
 * tables can be initialized with such expressions. */
__extension__ typedef unsigned __int128 option_set;
#define OPTION(name) OPTION_OF(FLAG_##name)
#define OPTION_OF(id) ((option_set)1 << (id))

/* What happens if a flag is given again with another value. */
enum flag_repeat {
    REPEAT_OVERRIDES, /* with a warning, so that a wrapper's defaults can be changed */
    REPEAT_JOINS,     /* the values form one list */
    REPEAT_ADDS,      /* each value is taken on its own */
    REPEAT_FAILS,     /* both values may be meant, but only one can apply */
};

struct flag {
    const char *name;    /* without dashes */
    const char *alias;   /* a second name; may be NULL */
    const char *value;   /* placeholder or choices ("table|json"); NULL: the flag has no value */
    const char *summary; /* one line */
    const char *note;    /* a second line of help; may be NULL */
    size_t text_offset;  /* of the field of struct arguments that takes its text; 0: none */
    enum flag_repeat repeat;
};

extern const struct flag flags[FLAGS_COUNT];

/* Returns the flag that an error names for a set of options that is not empty. */
const struct flag *flag_of_options(option_set options);

#endif
