/*
 * A slow name server for the domain "test", in which each name is 127.0.0.1.
 *
 * TEST_DNS_MS is the duration of each lookup, in milliseconds.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

typedef int lookup_function(const char *, const char *, const struct addrinfo *,
                            struct addrinfo **);

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **result)
{
    lookup_function *system_lookup = (lookup_function *)dlsym(RTLD_NEXT, "getaddrinfo");
    const char *duration = getenv("TEST_DNS_MS");
    const char *domain = host == NULL ? NULL : strrchr(host, '.');
    if (duration == NULL || domain == NULL || strcmp(domain, ".test") != 0)
        return system_lookup(host, service, hints, result);
    long ms = atol(duration);
    struct timespec left = {ms / 1000, ms % 1000 * 1000000};
    while (nanosleep(&left, &left) != 0 && errno == EINTR) {
    }
    return system_lookup("127.0.0.1", service, hints, result);
}
