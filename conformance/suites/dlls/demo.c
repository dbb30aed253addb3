/* A resource DLL of the type `demo`, or any that begins so. The variable DEMO_DEFECT plants the
 * defect that the case of that name must find. The files NAME.crash, NAME.hang and NAME.signal in
 * the node's directory do that to the resource NAME. */
#include "demo.h"
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

enum { GET_PRIVATE = 0x01000081, SET_PRIVATE = 0x01400086 };

const Property TABLE[] = {
    {L"Greeting", NULL, FORMAT_SZ, (DWORD_PTR)L"hello", 0, 0, 0, offsetof(Block, greeting)},
    {L"Limit", NULL, FORMAT_DWORD, 3, 1, 10, 0, offsetof(Block, limit)},
    {L"Starts", L"State", FORMAT_DWORD, 0, 0, MAXDWORD, 0, offsetof(Block, starts)},
    {0}};

LogEvent log_event;
void *self;
static SetStatus set_status;
static LPCWSTR own_name;
static HKEY own_key, parameters;
static Worker worker;
static HANDLE failure;
static volatile BOOL is_up;

static BOOL has(const char *defect) {
    const char *planted = getenv("DEMO_DEFECT");
    return planted && !strcmp(planted, defect);
}

static BOOL take_file(const char *extension) {
    char path[MAX_PATH];
    snprintf(path, sizeof path, "%ls.%s", own_name, extension);
    return DeleteFileA(path);
}

static DWORD count_start(void) {
    Block it = {0};
    DWORD error = ResUtilGetPropertiesToParameterBlock(parameters, TABLE, &it, TRUE, NULL);
    if (it.starts++ && has("online-again")) error = ERROR_ALREADY_EXISTS;
    if (!error) error = ResUtilSetPropertyParameterBlock(parameters, TABLE, NULL, &it, NULL, 0, 0);
    LPCWSTR format = L"start %1!u! in a %2!u!-bit monitor, %3, limit %4!u!\n";
    if (!error) log_event(self, 0, format, it.starts, 8 * sizeof self, it.greeting, it.limit);
    ResUtilFreeParameterBlock(&it, NULL, TABLE);
    return error;
}

static DWORD WINAPI run(Worker *own, void *) {
    for (DWORD step = 1; step < 4; step++) {
        Status status = {ONLINE_PENDING, .checkpoint = has("checkpoints-rise") ? 9 - step : step};
        BOOL must_end = set_status(self, &status) || ClusWorkerCheckTerminate(own);
        if (must_end && !has("terminate-during-online")) return 0;
        Sleep(200);
    }
    if (has("pending-reports")) return 0;
    DWORD tests = 0, is_watched = 0;
    ResUtilGetDwordValue(parameters, L"TestImports", &tests, 0);
    ResUtilGetDwordValue(parameters, L"Watched", &is_watched, 0);
    is_up = (!tests || imports_work(own_name, own_key)) && !count_start();
    set_status(self, &(Status){is_up ? ONLINE : FAILED, .event = is_watched ? failure : NULL});
    for (; is_watched && !ClusWorkerCheckTerminate(own); Sleep(20)) {
        if (!take_file("signal")) continue;
        is_up = FALSE;
        SetEvent(failure);
    }
    return 0;
}

static void *WINAPI Open(LPCWSTR name, HKEY key, void *resource) {
    own_name = _wcsdup(name);
    own_key = key;
    self = resource;
    failure = CreateEventW(NULL, FALSE, FALSE, NULL);
    is_up = has("offline-after-open");
    SetLastError(ClusterRegOpenKey(key, L"Parameters", KEY_ALL_ACCESS, &parameters));
    return parameters;
}

static void WINAPI Close(void *) {
    ClusterRegCloseKey(parameters);
    log_event(self, LOG_WARNING, L"closed");
}

static DWORD WINAPI Online(void *, HANDLE *) {
    DWORD error = ClusWorkerCreate(&worker, run, NULL);
    return error ? error : ERROR_IO_PENDING;
}

/* Its result comes before it returns, as that of a fast worker does. */
static DWORD WINAPI Offline(void *) {
    ClusWorkerTerminate(&worker);
    is_up = has("is-alive-after-offline");
    set_status(self, &(Status){.state = OFFLINE});
    return ERROR_IO_PENDING;
}

static void WINAPI Terminate(void *) {
    if (!has("terminate-during-online")) ClusWorkerTerminate(&worker);
    is_up = has("is-alive-after-terminate");
}

static BOOL WINAPI LooksAlive(void *) {
    if (take_file("crash") || has("crash")) *(volatile int *)NULL = 1;
    if (take_file("hang") || has("hang")) Sleep(INFINITE);
    if (has("entry-point-times")) Sleep(400);
    return is_up && !has("alive-when-online");
}

static BOOL WINAPI IsAlive(void *) { return is_up; }

static DWORD WINAPI ResourceControl(void *, DWORD code, void *in, DWORD size, void *out,
                                    DWORD room, DWORD *returned) {
    DWORD error = has("unknown-control") ? 0 : ERROR_INVALID_FUNCTION, required;
    if (code == GET_PRIVATE) {
        error = ResUtilGetAllProperties(parameters, TABLE, out, room, returned, &required);
        if (error == ERROR_MORE_DATA && !has("small-buffer")) *returned = required;
    } else if (code == SET_PRIVATE) {
        Block it = {0};
        error = ResUtilGetPropertiesToParameterBlock(parameters, TABLE, &it, FALSE, NULL);
        if (!error) error = ResUtilVerifyPropertyTable(TABLE, NULL, TRUE, in, size, &it);
        if (!error)
            error = ResUtilSetPropertyParameterBlock(parameters, TABLE, 0, &it, in, size, 0);
        if (!error && is_up) error = ERROR_RESOURCE_PROPERTIES_STORED;
        ResUtilFreeParameterBlock(&it, NULL, TABLE);
    }
    return error;
}

void WINAPI LooksaliveVirtualServer(void *, LPCWSTR name, LPCWSTR node, LPCWSTR change) {
    log_event(self, LOG_INFORMATION, L"heard that %1 %2 on %3", name, change, node);
}

DWORD WINAPI Startup(LPCWSTR type, DWORD lowest, DWORD highest, SetStatus status, LogEvent log,
                     FunctionTable **out) {
    static FunctionTable table = {sizeof table - 8, VERSION_1, Open, Close, Online, Offline,
                                  Terminate, LooksAlive, IsAlive, NULL, NULL, ResourceControl, 0};
    if (wcsncmp(type, L"demo", 4) && !has("unknown-type")) return ERROR_CLUSTER_RESNAME_NOT_FOUND;
    if ((lowest > VERSION_1 || highest < VERSION_1) && !has("unknown-version"))
        return ERROR_REVISION_MISMATCH;
    if (has("function-table")) table.Terminate = NULL;
    set_status = status;
    log_event = log;
    *out = &table;
    return 0;
}
