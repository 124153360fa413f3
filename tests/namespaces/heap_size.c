/* With LD_PRELOAD, `leasehold-relay run` reports its allocated heap in KiB through the FIFO $HEAP_FIFO.
 * It counts the allocations itself, because mallinfo2() includes freed blocks in the threads' caches. */
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void *__libc_malloc(size_t), *__libc_calloc(size_t, size_t), *__libc_realloc(void *, size_t);
void *__libc_memalign(size_t, size_t), __libc_free(void *);

static _Atomic size_t allocated;

static void *counted(void *block) {
    allocated += malloc_usable_size(block);
    return block;
}

static void *uncounted(void *block) {
    allocated -= malloc_usable_size(block);
    return block;
}

void *malloc(size_t size) { return counted(__libc_malloc(size)); }
void *calloc(size_t count, size_t size) { return counted(__libc_calloc(count, size)); }
void *realloc(void *block, size_t size) { return counted(__libc_realloc(uncounted(block), size)); }
void free(void *block) { __libc_free(uncounted(block)); }

int posix_memalign(void **block, size_t alignment, size_t size) {
    *block = counted(__libc_memalign(alignment, size));
    return *block ? 0 : ENOMEM;
}

static void *answer_readers(void *path) {
    for (;; sleep(1)) {
        int fifo = open(path, O_WRONLY);
        dprintf(fifo, "%zu\n", allocated / 1024);
        close(fifo);
    }
    return NULL;
}

__attribute__((constructor)) static void start(int argc, char **argv) {
    pthread_t thread;
    if (argc > 1 && strcmp(argv[1], "run") == 0) {
        pthread_create(&thread, NULL, answer_readers, getenv("HEAP_FIFO"));
    }
}
