//! Grades a student's free-text answer.
//!
//! The grading functions return whether the answer is right, or `None` for text that they cannot
//! interpret. Such answers go to the trainer, because a guess would mark wrong answers right as
//! often as right answers wrong.

use std::collections::BTreeSet;

use lab_file::model::Selector;

const NUMBERS: &str = "zero one two three four five six seven eight nine ten eleven twelve \
                       thirteen fourteen fifteen sixteen seventeen eighteen nineteen twenty";
/// Words that do not help to tell answers apart.
const FILLERS: &str = "a about after and are at be both by exactly go goes in is it its just node \
                       nodes of on only run runs site stays that the them those to will";
/// Words that change the meaning of an answer, so they are never ignored, even if the question has
/// them too.
const MODIFIERS: &str = "no not never or than more less over under until";
/// Words that may follow "yes" or "no" without a comma, as in "no it stays".
const SUBJECTS: &str = "it they the there because since both";
const REFUSALS: [&str; 6] = [
    "no idea",
    "no clue",
    "dunno",
    "don t know",
    "dont know",
    "do not know",
];

pub(super) struct Member<'a> {
    pub(super) name: &'a str,
    pub(super) site: Option<&'a str>,
}

/// Grades the answer to a question whose answer the lab file gives in words.
pub(super) fn words(given: &str, answer: &str, question: &str, options: &[String]) -> Option<bool> {
    let given_answer = terms(given);
    let right = terms(answer);
    if given.trim().eq_ignore_ascii_case(answer.trim())
        || (given_answer == right && !given_answer.is_empty())
    {
        return Some(true);
    }
    if is_refusal(given) {
        return Some(false);
    }
    match right.as_slice() {
        [number] if is_number(number) => Some(quantity(&given_answer, question)? == number),
        _ => Some(option(&given_answer, options)? == answer),
    }
}

/// Grades the answer to a yes-or-no question.
pub(super) fn truth(given: &str, holds: bool) -> Option<bool> {
    if is_refusal(given) {
        return Some(false);
    }
    let value = |word: &str| match word {
        "yes" | "y" | "true" => Some(true),
        "no" | "n" | "false" => Some(false),
        _ => None,
    };
    let clause = split(given.split([',', '.', ':', ';', '!']).next()?);
    let given_answer = value(clause.first()?)?;
    let stands_alone = clause.get(1).is_none_or(|it| is_in(SUBJECTS, it));
    let says_both = split(given)
        .iter()
        .any(|it| value(it) == Some(!given_answer));
    (stands_alone && !says_both).then_some(given_answer == holds)
}

/// Grades the answer to a question that asks for nodes. The student may give their names, their
/// sites, or the selector with which the lab file picks them.
pub(super) fn nodes(
    given: &str,
    selector: &Selector,
    right: &[String],
    members: &[Member<'_>],
) -> Option<bool> {
    if given.trim().eq_ignore_ascii_case(&selector.to_string()) {
        return Some(true);
    }
    if is_refusal(given) {
        return Some(false);
    }
    let given_answer = split(given);
    if matches!(
        given_answer.join(" ").as_str(),
        "none" | "nobody" | "nowhere" | "no node"
    ) {
        return Some(right.is_empty());
    }
    let right: BTreeSet<&str> = right.iter().map(String::as_str).collect();
    Some(named(&given_answer, members)? == right)
}

/// Returns the members that the words name, if all other words are fillers.
fn named<'a>(given_answer: &[String], members: &[Member<'a>]) -> Option<BTreeSet<&'a str>> {
    let mut found = BTreeSet::new();
    for word in given_answer {
        let is = |name: &str| name.eq_ignore_ascii_case(word);
        let meant = members
            .iter()
            .filter(|it| is(it.name) || it.site.is_some_and(is));
        let mut meant = meant.map(|it| it.name).peekable();
        if meant.peek().is_none() && !is_in(FILLERS, word) {
            return None;
        }
        found.extend(meant);
    }
    (!found.is_empty()).then_some(found)
}

/// Returns the answer's only number, if its other words come from the question, such as the unit.
fn quantity<'a>(given_answer: &'a [String], question: &str) -> Option<&'a String> {
    let asked = terms(question);
    let is_asked = |word: &String| {
        let singular = word.trim_end_matches('s');
        !is_in(MODIFIERS, word) && asked.iter().any(|it| it.trim_end_matches('s') == singular)
    };
    let (numbers, others): (Vec<_>, Vec<_>) = given_answer.iter().partition(|it| is_number(it));
    (numbers.len() == 1 && others.into_iter().all(is_asked)).then(|| numbers[0])
}

/// Returns the only multiple-choice option that contains all words of the answer, provided that
/// those make up at least half of the option's words.
fn option<'a>(given_answer: &[String], options: &'a [String]) -> Option<&'a String> {
    let fits = |option: &&String| {
        let own = terms(option);
        let drops_modifier = own
            .iter()
            .any(|it| is_in(MODIFIERS, it) && !given_answer.contains(it));
        given_answer.iter().all(|it| own.contains(it))
            && given_answer.len() * 2 >= own.len()
            && !drops_modifier
    };
    let mut found = options.iter().filter(fits);
    found
        .next()
        .filter(|_| found.next().is_none() && !given_answer.is_empty())
}

/// Returns the meaningful words, with numbers as digits and separated from their unit.
fn terms(text: &str) -> Vec<String> {
    let words = split(text);
    let parts = words.iter().flat_map(|word| {
        let unit = word.trim_start_matches(|it: char| it.is_ascii_digit());
        [&word[..word.len() - unit.len()], unit]
    });
    let term = |word: &str| match NUMBERS.split(' ').position(|it| it == word) {
        Some(number) => number.to_string(),
        None if matches!(word, "s" | "sec" | "secs") => "seconds".to_owned(),
        None => word.to_owned(),
    };
    parts
        .filter(|it| !it.is_empty() && !is_in(FILLERS, it))
        .map(term)
        .collect()
}

/// Splits text into lower-case words. Signs that change a number, as in `-1` and `>10`, are kept.
fn split(text: &str) -> Vec<String> {
    let words = text.split(|it: char| !it.is_alphanumeric() && !"-_<>!+%".contains(it));
    let words = words
        .map(|it| it.trim_end_matches('!'))
        .filter(|it| !it.is_empty());
    words.map(str::to_lowercase).collect()
}

fn is_refusal(given: &str) -> bool {
    let words = split(given).join(" ");
    REFUSALS.iter().any(|it| words.ends_with(it))
}

fn is_number(word: &str) -> bool {
    word.bytes().all(|it| it.is_ascii_digit())
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it == word)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_all(grade: impl Fn(&str) -> Option<bool>, [right, wrong, open]: [&[&str]; 3]) {
        for (answers, expected) in [(right, Some(true)), (wrong, Some(false)), (open, None)] {
            for given in answers {
                assert_eq!(grade(given), expected, "{given}");
            }
        }
    }

    #[test]
    fn a_number_may_be_a_word_and_have_the_unit_of_the_question() {
        let question = "How many seconds pass until n2 is sure, or not?";
        assert_all(
            |it| words(it, "10", question, &[]),
            [
                &[
                    "10",
                    "Ten.",
                    "10 seconds",
                    "10s",
                    "about ten sec",
                    "After 10 s!",
                ],
                &["5", "twenty seconds", "100", "I don't know"],
                &[
                    "10 minutes",
                    "10ms",
                    "not 10",
                    "5 or 10",
                    "-10",
                    ">10",
                    "10.5",
                    "",
                    "long",
                ],
            ],
        );
    }

    #[test]
    fn an_option_may_be_shortened() {
        let options = ["all five together", "n3, n4 and n5 only", "not n1"].map(str::to_owned);
        assert_all(
            |it| words(it, &options[0], "Who?", &options),
            [
                &["All five", "all 5 nodes together"],
                &["n3 and n4", "not n1", "no idea"],
                &["together", "not all five", "n1", "the", "all four"],
            ],
        );
    }

    #[test]
    fn yes_and_no_may_have_a_reason() {
        assert_all(
            |it| truth(it, false),
            [
                &["no", " N\n", "No, they do not.", "no they stop"],
                &["Yes", "true", "no idea", "No, no idea"],
                &["perhaps", "no one knows", "no, yes", "yes and no", ""],
            ],
        );
    }

    #[test]
    fn nodes_are_named_in_any_order_or_by_their_site() {
        let members = [("a1", "east"), ("a2", "east"), ("b1", "west")];
        let members = members.map(|(name, site)| Member {
            name,
            site: Some(site),
        });
        let site = Selector::Site("east".to_owned());
        assert_all(
            |it| nodes(it, &site, &["a1".to_owned(), "a2".to_owned()], &members),
            [
                &[
                    "a2, A1",
                    "On a1 and a2.",
                    "those of east",
                    "site(east)",
                    " a1 a2 ",
                ],
                &["a1", "a1, a2, b1", "west", "none", "no idea"],
                &["", "not a1, a2", "a1 or a2", "a1, a2, a3", "the"],
            ],
        );
        assert_eq!(nodes("Nobody", &site, &[], &members), Some(true));
        assert_eq!(nodes("a1", &site, &[], &members), Some(false));
    }
}
