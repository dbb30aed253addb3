/* The channel to the resource host, on the standard streams of the monitor. */
#define _CRT_RAND_S
#include "channel.h"
#include <fcntl.h>
#include <io.h>
#include <stdlib.h>

/* A write waits so long for a regroup to end. */
enum { RETRY_MS = 100, RETRIES = 600, NO_QUORUM = 5925 };

static HANDLE input, output, replied;
static SRWLOCK sending, asking;
static unsigned ticket;
static Frame *reply;

void lab_free(void *variable) { LocalFree(*(void **)variable); }

void *lab_allocate(SIZE_T size) {
    void *memory = LocalAlloc(LPTR, size);
    if (!memory) TerminateProcess(GetCurrentProcess(), ERROR_NOT_ENOUGH_MEMORY);
    return memory;
}

DWORD lab_text_size(LPCWSTR text) { return text ? (wcslen(text) + 1) * sizeof(WCHAR) : 0; }

void lab_connect(void) {
    HANDLE self = GetCurrentProcess();
    DWORD same = DUPLICATE_SAME_ACCESS;
    DuplicateHandle(self, GetStdHandle(STD_INPUT_HANDLE), self, &input, 0, FALSE, same);
    DuplicateHandle(self, GetStdHandle(STD_OUTPUT_HANDLE), self, &output, 0, FALSE, same);
    _dup2(_open("NUL", _O_RDONLY), 0);
    _dup2(2, 1);
    replied = CreateEventW(NULL, FALSE, FALSE, NULL);
    /* A late reply to an earlier monitor must not match a request of this one. */
    rand_s(&ticket);
}

static void transfer(HANDLE stream, const void *bytes, DWORD size) {
    for (DWORD at = 0, done; at < size; at += done) {
        BYTE *rest = (BYTE *)bytes + at;
        BOOL works = stream == input ? ReadFile(stream, rest, size - at, &done, NULL)
                                     : WriteFile(stream, rest, size - at, &done, NULL);
        if (!works || !done) TerminateProcess(GetCurrentProcess(), 0);
    }
}

void lab_send(Frame it) {
    DWORD head[] = {it.kind, it.id, it.numbers[0], it.numbers[1], it.numbers[2],
                    lab_text_size(it.key), lab_text_size(it.name), it.size};
    /* A bad pointer of the DLL must fault here, and not in the middle of a frame. */
    SCOPED void *data = lab_allocate(it.size);
    if (it.size) memcpy(data, it.data, it.size);
    AcquireSRWLockExclusive(&sending);
    transfer(output, head, sizeof head);
    transfer(output, it.key, head[5]);
    transfer(output, it.name, head[6]);
    transfer(output, data, it.size);
    ReleaseSRWLockExclusive(&sending);
}

Frame *lab_receive(void) {
    for (;;) {
        DWORD head[8];
        transfer(input, head, sizeof head);
        DWORD size = head[5] + head[6] + head[7];
        Frame *it = lab_allocate(sizeof *it + size);
        BYTE *body = (BYTE *)(it + 1);
        transfer(input, body, size);
        *it = (Frame){head[0], head[1], {head[2], head[3], head[4]}, (LPCWSTR)body,
                      (LPCWSTR)(body + head[5]), body + head[5] + head[6], head[7], NULL};
        if (it->kind != REPLY) return it;
        if (it->id == ticket) {
            reply = it;
            SetEvent(replied);
        } else {
            LocalFree(it);
        }
    }
}

Frame *lab_refusal(DWORD error) {
    Frame *it = lab_allocate(sizeof *it);
    it->numbers[0] = error;
    return it;
}

Frame *lab_ask(Frame request) {
    if (!output) return lab_refusal(RPC_S_SERVER_UNAVAILABLE);
    DWORD texts = lab_text_size(request.key) + lab_text_size(request.name);
    if (request.size > DATA_MAX || texts > DATA_MAX) return lab_refusal(ERROR_NOT_ENOUGH_QUOTA);
    for (int tries = 0;; tries++) {
        AcquireSRWLockExclusive(&asking);
        request.id = ++ticket;
        lab_send(request);
        WaitForSingleObject(replied, INFINITE);
        Frame *it = reply;
        ReleaseSRWLockExclusive(&asking);
        if (it->numbers[0] != NO_QUORUM || tries == RETRIES) return it;
        LocalFree(it);
        Sleep(RETRY_MS);
    }
}
