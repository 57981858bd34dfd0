/* Replaces sendmsg(2) for gRPC. Whenever a stream's next message is asked for, gRPC (1.51) sends a
 * WINDOW_UPDATE for the last one, however small that was, and no option changes it. Each is a
 * packet that wakes the other node. With MSG_MORE the kernel keeps them until the next ordinary
 * write, or for 200 ms at most. No byte is changed or lost. */
#include "rpc/rpc_internal.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Thread_local bool is_gathering;

void rpc_window_gather(bool is_on)
{
    is_gathering = is_on;
}

#ifndef RPC_TSAN /* which learns the order of threads from a sendmsg() of its own */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
    return syscall(SYS_sendmsg, fd, message, is_gathering ? flags | MSG_MORE : flags);
}
#endif
