/* Frames between the monitor and its resource host; ../src/protocol.rs says what they mean.
 * clusapi.dll holds the channel, and exports these functions to the monitor and to resutils.dll. */
#pragma once
#include "resource.h"

enum {
    STARTUP = 1, OPEN, BRING_ONLINE, TAKE_OFFLINE, TERMINATE, LOOKS_ALIVE, IS_ALIVE, CLOSE,
    CONTROL, TYPE_CONTROL, VIRTUAL_SERVER, REPLY, SELECT, LIST_SERVICES,
    RETURNED = 20, STATUS, SIGNALLED, LOGGED, CRASHED,
    OPEN_KEY = 30, CREATE_KEY, QUERY_VALUE, ENUM_VALUE, SET_VALUE, DELETE_VALUE, OPEN_CLUSTER,
    OPEN_RESOURCE, PROVIDER_OF_TYPE, PROVIDER_OF_CLASS, NETWORK_NAME
};
enum { DATA_MAX = 65536 };

typedef struct Frame {
    DWORD kind, id, numbers[3];
    LPCWSTR key, name;
    const void *data;
    DWORD size;
    struct Frame *next;
} Frame;

/* Frees a frame, or other memory of LocalAlloc, at the end of its block. */
#define SCOPED __attribute__((cleanup(lab_free)))
void lab_free(void *variable);
/* Zeroed memory of LocalAlloc; ends the process when there is none. */
void *lab_allocate(SIZE_T size);
DWORD lab_text_size(LPCWSTR text);

/* Takes the standard streams; whatever a DLL prints then goes to standard error. */
void lab_connect(void);
void lab_send(Frame frame);
/* The next call. Passes replies on to their threads, and ends the process when the host ends. */
Frame *lab_receive(void);
/* The reply of the cluster: numbers[0] is its error, numbers[1] its number. */
Frame *lab_ask(Frame request);
/* The same about a key that was opened with this access, or about a resource. */
Frame *lab_ask_key(HKEY key, REGSAM access, Frame request);
Frame *lab_ask_resource(void *resource, Frame request);
Frame *lab_refusal(DWORD error);

/* The key of the monitor's first resource (0) or second (1). */
HKEY lab_own_key(DWORD slot);
/* The handle of the resource in a reply, which is freed; or NULL and the last error. */
void *lab_resource(Frame *reply);
BOOL lab_is_same_resource(void *one, void *other);
