// bcryptprimitives.dll for Wine 8, which lacks it. Every Rust program imports this function.

#include <windows.h>
// This header needs the one above.
#include <ntsecapi.h>

__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE bytes, SIZE_T len) {
  return RtlGenRandom(bytes, (ULONG)len);
}
