/*
 * Counts the allocations of a program that runs under valgrind, which redirects the calls of
 * mimalloc to these wrappers. So the counted program is the one that users run.
 *
 * COST_DIRECTORY names a directory. The file PID.allocations in it has two unsigned 64-bit integers
 * in native byte order: the calls so far, and the bytes that they asked for. Valgrind runs one
 * thread at a time.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include <valgrind/valgrind.h>

static struct {
    uint64_t calls, bytes;
} *counts;

__attribute__((constructor)) static void map_counts(void)
{
    if (!RUNNING_ON_VALGRIND)
        return;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%d.allocations", getenv("COST_DIRECTORY"), getpid());
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    counts = MAP_FAILED;
    if (file >= 0 && ftruncate(file, sizeof *counts) == 0)
        counts = mmap(NULL, sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (counts == MAP_FAILED) {
        perror(path);
        _exit(127);
    }
    close(file);
}

/* A function with fewer arguments ignores the others. `size` computes the bytes from them. */
#define COUNT(function, size)                                                                      \
    void *I_WRAP_SONAME_FNNAME_ZU(NONE, function)(size_t first, size_t second, size_t third)       \
    {                                                                                              \
        OrigFn original;                                                                           \
        void *memory;                                                                              \
        VALGRIND_GET_ORIG_FN(original);                                                            \
        counts->calls += 1;                                                                        \
        counts->bytes += size;                                                                     \
        CALL_FN_W_WWW(memory, original, first, second, third);                                     \
        return memory;                                                                             \
    }

COUNT(mi_wmalloc_small, first * sizeof(size_t))
COUNT(mi_wzalloc_small, first * sizeof(size_t))
COUNT(mi_malloc, first)
COUNT(mi_zalloc, first)
COUNT(mi_realloc, second)
COUNT(mi_malloc_aligned, first)
COUNT(mi_zalloc_aligned, first)
COUNT(mi_realloc_aligned, second)
