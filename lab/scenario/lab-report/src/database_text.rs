//! The cluster database of a node as text: the format in which Windows Server's registry editor
//! writes a key, so that two nodes can be compared line by line.

use std::fmt::Write;

use middle::database::{Hive, Value};

const HEAD: &str = "Windows Registry Editor Version 5.00\n";
const ROOT: &str = "HKEY_LOCAL_MACHINE\\Cluster";

/// Returns all keys with their values, in order.
#[must_use]
pub fn text(hive: &Hive) -> String {
    let mut text = HEAD.to_owned();
    for (key, values) in hive.keys() {
        let separator = if key.is_empty() { "" } else { "\\" };
        // Writing to a `String` cannot fail.
        let _written = writeln!(text, "\n[{ROOT}{separator}{key}]");
        for (name, value) in values.iter() {
            let name = match name {
                "" => "@".to_owned(),
                name => quoted(name),
            };
            let _written = writeln!(text, "{name}={}", value_text(value));
        }
    }
    text
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

fn value_text(value: &Value) -> String {
    match value {
        Value::Dword(number) => format!("dword:{number:08x}"),
        Value::Qword(number) => format!("hex(b):{}", bytes(&number.to_le_bytes())),
        Value::Text(text) => quoted(text),
        Value::Texts(texts) => {
            let ended = texts.iter().flat_map(|text| [text.as_str(), "\0"]);
            let all: String = ended.chain(["\0"]).collect();
            let wide: Vec<u8> = all.encode_utf16().flat_map(u16::to_le_bytes).collect();
            format!("hex(7):{}", bytes(&wide))
        }
        Value::Binary(data) => format!("hex:{}", bytes(data)),
    }
}

fn bytes(data: &[u8]) -> String {
    let digits: Vec<String> = data.iter().map(|byte| format!("{byte:02x}")).collect();
    digits.join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_of_value_is_written_as_the_registry_editor_does() {
        let mut hive = Hive::default();
        let mut set = |name: &str, value| hive.set("Resources\\r1", name, value);
        set("Name", Value::Text("C:\\\"x\"".to_owned()));
        set("Flags", Value::Dword(255));
        set("Time", Value::Qword(1));
        set("Data", Value::Binary(vec![0, 16]));
        set("Owners", Value::Texts(vec!["a".to_owned()]));
        let text = text(&hive);
        for line in [
            "[HKEY_LOCAL_MACHINE\\Cluster\\Resources\\r1]",
            "\"Name\"=\"C:\\\\\\\"x\\\"\"",
            "\"Flags\"=dword:000000ff",
            "\"Time\"=hex(b):01,00,00,00,00,00,00,00",
            "\"Data\"=hex:00,10",
            "\"Owners\"=hex(7):61,00,00,00,00,00",
        ] {
            assert!(
                text.lines().any(|it| it == line),
                "{line} is not in\n{text}"
            );
        }
    }
}
