#pragma once
#include "resource.h"

typedef struct {
    LPWSTR greeting;
    DWORD limit, starts;
} Block;

extern const Property TABLE[];
extern LogEvent log_event;
extern void *self;

/* Whether the variable DEMO_DEFECT names this defect. */
BOOL has(const char *defect);

DWORD resource_control(HKEY parameters, DWORD code, void *in, DWORD size, void *out, DWORD room,
                       DWORD *returned);
DWORD WINAPI ResourceTypeControl(void *, DWORD code, void *in, DWORD size, void *out, DWORD room,
                                 DWORD *returned);

/* Needs the service DemoService, and a network name among the resource's providers. */
BOOL imports_work(LPCWSTR name, HKEY key);
