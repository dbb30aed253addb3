/* monitor.exe DLL [SETUP]: calls the entry points of one or two resources and reports what they do.
 * It decides nothing. Without arguments it exits with 0, which shows that Wine runs its width. */
#include "channel.h"
#include <stdlib.h>

enum { WINE_STUB = (int)0x80000100 };
enum { WATCH_MS = 50, SIGNAL_AGAIN_MS = 1000, LOG_MAX = 1024, UNWRITTEN = 0xa5 };
/* How far Startup has come. */
enum { NOT_LOADED, CALLED };

typedef DWORD(WINAPI *Startup)(LPCWSTR, DWORD, DWORD, SetStatus, LogEvent, FunctionTable **);
typedef void(WINAPI *Notify)(void *instance, LPCWSTR name, LPCWSTR node, LPCWSTR change);

static WCHAR **arguments, *type;
static FunctionTable *dll;
static Notify notify;
/* The identifiers that Open has returned. The address of each is the handle of its resource. */
static void *instances[2];
/* The resource that calls are for. */
static DWORD slot;
static DWORD startup_error = ERROR_INVALID_STATE;
static volatile BOOL terminated;

static HANDLE event;
static SRWLOCK watching;

/* Calls that have not begun. */
static Frame *queue;
static SRWLOCK queueing;
static CONDITION_VARIABLE queued;

static void __cdecl log_event(void *, DWORD level, LPCWSTR format, ...) {
    DWORD last = GetLastError();
    DWORD flags = FORMAT_MESSAGE_FROM_STRING | FORMAT_MESSAGE_ALLOCATE_BUFFER;
    SCOPED LPWSTR text = NULL;
    WCHAR line[LOG_MAX] = L"";
    va_list rest;
    va_start(rest, format);
    FormatMessageW(flags, format, 0, 0, (LPWSTR)&text, 0, &rest);
    va_end(rest);
    lstrcpynW(line, text ? text : format, LOG_MAX);
    lab_send((Frame){LOGGED, .numbers = {level}, .name = line});
    SetLastError(last);
}

/* Watches another event, or none; whether there is one. The DLL may close its own handle. */
static BOOL watch(HANDLE given) {
    HANDLE self = GetCurrentProcess(), copy = NULL;
    if (given && given != INVALID_HANDLE_VALUE)
        DuplicateHandle(self, given, self, &copy, 0, FALSE, DUPLICATE_SAME_ACCESS);
    AcquireSRWLockExclusive(&watching);
    if (event) CloseHandle(event);
    event = copy;
    ReleaseSRWLockExclusive(&watching);
    return copy != NULL;
}

static DWORD WINAPI report_signals(void *) {
    for (;;) {
        AcquireSRWLockExclusive(&watching);
        BOOL is_set = event && WaitForSingleObject(event, 0) == WAIT_OBJECT_0;
        if (is_set) lab_send((Frame){.kind = SIGNALLED});
        ReleaseSRWLockExclusive(&watching);
        Sleep(is_set ? SIGNAL_AGAIN_MS : WATCH_MS);
    }
    return 0;
}

static DWORD WINAPI set_status(void *handle, Status *it) {
    BOOL is_late = terminated;
    BOOL is_watched = !is_late && it->event && watch(it->event);
    DWORD flags = is_late | (handle == &instances[1]) << 1;
    lab_send((Frame){STATUS, flags, .numbers = {it->state, it->checkpoint, is_watched}});
    return is_late;
}

static DWORD run_setup(LPCWSTR file) {
    SCOPED LPWSTR line = lab_allocate(lab_text_size(file) + 4 * sizeof(WCHAR));
    /* cmd.exe removes the outer pair of quotes. */
    int code = _wsystem(wcscat(wcscat(wcscpy(line, L"\"\""), file), L"\"\""));
    if (code) log_event(NULL, LOG_ERROR, L"%1 exited with %2!d!", file, code);
    return code ? ERROR_INSTALL_FAILURE : 0;
}

static DWORD start(const Frame *call, DWORD *progress) {
    DWORD error = arguments[2] ? run_setup(arguments[2]) : 0;
    if (error) return error;
    HMODULE module = LoadLibraryExW(arguments[1], NULL, LOAD_WITH_ALTERED_SEARCH_PATH);
    Startup startup = module ? (void *)GetProcAddress(module, "Startup") : NULL;
    if (!startup) {
        error = GetLastError();
        log_event(NULL, LOG_ERROR, L"%1 cannot be loaded: error %2!u!", arguments[1], error);
        return error;
    }
    notify = (void *)GetProcAddress(module, "LooksaliveVirtualServer");
    type = _wcsdup(call->name);
    *progress = CALLED;
    error = startup(type, call->numbers[0], call->numbers[0], set_status, log_event, &dll);
    if (error) log_event(NULL, LOG_ERROR, L"Startup for type %1 returned %2!u!", type, error);
    return error;
}

static BOOL has_table(void) {
    return dll && dll->version == VERSION_1 && dll->Open && dll->Close && dll->Online &&
           dll->Offline && dll->Terminate && dll->LooksAlive && dll->IsAlive;
}

static DWORD open_instance(LPCWSTR name, DWORD *is_duplicate) {
    if (startup_error) return startup_error;
    if (!has_table()) {
        log_event(NULL, LOG_ERROR, L"Startup gave no complete function table of version 1");
        return ERROR_INVALID_DLL;
    }
    HKEY key = lab_own_key(slot);
    SetLastError(0);
    void *instance = instances[slot] = dll->Open(_wcsdup(name), key, &instances[slot]);
    *is_duplicate = instance && instance == instances[!slot];
    return instance ? 0 : GetLastError() ? GetLastError() : ERROR_RESOURCE_FAILED;
}

/* The output buffer is always of full size, so a DLL that overruns what it was offered is seen. */
static DWORD control(Control entry, void *target, const Frame *call, Frame *result) {
    static _Alignas(8) BYTE output[DATA_MAX];
    if (!entry) return ERROR_INVALID_FUNCTION;
    DWORD room = min(call->numbers[1], (DWORD)DATA_MAX), *returned = &result->numbers[2];
    void *input = call->size ? (void *)call->data : NULL;
    memset(output, UNWRITTEN, sizeof output);
    DWORD error = entry(target, call->numbers[0], input, call->size, output, room, returned);
    for (DWORD at = room; at < DATA_MAX; at++)
        if (output[at] != UNWRITTEN) return ERROR_BUFFER_OVERFLOW;
    result->data = output;
    result->size = error ? 0 : min(*returned, room);
    return error;
}

/* Lists the services that run. Each name follows a + if its service starts at boot, or else a -. */
static DWORD list_services(Frame *result) {
    static _Alignas(8) BYTE found[DATA_MAX], settings[8192];
    static WCHAR names[DATA_MAX / sizeof(WCHAR)];
    DWORD needed, count = 0, length = 0;
    SC_HANDLE manager = OpenSCManagerW(NULL, NULL, SC_MANAGER_ENUMERATE_SERVICE);
    BOOL works = manager && EnumServicesStatusW(manager, SERVICE_WIN32, SERVICE_ACTIVE,
                                                (void *)found, sizeof found, &needed, &count, NULL);
    DWORD error = works ? 0 : GetLastError();
    for (ENUM_SERVICE_STATUSW *it = (void *)found; works && count--; it++) {
        SC_HANDLE service = OpenServiceW(manager, it->lpServiceName, SERVICE_QUERY_CONFIG);
        QUERY_SERVICE_CONFIGW *config = (void *)settings;
        BOOL is_known = service && QueryServiceConfigW(service, config, sizeof settings, &needed);
        if (service) CloseServiceHandle(service);
        names[length++] = is_known && config->dwStartType == SERVICE_AUTO_START ? L'+' : L'-';
        length += wcslen(wcscpy(names + length, it->lpServiceName)) + 1;
    }
    if (manager) CloseServiceHandle(manager);
    result->data = names;
    result->size = length * sizeof(WCHAR);
    return error;
}

static DWORD enter(const Frame *call, Frame *result) {
    if (call->kind == STARTUP) return startup_error = start(call, &result->numbers[2]);
    if (call->kind == OPEN) return open_instance(call->name, &result->numbers[2]);
    if (call->kind == LIST_SERVICES) return list_services(result);
    if (call->kind == SELECT) return slot = call->numbers[0] != 0, 0;
    void *instance = instances[slot];
    if (!instance) return call->kind == TERMINATE || call->kind == CLOSE ? 0 : ERROR_INVALID_STATE;
    /* The worker of a pending Online may still write to it. */
    static HANDLE given;
    switch (call->kind) {
    case BRING_ONLINE: {
        watch(given = NULL);
        DWORD error = dll->Online(instance, &given);
        result->numbers[2] = given && watch(given);
        return error;
    }
    case TAKE_OFFLINE:
        watch(NULL);
        return dll->Offline(instance);
    case TERMINATE:
        watch(NULL);
        dll->Terminate(instance);
        return 0;
    case LOOKS_ALIVE: return dll->LooksAlive(instance) ? 0 : ERROR_RESOURCE_FAILED;
    case IS_ALIVE: return dll->IsAlive(instance) ? 0 : ERROR_RESOURCE_FAILED;
    case CLOSE:
        dll->Close(instance);
        instances[slot] = NULL;
        return 0;
    case CONTROL: return control(dll->ResourceControl, instance, call, result);
    case TYPE_CONTROL: return control(dll->ResourceTypeControl, type, call, result);
    case VIRTUAL_SERVER:
        if (notify) notify(instance, call->name, call->key, call->data);
        return 0;
    default: return ERROR_INVALID_FUNCTION;
    }
}

static void carry_out(Frame *call) {
    Frame result = {RETURNED, .id = call->id};
    LARGE_INTEGER begin, end, frequency;
    QueryPerformanceFrequency(&frequency);
    QueryPerformanceCounter(&begin);
    result.numbers[0] = enter(call, &result);
    QueryPerformanceCounter(&end);
    result.numbers[1] = (end.QuadPart - begin.QuadPart) * 1000 / frequency.QuadPart;
    lab_send(result);
    LocalFree(call);
}

/* Two threads run this, and take calls in their order. One takes Terminate alone, which overlaps
 * any call but Startup, Open and Close. No call begins while Terminate runs. */
static DWORD WINAPI serve(void *takes_terminate) {
    static BOOL is_terminating, is_exclusive;
    BOOL *blocks = takes_terminate ? &is_terminating : &is_exclusive;
    AcquireSRWLockExclusive(&queueing);
    for (;;) {
        Frame **next = &queue;
        while (takes_terminate && *next && (*next)->kind == VIRTUAL_SERVER) next = &(*next)->next;
        Frame *call = *next;
        if (!call || is_terminating || is_exclusive ||
            (call->kind == TERMINATE) != (takes_terminate != NULL)) {
            SleepConditionVariableSRW(&queued, &queueing, INFINITE, 0);
            continue;
        }
        *next = call->next;
        *blocks = takes_terminate || call->kind <= OPEN || call->kind == CLOSE;
        if (takes_terminate || call->kind == BRING_ONLINE) terminated = call->kind == TERMINATE;
        WakeAllConditionVariable(&queued);
        ReleaseSRWLockExclusive(&queueing);
        carry_out(call);
        AcquireSRWLockExclusive(&queueing);
        *blocks = FALSE;
        WakeAllConditionVariable(&queued);
    }
    return 0;
}

/* Without this Wine would start its debugger. */
static LONG WINAPI crashed(EXCEPTION_POINTERS *it) {
    EXCEPTION_RECORD *record = it->ExceptionRecord;
    /* Wine names the library and the function, or gives an ordinal. */
    ULONG_PTR *missing = record->ExceptionInformation;
    if (record->ExceptionCode == (DWORD)WINE_STUB && !IS_INTRESOURCE(missing[1]))
        log_event(NULL, LOG_ERROR, L"%1!S! has no function %2!S!", missing[0], missing[1]);
    lab_send((Frame){CRASHED, .numbers = {record->ExceptionCode}});
    return TerminateProcess(GetCurrentProcess(), 3);
}

int wmain(int count, WCHAR **given) {
    if (count < 2) return 0;
    arguments = given;
    lab_connect();
    SetErrorMode(SEM_NOGPFAULTERRORBOX | SEM_FAILCRITICALERRORS);
    SetUnhandledExceptionFilter(crashed);
    /* A DLL that imports it then gets ours, and not Wine's. */
    if (!LoadLibraryW(L"resutils.dll") || !CreateThread(NULL, 0, serve, NULL, 0, NULL) ||
        !CreateThread(NULL, 0, serve, &queue, 0, NULL) ||
        !CreateThread(NULL, 0, report_signals, NULL, 0, NULL))
        return 1;
    for (;;) {
        Frame *call = lab_receive(), **end = &queue;
        AcquireSRWLockExclusive(&queueing);
        while (*end) end = &(*end)->next;
        *end = call;
        WakeAllConditionVariable(&queued);
        ReleaseSRWLockExclusive(&queueing);
    }
}
