/* For the daemon under ThreadSanitizer, which does not know pthread_clockjoin_np() and would take
 * all that follows such a join for a race. It knows pthread_timedjoin_np(). */
#include <pthread.h>
#include <time.h>

int pthread_clockjoin_np(pthread_t thread, void **result, clockid_t clock,
                         const struct timespec *until)
{
    struct timespec now;
    struct timespec wall;
    (void)clock_gettime(clock, &now);
    (void)clock_gettime(CLOCK_REALTIME, &wall);
    wall.tv_sec += until->tv_sec - now.tv_sec + 1;
    return pthread_timedjoin_np(thread, result, &wall);
}
