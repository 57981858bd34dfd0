/* Preloaded into the programs of the portable archive. The modules that the host's nsswitch.conf
 * names were built for the host's C library and may crash in ours, so lookups use only the two
 * sources that glibc has built in. This also keeps them away from the host's nscd. */
#include <nss.h>
#include <stdio.h>
#include <unistd.h>

static const struct {
    const char *database;
    const char *sources;
} lookups[] = {
    {"hosts", "files dns"}, {"passwd", "files"},    {"group", "files"},
    {"services", "files"},  {"protocols", "files"}, {"networks", "files"},
};

__attribute__((constructor)) static void use_builtin_sources(void)
{
    for (size_t i = 0; i < sizeof(lookups) / sizeof(lookups[0]); i++) {
        if (__nss_configure_lookup(lookups[i].database, lookups[i].sources) != 0) {
            (void)fprintf(stderr, "raftogram: cannot set up the lookup of %s\n",
                          lookups[i].database);
            _exit(1);
        }
    }
}
