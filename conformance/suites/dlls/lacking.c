/* A resource DLL that imports a function which looksalive does not provide. */
#include "resource.h"

void *WINAPI OpenClusterGroup(void *, LPCWSTR);

DWORD WINAPI Startup(void) { return !OpenClusterGroup(OpenCluster(NULL), L"any"); }
