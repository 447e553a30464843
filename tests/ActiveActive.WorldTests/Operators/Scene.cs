using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.WorldTests.Operators;

/// <summary>Sites that are ready for one command.</summary>
/// <param name="World">The sites.</param>
/// <param name="Line">The right command line.</param>
/// <param name="GoOnAsync">What an operator does after it.</param>
internal sealed record Scene(OperatedSites World, string[] Line, Func<Task> GoOnAsync) : IAsyncDisposable
{
    /// <summary>Whether the installation is empty. Other names then make another valid one, which nothing can tell from a slip.</summary>
    public bool IsBlank { get; init; }

    /// <param name="command">Its words, as <c>operator</c> defines it.</param>
    public static async Task<Scene> ForAsync(string command)
    {
        var isFar = command.StartsWith("far", StringComparison.Ordinal);
        var world = NewWorld(new(), isFar);
        if (command == "create") return new(world, world.Create(), () => world.FillAsync("ab")) { IsBlank = true };
        if (command == "spread") world["a"].Settings["Store:Shards:1:ConnectionString"] = LabProvider.NewStore();
        await world.FillAsync(isFar ? "abc" : "ab");
        var file = $"{world.Folder}/backup";
        string[] backup = ["backup", "--to", file, "--force", "--site", "a", .. world.With("ab")];
        if (command is "restore" or "backup check") await world.OperateAsync(backup);
        return command switch
        {
            "show" => Running("show", "--arbiter", world.Arbiter),
            "schema" => Running("schema", "--for", "silos"),
            "backup" => new(world, backup, () => world.OperateAsync("backup", "check", file)),
            "backup check" => Running("backup", "check", file),
            "spread" => Running(["spread", "--site", "a", "--over", "0,1", .. world.With("")]),
            "import" => Running(await ImportAsync(world)),
            "export" => new(
                world, ["export", "--partial", .. SilosOf(world)], () => world.OperateAsync(["export", "--cancel", .. SilosOf(world)])),
            "restore" => await RestoreAsync(world, file),
            "repair-arbiter" => Stopped(await world.StopAsync(), ["repair", "--reason", "power", .. world.With("ab")]),
            "take-over" => Stopped("ab", await TakeOverAsync(world)),
            "move-store" => await MoveAsync(world),
            "far promote" or "far return" => await FarAsync(world, isPromoted: command == "far return"),
            _ => throw new NotSupportedException($"'operator {command}' needs a scene here."),
        };

        Scene Running(params string[] line) => Stopped("", line);

        Scene Stopped(string sites, string[] line) => new(world, line, () => world.StartAsync(sites));
    }

    public static OperatedSites NewWorld(EveryKind application, bool isFar = false) =>
        new(application, [.. ((string[])["a", "b", "c:far"]).Take(isFar ? 3 : 2).Select(id => (id, LabProvider.NewStore()))]);

    public ValueTask DisposeAsync() => World.DisposeAsync();

    private static async Task<string[]> ImportAsync(OperatedSites world)
    {
        await File.WriteAllLinesAsync($"{world.Folder}/keys", ["2", "3", "4"]);
        return ["import", EveryKind.Changed, "--keys", $"{world.Folder}/keys", .. SilosOf(world)];
    }

    private static string[] SilosOf(OperatedSites world)
    {
        var silos = world.Running.Select(site =>
            site.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
        return ["--silo", string.Join(',', silos), "--key-file", $"{world.Folder}/key"];
    }

    private static async Task<Scene> RestoreAsync(OperatedSites before, string file)
    {
        var world = NewWorld(before.Application);
        File.Copy(file, $"{world.Folder}/backup");
        await before.DisposeAsync();
        return new(world, ["restore", "--from", $"{world.Folder}/backup", "--site", "a", .. world.With("ab")], () => world.StartAsync("ab"))
        {
            IsBlank = true,
        };
    }

    /// <summary>Site b has every write of group 0, but has left its set.</summary>
    private static async Task<string[]> TakeOverAsync(OperatedSites world)
    {
        await world.StopAsync();
        var arbiter = LabProvider.ArbiterAt(world.Arbiter);
        var entry = await arbiter.RequireEntryAsync(OwnershipKeys.Group(new(0)), default);
        var record =
            OwnershipRecords.DecodeGroup(entry.Value.Span).With([new(world["a"].Id, (await arbiter.ViewAsync(default)).MarkOf("a/0")!)]);
        await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(entry.Key, entry.Revision, OwnershipRecords.Encode(record)), default);
        return ["take-over", "0", "--site", "b", "--expected-epoch", $"{record.Epoch.Value}", "--reason", "lost", .. world.With("ab")];
    }

    private static async Task<Scene> MoveAsync(OperatedSites world)
    {
        await world["a"].StopAsync();
        var next = LabProvider.NewStore();
        return new(world, ["move-store", "--site", "a", "--to", next, .. world.With("ab")], () =>
        {
            world["a"].Memory.Server = next;
            return world.StartAsync("a");
        });
    }

    private static async Task<Scene> FarAsync(OperatedSites world, bool isPromoted)
    {
        await world.LoseCityAsync();
        if (!isPromoted) return new(world, world.Promote(), () => world.InSyncAsync("c"));
        await world.OperateAsync(world.Promote());
        await world.CheckAsync("the promotion");
        await world.StartAsync("ab");
        return new(world, world.Return(), () => world.InSyncAsync("ab"));
    }
}
