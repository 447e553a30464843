using System.Collections.Concurrent;

namespace ActiveActive.Tests.Strong;

[Alias("test.IActingGrain")]
public interface IActingGrain : IGrainWithStringKey
{
    /// <summary>Does some work, then throws an exception that claims "not applied".</summary>
    /// <param name="act">own: writes; strong, ordinary: has another grain write; read: has another grain read; nothing.</param>
    /// <param name="error">Type of the failure.</param>
    [Alias("Act")]
    Task ActAsync(string act, string error);
}

public sealed class ActingGrain([StrongState("acting")] IStrongState<Tally> state) : Grain, IActingGrain
{
    /// <summary>How often a grain was called, by its key.</summary>
    public static ConcurrentDictionary<string, int> Calls { get; } = new();

    public async Task ActAsync(string act, string error)
    {
        var key = this.GetPrimaryKeyString();
        Calls.AddOrUpdate(key, 1, (_, calls) => calls + 1);
        if (act == "own") await state.UpdateAsync(t => t.Value++);
        if (act == "strong") await GrainFactory.GetGrain<ITallyGrain>(key).AddAsync(1, default);
        if (act == "ordinary") await GrainFactory.GetGrain<IOrdinaryGrain>(key).AddAsync();
        if (act == "read") await GrainFactory.GetGrain<IOrdinaryGrain>(key).GetAsync();
        throw error switch
        {
            nameof(NotOwnerException) => new NotOwnerException(StrongGroups.Of(this.GetGrainId(), 4), StrongWorld.A, "a-1", 1),
            nameof(OwnerUnreachableException) => new OwnerUnreachableException("as asked for"),
            nameof(SiteUnavailableException) => new SiteUnavailableException("as asked for"),
            _ => new OverloadedException("as asked for", TimeSpan.FromSeconds(1)),
        };
    }
}

[Alias("test.IOrdinaryGrain")]
public interface IOrdinaryGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task<int> AddAsync();

    [Orleans.Concurrency.ReadOnly, Alias("Get")]
    Task<int> GetAsync();

    /// <summary>Observes the <see cref="IHabitGrain"/> of that key.</summary>
    [Alias("Subscribe")]
    Task SubscribeAsync(string subject);

    /// <summary>What it heard.</summary>
    [Alias("Heard")]
    Task<string> HeardAsync();
}

public sealed class OrdinaryGrain : Grain, IOrdinaryGrain, IHearing
{
    private string _heard = "nothing";
    private int _value;

    public Task SubscribeAsync(string subject) => GrainFactory.GetGrain<IHabitGrain>(subject).JoinAsync(this.AsReference<IHearing>());

    public Task<string> HeardAsync() => Task.FromResult(_heard);

    public Task HearAsync(string text)
    {
        _heard = text;
        return Task.CompletedTask;
    }

    public Task<int> AddAsync() => Task.FromResult(++_value);

    public Task<int> GetAsync() => Task.FromResult(_value);
}
