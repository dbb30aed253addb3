/* resutils.dll: workers, dependencies, and the services of the node's Wine. */
#include "channel.h"

/* How long a service may take to start or stop; unsourced. */
enum { POLL_MS = 50, POLLS = 600 };

typedef struct {
    Worker *worker;
    WorkerRoutine routine;
    void *argument;
} Start;

static SRWLOCK workers;

static DWORD WINAPI work(void *given) {
    SCOPED Start *it = given;
    return it->routine(it->worker, it->argument);
}

DWORD WINAPI ClusWorkerCreate(Worker *worker, WorkerRoutine routine, void *argument) {
    Start *start = lab_allocate(sizeof *start);
    *start = (Start){worker, routine, argument};
    AcquireSRWLockExclusive(&workers);
    worker->terminate = FALSE;
    worker->thread = CreateThread(NULL, 0, work, start, 0, NULL);
    DWORD error = worker->thread ? 0 : GetLastError();
    ReleaseSRWLockExclusive(&workers);
    if (error) LocalFree(start);
    return error;
}

BOOL WINAPI ClusWorkerCheckTerminate(Worker *worker) { return worker->terminate; }

/* Terminate may overlap Offline, and then both wait for the thread. */
void WINAPI ClusWorkerTerminate(Worker *worker) {
    HANDLE self = GetCurrentProcess(), thread = NULL;
    AcquireSRWLockExclusive(&workers);
    worker->terminate = TRUE;
    DuplicateHandle(self, worker->thread, self, &thread, 0, FALSE, DUPLICATE_SAME_ACCESS);
    ReleaseSRWLockExclusive(&workers);
    if (!thread) return;
    WaitForSingleObject(thread, INFINITE);
    AcquireSRWLockExclusive(&workers);
    if (GetThreadId(worker->thread) == GetThreadId(thread)) {
        CloseHandle(worker->thread);
        worker->thread = NULL;
    }
    ReleaseSRWLockExclusive(&workers);
    CloseHandle(thread);
}

void *WINAPI ResUtilGetResourceDependencyByName(void *, void *self, LPCWSTR type, BOOL recurse) {
    Frame request = {PROVIDER_OF_TYPE, .numbers = {0, recurse}, .name = type};
    return lab_resource(lab_ask_resource(self, request));
}

void *WINAPI ResUtilGetResourceDependencyByClass(void *, void *self, const DWORD *class,
                                                 BOOL recurse) {
    Frame request = {PROVIDER_OF_CLASS, .numbers = {0, recurse, *class}};
    return lab_resource(lab_ask_resource(self, request));
}

BOOL WINAPI ResUtilResourcesEqual(void *one, void *other) {
    return lab_is_same_resource(one, other);
}

LPWSTR WINAPI ResUtilExpandEnvironmentStrings(LPCWSTR text) {
    DWORD length = ExpandEnvironmentStringsW(text, NULL, 0);
    LPWSTR expanded = lab_allocate(length * sizeof(WCHAR));
    return ExpandEnvironmentStringsW(text, expanded, length) ? expanded : LocalFree(expanded);
}

/* Does something with a service; after a success `kept`, if given, gets its handle. */
static DWORD with_service(LPCWSTR name, DWORD(WINAPI *action)(SC_HANDLE), SC_HANDLE *kept) {
    SC_HANDLE manager = OpenSCManagerW(NULL, NULL, SC_MANAGER_CONNECT);
    if (!manager) return GetLastError();
    SC_HANDLE service = OpenServiceW(manager, name, SERVICE_ALL_ACCESS);
    DWORD error = service ? action(service) : GetLastError();
    if (kept && !error) *kept = service;
    else if (service) CloseServiceHandle(service);
    CloseServiceHandle(manager);
    return error;
}

static DWORD await_state(SC_HANDLE service, DWORD wanted) {
    SERVICE_STATUS status;
    for (int poll = 0; poll < POLLS; poll++) {
        if (!QueryServiceStatus(service, &status)) return GetLastError();
        if (status.dwCurrentState == wanted) return 0;
        if (status.dwCurrentState == SERVICE_STOPPED) return ERROR_SERVICE_NEVER_STARTED;
        /* A service that is still starting refuses this, so it is repeated. */
        if (wanted == SERVICE_STOPPED) ControlService(service, SERVICE_CONTROL_STOP, &status);
        Sleep(POLL_MS);
    }
    return ERROR_SERVICE_REQUEST_TIMEOUT;
}

static DWORD WINAPI start(SC_HANDLE service) {
    DWORD error = StartServiceW(service, 0, NULL) ? 0 : GetLastError();
    if (error && error != ERROR_SERVICE_ALREADY_RUNNING) return error;
    return await_state(service, SERVICE_RUNNING);
}

static DWORD WINAPI stop(SC_HANDLE service) { return await_state(service, SERVICE_STOPPED); }

DWORD WINAPI ResUtilVerifyService(SC_HANDLE service) {
    SERVICE_STATUS status;
    if (!QueryServiceStatus(service, &status)) return GetLastError();
    BOOL runs = status.dwCurrentState == SERVICE_RUNNING;
    return runs || status.dwCurrentState == SERVICE_START_PENDING ? 0 : ERROR_SERVICE_NOT_ACTIVE;
}

DWORD WINAPI ResUtilVerifyResourceService(LPCWSTR name) {
    return with_service(name, ResUtilVerifyService, NULL);
}

DWORD WINAPI ResUtilStartResourceService(LPCWSTR name, SC_HANDLE *service) {
    return with_service(name, start, service);
}

DWORD WINAPI ResUtilStopResourceService(LPCWSTR name) { return with_service(name, stop, NULL); }

static DWORD logged(DWORD error, LPCWSTR name, LogEvent log, void *resource) {
    LPCWSTR format = L"service %1 cannot be configured: error %2!u!";
    if (error && log) log(resource, LOG_ERROR, format, name, error);
    return error;
}

/* Wine never restarts a service that fails, so only the start type has to change. */
DWORD WINAPI ResUtilSetResourceServiceStartParameters(LPCWSTR name, SC_HANDLE manager,
                                                      SC_HANDLE *service, LogEvent log,
                                                      void *resource) {
    if (!*service) *service = OpenServiceW(manager, name, SERVICE_ALL_ACCESS);
    BOOL is_set = *service && ChangeServiceConfigW(*service, SERVICE_NO_CHANGE,
        SERVICE_DEMAND_START, SERVICE_NO_CHANGE, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
    return logged(is_set ? 0 : GetLastError(), name, log, resource);
}

/* Sets the value Environment of a service, or deletes it. */
static DWORD set_environment(LPCWSTR name, LPCWSTR variables, DWORD size) {
    WCHAR services[] = L"System\\CurrentControlSet\\Services\\";
    SCOPED LPWSTR path = lab_allocate(sizeof services + lab_text_size(name));
    HKEY key;
    DWORD error = RegOpenKeyW(HKEY_LOCAL_MACHINE, wcscat(wcscpy(path, services), name), &key);
    if (error) return error;
    error = size ? RegSetValueExW(key, L"Environment", 0, REG_MULTI_SZ, (BYTE *)variables, size)
                 : RegDeleteValueW(key, L"Environment");
    RegCloseKey(key);
    return error == ERROR_FILE_NOT_FOUND ? 0 : error;
}

DWORD WINAPI ResUtilSetResourceServiceEnvironment(LPCWSTR name, void *self, LogEvent log,
                                                  void *resource) {
    SCOPED Frame *reply = lab_ask_resource(self, (Frame){.kind = NETWORK_NAME});
    if (reply->numbers[0]) return logged(reply->numbers[0], name, log, resource);
    WCHAR variable[] = L"_CLUSTER_NETWORK_NAME_=";
    DWORD size = sizeof variable + lab_text_size(reply->name);
    SCOPED LPWSTR variables = lab_allocate(size);
    wcscat(wcscpy(variables, variable), reply->name);
    LPCWSTR caveat = L"%1 is stored for service %2, but Wine may not pass it on";
    DWORD error = set_environment(name, variables, size);
    if (!error && log) log(resource, LOG_WARNING, caveat, variables, name);
    return logged(error, name, log, resource);
}

DWORD WINAPI ResUtilRemoveResourceServiceEnvironment(LPCWSTR name, LogEvent log, void *resource) {
    return logged(set_environment(name, NULL, 0), name, log, resource);
}
