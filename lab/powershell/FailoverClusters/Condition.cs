// What follows WHERE in WQL. Values are compared and never run.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Text.RegularExpressions;

namespace Microsoft.FailoverClusters.PowerShell;

sealed class Condition
{
    /// Keeps brackets within what the stack holds.
    const int WordsMax = 1000;
    const string Word = @"'(\\.|[^'\\])*'|""(\\.|[^""\\])*""|[<>!=]+|[-\w.]+|\S";
    readonly string text;
    readonly Queue<string> words;
    readonly List<string> properties = [];

    Condition(string text) =>
        (this.text, words) = (text, new(Regex.Matches(text, Word).Select(it => it.Value)));

    /// The test, and the properties that it reads.
    internal static (Func<Row, bool>, List<string>) Parse(string text)
    {
        if (string.IsNullOrWhiteSpace(text)) { return (_ => true, []); }
        var condition = new Condition(text);
        if (condition.words.Count > WordsMax) { throw condition.Invalid("is too long"); }
        var fits = condition.Any();
        return condition.words.Count == 0
            ? (fits, condition.properties) : throw condition.Stray(condition.Next());
    }

    Func<Row, bool> Any()
    {
        var parts = Joined("or", All);
        return row => parts.Any(it => it(row));
    }

    Func<Row, bool> All()
    {
        var parts = Joined("and", One);
        return row => parts.All(it => it(row));
    }

    List<Func<Row, bool>> Joined(string by, Func<Func<Row, bool>> part)
    {
        var parts = new List<Func<Row, bool>> { part() };
        while (Takes(by)) { parts.Add(part()); }
        return parts;
    }

    Func<Row, bool> One()
    {
        if (Takes("not")) { var denied = One(); return row => !denied(row); }
        if (Takes("(")) { var inner = Any(); return Takes(")") ? inner : throw Stray(Next()); }
        var name = Next();
        properties.Add(name);
        var test = Test(Takes("is") ? (Takes("not") ? "<>" : "=") : Next(), Value(Next()));
        return row => test(row.Get(name));
    }

    Func<object, bool> Test(string how, string other) => how.ToLowerInvariant() switch
    {
        "=" => it => Is(it, other),
        "<>" or "!=" => it => !Is(it, other),
        "<" => it => LanguagePrimitives.Compare(it, other, true) < 0,
        "<=" => it => LanguagePrimitives.Compare(it, other, true) <= 0,
        ">" => it => LanguagePrimitives.Compare(it, other, true) > 0,
        ">=" => it => LanguagePrimitives.Compare(it, other, true) >= 0,
        "like" => it => Pattern(other ?? "").IsMatch(it?.ToString() ?? ""),
        _ => throw Stray(how),
    };

    static bool Is(object value, string other) =>
        Lab.Same(value?.ToString(), other) || (value is bool flag && other == (flag ? "1" : "0"));

    static WildcardPattern Pattern(string like) => new(
        Regex.Replace(like, "[*?`]", "`$0").Replace('%', '*').Replace('_', '?'),
        WildcardOptions.IgnoreCase);

    string Value(string word) => word switch
    {
        "'" or "\"" => throw Stray(word),
        _ when word[0] is '\'' or '"' => Regex.Replace(word[1..^1], @"\\(.)", "$1"),
        _ => Lab.Same(word, "null") ? null : word,
    };

    bool Takes(string word) =>
        words.TryPeek(out var next) && Lab.Same(next, word) && words.TryDequeue(out _);

    string Next() => words.TryDequeue(out var word) ? word : throw Invalid("ends too early");
    Exception Stray(string word) => Invalid($"is not understood at {word}");
    Exception Invalid(string why) => Cim.InvalidQuery($"the condition \"{text}\" {why}.");
}
