/* bcryptprimitives.dll for Wine 8, which lacks it. Windows has had it since 10 and Server 2016, and
 * Rust's standard library imports this function. It is never shipped. */
#include <windows.h>

BOOLEAN NTAPI SystemFunction036(PVOID bytes, ULONG count);

__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE bytes, SIZE_T count) {
    return SystemFunction036(bytes, (ULONG)count);
}
