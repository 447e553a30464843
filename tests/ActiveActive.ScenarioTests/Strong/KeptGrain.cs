using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Strong;

[Alias("test.IKeptGrain")]
public interface IKeptGrain : IGrainWithStringKey
{
    /// <summary>Weighs an item, and tells what is in the state after it.</summary>
    [Alias("Weigh")]
    Task<string> WeighAsync(string item, double weight);

    [Alias("Take")]
    Task<(int Row, bool IsFree)> TakeAsync(int row, OperationId id);

    [Alias("Befriend")]
    Task BefriendAsync(ITallyGrain friend);

    /// <summary>Adds to the friend's tally.</summary>
    [Alias("Call")]
    Task<long> CallAsync(long amount);

    [Alias("Get")]
    Task<string> GetAsync();
}

/// <summary>A grain whose state is an ordinary class.</summary>
public sealed class KeptGrain([StrongState("kept")] IStrongState<KeptState> state) : Grain, IKeptGrain
{
    public Task<string> WeighAsync(string item, double weight) => state.UpdateAsync(s => s.Weigh(item, weight));

    public Task<(int Row, bool IsFree)> TakeAsync(int row, OperationId id) => state.UpdateAsync(s => (s.Row = row, true), id);

    public Task BefriendAsync(ITallyGrain friend) => state.UpdateAsync(s => s.Friend = friend);

    public Task<long> CallAsync(long amount) => state.Value.Friend!.AddAsync(amount, default);

    public Task<string> GetAsync() => Task.FromResult(state.Value.ToString());
}

public sealed class KeptState
{
    private int _changes;

    public List<string> Items { get; } = [];

    public double Weight { get; private set; }

    public int Row { get; set; }

    public ITallyGrain? Friend { get; set; }

    public string Weigh(string item, double weight)
    {
        _changes++;
        Items.Add(item);
        Weight += weight;
        return ToString();
    }

    public override string ToString() => $"{string.Join(',', Items)} {Weight} {Row} {_changes}";
}
