using System.Collections;
using System.ComponentModel;
using System.Diagnostics;
using ActiveActive.LocalWorld.Launch;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>
/// One incarnation of a process. It is detached from the terminal, so Ctrl-C reaches only the launcher, which decides the shutdown order.
/// Its output goes to its log.
/// </summary>
internal sealed class ChildProcess : IDisposable
{
    private static readonly string[] OwnSections =
        ["Silo__", "Gateway__", "Membership__", "Store__", "SiteLink__", "Clusters__", "Arbiter__", "World__", "Faults__", "Testing__",
            "ASPNETCORE_"];

    /// <summary>
    /// Default environment of a process. A world is many processes on one machine: fast startup matters more than the last tenth of their
    /// speed.
    /// </summary>
    public static IReadOnlyDictionary<string, string> ManyOnOneMachine { get; } = new Dictionary<string, string>
    {
        // Without profiling for later recompilation, a world starts a fifth sooner and is faster in its first minute.
        ["DOTNET_TieredPGO"] = "0",
        // Keeping code non-executable while it is compiled costs a tenth of a silo's startup, and is not needed here.
        ["DOTNET_EnableWriteXorExecute"] = "0",
        ["DOTNET_gcServer"] = "0", // one heap, not one for each processor
        ["DOTNET_TC_CallCountThreshold"] = "200", // in hexadecimal
        // Freed but retained memory adds up across so many processes.
        ["MALLOC_ARENA_MAX"] = "2",
        ["GOGC"] = "40",
    };

    private readonly Process _process;
    private readonly TaskCompletionSource<int> _exit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Its two streams and its owner: whichever is done last disposes of the process.</summary>
    private int _users = 3;
    private IReadOnlyList<ProcessIdentity> _pausedChildren = [];
    private int _isDisposed;

    private ChildProcess(Process process) => _process = process;

    /// <summary>Which process it is.</summary>
    public ProcessIdentity Identity { get; private set; }

    /// <summary>Completes with the exit code when it has ended: 128 plus the signal's number when a signal ended it.</summary>
    public Task<int> Exit => _exit.Task;

    /// <summary>Starts one.</summary>
    /// <param name="spec">What to run.</param>
    /// <param name="runId">Value of <see cref="RunMarker"/>.</param>
    /// <param name="log">Receives what it writes.</param>
    /// <exception cref="WorldException">The program cannot be started.</exception>
    public static ChildProcess Start(ProcessSpec spec, string runId, RotatingLog log)
    {
        var start = StartInfo(spec.FileName, spec.Arguments);
        // Where the world's settings have the prefix, such variables are the program's own.
        if (spec.Environment.ContainsKey($"{PrefixedSettings.Prefix}Store__ConnectionString"))
            foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
                if (((string)variable.Key).ToUpperInvariant().Split("__") is ["STORE" or "MEMBERSHIP", _])
                    start.Environment[(string)variable.Key] = (string?)variable.Value;
        foreach (var (key, value) in spec.Environment) start.Environment[key] = value;
        start.Environment[RunMarker.Variable] = runId;

        var process = new Process { StartInfo = start, EnableRaisingEvents = true };
        var child = new ChildProcess(process);
        process.Exited += (_, _) => child._exit.TrySetResult(process.ExitCode);
        process.OutputDataReceived += (_, line) => child.Log(line.Data, log);
        process.ErrorDataReceived += (_, line) => child.Log(line.Data, log);
        try
        {
            log.BeginTail();
            process.Start();
        }
        catch (Win32Exception error)
        {
            process.Dispose();
            throw new WorldException($"{spec.Name} cannot be started: {spec.FileName}: {error.Message}");
        }

        // A process that has already exited is known by its exit; there is nothing left to identify.
        child.Identity = ProcessIdentity.Of(process.Id) ?? new ProcessIdentity(process.Id, default);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        process.StandardInput.Close();
        return child;
    }

    /// <summary>A start that is detached from the terminal, with all three streams redirected and our own settings cleared.</summary>
    public static ProcessStartInfo StartInfo(string fileName, IReadOnlyList<string> arguments)
    {
        var start = IProcessControl.Current.Detached(fileName, arguments);
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;

        // Settings meant for another silo must not leak into ours.
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
            if (OwnSections.Concat(OwnSections.Select(s => PrefixedSettings.Prefix + s))
                .Any(s => ((string)variable.Key).StartsWith(s, StringComparison.OrdinalIgnoreCase)))
                start.Environment.Remove((string)variable.Key);
        foreach (var (key, value) in ManyOnOneMachine) start.Environment.TryAdd(key, value);
        return start;
    }

    /// <summary>Sends a signal; false when it has ended.</summary>
    /// <remarks>A pause includes its children: PostgreSQL serves each connection in a process of its own.</remarks>
    public bool Signal(PosixSignal signal)
    {
        ResumeChildren();
        if (Exit.IsCompleted || !Identity.Signal(signal)) return false;
        if (signal != PosixSignal.Stop) return true;
        // Listed only now that it can start no more.
        _pausedChildren = Identity.Children();
        foreach (var child in _pausedChildren) child.Signal(PosixSignal.Stop);
        return true;
    }

    /// <summary>Releases it once all its output is read: its exit is reported before its last lines.</summary>
    public void Dispose()
    {
        ResumeChildren();
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0) Leave();
    }

    /// <summary>Also before it is killed: they have to notice that, and end.</summary>
    private void ResumeChildren()
    {
        foreach (var child in Interlocked.Exchange(ref _pausedChildren, [])) child.Signal(PosixSignal.Continue);
    }

    private void Log(string? line, RotatingLog log)
    {
        if (line is null) Leave();
        else log.Write(line);
    }

    private void Leave()
    {
        if (Interlocked.Decrement(ref _users) == 0) _process.Dispose();
    }
}
