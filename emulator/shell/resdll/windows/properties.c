/* resutils.dll: property tables, parameter blocks and property lists. */
#include "channel.h"
#include <stdlib.h>

enum { SYNTAX_NAME = 0x40003, LIST_VALUE = 0x10000 };

/* A value in memory that belongs to somebody else. One of four bytes is in `number`. */
typedef struct {
    DWORD format, size, number;
    const void *data;
} Value;

/* A buffer that is read or written. In writing, `at` also counts what does not fit. */
typedef struct {
    BYTE *bytes;
    DWORD size, at;
} Cursor;

/* The registry type of each format. */
static const DWORD TYPES[] = {REG_NONE,      REG_BINARY,   REG_DWORD, REG_SZ,
                              REG_EXPAND_SZ, REG_MULTI_SZ, REG_QWORD, REG_DWORD};

static BOOL is_number(DWORD format) { return format == FORMAT_DWORD || format == FORMAT_LONG; }
static BOOL is_text(DWORD format) { return format == FORMAT_SZ || format == FORMAT_EXPAND_SZ; }
/* In a parameter block, their size follows their pointer. */
static BOOL is_sized(DWORD format) { return format == FORMAT_BINARY || format == FORMAT_MULTI_SZ; }
static const void *bytes_of(const Value *it) {
    return is_number(it->format) ? &it->number : it->data;
}

static DWORD check_table(const Property *row) {
    for (; row->name; row++) {
        BOOL is_known = is_number(row->format) || is_text(row->format) || is_sized(row->format);
        if (!is_known || row->flags & IN_MEMORY) return ERROR_NOT_SUPPORTED;
    }
    return 0;
}

static const Property *find(const Property *row, LPCWSTR name) {
    while (row->name && lstrcmpiW(row->name, name)) row++;
    return row->name ? row : NULL;
}

static Value value_of(DWORD format, const void *data, DWORD size) {
    return (Value){format, size, size == sizeof(DWORD) ? *(const DWORD *)data : 0, data};
}

static Value of_reply(const Frame *reply) {
    DWORD format = 0;
    while (format < FORMAT_LONG && TYPES[format] != reply->numbers[1]) format++;
    return value_of(format, reply->data, reply->size);
}

/* A lab file has only text, so decimal digits count as a number. */
static DWORD convert(Value *it, DWORD format) {
    if (is_text(it->format) && is_number(format)) {
        WCHAR *end;
        LONGLONG number = _wcstoi64(it->data, &end, 10);
        if (*end || end == it->data || number < LONG_MIN || number > MAXDWORD)
            return ERROR_INVALID_PARAMETER;
        *it = (Value){format, sizeof(DWORD), number, NULL};
    }
    BOOL fits = it->format == format || (is_number(it->format) && is_number(format)) ||
                (is_text(it->format) && is_text(format));
    it->format = format;
    return fits ? 0 : ERROR_INVALID_PARAMETER;
}

/* A field of a parameter block, or the default of a row: its `minimum` is the size. */
static Value of_field(DWORD format, const void *field) {
    if (is_number(format)) return value_of(format, field, sizeof(DWORD));
    void *const *pointer = field;
    DWORD size = is_text(format) ? lab_text_size(*pointer) : *(const DWORD *)(pointer + 1);
    return value_of(format, *pointer, *pointer ? size : 0);
}

static Value load(const void *block, const Property *row) {
    return of_field(row->format, (const BYTE *)block + row->offset);
}

static void store(void *block, const Property *row, Value it) {
    void **field = (void **)((BYTE *)block + row->offset);
    if (is_number(row->format)) {
        memcpy(field, &it.number, sizeof it.number);
    } else if (*field != it.data) {
        LocalFree(*field);
        *field = it.size ? memcpy(lab_allocate(it.size), it.data, it.size) : NULL;
        if (is_sized(row->format)) memcpy(field + 1, &it.size, sizeof it.size);
    }
}

/* The stored value, which points into `reply`; with ERROR_FILE_NOT_FOUND, the default. */
static DWORD read_row(HKEY key, const Property *row, Frame **reply, Value *value) {
    *value = of_field(row->format, &row->preset);
    DWORD error = row->key ? ClusterRegOpenKey(key, row->key, KEY_READ, &key) : 0;
    if (error) return error;
    *reply = lab_ask_key(key, KEY_QUERY_VALUE, (Frame){QUERY_VALUE, .name = row->name});
    if (row->key) ClusterRegCloseKey(key);
    if ((*reply)->numbers[0]) return (*reply)->numbers[0];
    *value = of_reply(*reply);
    return convert(value, row->format);
}

static DWORD write_row(HKEY key, const Property *row, Value it) {
    if (it.format >= ARRAYSIZE(TYPES)) return ERROR_NOT_SUPPORTED;
    DWORD error = row->key ? ClusterRegCreateKey(key, row->key, 0, KEY_WRITE, NULL, &key, NULL) : 0;
    if (error) return error;
    error = it.size ? ClusterRegSetValue(key, row->name, TYPES[it.format], bytes_of(&it), it.size)
                    : ClusterRegDeleteValue(key, row->name);
    if (row->key) ClusterRegCloseKey(key);
    return error == ERROR_FILE_NOT_FOUND ? 0 : error;
}

static const DWORD *take(Cursor *list, DWORD size) {
    ULONGLONG end = (list->at + 3ull + size) & ~3ull;
    if (!list->bytes || end > list->size) return NULL;
    const DWORD *taken = (const DWORD *)(list->bytes + list->at);
    list->at = end;
    return taken;
}

static BOOL take_value(Cursor *list, DWORD syntax, Value *it) {
    const DWORD *head = take(list, 8), *data = head ? take(list, head[1]) : NULL;
    if (!data || HIWORD(head[0]) != HIWORD(syntax)) return FALSE;
    *it = value_of(LOWORD(head[0]), data, head[1]);
    if (is_text(it->format)) return it->size >= 2 && !((LPCWSTR)data)[it->size / 2 - 1];
    return !is_number(it->format) || it->size == sizeof(DWORD);
}

static BOOL take_property(Cursor *list, Value *name, Value *value) {
    if (!take_value(list, SYNTAX_NAME, name) || !take_value(list, LIST_VALUE, value)) return FALSE;
    const DWORD *end = take(list, 4);
    return is_text(name->format) && end && !*end;
}

static void put(Cursor *out, const void *data, DWORD size) {
    if (size && out->bytes && out->at + size <= out->size) memcpy(out->bytes + out->at, data, size);
    out->at += size;
}

static void put_value(Cursor *out, DWORD syntax, const void *data, DWORD size) {
    put(out, (DWORD[]){syntax, size}, 8);
    put(out, data, size);
    put(out, &(DWORD){0}, -size & 3);
}

static void put_property(Cursor *out, LPCWSTR name, Value it) {
    if (is_text(it.format) && !it.size) it = value_of(it.format, L"", sizeof L"");
    put_value(out, SYNTAX_NAME, name, lab_text_size(name));
    put_value(out, LIST_VALUE | it.format, bytes_of(&it), it.size);
    put(out, &(DWORD){0}, 4);
}

static DWORD finish(Cursor out, DWORD *returned, DWORD *required) {
    BOOL fits = out.bytes && out.at <= out.size;
    *returned = fits ? out.at : 0;
    *required = out.at;
    return fits ? 0 : ERROR_MORE_DATA;
}

/* Ends a property list that was begun at its fifth byte, and writes its count. */
static DWORD finish_list(Cursor out, DWORD count, DWORD *returned, DWORD *required) {
    put(&out, &(DWORD){0}, 4);
    put(&(Cursor){out.bytes, out.size, 0}, &count, 4);
    return finish(out, returned, required);
}

LPWSTR WINAPI ResUtilGetSzValue(HKEY key, LPCWSTR name) {
    SCOPED Frame *reply = NULL;
    Value it;
    DWORD error = read_row(key, &(Property){name, .format = FORMAT_SZ}, &reply, &it);
    SetLastError(error);
    return error ? NULL : memcpy(lab_allocate(it.size), it.data, it.size);
}

DWORD WINAPI ResUtilGetDwordValue(HKEY key, LPCWSTR name, DWORD *out, DWORD preset) {
    Property table[] = {{name, .format = FORMAT_DWORD, .preset = preset}, {0}};
    return ResUtilGetPropertiesToParameterBlock(key, table, out, FALSE, NULL);
}

DWORD WINAPI ResUtilGetPropertiesToParameterBlock(HKEY key, const Property *row, void *block,
                                                  BOOL needs_required, LPCWSTR *wrong) {
    DWORD error = check_table(row);
    if (wrong) *wrong = NULL;
    for (; !error && row->name; row++) {
        SCOPED Frame *reply = NULL;
        Value it;
        error = read_row(key, row, &reply, &it);
        if (error == ERROR_FILE_NOT_FOUND)
            error = needs_required && row->flags & REQUIRED ? ERROR_INVALID_DATA : 0;
        if (!error) store(block, row, it);
        else if (wrong) *wrong = row->name;
    }
    return error;
}

DWORD WINAPI ResUtilDupParameterBlock(void *out, const void *in, const Property *row) {
    DWORD error = check_table(row);
    for (; !error && row->name; row++) {
        /* The new block need not be initialised. */
        if (!is_number(row->format)) memset((BYTE *)out + row->offset, 0, sizeof(void *));
        if (is_sized(row->format)) memset((BYTE *)out + row->offset + sizeof(void *), 0, 4);
        store(out, row, load(in, row));
    }
    return error;
}

void WINAPI ResUtilFreeParameterBlock(void *out, const void *kept, const Property *row) {
    for (; row->name; row++) {
        if (!is_text(row->format) && !is_sized(row->format)) continue;
        if (!kept || load(kept, row).data != load(out, row).data) store(out, row, (Value){0});
    }
}

static BOOL is_in_range(const Property *row, DWORD it) {
    if (row->format == FORMAT_LONG || row->flags & SIGNED)
        return (LONG)row->minimum <= (LONG)it && (LONG)it <= (LONG)row->maximum;
    return row->minimum <= it && it <= row->maximum;
}

DWORD WINAPI ResUtilVerifyPropertyTable(const Property *table, void *, BOOL allows_unknown,
                                        const void *bytes, DWORD size, void *block) {
    Cursor list = {(BYTE *)bytes, size, 0};
    const DWORD *count = take(&list, 4);
    DWORD error = count ? check_table(table) : ERROR_INVALID_DATA;
    for (DWORD index = 0; !error && index < *count; index++) {
        Value name, it;
        if (!take_property(&list, &name, &it)) return ERROR_INVALID_DATA;
        const Property *row = find(table, name.data);
        if (!row && allows_unknown) continue;
        if (!row || row->flags & READ_ONLY || convert(&it, row->format) ||
            (is_number(row->format) && !is_in_range(row, it.number)))
            return ERROR_INVALID_PARAMETER;
        if (block) store(block, row, it);
    }
    return error;
}

DWORD WINAPI ResUtilVerifyPrivatePropertyList(const void *bytes, DWORD size) {
    return ResUtilVerifyPropertyTable(&(Property){0}, NULL, TRUE, bytes, size, NULL);
}

/* Stores the properties of a verified list that the table lacks, or all of them. */
static DWORD write_list(HKEY key, const Property *table, BOOL all, const void *bytes, DWORD size) {
    Cursor list = {(BYTE *)bytes, size, 0};
    const DWORD *count = take(&list, 4);
    DWORD error = 0;
    for (DWORD index = 0; !error && count && index < *count; index++) {
        Value name, it;
        if (!take_property(&list, &name, &it)) return ERROR_INVALID_DATA;
        const Property *row = find(table, name.data);
        if (!row) error = write_row(key, &(Property){.name = name.data}, it);
        else if (all && !convert(&it, row->format)) error = write_row(key, row, it);
    }
    return error;
}

DWORD WINAPI ResUtilSetPropertyTable(HKEY key, const Property *table, void *, BOOL allows_unknown,
                                     const void *bytes, DWORD size, void *block) {
    DWORD error = ResUtilVerifyPropertyTable(table, NULL, allows_unknown, bytes, size, NULL);
    if (!error) error = write_list(key, table, TRUE, bytes, size);
    return error ? error : ResUtilVerifyPropertyTable(table, NULL, TRUE, bytes, size, block);
}

DWORD WINAPI ResUtilSetPrivatePropertyList(HKEY key, const void *bytes, DWORD size) {
    return ResUtilSetPropertyTable(key, &(Property){0}, NULL, TRUE, bytes, size, NULL);
}

DWORD WINAPI ResUtilSetPropertyParameterBlock(HKEY key, const Property *table, void *,
                                              const void *in, const void *bytes, DWORD size,
                                              void *out) {
    DWORD error = check_table(table);
    if (!error && bytes) error = ResUtilVerifyPrivatePropertyList(bytes, size);
    for (const Property *row = table; !error && row->name; row++) {
        if (row->flags & READ_ONLY) continue;
        error = write_row(key, row, load(in, row));
        if (!error && out) store(out, row, load(in, row));
    }
    return error ? error : write_list(key, table, FALSE, bytes, size);
}

DWORD WINAPI ResUtilEnumProperties(const Property *row, void *bytes, DWORD size, DWORD *returned,
                                   DWORD *required) {
    Cursor out = {bytes, size, 0};
    for (; row->name; row++) put(&out, row->name, lab_text_size(row->name));
    put(&out, L"", sizeof L"");
    return finish(out, returned, required);
}

/* Lists the properties of a table, and with `all` also the other values of the key. */
static DWORD read_list(HKEY key, const Property *table, BOOL all, Cursor out, DWORD *returned,
                       DWORD *required) {
    DWORD count = 0, error = check_table(table);
    *returned = *required = 0;
    for (; !error && table[count].name; count++) {
        SCOPED Frame *reply = NULL;
        Value it;
        error = read_row(key, &table[count], &reply, &it);
        if (error == ERROR_FILE_NOT_FOUND) error = 0;
        if (!error) put_property(&out, table[count].name, it);
    }
    for (DWORD index = 0; all && !error; index++) {
        Frame request = {ENUM_VALUE, .numbers = {index}};
        SCOPED Frame *reply = lab_ask_key(key, KEY_QUERY_VALUE, request);
        error = reply->numbers[0];
        if (error || find(table, reply->name)) continue;
        put_property(&out, reply->name, of_reply(reply));
        count++;
    }
    if (error && error != ERROR_NO_MORE_ITEMS) return error;
    return finish_list(out, count, returned, required);
}

DWORD WINAPI ResUtilGetAllProperties(HKEY key, const Property *table, void *bytes, DWORD size,
                                     DWORD *returned, DWORD *required) {
    return read_list(key, table, TRUE, (Cursor){bytes, size, 4}, returned, required);
}

DWORD WINAPI ResUtilGetProperties(HKEY key, const Property *table, void *bytes, DWORD size,
                                  DWORD *returned, DWORD *required) {
    return read_list(key, table, FALSE, (Cursor){bytes, size, 4}, returned, required);
}

DWORD WINAPI ResUtilGetPrivateProperties(HKEY key, void *bytes, DWORD size, DWORD *returned,
                                         DWORD *required) {
    return ResUtilGetAllProperties(key, &(Property){0}, bytes, size, returned, required);
}

DWORD WINAPI ResUtilGetPropertyFormats(const Property *table, void *bytes, DWORD size,
                                       DWORD *returned, DWORD *required) {
    Cursor out = {bytes, size, 4};
    DWORD count = 0;
    for (; table[count].name; count++)
        put_property(&out, table[count].name, value_of(FORMAT_WORD, &table[count].format, 2));
    return finish_list(out, count, returned, required);
}

DWORD WINAPI ResUtilPropertyListFromParameterBlock(const Property *table, void *bytes, DWORD *size,
                                                   const void *block, DWORD *returned,
                                                   DWORD *required) {
    Cursor out = {bytes, *size, 4};
    DWORD count = 0, error = check_table(table);
    for (; !error && table[count].name; count++)
        put_property(&out, table[count].name, load(block, &table[count]));
    return error ? error : finish_list(out, count, returned, required);
}
