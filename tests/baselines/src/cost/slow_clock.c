/*
 * Slows the clocks and the timeouts of a process down. Under valgrind a checkout takes some thirty
 * times as long, so heartbeats and polls would otherwise count thirty times, and time out.
 *
 * The file `slow-since` in COST_DIRECTORY has the monotonic time in nanoseconds from which the
 * clocks are slow, or 0: a signed 64-bit integer in native byte order. All servers map it.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define FACTOR 100
#define SECOND 1000000000LL
/* Longer timeouts do not end during a count, and could overflow. */
#define TIMEOUT_MAX (1000 * SECOND)
/* Declares `original`, the function of the C library. */
#define ORIGINAL(function)                                                                         \
    static __typeof__(function) *original;                                                         \
    if (original == NULL)                                                                          \
    original = dlsym(RTLD_NEXT, #function)

static const int64_t never;
static const volatile int64_t *since = &never;

__attribute__((constructor)) static void map_since(void)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/slow-since", getenv("COST_DIRECTORY"));
    int file = open(path, O_RDONLY | O_CLOEXEC);
    since = mmap(NULL, sizeof *since, PROT_READ, MAP_SHARED, file, 0);
    if (since == MAP_FAILED) {
        perror(path);
        _exit(127);
    }
    close(file);
}

static int64_t nanoseconds(const struct timespec *time)
{
    return time->tv_sec * SECOND + time->tv_nsec;
}

static struct timespec timespec(int64_t time)
{
    return (struct timespec){time / SECOND, time % SECOND};
}

static int64_t stretched(int64_t timeout)
{
    return *since == 0 || timeout < 0 || timeout > TIMEOUT_MAX ? timeout : timeout * FACTOR;
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    ORIGINAL(clock_gettime);
    int result = original(clock, time);
    struct timespec monotonic = *time;
    if (clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME)
        original(CLOCK_MONOTONIC, &monotonic);
    else if (clock != CLOCK_MONOTONIC)
        return result;
    int64_t passed = nanoseconds(&monotonic) - *since;
    if (*since != 0 && passed > 0)
        *time = timespec(nanoseconds(time) - passed + passed / FACTOR);
    return result;
}

int epoll_wait(int file, struct epoll_event *events, int count, int timeout_ms)
{
    ORIGINAL(epoll_wait);
    return original(file, events, count, stretched(timeout_ms * 1000000LL) / 1000000);
}

int nanosleep(const struct timespec *time, struct timespec *left)
{
    ORIGINAL(nanosleep);
    struct timespec longer = timespec(stretched(nanoseconds(time)));
    return original(&longer, left);
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left)
{
    ORIGINAL(clock_nanosleep);
    int64_t origin = flags & TIMER_ABSTIME ? *since : 0;
    struct timespec longer = timespec(origin + stretched(nanoseconds(time) - origin));
    return original(clock, flags, &longer, left);
}

/* Rust calls futex(2) this way. The timeout of FUTEX_WAIT_BITSET is a monotonic time. */
long syscall(long number, ...)
{
    ORIGINAL(syscall);
    long args[6];
    va_list list;
    va_start(list, number);
    for (int place = 0; place < 6; place++)
        args[place] = va_arg(list, long);
    va_end(list);
    int command = number == SYS_futex ? args[1] & FUTEX_CMD_MASK : -1;
    struct timespec longer;
    if ((command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) && args[3] != 0) {
        int64_t origin = command == FUTEX_WAIT_BITSET ? *since : 0;
        longer = timespec(origin + stretched(nanoseconds((void *)args[3]) - origin));
        args[3] = (long)&longer;
    }
    return original(number, args[0], args[1], args[2], args[3], args[4], args[5]);
}
