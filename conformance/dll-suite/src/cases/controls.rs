//! The cases on control codes: one for each code that a DLL must support according to Microsoft.
//!
//! The resource monitor serves such a code itself if the DLL returns 1 (ERROR_INVALID_FUNCTION), so
//! the report shows that as a difference, not a failure.

use base::code;
use conformance::Stop;
use middle::database::Value;
use resdll::protocol::{Call, DATA_MAX, Returned};
use top::dll::property_list;

use super::{Case, Outcome, STATED, applies, check};
use crate::monitor::Monitor;
use crate::output::{self, BINARY, Property, WORD};

pub(super) const CASES: &[Case] = &[
    Case {
        id: "dll/unknown-control",
        title: "A control code that the DLL does not know is left to the monitor",
        source: STATED,
        run: unknown_control,
    },
    Case {
        id: "dll/small-buffer",
        title: "Private properties that do not fit the buffer are answered with their size",
        source: STATED,
        run: small_buffer,
    },
    Case {
        id: "dll/resource-unknown",
        title: "CLUSCTL_RESOURCE_UNKNOWN succeeds",
        source: STATED,
        run: unknown,
    },
    Case {
        id: "dll/enum-properties",
        title: "ENUM_PRIVATE_PROPERTIES names the properties of the resource",
        source: STATED,
        run: |it| enumerates(it, RESOURCE),
    },
    Case {
        id: "dll/get-properties",
        title: "GET_PRIVATE_PROPERTIES returns a property list",
        source: STATED,
        run: |it| is_list(it, RESOURCE | GET),
    },
    Case {
        id: "dll/get-read-only-properties",
        title: "GET_RO_PRIVATE_PROPERTIES returns a property list",
        source: STATED,
        run: |it| is_list(it, RESOURCE | GET_READ_ONLY),
    },
    Case {
        id: "dll/property-formats",
        title: "GET_PRIVATE_PROPERTY_FMTS has the format of each property",
        source: STATED,
        run: |it| has_formats(it, RESOURCE | FORMATS, RESOURCE),
    },
    Case {
        id: "dll/validate-properties",
        title: "VALIDATE_PRIVATE_PROPERTIES refuses a value of the wrong type",
        source: STATED,
        run: |it| refuses(it, RESOURCE, VALIDATE).map(drop),
    },
    Case {
        id: "dll/set-properties",
        title: "SET_PRIVATE_PROPERTIES refuses a value of the wrong type, and stores a valid one",
        source: STATED,
        run: |it| sets(it, RESOURCE),
    },
    Case {
        id: "dll/type-names",
        title: "ENUM_PRIVATE_PROPERTIES of the type names its properties",
        source: STATED,
        run: |it| enumerates(it, TYPE),
    },
    Case {
        id: "dll/type-get",
        title: "GET_PRIVATE_PROPERTIES of the type returns a property list",
        source: STATED,
        run: |it| is_list(it, TYPE | GET),
    },
    Case {
        id: "dll/type-formats",
        title: "GET_PRIVATE_PROPERTY_FMTS of the type has the format of each of its properties",
        source: STATED,
        run: |it| has_formats(it, TYPE | FORMATS, TYPE),
    },
    Case {
        id: "dll/type-resource-formats",
        title: "GET_PRIVATE_RESOURCE_PROPERTY_FMTS has the format of each property of a resource",
        source: STATED,
        run: |it| has_formats(it, TYPE | RESOURCE_FORMATS, RESOURCE),
    },
    Case {
        id: "dll/type-validate",
        title: "VALIDATE_PRIVATE_PROPERTIES of the type refuses a value of the wrong type",
        source: STATED,
        run: |it| refuses(it, TYPE, VALIDATE).map(drop),
    },
    Case {
        id: "dll/type-set",
        title: "SET_PRIVATE_PROPERTIES of the type refuses a wrong value, and stores a valid one",
        source: STATED,
        run: |it| sets(it, TYPE),
    },
];

/// The object part of a control code: resource or resource type. It is combined with one of the
/// operations below.
pub(super) const RESOURCE: u32 = 0x0100_0000;
pub(super) const TYPE: u32 = 0x0200_0000;
const ENUM: u32 = 0x79;
const GET_READ_ONLY: u32 = 0x7d;
pub(super) const GET: u32 = 0x81;
const SET: u32 = 0x40_0086;
const VALIDATE: u32 = 0x89;
const FORMATS: u32 = 0x8d;
const RESOURCE_FORMATS: u32 = 0x91;

const MORE_DATA: u32 = 234;
/// ERROR_RESOURCE_PROPERTIES_STORED: the new values take effect with the next Online.
const STORED: u32 = 5024;

pub(super) fn control(code: u32, input: &[u8], room: u32) -> Call<'_> {
    Call::Control {
        of_type: code & TYPE != 0,
        code,
        input,
        room,
    }
}

fn unknown_control(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    // These codes only read, are not assigned, and are outside the range reserved for vendors.
    for code in [0x010f_fff1, 0x020f_fff1] {
        let error = it.call(control(code, &[], DATA_MAX))?.error;
        check(
            error == code::INVALID_FUNCTION,
            format!("code {code:#010x} returned {error}, not 1"),
        )?;
    }
    Ok(())
}

fn small_buffer(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    let whole = it.call(control(RESOURCE | GET, &[], DATA_MAX))?;
    applies(
        whole.error != code::INVALID_FUNCTION,
        "the DLL leaves its properties to the monitor",
    )?;
    it.needs(whole.error == 0)?;
    applies(whole.detail > 1, "the DLL has no private properties")?;
    let Returned { error, detail, .. } = it.call(control(RESOURCE | GET, &[], 1))?;
    let size = whole.detail;
    let why = format!("it returned {error} and size {detail}, not {MORE_DATA} and at least {size}");
    check(error == MORE_DATA && detail >= size, why)
}

/// Sends a code that the DLL has to support. If the DLL does not, the case ends as not applicable.
fn send(it: &mut Monitor<'_>, code: u32, input: &[u8]) -> Result<Returned, Stop> {
    let returned = it.call(control(code, input, DATA_MAX))?;
    let is_supported = returned.error != code::INVALID_FUNCTION;
    let text = format!("the DLL leaves the code {code:#010x} to the monitor");
    // Few types have properties of their own, so most unsupported type codes are not reported.
    if !is_supported && (code & TYPE == 0 || code == TYPE | RESOURCE_FORMATS) {
        it.differences.push(format!(
            "Microsoft requires that a DLL supports the code {code:#010x}"
        ));
    }
    applies(is_supported, &text).map(|()| returned)
}

/// Returns the output of a code that only reads.
fn read(it: &mut Monitor<'_>, code: u32) -> Result<Vec<u8>, Stop> {
    let Returned { error, output, .. } = send(it, code, &[])?;
    check(
        error == 0,
        format!("the code {code:#010x} returned {error}"),
    )
    .map(|()| output)
}

fn list(it: &mut Monitor<'_>, code: u32) -> Result<Vec<Property>, Stop> {
    let malformed =
        format!("the output of {code:#010x} is not a property list; check its end marks");
    output::properties(&read(it, code)?).ok_or(Stop::Failed(malformed))
}

/// Returns an object's properties that the DLL supplies itself, not from the cluster database. The
/// list is empty if the DLL lists none, which another case reports.
fn known(it: &mut Monitor<'_>, object: u32) -> Result<Vec<Property>, Stop> {
    let mut properties = current(it, object)?;
    properties.retain(|property| object == TYPE || it.database.stored(&property.name).is_none());
    Ok(properties)
}

fn current(it: &mut Monitor<'_>, object: u32) -> Result<Vec<Property>, Stop> {
    let listed = it.call(control(object | GET, &[], DATA_MAX))?;
    let malformed = "the output of GET_PRIVATE_PROPERTIES is not a property list";
    output::properties(&listed.output).ok_or_else(|| Stop::Inconclusive(malformed.to_owned()))
}

fn unknown(it: &mut Monitor<'_>) -> Outcome {
    it.open()?;
    read(it, RESOURCE).map(drop)
}

fn is_list(it: &mut Monitor<'_>, code: u32) -> Outcome {
    it.open()?;
    list(it, code).map(drop)
}

fn names_all(it: &mut Monitor<'_>, object: u32, names: &[String]) -> Outcome {
    known(it, object)?
        .iter()
        .try_for_each(|Property { name, .. }| {
            let is_named = names.iter().any(|it| it.eq_ignore_ascii_case(name));
            check(
                is_named,
                format!("{name} is missing, which GET_PRIVATE_PROPERTIES lists"),
            )
        })
}

fn enumerates(it: &mut Monitor<'_>, object: u32) -> Outcome {
    it.open()?;
    let malformed = Stop::Failed("the list of names does not end in a zero".to_owned());
    let names = output::texts(&read(it, object | ENUM)?).ok_or(malformed)?;
    names_all(it, object, &names)
}

fn has_formats(it: &mut Monitor<'_>, code: u32, object: u32) -> Outcome {
    it.open()?;
    let mut names = Vec::new();
    for Property { name, format, .. } in list(it, code)? {
        check(
            format == WORD,
            format!("the format of {name} is not given as a WORD"),
        )?;
        names.push(name);
    }
    names_all(it, object, &names)
}

/// Asserts that a value of the wrong type is refused for each property, and returns the properties.
fn refuses(it: &mut Monitor<'_>, object: u32, operation: u32) -> Result<Vec<Property>, Stop> {
    it.open()?;
    // An empty list shows whether the DLL supports the code.
    send(it, object | operation, &[0; 8])?;
    let names = it.call(control(object | ENUM, &[], DATA_MAX))?.output;
    let names = output::texts(&names).unwrap_or_default();
    let known = known(it, object)?;
    let mut properties = current(it, object)?;
    properties.retain(|it| known.contains(it) || names.contains(&it.name));
    applies(!properties.is_empty(), "the DLL lists no properties")?;
    for Property { name, format, .. } in &properties {
        let wrong = match format {
            &BINARY => Value::Dword(1),
            _ => Value::Binary(vec![1, 2, 3]),
        };
        let error = send(it, object | operation, &property_list(name, &wrong))?.error;
        let why = format!("it has accepted a value of the wrong type for {name}");
        check(![0, STORED].contains(&error), why)?;
    }
    Ok(properties)
}

/// Asserts that SET refuses a value of the wrong type and stores a valid one. A property's limits
/// are unknown, so the valid values tried are its current number ± 1.
fn sets(it: &mut Monitor<'_>, object: u32) -> Outcome {
    let properties = refuses(it, object, SET)?;
    let numbers = properties
        .iter()
        .filter_map(|it| Some((&it.name, it.number()?)));
    for (name, before) in numbers {
        let mut has_accepted = false;
        for value in [before.checked_add(1), before.checked_sub(1)]
            .into_iter()
            .flatten()
        {
            let error = send(it, object | SET, &property_list(name, &Value::Dword(value)))?.error;
            has_accepted |= [0, STORED].contains(&error);
            let now = current(it, object)?.into_iter().find(|it| it.name == *name);
            if now.is_some_and(|it| it.number() != Some(before)) {
                return Ok(());
            }
        }
        check(
            !has_accepted,
            format!("it has accepted new values for {name}, and kept {before}"),
        )?;
    }
    Ok(())
}
