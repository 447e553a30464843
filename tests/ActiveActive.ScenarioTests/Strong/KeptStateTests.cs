using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>G9 for strong state: kept, or refused and not applied.</summary>
public sealed class KeptStateTests
{
    [Fact]
    public async Task State_GrainIsActivatedAnew_HoldsWhatWasAcknowledged()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (grain, friend) = (GrainAt(world, "a-1"), GrainOf(world["a-1"], world.KeyAt("a-1")));
        await grain.WeighAsync("tea", 1.5).WaitAsync(Limit);
        await grain.WeighAsync("rice", 2).WaitAsync(Limit);
        await grain.BefriendAsync(friend).WaitAsync(Limit);
        Assert.Equal((7, true), await grain.TakeAsync(7, OperationId.Parse("once")).WaitAsync(Limit));

        await grain.EndActivationAsync();
        await friend.EndActivationAsync();

        Assert.Equal("tea,rice 3.5 7 2", await grain.GetAsync().WaitAsync(Limit));
        Assert.Equal((7, true), await grain.TakeAsync(8, OperationId.Parse("once")).WaitAsync(Limit));
        Assert.Equal(4, await grain.CallAsync(4).WaitAsync(Limit));
        Assert.Equal(4, await friend.GetAsync().WaitAsync(Limit));
    }

    [Fact]
    public async Task Change_ThatCannotBeStored_FailsItsCallerAndNotThoseOfTheSameBatch()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var grain = GrainAt(world, "a-1");
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        world.StoreB.OnRequest = (_, request) =>
        {
            if (request.Kind != StoreRequestKind.Append) return StoreFault.None;
            asked.TrySetResult();
            return StoreFault.Refuse;
        };
        var first = grain.WeighAsync("i", 1);
        await asked.Task.WaitAsync(Limit);
        var before = Enumerable.Range(0, 10).Select(_ => grain.WeighAsync("i", 1)).ToArray();
        var bad = grain.WeighAsync("x", double.NaN);
        var after = Enumerable.Range(0, 10).Select(_ => grain.WeighAsync("i", 1)).ToArray();
        await grain.GetAsync().WaitAsync(Limit); // taken in order: the others have queued
        world.StoreB.OnRequest = null;

        await Task.WhenAll([first, .. before, .. after]).WaitAsync(Limit);
        var refusal = await Assert.ThrowsAsync<StateNotKeptException>(() => bad.WaitAsync(Limit));

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Contains("KeptState.Weight cannot be stored: it is not a finite number", refusal.Message, StringComparison.Ordinal);
        Assert.Equal($"{string.Join(',', Enumerable.Repeat("i", 21))} 21 0 21", await grain.GetAsync().WaitAsync(Limit));
    }

    [Fact]
    public async Task State_OfANewerSchema_IsRefusedAsNotAppliedAndLeftAsItIs()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var (silo, grain) = (world["a-1"], GrainOf(world["a-1"], world.KeyAt("a-1")));
        var context = (IGrainContext)(object)StubGrainContext.Of(grain.GetGrainId());
        var newer = new StrongStateFacet<Tally>(silo.Engine, context, new(context, new("tally"), new NewerCodec()));
        await newer.UpdateAsync(t => t.Value = 5, cancellationToken: TestContext.Current.CancellationToken).WaitAsync(Limit);
        await newer.OnStop(TestContext.Current.CancellationToken);

        foreach (var call in new[] { () => grain.GetAsync(), () => grain.AddAsync(1, default) })
        {
            var refusal = await Assert.ThrowsAsync<StateUnreadableException>(() => call().WaitAsync(Limit));

            Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
            Assert.Contains(
                "schema 2 is newer than the 1 that Tally has in this version: run the version that wrote it", refusal.Message,
                StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Silo_WithAStateThatCannotBeKept_DoesNotStart()
    {
        var grains = new GrainTypeOptions();
        grains.Classes.Add(typeof(KeptGrain));
        var check = new StrongStateCheck(Options.Create(grains), new JsonStrongStateCodec(new ServiceCollection().BuildServiceProvider()));
        check.ValidateConfiguration();
        grains.Classes.Add(typeof(Careless));

        var refusal = Assert.Throws<OrleansConfigurationException>(check.ValidateConfiguration);

        Assert.Contains(
            "Careless, [StrongState(\"careless\")]: CarelessState.Shape cannot be "
            + "stored: IShape is an interface", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>Older code stored nothing for a tuple result; returning default values would be wrong.</summary>
    [Fact]
    public void ResultOfOlderCode_ThatWasNotRemembered_IsNotMadeUp() =>
        Assert.Throws<FormatException>(() => new JsonStrongStateCodec().DecodeResult<(int, bool)>("\u0001\u0000\u0001{}"u8.ToArray()));

    private static IKeptGrain GrainAt(StrongWorld world, string silo) =>
        world[silo].Grains.GetGrain<IKeptGrain>(
            Enumerable.Range(0, 10_000).Select(i => $"k{i}").First(k => world.ServerOf(world.GroupOf<IKeptGrain>(k))?.Name == silo));

    /// <summary>The codec of newer code, in which the class has schema 2.</summary>
    private sealed class NewerCodec : IStrongStateCodec
    {
        private readonly JsonStrongStateCodec _codec = new();

        public byte[] Encode<T>(T value)
        {
            var bytes = _codec.Encode(value);
            bytes[2] = 2;
            return bytes;
        }

        public T Decode<T>(ReadOnlyMemory<byte> bytes) => _codec.Decode<T>((byte[])[1, 0, 1, .. bytes.Span[3..]]);
    }

#pragma warning disable CS9113 // the parameter is what is judged
    private sealed class Careless([StrongState("careless")] IStrongState<CarelessState> state);
#pragma warning restore CS9113

    private sealed class CarelessState
    {
        public IShape? Shape { get; set; }
    }

    private interface IShape;
}
