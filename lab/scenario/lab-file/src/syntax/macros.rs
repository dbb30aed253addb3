//! Macros that derive both the decoder and the schema from one declaration of a mapping or a set of
//! keywords.

/// Declares a mapping: a struct of optional fields, its [`Decode`](super::Decode) and its JSON
/// Schema. Keys are the field names in kebab-case, unless `as` gives another key. `later` lists
/// keys that are known but not supported yet. `rest` names a field that collects the keys which
/// depend on the keyword of `do`. The documentation of a field is its hover text in editors.
macro_rules! record {
    (
        $(#[doc = $about:literal])+
        $record:ident {
            $(
                $(#[doc = $doc:literal])+
                $need:ident $field:ident $(as $key:literal)? : $type:ty,
            )+
        }
        later { $($later:literal),* $(,)? }
        $(rest { $rest:ident: $($forms:ty),+ $(,)? })?
    ) => {
        $(#[doc = $about])+
        #[derive(Debug, Clone, Default)]
        #[allow(dead_code, reason = "a mapping is read whole, and some keys only to be checked")]
        pub(crate) struct $record {
            /// The span of the mapping.
            pub(crate) span: crate::source::Span,
            /// Whether a problem inside the mapping was already reported.
            pub(crate) broken: bool,
            $($(#[doc = $doc])+ pub(crate) $field: Option<$type>,)+
            $(
                /// The keys that are allowed or not depending on the value of the mapping's key
                /// `do`.
                pub(crate) $rest: crate::syntax::forms::Rest,
            )?
        }

        impl $record {
            const KEYS: &'static [crate::syntax::fields::KeySpec] = &[
                $(crate::syntax::fields::KeySpec {
                    field: stringify!($field),
                    renamed: &[$($key)?],
                    need: crate::syntax::fields::Need::$need,
                    doc: concat!($($doc,)+),
                    respell: <$type as crate::syntax::Decode>::respell,
                },)+
                $(crate::syntax::fields::KeySpec {
                    field: $later,
                    renamed: &[$later],
                    need: crate::syntax::fields::Need::Later,
                    doc: "",
                    respell: |_| {},
                },)*
            ];
        }

        impl crate::syntax::Decode for $record {
            fn paths_to(key: &str, depth: usize) -> Vec<String> {
                let fields: &[crate::syntax::unknown_key::PathsTo] =
                    &[$(<$type as crate::syntax::Decode>::paths_to,)+];
                crate::syntax::unknown_key::paths_in(Self::KEYS, fields, key, depth)
            }

            fn value_at(&self, path: &str) -> Option<crate::syntax::At<crate::syntax::KeyValue>> {
                let (key, below) = path.split_once('.').unwrap_or((path, ""));
                match Self::KEYS.iter().find(|it| it.is(key))?.field {
                    $(stringify!($field) => self.$field.as_ref()?.value_at(below),)+
                    _ => None,
                }
            }

            fn respell(node: &mut crate::yaml::Node) {
                let forms = [$($(<$forms as crate::syntax::forms::Forms>::forms(),)+)?];
                crate::spelling::respell_record(node, stringify!($record), Self::KEYS, &forms);
            }

            fn decode(
                node: &crate::yaml::Node,
                decoder: &mut crate::syntax::Decoder<'_>,
            ) -> Option<Self> {
                let before = decoder.sink.reports();
                #[allow(unused_mut, reason = "most mappings know all their keys")]
                let mut others = Vec::new();
                $($(
                    let forms = <$forms as crate::syntax::forms::Forms>::forms();
                    crate::syntax::forms::add_keys(&mut others, forms);
                )+)?
                let below = <Self as crate::syntax::Decode>::paths_to;
                let (mut fields, _rest) = decoder.fields(node, Self::KEYS, &others, below)?;
                let mut record = Self {
                    span: node.span,
                    broken: false,
                    $($field: fields.take(stringify!($field), decoder),)+
                    $($rest: _rest,)?
                };
                record.broken = decoder.sink.reports() > before;
                Some(record)
            }
        }

        impl schemars::JsonSchema for $record {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($record).into()
            }

            fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                let fields = vec![
                    $(crate::syntax::schemas::field_schema(
                        &generator.subschema_for::<$type>(),
                        concat!($($doc,)+),
                    ),)+
                ];
                #[allow(unused_mut, reason = "most mappings know all their keys")]
                let mut rest = Vec::new();
                $($(
                    rest.extend(<$forms as crate::syntax::forms::Forms>::describe(generator));
                )+)?
                let about = concat!($($about,)+);
                crate::syntax::schemas::record_schema(about, Self::KEYS, fields, &rest)
            }
        }
    };
}

/// Declares the keywords of an enumeration, with their parser and JSON Schema. `later` keywords are
/// known but refused by this version; `otherwise` replaces the hint for an unknown keyword.
macro_rules! keywords {
    (
        $(#[doc = $about:literal])+
        $type:ty {
            $( $keyword:literal => $value:expr, $doc:literal; )+
        }
        later { $($later:literal),* $(,)? }
        $(instead_of_structure $instead:literal)?
        $(otherwise $hint:literal)?
    ) => {
        impl crate::syntax::decode::Plain for $type {
            $(
                fn instead_of_structure() -> Option<&'static str> {
                    Some($instead)
                }
            )?

            fn what() -> String {
                let words: Vec<&str> = Self::words().iter().map(|(keyword, _)| *keyword).collect();
                format!("one of {}", words.join(", "))
            }

            fn schema_id() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }

            fn schema() -> serde_json::Value {
                let words = Self::words();
                let about = concat!($($about,)+);
                crate::syntax::schemas::keywords_schema(about, words, &[$($later),*])
            }

            fn read(
                scalar: &crate::syntax::decode::Scalar<'_>,
            ) -> Result<Self, crate::syntax::decode::Problem> {
                use crate::syntax::decode::Problem;
                match scalar.text {
                    $($keyword => Ok($value),)+
                    $($later => Err(Problem::not_supported(scalar.text)),)*
                    _ => Err(Problem::unknown_keyword(scalar.text, Self::words())$(.hint($hint))?),
                }
            }

            fn words() -> &'static [(&'static str, &'static str)] {
                &[$(($keyword, $doc),)+]
            }

            fn key_value(&self) -> Option<crate::syntax::KeyValue> {
                $(if *self == $value {
                    return Some(crate::syntax::KeyValue::Keyword($keyword));
                })+
                None
            }
        }
    };
}

/// Implements [`Plain`](super::decode::Plain) for text with a pattern.
macro_rules! text_form {
    (
        $type:ty, $id:literal, $what:literal, $pattern:literal, $read:expr
        $(, ranges: $ranges:literal)?
        $(, key_value: $convert:expr)?
    ) => {
        impl crate::syntax::decode::Plain for $type {
            fn what() -> String {
                $what.to_owned()
            }
            $(fn takes_ranges() -> bool {
                $ranges
            })?
            $(fn key_value(&self) -> Option<crate::syntax::KeyValue> {
                let convert: fn(Self) -> crate::syntax::KeyValue = $convert;
                Some(convert(*self))
            })?
            fn schema_id() -> std::borrow::Cow<'static, str> {
                $id.into()
            }
            fn schema() -> serde_json::Value {
                serde_json::json!({ "type": "string", "pattern": $pattern, "description": $what })
            }
            fn read(
                scalar: &crate::syntax::decode::Scalar<'_>,
            ) -> Result<Self, crate::syntax::decode::Problem> {
                let read: fn(&str) -> Result<Self, crate::syntax::decode::Problem> = $read;
                read(scalar.text)
            }
        }
    };
}

pub(crate) use {keywords, record, text_form};
