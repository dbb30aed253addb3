/* clusapi.dll: handles of the cluster, of resources and of keys. The node answers every call. */
#include "channel.h"

enum { CLUSTER = 0x4c410001, RESOURCE, KEY };

typedef struct {
    DWORD kind;
    /* The number of a resource, or the access to a key. */
    DWORD number;
    /* Which resource of the monitor a key belongs to. */
    DWORD slot;
    WCHAR path[];
} Handle;

static void *new_handle(DWORD kind, DWORD number, LPCWSTR parent, LPCWSTR name) {
    Handle *it = lab_allocate(sizeof *it + lab_text_size(parent) + lab_text_size(name));
    it->kind = kind;
    it->number = number;
    wcscat(wcscat(wcscpy(it->path, parent), L"\\"), name);
    return it;
}

static Handle *as(DWORD kind, void *handle) {
    if (!IsBadReadPtr(handle, sizeof(Handle)) && ((Handle *)handle)->kind == kind) return handle;
    SetLastError(ERROR_INVALID_HANDLE);
    return NULL;
}

static BOOL close_handle(Handle *it) {
    if (!it) return FALSE;
    it->kind = 0;
    LocalFree(it);
    return TRUE;
}

static DWORD error_of(Frame *reply) {
    DWORD error = reply->numbers[0];
    LocalFree(reply);
    SetLastError(error);
    return error;
}

static HKEY new_key(DWORD slot, REGSAM access, LPCWSTR parent, LPCWSTR name) {
    Handle *it = new_handle(KEY, access, parent, name);
    it->slot = slot;
    return (HKEY)it;
}

HKEY lab_own_key(DWORD slot) { return new_key(slot, KEY_ALL_ACCESS, L"", L""); }

void *lab_resource(Frame *reply) {
    DWORD number = reply->numbers[1];
    return error_of(reply) ? NULL : new_handle(RESOURCE, number, L"", L"");
}

BOOL lab_is_same_resource(void *one, void *other) {
    Handle *first = as(RESOURCE, one), *second = as(RESOURCE, other);
    return first && second && first->number == second->number;
}

Frame *lab_ask_resource(void *resource, Frame request) {
    Handle *it = as(RESOURCE, resource);
    if (!it) return lab_refusal(ERROR_INVALID_HANDLE);
    request.numbers[0] = it->number;
    return lab_ask(request);
}

Frame *lab_ask_key(HKEY key, REGSAM access, Frame request) {
    Handle *it = as(KEY, key);
    if (!it) return lab_refusal(ERROR_INVALID_HANDLE);
    if (access & ~it->number) return lab_refusal(ERROR_ACCESS_DENIED);
    request.key = it->path;
    request.numbers[2] = it->slot;
    return lab_ask(request);
}

void *WINAPI OpenCluster(LPCWSTR name) {
    if (error_of(lab_ask((Frame){OPEN_CLUSTER, .name = name}))) return NULL;
    return new_handle(CLUSTER, 0, L"", L"");
}

BOOL WINAPI CloseCluster(void *cluster) { return close_handle(as(CLUSTER, cluster)); }

void *WINAPI OpenClusterResource(void *cluster, LPCWSTR name) {
    if (!as(CLUSTER, cluster)) return NULL;
    return lab_resource(lab_ask((Frame){OPEN_RESOURCE, .name = name}));
}

BOOL WINAPI CloseClusterResource(void *resource) { return close_handle(as(RESOURCE, resource)); }

static LONG open_key(DWORD kind, HKEY key, LPCWSTR name, REGSAM access, HKEY *out, DWORD *how) {
    Handle *parent = as(KEY, key);
    if (!parent) return ERROR_INVALID_HANDLE;
    GENERIC_MAPPING rights = {KEY_READ, KEY_WRITE, KEY_EXECUTE, KEY_ALL_ACCESS};
    if (access & MAXIMUM_ALLOWED) access = KEY_ALL_ACCESS;
    MapGenericMask(&access, &rights);
    HKEY child = new_key(parent->slot, access, parent->path, name ? name : L"");
    Frame *reply = lab_ask_key(child, 0, (Frame){.kind = kind});
    if (how) *how = reply->numbers[1];
    *out = reply->numbers[0] ? LocalFree(child) : child;
    return error_of(reply);
}

LONG WINAPI ClusterRegOpenKey(HKEY key, LPCWSTR name, REGSAM access, HKEY *out) {
    return open_key(OPEN_KEY, key, name, access, out, NULL);
}

LONG WINAPI ClusterRegCreateKey(HKEY key, LPCWSTR name, DWORD options, REGSAM access,
                                void *security, HKEY *out, DWORD *how) {
    SECURITY_ATTRIBUTES *given = security;
    if (options || (given && given->lpSecurityDescriptor)) return ERROR_NOT_SUPPORTED;
    return open_key(CREATE_KEY, key, name, access, out, how);
}

LONG WINAPI ClusterRegCloseKey(HKEY key) {
    return close_handle(as(KEY, key)) ? 0 : ERROR_INVALID_HANDLE;
}

LONG WINAPI ClusterRegQueryValue(HKEY key, LPCWSTR name, DWORD *type, void *data, DWORD *size) {
    SCOPED Frame *reply = lab_ask_key(key, KEY_QUERY_VALUE, (Frame){QUERY_VALUE, .name = name});
    if (reply->numbers[0]) return reply->numbers[0];
    DWORD room = size ? *size : 0;
    if (type) *type = reply->numbers[1];
    if (size) *size = reply->size;
    if (data && room < reply->size) return ERROR_MORE_DATA;
    if (data) memcpy(data, reply->data, reply->size);
    return 0;
}

DWORD WINAPI ClusterRegSetValue(HKEY key, LPCWSTR name, DWORD type, const void *data, DWORD size) {
    Frame request = {SET_VALUE, .numbers = {type}, .name = name, .data = data, .size = size};
    return error_of(lab_ask_key(key, KEY_SET_VALUE, request));
}

DWORD WINAPI ClusterRegDeleteValue(HKEY key, LPCWSTR name) {
    return error_of(lab_ask_key(key, KEY_SET_VALUE, (Frame){DELETE_VALUE, .name = name}));
}
