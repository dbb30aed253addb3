/* The types and functions of resource DLLs. The headers of mingw-w64 for them do not compile. */
#pragma once
#include <windows.h>

enum { ONLINE = 2, OFFLINE, FAILED, ONLINE_PENDING = 129, OFFLINE_PENDING };
enum { LOG_INFORMATION, LOG_WARNING, LOG_ERROR };
enum { VERSION_1 = 0x100 };

typedef struct {
    DWORD state, checkpoint, wait_hint;
    HANDLE event;
} Status;
typedef DWORD(WINAPI *SetStatus)(void *resource, Status *status);
typedef void(__cdecl *LogEvent)(void *resource, DWORD level, LPCWSTR format, ...);
typedef DWORD(WINAPI *Control)(void *target, DWORD code, void *input, DWORD input_size,
                               void *output, DWORD output_size, DWORD *returned);

typedef struct {
    DWORD size, version;
    void *(WINAPI *Open)(LPCWSTR name, HKEY key, void *resource);
    void(WINAPI *Close)(void *instance);
    DWORD(WINAPI *Online)(void *instance, HANDLE *event);
    DWORD(WINAPI *Offline)(void *instance);
    void(WINAPI *Terminate)(void *instance);
    BOOL(WINAPI *LooksAlive)(void *instance);
    BOOL(WINAPI *IsAlive)(void *instance);
    void *Arbitrate, *Release;
    Control ResourceControl, ResourceTypeControl;
} FunctionTable;

typedef struct {
    HANDLE thread;
    volatile BOOL terminate;
} Worker;
typedef DWORD(WINAPI *WorkerRoutine)(Worker *worker, void *argument);

enum {
    FORMAT_BINARY = 1, FORMAT_DWORD, FORMAT_SZ, FORMAT_EXPAND_SZ, FORMAT_MULTI_SZ,
    FORMAT_ULARGE_INTEGER, FORMAT_LONG, FORMAT_WORD = 11
};
enum { READ_ONLY = 1, REQUIRED = 2, SIGNED = 4, IN_MEMORY = 8 };

/* A row of a property table; the last one has no name. */
typedef struct {
    LPCWSTR name, key;
    DWORD format;
    DWORD_PTR preset;
    DWORD minimum, maximum, flags, offset;
} Property;

/* `check` takes the names between WINAPI and the parenthesis as the list of what is provided. */

/* clusapi.dll */
void *WINAPI OpenCluster(LPCWSTR);
BOOL WINAPI CloseCluster(void *);
void *WINAPI OpenClusterResource(void *, LPCWSTR);
BOOL WINAPI CloseClusterResource(void *);
LONG WINAPI ClusterRegOpenKey(HKEY, LPCWSTR, REGSAM, HKEY *);
LONG WINAPI ClusterRegCreateKey(HKEY, LPCWSTR, DWORD, REGSAM, void *, HKEY *, DWORD *);
LONG WINAPI ClusterRegCloseKey(HKEY);
LONG WINAPI ClusterRegQueryValue(HKEY, LPCWSTR, DWORD *, void *, DWORD *);
DWORD WINAPI ClusterRegSetValue(HKEY, LPCWSTR, DWORD, const void *, DWORD);
DWORD WINAPI ClusterRegDeleteValue(HKEY, LPCWSTR);

/* resutils.dll */
DWORD WINAPI ClusWorkerCreate(Worker *, WorkerRoutine, void *);
BOOL WINAPI ClusWorkerCheckTerminate(Worker *);
void WINAPI ClusWorkerTerminate(Worker *);
void *WINAPI ResUtilGetResourceDependencyByName(void *, void *, LPCWSTR, BOOL);
void *WINAPI ResUtilGetResourceDependencyByClass(void *, void *, const DWORD *, BOOL);
BOOL WINAPI ResUtilResourcesEqual(void *, void *);
LPWSTR WINAPI ResUtilExpandEnvironmentStrings(LPCWSTR);
DWORD WINAPI ResUtilVerifyService(SC_HANDLE);
DWORD WINAPI ResUtilVerifyResourceService(LPCWSTR);
DWORD WINAPI ResUtilStartResourceService(LPCWSTR, SC_HANDLE *);
DWORD WINAPI ResUtilStopResourceService(LPCWSTR);
DWORD WINAPI ResUtilSetResourceServiceStartParameters(LPCWSTR, SC_HANDLE, SC_HANDLE *, LogEvent,
                                                      void *);
DWORD WINAPI ResUtilSetResourceServiceEnvironment(LPCWSTR, void *, LogEvent, void *);
DWORD WINAPI ResUtilRemoveResourceServiceEnvironment(LPCWSTR, LogEvent, void *);
LPWSTR WINAPI ResUtilGetSzValue(HKEY, LPCWSTR);
DWORD WINAPI ResUtilGetDwordValue(HKEY, LPCWSTR, DWORD *, DWORD);
DWORD WINAPI ResUtilGetPropertiesToParameterBlock(HKEY, const Property *, void *, BOOL, LPCWSTR *);
DWORD WINAPI ResUtilDupParameterBlock(void *, const void *, const Property *);
void WINAPI ResUtilFreeParameterBlock(void *, const void *, const Property *);
DWORD WINAPI ResUtilSetPropertyParameterBlock(HKEY, const Property *, void *, const void *,
                                              const void *, DWORD, void *);
DWORD WINAPI ResUtilEnumProperties(const Property *, void *, DWORD, DWORD *, DWORD *);
DWORD WINAPI ResUtilGetAllProperties(HKEY, const Property *, void *, DWORD, DWORD *, DWORD *);
DWORD WINAPI ResUtilVerifyPropertyTable(const Property *, void *, BOOL, const void *, DWORD,
                                        void *);
DWORD WINAPI ResUtilVerifyPrivatePropertyList(const void *, DWORD);
DWORD WINAPI ResUtilGetProperties(HKEY, const Property *, void *, DWORD, DWORD *, DWORD *);
DWORD WINAPI ResUtilGetPrivateProperties(HKEY, void *, DWORD, DWORD *, DWORD *);
DWORD WINAPI ResUtilGetPropertyFormats(const Property *, void *, DWORD, DWORD *, DWORD *);
DWORD WINAPI ResUtilPropertyListFromParameterBlock(const Property *, void *, DWORD *, const void *,
                                                   DWORD *, DWORD *);
DWORD WINAPI ResUtilSetPropertyTable(HKEY, const Property *, void *, BOOL, const void *, DWORD,
                                     void *);
DWORD WINAPI ResUtilSetPrivatePropertyList(HKEY, const void *, DWORD);
