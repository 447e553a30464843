using System.Globalization;
using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Silo.Web;
using ActiveActive.Transactions;
using Orleans.EventSourcing.LogStorage;

namespace ActiveActive.Silo.Export;

/// <summary>Exports the cells of strong state, which their group's holder lists, in whichever site that is. Thread-safe.</summary>
internal sealed class StrongExport(
    ExportRoutes routes, ProviderWriter writer, ReplicatedExport replicated, ReminderExport reminders, StreamExport streams,
    ISiloContext engine, IGrainFactory grains, TimeProvider time)
{
    /// <summary>How long a group may be unowned: as long as a lost silo holds on to it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly MethodInfo CarryState = Method(nameof(CarryStateAsync));
    private static readonly MethodInfo CarryCommitted = Method(nameof(CarryCommittedAsync));
    private static readonly MethodInfo CarryLog = Method(nameof(CarryLogAsync));

    /// <returns>Where the next page begins; null after the last.</returns>
    public async Task<string?> RunAsync(ExportStep step, int group, string? after)
    {
        if (!long.TryParse(after ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var position))
            throw new InvalidRequestException("after", "use the 'next' of the page before.");
        var page = await AskAsync(step, new(group), holder => holder.ListAsync(position));
        await step.ForEachAsync(page.Cells, cell => ExportAsync(step, cell));
        return page.IsLast ? null : page.UpTo.ToString(CultureInfo.InvariantCulture);
    }

    private static MethodInfo Method(string name) => typeof(StrongExport).GetMethod(name, BindingFlags.Instance | BindingFlags.NonPublic)!;

    private static bool HasState(ExportRoute route, ReadOnlyMemory<byte> bytes) =>
        route.Codec is JsonStrongStateCodec or StorageForms ? StorageForms.HasState(bytes.Span) : !bytes.IsEmpty;

    private Task ExportAsync(ExportStep step, ListedCell cell)
    {
        if (ReminderExport.IsTable(cell.Name)) return reminders.ExportAsync(step, cell);
        if (!StateRecord.TryParseCell(cell.Name, out var grain, out var state)) return Task.CompletedTask;
        if (grain.Type == StreamExport.Streams) return streams.ExportAsync(step, grain, state, cell.Stored);
        if (grain.Type == GrainType.Create(WebKeysGrain.Type))
            step.Note("the web servers' key ring", grain.Key, "users are signed out, unless you save its keys: docs/reference/web.md");
        return routes.IsOurs(grain.Type) || routes.Find(grain.Type, state, isReplicated: false) is not { } route ? Task.CompletedTask
            : step.CarryAsync(route.Subject, route.Row?.Place ?? "", grain, () => CarryAsync(step, route, grain, cell.Stored));
    }

    private async Task<bool?> CarryAsync(ExportStep step, ExportRoute route, GrainId grain, ReadOnlyMemory<byte> stored)
    {
        var bytes = await CommittedAsync(step, stored);
        // A state that is deleted without a mark had no row. One that was never imported has no cell, and its row is right.
        if (bytes.IsEmpty || await IsSupersededAsync(step, route, grain)) return null;
        var row = route.Row ?? throw new StateNotKeptException(route.Refusal!);
        var carry = route.IsJournal && bytes.Span[0] == LogHead.Format ? CarryLog.MakeGenericMethod(route.Event!)
            : (route.IsTransactional ? CarryCommitted : CarryState).MakeGenericMethod(row.Type);
        return await (Task<bool?>)carry.Invoke(this, BindingFlags.DoNotWrapExceptions, null, [step, route, grain, bytes], null)!;
    }

    /// <summary>Asking for the outcome aborts a transaction that is still undecided, so that waits for the pause.</summary>
    private async Task<ReadOnlyMemory<byte>> CommittedAsync(ExportStep step, ReadOnlyMemory<byte> stored)
    {
        if (PreparedState.TryDecode(stored) is { } prepared)
            stored = !step.UsesProviders || await grains.Coordinator(prepared.Coordinator).HasCommittedAsync(prepared.Attempt)
                ? prepared.After : prepared.Before;
        return Envelope.Open(stored).State;
    }

    private async Task<bool> IsSupersededAsync(ExportStep step, ExportRoute route, GrainId grain) => route.Successor switch
    {
        null => false,
        ReplicatedStateAttribute next => await replicated.HasImportedAsync(grain, next.Name),
        var next => !(await CommittedAsync(step, await PeekAsync(step, grain, next.Name))).IsEmpty,
    };

    private Task<bool?> CarryStateAsync<T>(ExportStep step, ExportRoute route, GrainId grain, ReadOnlyMemory<byte> bytes) =>
        HasState(route, bytes)
            ? writer.WriteAsync(step, route, grain, route.Codec!.Decode<T>(bytes)) : writer.ClearAsync<T>(step, route.Row!, grain);

    private Task<bool?> CarryCommittedAsync<T>(ExportStep step, ExportRoute route, GrainId grain, ReadOnlyMemory<byte> bytes)
        where T : class, new() => writer.CommitAsync(step, route, grain, HasState(route, bytes) ? route.Codec!.Decode<T>(bytes) : new());

    /// <summary>Orleans keeps a whole log in one row.</summary>
    private async Task<bool?> CarryLogAsync<TEvent>(ExportStep step, ExportRoute route, GrainId grain, ReadOnlyMemory<byte> bytes)
        where TEvent : class
    {
        var (head, row, events) = (LogHead.Decode(bytes), route.Row!, new List<TEvent>());
        if (head.Start == head.End) return await writer.ClearAsync<LogStateWithMetaData<TEvent>>(step, row, grain);
        for (var number = head.FirstPage; number <= head.NextPage; number++)
        {
            var page = number == head.NextPage ? head.Tail
                : LogPage.Decode(await PeekAsync(step, grain, FormattableString.Invariant($"{row.Name}#{number}")));
            if (page.Start != head.Start + events.Count) throw new FormatException($"its log lacks the event {events.Count}");
            events.AddRange(page.Entries.Select(route.Codec!.Decode<TEvent>));
        }

        ProviderWriter.Encode(row, events);
        return await writer.ChangeAsync<LogStateWithMetaData<TEvent>>(
            step, row, grain, before => new() { Log = events, WriteVector = before?.WriteVector ?? "" });
    }

    private Task<ReadOnlyMemory<byte>> PeekAsync(ExportStep step, GrainId grain, string state) =>
        AskAsync(step, engine.GroupOf(grain), holder => holder.PeekAsync(StateRecord.CellOf(grain, state)));

    private async Task<T> AskAsync<T>(ExportStep step, GroupId group, Func<IGroupRecordsGrain, Task<T>> ask)
    {
        var holder = grains.GetGrain<IGroupRecordsGrain>(StrongGroups.KeyIn(GroupRecordsGrain.Type, group, engine.Groups));
        for (var began = time.GetTimestamp(); ; await Task.Delay(TimeSpan.FromMilliseconds(100), time, step.Stopping))
        {
            try
            {
                return await ask(holder);
            }
            catch (Exception error) when (StrongRefusals.IsNotItsOwn(error) && time.GetElapsedTime(began) < Patience)
            {
                // The group is changing hands.
            }
        }
    }
}
