using ActiveActive.Replication;
using ActiveActive.Tests.Habits;
using Orleans.Concurrency;
using Orleans.Providers;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Sharing;

[GrainType($"test.{nameof(InField)}")]
public class InField : Scripted
{
    internal int Count { get; set; }
}

[GrainType($"test.{nameof(MarkedSingle)}"), GlobalSingleInstance]
public sealed class MarkedSingle : InField;

[GrainType($"test.{nameof(MarkedLocal)}"), SiteLocal]
public sealed class MarkedLocal : InField;

[GenerateSerializer, Alias("test.sharing.Page")]
public sealed class Page
{
    [Id(0)]
    public int Count { get; set; }

    [Id(1)]
    public object? Anything { get; set; }
}

[GenerateSerializer, Alias("test.sharing.Pouch")]
public sealed class Pouch
{
    [Id(0)]
    public int Coins { get; set; } = 10;
}

public abstract class Paged(IPersistentState<Page> page) : Scripted
{
    public const string Provider = "pages";

    internal IPersistentState<Page> Page => page;

    /// <summary>Loses updates unless the grain takes turns.</summary>
    internal async Task<int> IncrementAsync()
    {
        var before = page.State.Count;
        await Task.Yield();
        page.State.Count = before + 1;
        await page.WriteStateAsync();
        return page.State.Count;
    }
}

[GrainType($"test.{nameof(Declared)}")]
public sealed class Declared([PersistentState("page", Paged.Provider)] IPersistentState<Page> page) : Paged(page);

[GrainType($"test.{nameof(HalfMerging)}"), GlobalSingleInstance]
public sealed class HalfMerging(
    [PersistentState("page", Paged.Provider)] IPersistentState<Page> page, [ReplicatedState("sheet")] IReplicatedState<SheetOfSets> sheet)
    : Paged(page)
{
    internal IReplicatedState<SheetOfSets> Sheet => sheet;
}

[GrainType($"test.{nameof(Unnamed)}")]
public sealed class Unnamed(IPersistentStateFactory states, IGrainContext context)
    : Paged(states.Create<Page>(context, new PersistentStateAttribute("made | here")));

[GrainType($"test.{nameof(LocalPage)}")]
public sealed class LocalPage([PersistentState("page", Paged.Provider), SiteLocal] IPersistentState<Page> page) : Paged(page);

[GrainType($"test.{nameof(PageWorker)}"), StatelessWorker(1)]
public sealed class PageWorker([PersistentState("page", Paged.Provider)] IPersistentState<Page> page) : Paged(page);

[GrainType($"test.{nameof(Paying)}"), Reentrant]
public sealed class Paying([TransactionalState("purse", Paged.Provider)] ITransactionalState<Pouch> purse) : Scripted
{
    internal Task<int> AddAsync(int coins) => purse.PerformUpdate(now => now.Coins += coins);
}

[Alias("test.sharing.IInherits`1")]
public interface IInherits<T> : IGrainWithStringKey
{
    [Alias("Swap")]
    Task<T> SwapAsync(T value);
}

[StorageProvider(ProviderName = Paged.Provider)]
public sealed class Inherits<T> : Grain<T>, IInherits<T>
{
    public async Task<T> SwapAsync(T value)
    {
        (value, State) = (State, value);
        await WriteStateAsync();
        return value;
    }
}

/// <summary>Two sites with <c>Sharing:Default=Strong</c>, and what the grains above need in plain Orleans.</summary>
public sealed class SharedSites : IAsyncLifetime
{
    internal ScriptedSites Sites { get; private set; } = null!;

    internal static Task<ScriptedSites> StartAsync(params (string Key, string Value)[] settings) => ScriptedSites.StartSharedAsync(
        silo => silo.UseTransactions().AddMemoryGrainStorage(Paged.Provider).AddStrongGrainStorage("strong")
            .AddMemoryGrainStorage("PubSubStore").AddMemoryStreams("news"),
        settings);

    public async ValueTask InitializeAsync() => Sites = await StartAsync();

    public ValueTask DisposeAsync() => Sites.DisposeAsync();
}
