using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Orleans.EventSourcing;
using Orleans.Providers;

namespace ActiveActive.Tests.Journals;

/// <summary>A journaled grain that runs a test's function as the body of a grain method.</summary>
[Alias("test.IDiary")]
public interface IDiary : IGrainWithStringKey
{
    [Alias("Run")]
    Task<string> RunAsync(Guid script);
}

/// <summary>As in most applications, only the concrete events are known to Orleans' serializer.</summary>
public interface IHappening
{
    string Text { get; }
}

[GenerateSerializer, Alias("test.Happened")]
public sealed record Happened([property: Id(0)] string Text) : IHappening;

public sealed record Undeclared(string Text) : IHappening;

[GenerateSerializer, Alias("test.DiaryView")]
public sealed class DiaryView
{
    /// <summary>How often each text has been applied, in all silos.</summary>
    internal static ConcurrentDictionary<string, int> Applied { get; } = [];

    /// <summary>Depends on every event and on their order.</summary>
    [Id(0)]
    public int Digest { get; set; }

    /// <summary>Only a replay restores it.</summary>
    [JsonIgnore]
    [field: NonSerialized]
    public int Secrets { get; set; }

    public void Apply(IHappening happened)
    {
        if (happened.Text == "throw") throw new InvalidOperationException("a faulty transition");
        if (happened.Text == "secret") Secrets++;
        if (Applied.TryGetValue(happened.Text, out var times)) Applied[happened.Text] = times + 1;
        Digest = happened.Text.Aggregate(Digest + 1, (digest, letter) => unchecked((digest * 31) + letter));
    }
}

public abstract class Diary : JournaledGrain<DiaryView, IHappening>, IDiary
{
    internal (int Version, int Digest) Now => (Version, State.Digest);

    internal DiaryView View => State;

    internal int Tentative => TentativeState.Digest;

    public Task<string> RunAsync(Guid script) => GrainScripts.RunAsync(script, this);

    internal void Raise(params IEnumerable<IHappening> events) => RaiseEvents(events);

    internal Task WriteAsync(params IEnumerable<string> texts)
    {
        RaiseEvents(texts.Select(text => new Happened(text)));
        return ConfirmEvents();
    }

    internal Task<bool> TryAsync(string text) => RaiseConditionalEvent(new Happened(text));

    internal async Task<string> TextsAsync(int from, int to) =>
        string.Join(' ', (await RetrieveConfirmedEvents(from, to)).Select(happened => happened.Text));

    internal Task RefreshAsync() => RefreshNow();

    internal Task ClearAsync() => ClearLogAsync();
}

[GrainType($"test.{nameof(LogDiary)}"), LogConsistencyProvider(ProviderName = "LogStorage"), StorageProvider(ProviderName = "db")]
public sealed class LogDiary : Diary;

[GrainType($"test.{nameof(StateDiary)}"), LogConsistencyProvider(ProviderName = "StateStorage"), StorageProvider(ProviderName = "db")]
public sealed class StateDiary : Diary;

[GrainType($"test.{nameof(DefaultDiary)}")]
public sealed class DefaultDiary : Diary;

[GrainType($"test.{nameof(CountingDiary)}"), LogConsistencyProvider(ProviderName = "LogStorage")]
public sealed class CountingDiary : Diary
{
    internal int Transitions { get; private set; }

    protected override void TransitionState(DiaryView state, IHappening @event)
    {
        Transitions++;
        state.Apply(@event);
    }
}

/// <summary>Ignores its argument, which works in Orleans while nobody asks for the tentative state.</summary>
[GrainType($"test.{nameof(CarelessDiary)}"), LogConsistencyProvider(ProviderName = "LogStorage")]
public sealed class CarelessDiary : Diary
{
    protected override void TransitionState(DiaryView state, IHappening @event) => State.Apply(@event);
}

internal static class Diaries
{
    public static ISiloBuilder AddJournals(this ISiloBuilder silo) =>
        silo.AddLogStorageBasedLogConsistencyProvider().AddStateStorageBasedLogConsistencyProvider();

    public static IDiary Diary(this IGrainFactory grains, string key, string type = nameof(LogDiary)) =>
        grains.GetGrain<IDiary>(GrainId.Create($"test.{type}", key));

    public static Task<string> AskAsync<T>(this IDiary diary, Func<Diary, Task<T>> body) => diary.RunAsync(GrainScripts.Add(body));

    public static Task<string> ReadAsync(this IDiary diary, Func<Diary, object> read) => diary.AskAsync(g => Task.FromResult(read(g)));

    /// <returns>The version and the digest afterwards.</returns>
    public static Task<string> DoAsync(this IDiary diary, Func<Diary, Task> body) => diary.AskAsync(async grain =>
    {
        await body(grain);
        return grain.Now;
    });

    public static Task<string> LeaveAsync(this IDiary diary) => diary.ReadAsync(grain =>
    {
        ((IGrainBase)grain).DeactivateOnIdle();
        return "";
    });
}
