/* The control codes of the demo DLL, with a defect for each. */
#include "demo.h"
#include <stddef.h>

enum { ENUM = 0x79, GET_READ_ONLY = 0x7d, GET = 0x81, SET = 0x400086, VALIDATE = 0x89 };
enum { FORMATS = 0x8d, RESOURCE_FORMATS = 0x91, OPERATION = 0xffffff };

const Property TABLE[] = {
    {L"Greeting", NULL, FORMAT_SZ, (DWORD_PTR)L"hello", 0, 0, 0, offsetof(Block, greeting)},
    {L"Limit", NULL, FORMAT_DWORD, 3, 1, 10, 0, offsetof(Block, limit)},
    {L"Starts", L"State", FORMAT_DWORD, 0, 0, MAXDWORD, 0, offsetof(Block, starts)},
    {0}};
/* The type's one property is kept in memory. */
static const Property OF_TYPE[] = {{L"Level", NULL, FORMAT_DWORD, 1, 1, 5, 0, 0}, {0}};
static DWORD level = 1;

/* A table without its first row, if the defect is planted. */
static const Property *rows(const Property *table, const char *defect) {
    return table + has(defect);
}

/* Tells the size that is needed; the defect cuts the last end marks off a list. */
static DWORD sized(DWORD error, DWORD required, DWORD *returned, BOOL is_cut) {
    if (error == ERROR_MORE_DATA && !has("small-buffer")) *returned = required;
    if (!error && is_cut) *returned -= 8;
    return error;
}

static DWORD set(HKEY key, void *in, DWORD size) {
    Block it = {0};
    DWORD error = ResUtilGetPropertiesToParameterBlock(key, TABLE, &it, FALSE, NULL);
    if (!error) error = ResUtilVerifyPropertyTable(TABLE, NULL, TRUE, in, size, &it);
    if (!error && !has("set-properties"))
        error = ResUtilSetPropertyParameterBlock(key, TABLE, 0, &it, in, size, 0);
    ResUtilFreeParameterBlock(&it, NULL, TABLE);
    return error;
}

DWORD resource_control(HKEY key, DWORD code, void *in, DWORD size, void *out, DWORD room,
                       DWORD *returned) {
    DWORD error, required = 0;
    BOOL is_cut = FALSE;
    switch (code & OPERATION) {
    case 0: return has("resource-unknown") ? ERROR_NOT_SUPPORTED : 0;
    case SET: return set(key, in, size);
    case VALIDATE:
        return ResUtilVerifyPropertyTable(rows(TABLE, "validate-properties"), 0, TRUE, in, size, 0);
    case ENUM:
        error = ResUtilEnumProperties(rows(TABLE, "enum-properties"), out, room, returned, &required);
        break;
    case GET:
        error = ResUtilGetAllProperties(key, TABLE, out, room, returned, &required);
        is_cut = has("get-properties");
        break;
    case GET_READ_ONLY:
        error = ResUtilGetProperties(key, TABLE + 2, out, room, returned, &required);
        is_cut = has("get-read-only-properties");
        break;
    case FORMATS:
        /* The defect lists values instead of formats. */
        error = has("property-formats")
                    ? ResUtilGetProperties(key, TABLE, out, room, returned, &required)
                    : ResUtilGetPropertyFormats(TABLE, out, room, returned, &required);
        break;
    default: return has("unknown-control") ? 0 : ERROR_INVALID_FUNCTION;
    }
    return sized(error, required, returned, is_cut);
}

DWORD WINAPI ResourceTypeControl(void *, DWORD code, void *in, DWORD size, void *out, DWORD room,
                                 DWORD *returned) {
    DWORD error, required = 0;
    const Property *table;
    switch (code & OPERATION) {
    case 0: return 0;
    case SET: return ResUtilVerifyPropertyTable(rows(OF_TYPE, "type-set"), 0, TRUE, in, size, &level);
    case VALIDATE:
        return ResUtilVerifyPropertyTable(rows(OF_TYPE, "type-validate"), 0, TRUE, in, size, 0);
    case ENUM:
        error = ResUtilEnumProperties(rows(OF_TYPE, "type-names"), out, room, returned, &required);
        break;
    case GET:
        error = ResUtilPropertyListFromParameterBlock(OF_TYPE, out, &room, &level, returned,
                                                      &required);
        break;
    case FORMATS:
    case RESOURCE_FORMATS:
        table = (code & OPERATION) == FORMATS ? rows(OF_TYPE, "type-formats")
                                              : rows(TABLE, "type-resource-formats");
        error = ResUtilGetPropertyFormats(table, out, room, returned, &required);
        break;
    default: return ERROR_INVALID_FUNCTION;
    }
    return sized(error, required, returned, (code & OPERATION) == GET && has("type-get"));
}
