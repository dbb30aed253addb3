//! The Rust files of the workspace, parsed once for all rules.

use super::Problem;
use crate::tree::Tree;
use proc_macro2::TokenStream;
use std::collections::BTreeMap;
use std::str::FromStr;

/// One parsed Rust file.
pub(super) struct Source<'a> {
    pub text: &'a str,
    pub file: syn::File,
    /// The same file as raw tokens. Unlike the syntax tree, they include the contents of macro
    /// calls.
    pub tokens: TokenStream,
}

/// Rust files by path; files that do not parse are kept apart as problems.
pub(super) struct Sources<'a> {
    files: BTreeMap<&'a str, Source<'a>>,
    refused: Vec<(&'a str, String)>,
}

impl<'a> Sources<'a> {
    pub(super) fn parse(tree: &'a Tree) -> Self {
        let mut sources = Self {
            files: BTreeMap::new(),
            refused: Vec::new(),
        };
        // The rules do not apply to generated code.
        let ours = tree
            .ending(".rs")
            .filter(|(path, _)| !path.contains("/generated/"));
        for (path, text) in ours {
            let tokens = TokenStream::from_str(text).map_err(syn::Error::from);
            match tokens.and_then(|it| Ok((syn::parse2(it.clone())?, it))) {
                Ok((file, tokens)) => {
                    sources.files.insert(path, Source { text, file, tokens });
                }
                Err(error) => sources.refused.push((path, error.to_string())),
            }
        }
        sources
    }

    pub(super) fn refused(&self) -> Vec<Problem> {
        let problem = |(path, why): &(&str, String)| {
            Problem::new(
                path,
                1,
                "parses",
                format!("is not Rust that tidy can read: {why}"),
            )
        };
        self.refused.iter().map(problem).collect()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&'a str, &Source<'a>)> {
        self.files.iter().map(|(path, source)| (*path, source))
    }

    pub(super) fn find(&self, path: &str) -> Option<&Source<'a>> {
        self.files.get(path)
    }

    /// Returns the files below a folder, each with its path relative to that folder.
    pub(super) fn below<'s>(
        &'s self,
        folder: &str,
    ) -> impl Iterator<Item = (&'a str, String, &'s Source<'a>)> {
        let prefix = format!("{}/", folder.trim_end_matches('/'));
        self.files.iter().filter_map(move |(path, source)| {
            let rest = path.strip_prefix(&prefix)?;
            Some((*path, rest.to_owned(), source))
        })
    }
}
