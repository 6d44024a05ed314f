/*
 * Shifts the wall clock of a process. The monotonic clock stays as it is.
 *
 * TEST_CLOCK names a file with two signed 64-bit integers in native byte order, in milliseconds:
 * the offset of the wall clock, and the time that the machine has slept, which the wall clock and
 * the boot clock both show. The file is mapped, so new values take effect at once in a running
 * process. Without the variable the clocks are those of the system.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

/* Added to the boot clock, so that no test depends on how long ago its machine was started. */
#define UPTIME_MS 86400000

typedef int clock_function(clockid_t, struct timespec *);

static clock_function *system_clock;
static const int64_t *offset_ms;

__attribute__((constructor)) static void map_offset(void)
{
    const char *path = getenv("TEST_CLOCK");
    if (path == NULL)
        return;
    void *mapped = MAP_FAILED;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file >= 0)
        mapped = mmap(NULL, 2 * sizeof *offset_ms, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) {
        perror(path);
        _exit(127);
    }
    close(file);
    offset_ms = mapped;
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
    /* Constructors of other libraries may call this first; all threads find the same function. */
    clock_function *read_clock = __atomic_load_n(&system_clock, __ATOMIC_RELAXED);
    if (read_clock == NULL) {
        read_clock = (clock_function *)dlsym(RTLD_NEXT, "clock_gettime");
        __atomic_store_n(&system_clock, read_clock, __ATOMIC_RELAXED);
    }
    int result = read_clock(clock, time);
    if (result != 0 || offset_ms == NULL
        || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE && clock != CLOCK_BOOTTIME))
        return result;
    int64_t offset = __atomic_load_n(&offset_ms[1], __ATOMIC_RELAXED);
    offset += clock == CLOCK_BOOTTIME ? UPTIME_MS : __atomic_load_n(offset_ms, __ATOMIC_RELAXED);
    int64_t nanoseconds = time->tv_nsec + offset % 1000 * 1000000;
    time->tv_sec += offset / 1000 + (nanoseconds >= 1000000000) - (nanoseconds < 0);
    time->tv_nsec = (nanoseconds + 1000000000) % 1000000000;
    return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone)
{
    struct timespec now;
    (void)zone;
    if (clock_gettime(CLOCK_REALTIME, &now) != 0)
        return -1;
    time->tv_sec = now.tv_sec;
    time->tv_usec = now.tv_nsec / 1000;
    return 0;
}

time_t time(time_t *seconds)
{
    struct timespec now;
    if (clock_gettime(CLOCK_REALTIME, &now) != 0)
        return -1;
    if (seconds != NULL)
        *seconds = now.tv_sec;
    return now.tv_sec;
}
