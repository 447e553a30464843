using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Roles;
using ActiveActive.LocalWorld.Services;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Operator actions on a world, via the program that talks directly to arbiter and stores.</summary>
internal static class OperatorRun
{
    /// <summary>Creates the groups of strong state, once the arbiter and both stores serve and before any silo starts.</summary>
    /// <remarks>A no-op if they exist; refuses if the arbiter has lost groups that a store knows.</remarks>
    /// <exception cref="WorldException">It is refused; the message says why.</exception>
    public static Task CreateGroupsAsync(WorldPlan plan, CancellationToken cancellationToken) =>
        RunAsync("the creation of the groups of strong state", plan,
        [
            "create", "--partitions", SettingOf(plan, "Replication:Partitions") ?? "64",
        ], cancellationToken);

    /// <summary>Restores a backup to site a of a world in which no silo runs yet, under the affinity rule that they are given.</summary>
    /// <exception cref="WorldException">It is refused; the message says why.</exception>
    public static Task RestoreAsync(WorldPlan plan, string backup, CancellationToken cancellationToken)
    {
        string[] regroup = SettingOf(plan, "Strong:Affinity") is { Length: > 0 } rule ? ["--affinity", rule] : [];
        return RunAsync("the restore", plan, ["restore", "--from", Path.GetFullPath(backup), .. regroup], cancellationToken);
    }

    /// <summary>Backs up site a of a running world.</summary>
    /// <exception cref="WorldException">It failed; the message says why.</exception>
    public static Task BackupAsync(WorldPlan plan, string backup, CancellationToken cancellationToken) =>
        RunAsync("the backup", plan, ["backup", "--to", Path.GetFullPath(backup)], cancellationToken);

    /// <summary>Runs a command of <c>operator far</c>.</summary>
    /// <returns>What it prints with <c>--json</c>.</returns>
    /// <exception cref="WorldException">It failed; the message says why.</exception>
    public static Task<string> FarAsync(WorldPlan plan, string[] command, CancellationToken cancellationToken) => InstalledProgram.RunAsync(
        $"'activeactive far {command[0]}'", Command(plan, ["far", .. command, "--json", "--far-arbiter", plan.FarArbiter!.Origin()]),
        cancellationToken);

    /// <summary>The program and its arguments.</summary>
    /// <param name="plan">The world.</param>
    /// <param name="command">What it is to do.</param>
    public static IReadOnlyList<string> Command(WorldPlan plan, params string[] command) =>
    [
        DotnetHost.Path, HostProgramFile.Find("Operator", null, "a build of src/Operator"), .. command,
        "--service-id", plan.Options.ServiceId, "--key-file", plan.Folder.KeyFile,
        "--arbiter-kind", plan.Arbiter!.Kind, "--arbiter", string.Join(',', plan.Arbiter.Endpoints.Select(e => e.Origin())),
        // Groups are neither created in a far site nor restored to it.
        .. plan.Sites.Where(s => s.Site != plan.FarSite || command[0] == "far")
            .SelectMany(s => new[] { "--store", $"{s.Site}={s.StoreConnectionString}" }),
        .. plan.Sites.SelectMany(s => s.Shards.SelectMany(n => new[] { "--store", $"{s.Site}/{n.Key}={n.Value.StoreConnectionString}" })),
    ];

    private static string? SettingOf(WorldPlan plan, string key) =>
        plan.Options.SiloSettings.GetValueOrDefault($"ActiveActive:{key}") ?? plan.Options.SiloSettings.GetValueOrDefault(key);

    private static Task<string> RunAsync(string what, WorldPlan plan, string[] command, CancellationToken cancellationToken) =>
        InstalledProgram.RunAsync(what, Command(plan, command), cancellationToken);
}
