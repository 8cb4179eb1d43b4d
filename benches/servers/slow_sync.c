/* With LD_PRELOAD, makes each sync of a process 2 ms slower, as on a disk in a cloud. */
#define _GNU_SOURCE
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int slowly(long call, int file) {
    const struct timespec delay = {.tv_nsec = 2000000};
    nanosleep(&delay, NULL);
    return (int)syscall(call, file);
}

int fsync(int file) { return slowly(SYS_fsync, file); }

int fdatasync(int file) { return slowly(SYS_fdatasync, file); }
