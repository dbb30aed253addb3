/* A resource DLL whose Online calls a function which looksalive does not provide. */
#include "resource.h"

void *WINAPI OpenClusterGroup(void *, LPCWSTR);

static void *WINAPI Open(LPCWSTR, HKEY, void *resource) { return resource; }
static void WINAPI Stop(void *) {}
static DWORD WINAPI Online(void *, HANDLE *) { return !OpenClusterGroup(OpenCluster(NULL), L"a"); }
static DWORD WINAPI Offline(void *) { return 0; }
static BOOL WINAPI IsAlive(void *) { return FALSE; }

DWORD WINAPI Startup(LPCWSTR, DWORD, DWORD, SetStatus, LogEvent, FunctionTable **out) {
    static FunctionTable table = {sizeof table - 8, VERSION_1, Open, Stop, Online, Offline, Stop,
                                  IsAlive, IsAlive, NULL, NULL, NULL, NULL};
    *out = &table;
    return 0;
}
