/* The command-line client: reads the words, opens the cluster, runs the verb. */
#include "accounts/confirm_login.h"
#include "cli/arguments.h"
#include "cli/complain.h"
#include "cli/prompt.h"
#include "client/connection.h"
#include "verbs.h"

#include <locale.h>
#include <stdio.h>

static int run(struct arguments *arguments)
{
    const struct verb *verb = arguments->verb;
    if (verb->is_local && (verb->needs_cluster == NULL || !verb->needs_cluster(arguments))) {
        return verb->run(NULL, arguments);
    }
    struct connection connection;
    int code = connection_open(&connection, arguments, CONNECTION_AS_CALLER);
    if (code != 0) {
        return code;
    }
    cluster_set_confirmer(connection.cluster, prompt_has_terminal() ? confirm_login : NULL);
    code = verb->run(connection.cluster, arguments);
    connection_explain(&connection, code);
    connection_close(&connection);
    return code;
}

static int run_words(int argc, char **argv, struct arguments *arguments)
{
    if (argc == 1) {
        verbs_print_overview(stderr);
        return EXIT_USAGE;
    }
    int code = arguments_parse(argc, argv, verbs_all, arguments);
    if (code != 0) {
        return code;
    }
    if (arguments->is_version) {
        return verb_version.run(NULL, arguments);
    }
    if (!arguments->is_help) {
        return run(arguments);
    }
    if (arguments->verb == NULL) {
        verbs_print_overview(stdout);
    } else {
        verbs_print_help(arguments->verb);
    }
    return EXIT_DONE;
}

int main(int argc, char **argv)
{
    /* wcwidth() needs a UTF-8 locale. The output is UTF-8 whatever the user's locale is. */
    setlocale(LC_CTYPE, "C.UTF-8");
    struct arguments arguments = {0};
    int code = run_words(argc, argv, &arguments);
    arguments_finish(&arguments);
    if (fflush(stdout) != 0 || ferror(stdout)) {
        complain("cannot write the output");
        return code == EXIT_DONE ? EXIT_REFUSED : code;
    }
    return code;
}
