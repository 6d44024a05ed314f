/*
 * Delays or fails the syncs of a process.
 *
 * TEST_SYNC names a file with two signed 64-bit integers in native byte order: the milliseconds by
 * which each sync is delayed, and the error number with which it fails, or 0. The file is mapped,
 * so new values take effect at once in a running process. Without the variable nothing changes.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

typedef int sync_function(int);

struct control {
    int64_t delay_ms;
    int64_t error;
};

static const struct control *control;

__attribute__((constructor)) static void map_control(void)
{
    const char *path = getenv("TEST_SYNC");
    if (path == NULL)
        return;
    void *mapped = MAP_FAILED;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file >= 0)
        mapped = mmap(NULL, sizeof *control, PROT_READ, MAP_SHARED, file, 0);
    if (mapped == MAP_FAILED) {
        perror(path);
        _exit(127);
    }
    close(file);
    control = mapped;
}

static int controlled_sync(const char *name, int file)
{
    if (control != NULL) {
        int64_t delay_ms = __atomic_load_n(&control->delay_ms, __ATOMIC_RELAXED);
        int64_t error = __atomic_load_n(&control->error, __ATOMIC_RELAXED);
        if (delay_ms > 0) {
            struct timespec delay = { delay_ms / 1000, delay_ms % 1000 * 1000000 };
            nanosleep(&delay, NULL);
        }
        if (error != 0) {
            errno = (int)error;
            return -1;
        }
    }
    return ((sync_function *)dlsym(RTLD_NEXT, name))(file);
}

int fsync(int file)
{
    return controlled_sync("fsync", file);
}

int fdatasync(int file)
{
    return controlled_sync("fdatasync", file);
}
