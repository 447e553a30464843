using System.Runtime.InteropServices;
using ActiveActive.Planning;

namespace ActiveActive.LocalWorld.Processes;

/// <summary>What to run under one name: the same for every incarnation.</summary>
internal sealed record ProcessSpec
{
    /// <summary>Unique name within the world, e.g. <c>a-1</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Its site; empty when it belongs to none.</summary>
    public string Site { get; init; } = "";

    /// <summary>What serves it, as in <see cref="World.WorldProcess.Kind"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>The section of the world document listing it.</summary>
    public required ProcessRole Role { get; init; }

    /// <summary>Program.</summary>
    public required string FileName { get; init; }

    /// <summary>Its arguments.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Environment variables added to the inherited ones.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; init; } = new Dictionary<string, string>();

    /// <summary>Folder with all its data and nothing else; null if its data cannot be lost separately.</summary>
    public string? DataFolder { get; init; }

    /// <summary>Makes that folder again once it is erased; null if an empty one will do.</summary>
    public Func<Task>? MakeDataAsync { get; init; }

    /// <summary>Main address, as in <see cref="World.WorldProcess.Endpoint"/>.</summary>
    public string Endpoint { get; init; } = "";

    /// <summary>Operations address, as in <see cref="World.WorldProcess.OperationsUrl"/>.</summary>
    public string? OperationsUrl { get; init; }

    /// <summary>Tells when it serves.</summary>
    public required IReadinessProbe Probe { get; init; }

    /// <summary>The signal for a graceful stop.</summary>
    public PosixSignal StopSignal { get; init; } = PosixSignal.Terminate;

    /// <summary>How long it may take to end before it is killed.</summary>
    public TimeSpan StopWithin { get; init; } = TimeSpan.FromSeconds(10);
}

/// <summary>A process's role in the world, in start order: each stage serves before the next one starts; stopping is in reverse.</summary>
internal enum ProcessRole
{
    /// <summary>Keeps grain state.</summary>
    Store,

    /// <summary>Keeps the membership table.</summary>
    Sql,

    /// <summary>Keeps ownership records.</summary>
    Arbiter,

    /// <summary>Keeps the event log.</summary>
    Hub,

    /// <summary>Runs grains.</summary>
    Silo,

    /// <summary>Accepts calls.</summary>
    Gateway,

    /// <summary>Tells callers where to go.</summary>
    Names,

    /// <summary>Watches the others. Nobody waits for it.</summary>
    Alerts,
}

/// <summary>Asks a process whether it serves.</summary>
internal interface IReadinessProbe
{
    /// <summary>How another tool can run the same probe; null if none can.</summary>
    PlannedQuestion? Question => null;

    /// <summary>Null if it does, otherwise what is missing. A missing response is returned as a reason, not thrown.</summary>
    Task<string?> CheckAsync(CancellationToken cancellationToken);
}

/// <summary>The <c>dotnet</c> executable that runs us, used to run other assemblies: it need not be on the path.</summary>
internal static class DotnetHost
{
    /// <summary>Full path of <c>dotnet</c>.</summary>
    public static string Path { get; } = Find();

    private static string Find()
    {
        // {root}/shared/Microsoft.NETCore.App/{version}/
        var root = System.IO.Path.GetFullPath(System.IO.Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));
        var beside = System.IO.Path.Combine(root, OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet");
        return File.Exists(beside) ? beside : "dotnet";
    }
}
