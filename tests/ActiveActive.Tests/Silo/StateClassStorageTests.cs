using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace ActiveActive.Tests.Silo;

/// <summary>G9 for grain state in the site's store: the errors a grain sees through a provider that wraps every failure.</summary>
public sealed class StateClassStorageTests
{
    private static readonly GrainId Grain = GrainId.Create("note", "tea");

    private readonly Provider _provider = new();
    private readonly StateClassStorage _storage;

    public StateClassStorageTests() => _storage = new StateClassStorage(_provider);

    [Fact]
    public async Task Write_OfWhatCannotBeKept_IsNotAppliedAndNamesTheMember()
    {
        var refusal = await Assert.ThrowsAsync<StateNotKeptException>(
            () => _storage.WriteStateAsync("note", Grain, new Holder<Measure> { State = new() { Weight = double.NaN } }));

        Assert.Equal(CallOutcome.NotApplied, refusal.Outcome);
        Assert.Contains("Measure.Weight cannot be stored", refusal.Message, StringComparison.Ordinal);
        Assert.Null(_provider.Bytes);
    }

    [Fact]
    public async Task Read_OfANewerSchema_IsNotAppliedAndNamesBoth()
    {
        _provider.Bytes = "\u0001\u0000\u0002{}"u8.ToArray();

        var refusal = await Assert.ThrowsAsync<SiteUnavailableException>(
            () => _storage.ReadStateAsync("note", Grain, new Holder<Measure>()));

        Assert.Contains("schema 2 is newer than the 1 that Measure has", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failure_OfTheProvider_StaysWhatItWas()
    {
        _provider.IsAway = true;

        await Assert.ThrowsAsync<TimeoutException>(() => _storage.WriteStateAsync("note", Grain, new Holder<Measure> { State = new() }));
    }

    /// <summary>A member known only to newer code carries over to the state that replaces the one read.</summary>
    [Fact]
    public async Task Write_OfACopyOfWhatWasRead_KeepsWhatTheClassDoesNotHave()
    {
        _provider.Bytes = [1, 0, 1, .. """{"weight":1,"colour":"red"}"""u8];
        var holder = new Holder<Measure>();
        await _storage.ReadStateAsync("note", Grain, holder);
        for (var weight = 2; weight <= 3; weight++)
        {
            holder.State = holder.State with { Weight = weight };
            await _storage.WriteStateAsync("note", Grain, holder);
        }

        Assert.EndsWith("""{"weight":3,"colour":"red"}""", new BinaryData(_provider.Bytes!).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Silo_WithAStateThatCannotBeKept_DoesNotStart()
    {
        var grains = new GrainTypeOptions();
        grains.Classes.Add(typeof(NoteGrain));
        grains.Classes.Add(typeof(Elsewhere));
        var check = new StateClassCheck(Options.Create(grains), new StateCodec());
        check.ValidateConfiguration();
        grains.Classes.Add(typeof(Careless));
        grains.Classes.Add(typeof(Old));

        var refusal = Assert.Throws<OrleansConfigurationException>(check.ValidateConfiguration);

        Assert.Contains(
            "Careless, [PersistentState(\"careless\")]: Anything.Value cannot be stored", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("Old: Anything.Value cannot be stored", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void SharedClass_WithASiteLocalStateThatCannotBeKept_DoesNotStart()
    {
        var grains = Options.Create(new GrainTypeOptions { Classes = { typeof(PartlyLocal) } });
        using var services = new ServiceCollection().BuildServiceProvider();
        var shared = new SharedGrains(Options.Create(new SharingOptions { Default = SharingMode.Strong }), grains, services);

        var refusal = Assert.Throws<OrleansConfigurationException>(
            new StateClassCheck(grains, new StateCodec(), shared: shared).ValidateConfiguration);

        Assert.Contains("[PersistentState(\"local\")]", Assert.Single(refusal.Message.Split('\n')), StringComparison.Ordinal);
    }

    private sealed record Measure
    {
        public double Weight { get; set; }
    }

    private sealed class Anything
    {
        public object? Value { get; set; }
    }

#pragma warning disable CS9113 // the parameter is what is judged
    private sealed class Careless([PersistentState("careless")] IPersistentState<Anything> state);

    private sealed class Elsewhere([PersistentState("elsewhere", "another-store")] IPersistentState<Anything> state);

    private sealed class PartlyLocal(
        [PersistentState("shared")] IPersistentState<Anything> shared,
        [PersistentState("local"), SiteLocal] IPersistentState<Anything> local);
#pragma warning restore CS9113

    private sealed class Old : Grain<Anything>;

    private sealed class Holder<T> : IGrainState<T> where T : new()
    {
        [System.Diagnostics.CodeAnalysis.AllowNull]
        public T State { get; set; } = new();

        public string? ETag { get; set; }

        public bool RecordExists { get; set; }
    }

    /// <summary>Wraps what the serializer throws, as providers do.</summary>
    private sealed class Provider : IGrainStorage
    {
        private readonly StateSerializer _serializer = new(1024);

        public byte[]? Bytes { get; set; }

        public bool IsAway { get; set; }

        public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await Task.Yield();
            grainState.State = Wrap(() => _serializer.Deserialize<T>(new BinaryData(Bytes!)))!;
        }

        public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await Task.Yield();
            if (IsAway) throw new TimeoutException();
            Bytes = Wrap(() => _serializer.Serialize(grainState.State)).ToArray();
        }

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

        private static T Wrap<T>(Func<T> call)
        {
            try
            {
                return call();
            }
            catch (Exception error)
            {
                throw new InvalidOperationException($"{error.GetType()}: {error.Message}");
            }
        }
    }
}
