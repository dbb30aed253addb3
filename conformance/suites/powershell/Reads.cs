// Finds the parameters of a cmdlet that no code reachable from it reads. See 7-parameters.ps1.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;
using System.Reflection;

public static class Reads
{
    const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public
        | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// Parameters that are neither read nor marked NoEffect, and WhatIf if nothing asks for it.
    public static string[] Ignored(Type cmdlet)
    {
        var reached = new HashSet<MethodBase>();
        foreach (var name in new[] { "BeginProcessing", "ProcessRecord", "EndProcessing" })
        {
            Visit(typeof(Cmdlet).GetMethod(name, Declared), cmdlet, reached);
        }
        var ignored = cmdlet.GetProperties().Where(it =>
            Attribute.IsDefined(it, typeof(ParameterAttribute))
            && !it.GetCustomAttributes().Any(mark => mark.GetType().Name == "NoEffectAttribute")
            && !reached.Any(method => method.HasSameMetadataDefinitionAs(it.GetMethod)));
        var dropsWhatIf = cmdlet.GetCustomAttribute<CmdletAttribute>().SupportsShouldProcess
            && !reached.Any(it => it.Name == "ShouldProcess");
        return [.. ignored.Select(it => it.Name), .. dropsWhatIf ? ["WhatIf"] : (string[])[]];
    }

    static void Visit(MethodBase method, Type cmdlet, HashSet<MethodBase> reached, bool virt = true)
    {
        if (virt && method is MethodInfo { IsVirtual: true } slot)
        {
            method = Override(slot, cmdlet) ?? method;
        }
        if (!reached.Add(method) || method.Module != cmdlet.Module) { return; }
        var code = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (var at = 0; at + 5 <= code.Length; at++)
        {
            // call, callvirt, and the second bytes of ldftn and ldvirtftn
            if (code[at] is not (0x28 or 0x6F or 0x06 or 0x07)) { continue; }
            if (Resolve(method, BitConverter.ToInt32(code, at + 1)) is { } callee)
            {
                Visit(callee, cmdlet, reached, code[at] is 0x6F or 0x07);
            }
        }
    }

    static MethodInfo Override(MethodInfo slot, Type type) => type == null ? null
        : type.GetMethods(Declared).FirstOrDefault(it =>
            it.GetBaseDefinition().HasSameMetadataDefinitionAs(slot.GetBaseDefinition()))
        ?? Override(slot, type.BaseType);

    static MethodBase Resolve(MethodBase caller, int token)
    {
        if (token >> 24 is not (0x06 or 0x0A or 0x2B)) { return null; }
        try
        {
            return caller.Module.ResolveMethod(token, caller.DeclaringType.GetGenericArguments(),
                caller.IsGenericMethod ? caller.GetGenericArguments() : null);
        }
        catch (Exception error) when (error is ArgumentException or BadImageFormatException)
        {
            return null;
        }
    }
}

/// The negative control: it reads one parameter, drops one, and ignores -WhatIf.
[Cmdlet("Test", "Planted", SupportsShouldProcess = true)]
public class PlantedCommand : PSCmdlet
{
    [Parameter]
    public string Used { get; set; }

    [Parameter]
    public string Dropped { get; set; }

    public string Unreachable() => Dropped;

    protected override void ProcessRecord() => Array.ForEach([1], _ => WriteObject(Used));
}
