using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Strong;

namespace ActiveActive.Tests.Merging;

/// <summary>A grain may use the object from <c>IPersistentState.State</c> as it always could.</summary>
public sealed class HeldObjectTests
{
    private readonly Merged _merged = new();
    private readonly ReplicatedPersistentState<Basket> _state;

    private readonly StubGrainContext _context = StubGrainContext.Of(GrainId.Create("basket", "ann"));

    public HeldObjectTests()
    {
        var context = (IGrainContext)(object)_context;
        _state = new(new ReplicatedClassState<Basket>(context, _merged, Merged.Classes.Of<Basket>(), _merged), new(context, false));
    }

    [Fact]
    public async Task Write_OfNothing_RepeatsNothingThatAnotherSiteWrote()
    {
        await _state.WriteStateAsync();
        Assert.Equal(10, _state.State.Visits);
        _merged.Change(basket => basket.Visits += 5);

        await _state.WriteStateAsync();

        Assert.Equal(15, _state.State.Visits);
    }

    /// <summary>The caller may retry it in the other site, so it must not be written along with the next call's changes.</summary>
    [Fact]
    public async Task Write_AfterOneThatFailed_FailsUntilTheStateIsReadAnew()
    {
        _state.State.Visits++;
        _merged.Trouble = new SiteUnavailableException("the store is away.");
        await Assert.ThrowsAsync<SiteUnavailableException>(_state.WriteStateAsync);
        _merged.Trouble = null;

        await Assert.ThrowsAsync<SiteUnavailableException>(_state.WriteStateAsync);
        Assert.True(_context.Told.Task.IsCompleted);
        await _state.ReadStateAsync();
        _state.State.Note = "x";
        await _state.WriteStateAsync();

        Assert.Equal(("x", 10), (_merged.Read().Note, _merged.Read().Visits));
    }

    [Fact]
    public async Task Record_IsThereFromTheFirstWriteUntilItIsCleared()
    {
        Assert.False(_state.RecordExists);
        await _state.WriteStateAsync();
        Assert.True(_state.RecordExists);
        _state.State.Visits++;
        await _state.WriteStateAsync();
        await _state.ClearStateAsync();

        Assert.Equal((false, 10), (_state.RecordExists, _state.State.Visits));
        Assert.Throws<StateNotKeptException>(() => _state.State = null!);
    }

    [Fact]
    public async Task Object_ThatTheGrainKeeps_IsWrittenEachTime()
    {
        var kept = _state.State;
        for (var i = 0; i < 10; i++)
        {
            _merged.Change(basket => basket.Tags.Add($"by b {i}"));
            Assert.Equal(i + 1, _state.State.Tags.Count(tag => tag.StartsWith("by b", StringComparison.Ordinal)));
            kept.Lines[$"{i}"] = new Line("Tea", 1);
            await _state.WriteStateAsync();
        }

        Assert.Equal((10, 10), (_merged.Read().Lines.Count, _merged.Read().Tags.Count));
    }

    [Fact]
    public async Task Object_SetAnew_IsWrittenAsWhatIsDifferent()
    {
        _state.State = new Basket { Note = "x" };
        _merged.Change(basket => basket.Discount = 3);

        await _state.WriteStateAsync();

        Assert.Equal(("x", 3), (_merged.Read().Note, _merged.Read().Discount));
    }

    /// <summary>A state that the other site changes, too.</summary>
    private sealed class Merged : IReplicatedState<MergedValue>, IClassFormats
    {
        public static readonly MergedClass Classes = new(new StateCodec(() => throw new NotSupportedException()));

        private Causal<MergedValue> _now = Causal<MergedValue>.Empty;
        private ulong _time = 1;

        event Action<StateMerged<MergedValue>>? IReplicatedState<MergedValue>.Merged
        {
            add { }
            remove { }
        }

        public Exception? Trouble { get; set; }

        public ClassFormat Format => ClassFormat.Two;

        public MergedValue Value => _now.Value;

        public ulong Version => _now.Context.Count;

        public Task<bool> ApplyAsync(
            Func<MergedValue, MutationContext, MergedValue> mutation, ReplicatedWrite write, CancellationToken cancellationToken) =>
            Trouble is null ? Apply("a", mutation) : Task.FromException<bool>(Trouble);

        public void Change(Action<Basket> change) => Apply("b", (now, m) => Classes.Change<Basket>(
            now, basket =>
            {
                change(basket);
                return basket;
            }, m));

        public Basket Read() => Classes.Read<Basket>(Value);

        private Task<bool> Apply(string site, Func<MergedValue, MutationContext, MergedValue> mutation)
        {
            _now = _now.Mutate(new GrainLife(SiteId.Parse(site), "i1", 1), mutation, new HlcTimestamp(_time++, 0)).State;
            return Task.FromResult(true);
        }
    }
}
