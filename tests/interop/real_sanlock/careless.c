/* Preloaded before leaselab's library, this makes sanlock careless in the way that MISTAKE names. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int is(const char *mistake) { return !strcmp(getenv("MISTAKE"), mistake); }

void *volatile kept;

int accept(int socket, __SOCKADDR_ARG address, socklen_t *length) {
    if (is("memory")) kept = malloc(100);
    if (is("descriptor")) dup(socket);
    if (is("select") || is("twice")) select(0, NULL, NULL, NULL, NULL);
    if (is("timed")) {
        /* No mistake: a wait on the monotonic clock, which must take as long as it asks for. */
        static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
        pthread_cond_t condition;
        pthread_condattr_t attributes;
        struct timespec until, now;
        pthread_condattr_init(&attributes);
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
        pthread_cond_init(&condition, &attributes);
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += 1;
        pthread_mutex_lock(&mutex);
        pthread_cond_timedwait(&condition, &mutex, &until);
        pthread_mutex_unlock(&mutex);
        clock_gettime(CLOCK_MONOTONIC, &now);
        if (now.tv_sec != until.tv_sec) abort();
    }
    return NEXT(accept)(socket, address, length);
}

/* The rest of a short send is lost. */
ssize_t send(int socket, const void *bytes, size_t length, int flags) {
    ssize_t sent = NEXT(send)(socket, bytes, length, flags);
    return is("short") && sent > 0 ? (ssize_t)length : sent;
}

/* No handler is installed. */
int sigaction(int number, const struct sigaction *new, struct sigaction *old) {
    return is("signal") && number == SIGHUP ? 0 : NEXT(sigaction)(number, new, old);
}

/* A partial transfer counts as complete, or the first failed I/O makes all later ones fail, or each I/O on a lease fails. */
int io_getevents(void *context, long least, long most, long (*events)[4], struct timespec *limit) {
    static int has_failed;
    int count = NEXT(io_getevents)(context, least, most, events, limit);
    if (count == 1) {
        long *result = &events[0][2], length = ((long *)events[0][1])[4];
        if (is("partial") && *result > 0) *result = length;
        if (is("twice") && ((long *)events[0][1])[5] >= 1 << 20) *result = -EIO;
        has_failed |= *result < 0;
        if (is("sticky") && has_failed) *result = -EIO;
    }
    return count;
}
