/* A resource DLL of the type `demo`, or any that begins so. Online starts a process, and with the
 * property Service also DemoService. The variable DEMO_DEFECT plants the defect that the case of
 * that name must find. The files NAME.crash, NAME.hang and NAME.signal in the node's directory do
 * that to the resource NAME. */
#include "demo.h"
#include <stdio.h>
#include <stdlib.h>

enum { SET_PRIVATE = 0x01400086 };

typedef struct {
    LPCWSTR name;
    void *handle;
    HKEY key, parameters;
    Worker worker;
    HANDLE failure, process;
    volatile BOOL is_up, is_stopping, *volatile state;
} Resource;

LogEvent log_event;
/* The handle of the resource that was opened last. */
void *self;
static SetStatus set_status;
static HINSTANCE module;
static SRWLOCK lock;
static BOOL any_is_up;
static Resource *first;

BOOL WINAPI DllMain(HINSTANCE own, DWORD, void *) {
    module = own;
    return TRUE;
}

BOOL has(const char *defect) {
    const char *planted = getenv("DEMO_DEFECT");
    return planted && !strcmp(planted, defect);
}

static BOOL take_file(Resource *it, const char *extension) {
    char path[MAX_PATH];
    snprintf(path, sizeof path, "%ls.%s", it->name, extension);
    return DeleteFileA(path);
}

static DWORD number(Resource *it, LPCWSTR name) {
    DWORD value = 0;
    ResUtilGetDwordValue(it->parameters, name, &value, 0);
    return value;
}

static DWORD report(Resource *it, Status status) {
    return set_status(has("own-identifiers") ? self : it->handle, &status);
}

static DWORD count_start(HKEY parameters) {
    Block it = {0};
    DWORD error = ResUtilGetPropertiesToParameterBlock(parameters, TABLE, &it, TRUE, NULL);
    if (it.starts++ && has("online-again")) error = ERROR_ALREADY_EXISTS;
    if (!error) error = ResUtilSetPropertyParameterBlock(parameters, TABLE, NULL, &it, NULL, 0, 0);
    LPCWSTR format = L"start %1!u! in a %2!u!-bit monitor, %3, limit %4!u!\n";
    if (!error) log_event(self, 0, format, it.starts, 8 * sizeof self, it.greeting, it.limit);
    ResUtilFreeParameterBlock(&it, NULL, TABLE);
    return error;
}

static BOOL start_service(void) {
    SC_HANDLE manager = OpenSCManagerW(NULL, NULL, SC_MANAGER_CONNECT), service = NULL;
    if (!has("service-start-type"))
        ResUtilSetResourceServiceStartParameters(L"DemoService", manager, &service, log_event, self);
    return !ResUtilStartResourceService(L"DemoService", NULL);
}

/* The program is beside the DLL's directory. */
static BOOL start_process(Resource *it) {
    WCHAR path[MAX_PATH + 20], line[] = L"service.exe sleep";
    GetModuleFileNameW(module, path, MAX_PATH);
    wcscpy(wcsrchr(path, L'\\'), L"\\..\\service.exe");
    STARTUPINFOW start = {.cb = sizeof start};
    PROCESS_INFORMATION made;
    if (!CreateProcessW(path, line, 0, 0, FALSE, DETACHED_PROCESS, 0, 0, &start, &made)) return 0;
    CloseHandle(made.hThread);
    it->process = made.hProcess;
    return TRUE;
}

static void stop(Resource *it, BOOL leaves_process) {
    AcquireSRWLockExclusive(&lock);
    if (it->process && !leaves_process) {
        TerminateProcess(it->process, 0);
        WaitForSingleObject(it->process, INFINITE);
    }
    if (it->process) CloseHandle(it->process);
    it->process = NULL;
    ReleaseSRWLockExclusive(&lock);
    if (number(it, L"Service")) ResUtilStopResourceService(L"DemoService");
}

static DWORD WINAPI run(Worker *own, void *resource) {
    Resource *it = resource;
    for (DWORD step = 1; step < 4; step++) {
        Status status = {ONLINE_PENDING, .checkpoint = has("checkpoints-rise") ? 9 - step : step};
        BOOL must_end = report(it, status) || ClusWorkerCheckTerminate(own);
        if (must_end && !has("terminate-during-online")) return 0;
        Sleep(200);
    }
    if (has("pending-reports")) return 0;
    BOOL is_watched = number(it, L"Watched");
    any_is_up = it->is_up = (!number(it, L"TestImports") || imports_work(it->name, it->key)) &&
                            (!number(it, L"Service") || start_service()) &&
                            !count_start(it->parameters) && start_process(it);
    it->state = &it->is_up;
    report(it, (Status){it->is_up ? ONLINE : FAILED, .event = is_watched ? it->failure : NULL});
    for (; is_watched && !ClusWorkerCheckTerminate(own); Sleep(20)) {
        if (!take_file(it, "signal")) continue;
        it->is_up = FALSE;
        SetEvent(it->failure);
    }
    return 0;
}

static void *WINAPI Open(LPCWSTR name, HKEY key, void *handle) {
    Resource *it = calloc(1, sizeof *it);
    *it = (Resource){_wcsdup(name), self = handle, key, .is_up = has("offline-after-open")};
    if (!first) first = it;
    it->failure = CreateEventW(NULL, FALSE, FALSE, NULL);
    SetLastError(ClusterRegOpenKey(key, L"Parameters", KEY_ALL_ACCESS, &it->parameters));
    return it->parameters ? it : NULL;
}

static DWORD WINAPI Online(void *resource, HANDLE *) {
    Resource *it = resource;
    it->is_stopping = FALSE;
    DWORD error = ClusWorkerCreate(&it->worker, run, it);
    return error ? error : ERROR_IO_PENDING;
}

/* Its result comes before it returns, as that of a fast worker does. */
static DWORD WINAPI Offline(void *resource) {
    Resource *it = resource;
    ClusWorkerTerminate(&it->worker);
    stop(it, has("stopped-by-offline"));
    it->is_up = has("is-alive-after-offline");
    it->is_stopping = TRUE;
    report(it, (Status){.state = OFFLINE});
    return ERROR_IO_PENDING;
}

static void WINAPI Terminate(void *resource) {
    Resource *it = resource;
    if (it->is_stopping && has("terminate-during-offline")) Sleep(INFINITE);
    if (!has("terminate-during-online")) ClusWorkerTerminate(&it->worker);
    stop(it, has("stopped-by-terminate"));
    if (has("own-processes")) stop(first, FALSE);
    it->is_up = has("is-alive-after-terminate");
    it->state = NULL;
}

static void WINAPI Close(void *resource) {
    Resource *it = resource;
    if (!has("stopped-by-close")) Terminate(it);
    ClusterRegCloseKey(it->parameters);
    log_event(self, LOG_WARNING, L"closed");
}

static BOOL WINAPI LooksAlive(void *resource) {
    Resource *it = resource;
    if (take_file(it, "crash") || has("crash")) *(volatile int *)NULL = 1;
    if (take_file(it, "hang") || has("hang")) Sleep(INFINITE);
    if (has("entry-point-times")) Sleep(400);
    return it->is_up && !has("alive-when-online");
}

static BOOL WINAPI IsAlive(void *resource) {
    Resource *it = resource;
    if (has("own-states")) return any_is_up;
    /* Terminate removes the state meanwhile. */
    if (has("terminate-during-calls") && it->state) return Sleep(1000), *it->state;
    AcquireSRWLockExclusive(&lock);
    BOOL has_ended = it->process && WaitForSingleObject(it->process, 0) != WAIT_TIMEOUT;
    ReleaseSRWLockExclusive(&lock);
    return it->is_up && (!has_ended || has("is-alive-after-crash"));
}

static DWORD WINAPI ResourceControl(void *resource, DWORD code, void *in, DWORD size, void *out,
                                    DWORD room, DWORD *returned) {
    Resource *it = resource;
    DWORD error = resource_control(it->parameters, code, in, size, out, room, returned);
    return !error && code == SET_PRIVATE && it->is_up ? ERROR_RESOURCE_PROPERTIES_STORED : error;
}

void WINAPI LooksaliveVirtualServer(void *, LPCWSTR name, LPCWSTR node, LPCWSTR change) {
    log_event(self, LOG_INFORMATION, L"heard that %1 %2 on %3", name, change, node);
}

DWORD WINAPI Startup(LPCWSTR type, DWORD lowest, DWORD highest, SetStatus status, LogEvent log,
                     FunctionTable **out) {
    static FunctionTable table = {sizeof table - 8, VERSION_1, Open, Close, Online, Offline,
                                  Terminate, LooksAlive, IsAlive, NULL, NULL, ResourceControl,
                                  ResourceTypeControl};
    if (wcsncmp(type, L"demo", 4) && !has("unknown-type")) return ERROR_CLUSTER_RESNAME_NOT_FOUND;
    if ((lowest > VERSION_1 || highest < VERSION_1) && !has("unknown-version"))
        return ERROR_REVISION_MISMATCH;
    if (has("function-table")) table.Terminate = NULL;
    set_status = status;
    log_event = log;
    *out = &table;
    return 0;
}
