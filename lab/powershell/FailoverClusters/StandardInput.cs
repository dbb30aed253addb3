// Standard input for a script that our own start-up script runs.
using System;
using System.Collections.Generic;
using System.Management.Automation;
using System.Management.Automation.Language;

namespace Microsoft.FailoverClusters.PowerShell;

public static class StandardInput
{
    /// Returns the lines of standard input if the script takes them, or else nothing. As with pwsh
    /// itself, a script takes them if it has a process block or uses $input.
    public static IEnumerable<string> For(ScriptBlock script) => For(script.Ast);

    /// The same for the script in a file.
    public static IEnumerable<string> For(string path) => For(Parser.ParseFile(path, out _, out _));

    static IEnumerable<string> For(Ast script)
    {
        static bool IsInput(Ast ast) =>
            ast is VariableExpressionAst it && Lab.Same(it.VariablePath.UserPath, "input");
        var takes = script is ScriptBlockAst body
            && (body.ProcessBlock != null || body.Find(IsInput, false) != null);
        return takes && Console.IsInputRedirected ? Lines() : null;
    }

    static IEnumerable<string> Lines()
    {
        while (Console.In.ReadLine() is { } line) { yield return line; }
    }
}
