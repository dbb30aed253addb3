#pragma once
#include "resource.h"

typedef struct {
    LPWSTR greeting;
    DWORD limit, starts;
} Block;

extern const Property TABLE[];
extern LogEvent log_event;
extern void *self;

/* Needs the service DemoService, and a network name among the resource's providers. */
BOOL imports_work(LPCWSTR name, HKEY key);
