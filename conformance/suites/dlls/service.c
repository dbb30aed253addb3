/* A Windows service that only starts and stops. With an argument it is a process that sleeps. */
#include <windows.h>

static SERVICE_STATUS_HANDLE handle;

static void WINAPI control(DWORD code) {
    DWORD state = code == SERVICE_CONTROL_STOP ? SERVICE_STOPPED : SERVICE_RUNNING;
    SERVICE_STATUS status = {SERVICE_WIN32_OWN_PROCESS, state, SERVICE_ACCEPT_STOP, 0, 0, 0, 0};
    SetServiceStatus(handle, &status);
}

static void WINAPI serve(DWORD, char **arguments) {
    handle = RegisterServiceCtrlHandlerA(arguments[0], control);
    control(SERVICE_CONTROL_INTERROGATE);
}

int main(int count, char **) {
    if (count > 1) Sleep(INFINITE);
    return !StartServiceCtrlDispatcherA((SERVICE_TABLE_ENTRYA[]){{"", serve}, {0}});
}
