/* A stand-in for the sanlock daemon. Its thread makes the mistake that the macro MISTAKE names, if any. */
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MEGABYTE (1 << 20)

static volatile int zero;

static void none(void) {}
static void null(void) { *(int *)(long)zero = 1; }
static void trap(void) { __builtin_trap(); }
static void overflow(void) { zero = INT_MAX, zero += 1; }

static void freed(void) {
    char *bytes = malloc(8);
    free(bytes);
    zero = bytes[zero];
}

/* Aborts if memory that is cleared again and again keeps a byte, or refuses one from a system call once it is free. */
static void clears(void) {
    char *bytes = malloc(MEGABYTE);
    for (int round = 0; round < 40; round++) {
        memset(bytes, 0, MEGABYTE);
        if (bytes[0] || memcmp(bytes, bytes + 1, MEGABYTE - 1)) abort();
        if (round % 5 == 0) bytes[round / 5 * (MEGABYTE - 1) / 7] = 1;
    }
    free(bytes);
    if (syscall(SYS_getcwd, (char *)malloc(MEGABYTE) + MEGABYTE / 2, 100) < 0) abort();
    trap();
}

static void *thread(void *unused) {
    for (int line = 1; line <= 30; line++) fprintf(stderr, "line %d.\n", line);
    MISTAKE();
    for (;;) sleep(1000);
}

int main(int count, char **words) {
    pthread_t handle;
    char setting[100] = "";
    if (strcmp(words[1], "daemon")) return puts("3.8.5") < 0;
#ifdef SETS_WATCHDOG
    if (fgets(setting, sizeof setting, fopen("/etc/sanlock/sanlock.conf", "r"))) fputs(setting, stderr);
#endif
    pthread_create(&handle, NULL, thread, NULL);
    return pthread_join(handle, NULL);
}
