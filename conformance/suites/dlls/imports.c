/* Calls the functions of clusapi.dll and resutils.dll, each where it must work and must not. */
#include "demo.h"

#define CHECK(holds)                                                                               \
    if (!(holds)) return log_event(self, LOG_ERROR, L"imports.c:%1!u! failed", __LINE__), FALSE

static BOOL registry_works(HKEY own) {
    HKEY key, read;
    DWORD number = 0, type, size = 1;
    BYTE bytes[3];
    CHECK(!ResUtilGetDwordValue(own, L"PendingTimeout", &number, 0) && number);
    CHECK(ClusterRegSetValue(own, L"Group", REG_DWORD, &number, 4) == ERROR_ACCESS_DENIED);
    CHECK(ClusterRegOpenKey(own, L"Absent", KEY_READ, &key) == ERROR_FILE_NOT_FOUND);
    CHECK(!ClusterRegCreateKey(own, L"One\\Two", 0, KEY_ALL_ACCESS, NULL, &key, NULL));
    CHECK(!ClusterRegOpenKey(own, L"one\\TWO", KEY_READ, &read));
    CHECK(ClusterRegSetValue(read, L"Bytes", REG_BINARY, "abc", 3) == ERROR_ACCESS_DENIED);
    CHECK(!ClusterRegSetValue(key, L"Bytes", REG_BINARY, "abc", 3));
    CHECK(ClusterRegQueryValue(read, L"bytes", &type, bytes, &size) == ERROR_MORE_DATA);
    CHECK(!ClusterRegQueryValue(read, L"bytes", &type, bytes, &size) && type == REG_BINARY);
    CHECK(size == 3 && !memcmp(bytes, "abc", 3) && !ResUtilGetSzValue(key, L"Bytes"));
    CHECK(!ClusterRegDeleteValue(key, L"Bytes") && ClusterRegDeleteValue(key, L"Bytes"));
    CHECK(!ClusterRegCloseKey(key) && !ClusterRegCloseKey(read) && ClusterRegCloseKey(NULL));
    CHECK(!lstrcmpiW(ResUtilExpandEnvironmentStrings(L"%SystemDrive%\\a"), L"C:\\a"));
    return TRUE;
}

static BOOL properties_work(HKEY own) {
    HKEY key;
    Block it = {L"hi", 11, 0}, copy;
    DWORD list[64], size, required;
    LPCWSTR wrong;
    Property needed[] = {{L"Absent", .format = FORMAT_SZ, .flags = REQUIRED}, {0}};
    CHECK(!ClusterRegCreateKey(own, L"Scratch", 0, KEY_ALL_ACCESS, NULL, &key, NULL));
    CHECK(ResUtilGetPropertiesToParameterBlock(key, needed, &it, TRUE, &wrong) && wrong);
    CHECK(!ResUtilDupParameterBlock(&copy, &it, TABLE) && copy.greeting != it.greeting);
    CHECK(!ResUtilSetPropertyParameterBlock(key, TABLE, NULL, &copy, NULL, 0, NULL));
    CHECK(!lstrcmpW(ResUtilGetSzValue(key, L"Greeting"), L"hi"));
    CHECK(!ResUtilGetAllProperties(key, TABLE, list, sizeof list, &size, &required) && *list == 3);
    CHECK(!ResUtilVerifyPrivatePropertyList(list, size));
    for (DWORD cut = 0; cut < size - 4; cut++) CHECK(ResUtilVerifyPrivatePropertyList(list, cut));
    CHECK(ResUtilVerifyPropertyTable(TABLE, 0, TRUE, list, size, 0) == ERROR_INVALID_PARAMETER);
    CHECK(ResUtilVerifyPropertyTable(needed, 0, FALSE, list, size, 0) == ERROR_INVALID_PARAMETER);
    CHECK(ResUtilSetPropertyTable(key, TABLE, 0, TRUE, list, size, 0) == ERROR_INVALID_PARAMETER);
    CHECK(!ResUtilSetPrivatePropertyList(key, list, size));
    CHECK(!ResUtilGetPrivateProperties(key, list, sizeof list, &size, &required) && *list == 3);
    CHECK(!ResUtilGetProperties(key, TABLE + 1, list, sizeof list, &size, &required) && *list == 2);
    CHECK(ResUtilEnumProperties(TABLE, list, 2, &size, &required) == ERROR_MORE_DATA);
    CHECK(!ResUtilEnumProperties(TABLE, list, required, &size, &required));
    CHECK(size == 46 && !memcmp(list, L"Greeting\0Limit\0Starts\0", size));
    return TRUE;
}

static BOOL services_work(void *resource) {
    LPCWSTR name = L"DemoService";
    SC_HANDLE manager = OpenSCManagerW(NULL, NULL, SC_MANAGER_CONNECT), service = NULL;
    CHECK(ResUtilStartResourceService(L"Absent", NULL) == ERROR_SERVICE_DOES_NOT_EXIST);
    CHECK(ResUtilSetResourceServiceEnvironment(L"Absent", resource, NULL, NULL));
    CHECK(!ResUtilSetResourceServiceStartParameters(name, manager, &service, log_event, self));
    CHECK(!ResUtilSetResourceServiceEnvironment(name, resource, log_event, self));
    CHECK(!ResUtilStartResourceService(name, NULL) && !ResUtilVerifyService(service));
    CHECK(!ResUtilVerifyResourceService(name) && !ResUtilStopResourceService(name));
    CHECK(ResUtilVerifyResourceService(name) == ERROR_SERVICE_NOT_ACTIVE);
    LPCWSTR key = L"System\\CurrentControlSet\\Services\\DemoService";
    CHECK(!RegGetValueW(HKEY_LOCAL_MACHINE, key, L"Environment", RRF_RT_ANY, 0, 0, 0));
    CHECK(!ResUtilRemoveResourceServiceEnvironment(name, log_event, self));
    CHECK(RegGetValueW(HKEY_LOCAL_MACHINE, key, L"Environment", RRF_RT_ANY, 0, 0, 0));
    return TRUE;
}

BOOL imports_work(LPCWSTR name, HKEY key) {
    void *cluster = OpenCluster(NULL), *own = OpenClusterResource(cluster, name);
    CHECK(own && !OpenCluster(L"other") && !OpenClusterResource(cluster, L"absent"));
    void *provider = ResUtilGetResourceDependencyByName(cluster, own, L"Network Name", FALSE);
    CHECK(ResUtilResourcesEqual(provider, OpenClusterResource(cluster, L"name")));
    CHECK(!ResUtilResourcesEqual(provider, own));
    CHECK(!ResUtilGetResourceDependencyByName(cluster, own, L"File Share", TRUE));
    CHECK(ResUtilGetResourceDependencyByClass(cluster, own, (DWORD[]){2, 0}, TRUE));
    CHECK(!ResUtilGetResourceDependencyByClass(cluster, own, (DWORD[]){32768, 0}, TRUE));
    if (!registry_works(key) || !properties_work(key) || !services_work(own)) return FALSE;
    CHECK(!CloseCluster(own) && CloseClusterResource(own) && CloseCluster(cluster));
    return TRUE;
}
