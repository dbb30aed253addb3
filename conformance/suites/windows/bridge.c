/* Stands for powershell.exe under Wine, whose pipes a Linux program cannot use. It sends BRIDGE_KEY,
 * its arguments and its input to bridge.py on loopback, and prints what comes back. A zero byte and
 * the exit code end that. */
#include <stdlib.h>
#include <string.h>
#include <winsock2.h>

static SOCKET server;

static DWORD WINAPI send_input(void *unused) {
    char bytes[4096];
    DWORD count;
    (void)unused;
    while (ReadFile(GetStdHandle(STD_INPUT_HANDLE), bytes, sizeof bytes, &count, NULL) && count)
        send(server, bytes, (int)count, 0);
    return (DWORD)shutdown(server, SD_SEND);
}

int main(int argc, char **argv) {
    const char *port = getenv("BRIDGE_PORT"), *key = getenv("BRIDGE_KEY");
    struct sockaddr_in address = {.sin_family = AF_INET};
    HANDLE output = GetStdHandle(STD_OUTPUT_HANDLE);
    WSADATA data;
    char bytes[4096], *end;
    DWORD written;
    int count;
    if (!port || !key || WSAStartup(MAKEWORD(2, 2), &data)) return 1;
    address.sin_port = htons((u_short)atoi(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    server = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(server, (struct sockaddr *)&address, sizeof address)) return 1;
    send(server, key, (int)strlen(key) + 1, 0);
    for (int at = 1; at < argc; at++) send(server, argv[at], (int)strlen(argv[at]) + 1, 0);
    send(server, "", 1, 0);
    CreateThread(NULL, 0, send_input, NULL, 0, NULL);
    while ((count = recv(server, bytes, sizeof bytes, 0)) > 0) {
        end = memchr(bytes, 0, (size_t)count);
        WriteFile(output, bytes, (DWORD)(end ? end - bytes : count), &written, NULL);
        if (end) return end + 1 < bytes + count ? end[1] : 1;
    }
    return 1;
}
