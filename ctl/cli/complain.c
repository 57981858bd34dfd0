/* Prints the line of a failure. */
#include "cli/complain.h"

#include "base/progress.h"
#include "cli/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

void complain(const char *format, ...)
{
    SCOPED(buf) text = {};
    SCOPED(buf) line = {};
    char raw[2048];
    va_list list;
    va_start(list, format);
    vsnprintf(raw, sizeof(raw), format, list);
    va_end(list);
    /* Parts of the text may come from a node or from the command line. */
    text_append_printable(&text, bytes_of_text(raw));
    buf_printf(&line, "raftogramctl: %s\n", buf_text(&text));
    progress_clear();
    fputs(buf_text(&line), stderr);
}

void complain_out_of_memory(void)
{
    fflush(stdout);
    progress_clear();
    fputs("raftogramctl: out of memory\n", stderr);
    _exit(EXIT_REFUSED); /* exit() would run destructors under gRPC's threads */
}
