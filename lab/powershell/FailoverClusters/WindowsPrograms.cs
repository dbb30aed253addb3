// shutdown, net, sc and their relatives. They act on nodes of a lab, never on the host.
using System;
using System.Collections.Generic;
using System.Linq;
using System.Management.Automation;

namespace Microsoft.FailoverClusters.PowerShell;

/// What the functions of LabWindows.psm1 call.
public static class WindowsPrograms
{
    /// ERROR_SERVICE_ALREADY_RUNNING and ERROR_SERVICE_NOT_ACTIVE.
    const int AlreadyRunning = 1056, NotActive = 1062;

    /// Runs a program by its name without `.exe`. Failure is a message and an exit code.
    public static (string[] Output, string Error, int Code) Run(string program, string[] arguments)
    {
        try
        {
            string[] output = program switch
            {
                "shutdown" => Shutdown(new(arguments)),
                "net" => Net(arguments),
                "sc" => Sc(arguments),
                _ => Linux(program, arguments),
            };
            return (output, null, 0);
        }
        catch (ClusterCmdletException error)
        {
            var code = program == "net" ? 2 : Math.Max(error.Code, 1);
            return ([], $"{program}: {error.Message}", code);
        }
    }

    public static void ShutDown(string computer, bool restart) =>
        Computer.Reach(computer).ShutDown(restart);

    /// Waits for a restarted machine, and for its node to join if it was a member.
    public static bool WaitForRestart(string computer, int seconds) => Computer.Until(
        () => Computer.Find(computer) is { Answers: true } it
            && (it.Node.Quorate || it.AnyView?.NodeOrNone(it.Name) == null), seconds);

    /// The address of a computer and whether it answers; nothing if no lab has it.
    public static Tuple<string, bool> Ping(string computer)
    {
        var addresses = Hosts.Find(computer)?.Addresses;
        if (addresses == null || addresses.Contains(computer))
        {
            return Address(computer) is { } address ? new(address, Answers(computer)) : null;
        }
        // Labs may have the same addresses, so a machine is looked up by its name.
        if (Machine(computer) != null) { return new(addresses[0], Answers(computer)); }
        // A network name answers at those of its addresses that are online.
        var online = addresses.FirstOrDefault(Answers);
        return new(online ?? addresses[0], online != null);
    }

    static bool Answers(string computer) => Computer.Find(computer)?.Answers
        ?? Machine(computer) is { State: not (MachineState.Off or MachineState.Frozen) };

    /// Any machine of a lab, also one that is not a node, by its name or an address.
    static MachineStatus Machine(string computer) => Lab.Statuses().SelectMany(it => it.Machines)
        .FirstOrDefault(it =>
            Lab.Same(it.Name, computer.Split('.')[0]) || it.Addresses.Contains(computer));

    /// An address of a lab stands for itself; a name that Hosts lacks, for the node that has it.
    static string Address(string computer) =>
        Hosts.Find(computer) != null || Machine(computer)?.Addresses.Contains(computer) == true
        || Lab.Statuses().SelectMany(it => it.Groups).Any(it => it.Addresses.Contains(computer))
            ? computer
        : Computer.Find(computer) is { } found
            ? found.Node?.Adapters.FirstOrDefault()?.Address ?? "127.0.0.1" : null;

    static ClusterCmdletException Usage(string forms) =>
        ClusterCommand.Invalid($"a lab understands only: {forms}");

    /// The options of Windows, with a slash or a dash, and `-r now` and `-h now` of Linux.
    static string[] Shutdown(Queue<string> arguments)
    {
        var usage = Usage(@"/r or /s, with /m \\NODE, /t SECONDS, /f, /c COMMENT, /d REASON");
        var (restart, computer, delay) = ((bool?)null, ".", "0");
        while (arguments.TryDequeue(out var argument))
        {
            var parts = argument.TrimStart('/', '-').Split(':', 2);
            string Value() =>
                parts.Length > 1 ? parts[1] : arguments.TryDequeue(out var it) ? it : throw usage;
            switch (parts[0].ToLowerInvariant())
            {
                case "r" or "g" or "reboot": restart = true; break;
                case "s" or "p" or "h" or "poweroff" or "halt": restart ??= false; break;
                case "m": computer = Value().TrimStart('\\'); break;
                case "t": delay = Value(); break;
                case "c" or "d": Value(); break;
                case "f" or "now" or "+0": break;
                case "a":
                    throw new ClusterCmdletException("no shutdown is in progress.", code: 1116);
                default: throw usage;
            }
        }
        if (!uint.TryParse(delay, out var seconds)) { throw usage; }
        ShutDown(computer, restart ?? throw usage);
        return seconds == 0 ? [] : ["/t has no effect in a lab: the node shuts down at once."];
    }

    static string[] Linux(string program, string[] arguments)
    {
        var words = arguments.Where(it => it is not ("-f" or "--force")).ToArray();
        var restart = (program, words) switch
        {
            ("reboot", []) or ("systemctl", ["reboot"]) or ("init" or "telinit", ["6"]) => true,
            ("poweroff" or "halt", [] or ["-p"]) or ("systemctl", ["poweroff" or "halt"])
                or ("init" or "telinit", ["0"]) => false,
            _ => throw Usage("a restart or power-off of the shell's node"),
        };
        ShutDown(".", restart);
        return [];
    }

    static string[] Net(string[] arguments)
    {
        var (here, verb) = (Computer.Reach("."), arguments.FirstOrDefault()?.ToLowerInvariant());
        if (verb == "start" && arguments.Length == 1)
        {
            var running = NodeService.Of(here).Where(it => it.Runs);
            return [.. running.Select(it => "   " + it.DisplayName)];
        }
        if (verb is not ("start" or "stop") || arguments.Length < 2)
        {
            throw Usage("start [SERVICE [/SWITCH]], stop SERVICE");
        }
        var service = NodeService.Named(here, arguments[1]);
        var switches = arguments[2..].Where(it => !Lab.Same(it, "/y"));
        Control(here, service, verb == "start", [.. switches]);
        var done = verb == "start" ? "started" : "stopped";
        return [$"The {service.DisplayName} service was {done} successfully."];
    }

    static string[] Sc(string[] arguments)
    {
        var isRemote = arguments.FirstOrDefault()?.StartsWith(@"\\") == true;
        var usage = Usage(@"[\\NODE] query|start|stop SERVICE");
        var command = isRemote ? arguments[1..] : arguments;
        if (command is not [var verb, var name, .. var rest]) { throw usage; }
        var computer = Computer.Reach(isRemote ? arguments[0][2..] : ".");
        var service = NodeService.Named(computer, name);
        switch (verb.ToLowerInvariant())
        {
            case "start": Control(computer, service, true, rest); break;
            case "stop": Control(computer, service, false, rest); break;
            case not ("query" or "queryex"): throw usage;
        }
        return
        [
            "", $"SERVICE_NAME: {service.Name}",
            "        TYPE               : 10  WIN32_OWN_PROCESS",
            $"        STATE              : {(service.Runs ? "4  RUNNING" : "1  STOPPED")}",
        ];
    }

    static void Control(Computer computer, NodeService service, bool start, string[] switches)
    {
        if (service.Runs == start)
        {
            throw new ClusterCmdletException(
                $"{service.DisplayName} is {(start ? "already running" : "not started")}.",
                code: start ? AlreadyRunning : NotActive);
        }
        if (switches.Length > (start && service.Name == NodeService.ClusSvc ? 1 : 0))
        {
            throw Usage("one switch, when ClusSvc is started");
        }
        if (switches is [var one])
        {
            computer.Lab.Run(Operation.StartNodes([computer.Name], serviceSwitch: one));
        }
        service.Set(start);
    }
}
