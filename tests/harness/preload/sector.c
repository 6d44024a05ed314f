/*
 * Makes one sector of a file unreadable.
 *
 * TEST_BAD_SECTOR is "OFFSET:PATH". Each pread of that file that includes the byte at the offset
 * fails with EIO. Without the variable nothing changes.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

typedef ssize_t read_function(int, void *, size_t, off64_t);

static read_function *system_read;
static off64_t bad_offset = -1;
static char *path;

__attribute__((constructor)) static void find_sector(void)
{
    system_read = (read_function *)dlsym(RTLD_NEXT, "pread64");
    const char *sector = getenv("TEST_BAD_SECTOR");
    if (sector != NULL) {
        bad_offset = strtoll(sector, &path, 10);
        path++;
    }
}

ssize_t pread64(int file, void *bytes, size_t count, off64_t offset)
{
    struct stat opened, bad;
    if (offset <= bad_offset && (size_t)(bad_offset - offset) < count && fstat(file, &opened) == 0
        && stat(path, &bad) == 0 && opened.st_dev == bad.st_dev && opened.st_ino == bad.st_ino) {
        errno = EIO;
        return -1;
    }
    return system_read(file, bytes, count, offset);
}
