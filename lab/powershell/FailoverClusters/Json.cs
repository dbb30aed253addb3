// Between JSON and what scripts have in their variables.
using System;
using System.Collections;
using System.Collections.Specialized;
using System.Globalization;
using System.Linq;
using System.Management.Automation;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Microsoft.FailoverClusters.PowerShell;

internal static class Json
{
    /// A property value of the API: a number from 0, a text, a list of texts, or bytes.
    internal static JsonNode Of(object value) => (value as PSObject)?.BaseObject switch
    {
        null or PSCustomObject => OfPlain(value),
        var inner => OfPlain(inner),
    };

    static JsonNode OfPlain(object value) => value switch
    {
        null => "",
        string text => text,
        bool flag => flag ? 1 : 0,
        SwitchParameter flag => flag ? 1 : 0,
        byte[] bytes => new JsonObject { ["bytes"] = Convert.ToHexString(bytes) },
        // PowerShell reads 0xFFFFFFFF as -1.
        int number => unchecked((uint)number),
        Enum choice => OfPlain(Convert.ToInt64(choice)),
        IEnumerable list =>
            new JsonArray([.. list.Cast<object>().Select(it => (JsonNode)Text(it))]),
        ValueType when ulong.TryParse(Text(value), out var number) => number,
        _ => Text(value),
    };

    static string Text(object value) => Convert.ToString(value, CultureInfo.InvariantCulture);

    /// What scripts get: numbers as Windows Server types them, lists as collections.
    internal static object Plain(JsonNode node)
    {
        switch (node)
        {
            case null: return null;
            case JsonArray list:
                var texts = new StringCollection();
                texts.AddRange(list.Select(it => (string)it).ToArray());
                return texts;
            case JsonObject held: return Convert.FromHexString((string)held["bytes"] ?? "");
        }
        var value = node.AsValue();
        if (value.GetValueKind() != JsonValueKind.Number) { return (string)node; }
        return value.TryGetValue(out uint number) ? (object)number : (ulong)node;
    }
}
