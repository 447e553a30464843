using Orleans.EventSourcing;
using Orleans.Providers;

namespace ActiveActive.Simulation.Programs;

/// <summary>A journaled grain that only one grain of a program calls, so that a replay gives it the same order.</summary>
[Alias("simulation.IDiary")]
public interface IDiary : IGrainWithStringKey
{
    /// <returns>What the step shows.</returns>
    [Alias("Do")]
    Task<string> DoAsync(Op op, Edit edit);
}

[GenerateSerializer, Immutable, Alias("simulation.Edited")]
public sealed record Edited([property: Id(0)] Edit Edit, [property: Id(1)] string Caller, [property: Id(2)] string Padding = "");

/// <inheritdoc cref="IDiary"/>
internal abstract class Diary : JournaledGrain<Sheet, Edited>, IDiary
{
    public const string Prefix = "simulation.diary.";

    /// <summary>Three of them make pages and a snapshot.</summary>
    private static readonly string Padding = new('.', 12_000);

    public static IDiary Of(IGrainFactory grains, GrainId owner, bool keepsEvents) =>
        grains.GetGrain<IDiary>(new GrainId(GrainType.Create(Prefix + (keepsEvents ? "log" : "state")), owner.Key));

    public async Task<string> DoAsync(Op op, Edit edit)
    {
        var (raised, shown) = (new Edited(edit, Run.Caller), "");
        switch (op)
        {
            case Op.Raise: RaiseEvent(raised); break;
            case Op.RaiseSeveral: RaiseEvents(Enumerable.Repeat(raised with { Padding = Padding }, 3)); break;
            case Op.RaiseConditional: shown = $"{await RaiseConditionalEvent(raised)}"; break;
            case Op.ClearLog: await ClearLogAsync(); break;
            case Op.CloseDiary: DeactivateOnIdle(); break;
        }

        shown += $" {TentativeState}";
        await ConfirmEvents();
        var events = this is LogDiary ? await RetrieveConfirmedEvents(Version / 2, Version) : [];
        return $"{shown}, then version {Version} {State} {string.Join(' ', events.Select(one => one.Edit))}";
    }

    protected override void TransitionState(Sheet state, Edited @event) => state.Apply(@event.Edit, @event.Caller);
}

[GrainType(Diary.Prefix + "log"), LogConsistencyProvider(ProviderName = "LogStorage")]
internal sealed class LogDiary : Diary;

[GrainType(Diary.Prefix + "state")]
internal sealed class StateDiary : Diary;
