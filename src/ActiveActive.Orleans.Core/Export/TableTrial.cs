using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using ActiveActive.Silo.Import;
using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>
/// Finds out whether two states have one table, for which providers have no API: it writes a blank state under a key of its own, looks who
/// else sees it, and clears it. It uses the application's types and names, since a provider may know no others.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore is only awaited, and so has no handle.")]
internal sealed class TableTrial(ProviderReader reader)
{
    /// <summary>Is in both kinds of key. It is always the same, so that a trial removes what an interrupted one has left.</summary>
    public const string Mark = "7AA0E8907AA0E890";

    private const string Unreadable = "unreadable";

    private static readonly IdSpan GuidKey = GrainIdKeyExtensions.CreateGuidKey(new Guid(Mark + Mark));
    private static readonly MethodInfo Write = Method(nameof(WhileWrittenAsync));
    private static readonly MethodInfo Look = Method(nameof(LookAsync));

    /// <summary>Trials at once would have one row.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    /// <returns>Those that see what the writer writes; none if its provider does not take the trial.</returns>
    /// <exception cref="OutcomeUnknownException">The blank state may still be there.</exception>
    public async Task<ClassState[]> FindReadersAsync(ClassState writer, ClassState[] others, CancellationToken cancellationToken)
    {
        var key = writer.Keys.AreGuids ? GuidKey : IdSpan.Create(Mark);
        ConcurrentDictionary<ClassState, string> during = [];
        Func<Task> look = async () => during = await LookAtAllAsync(others, key, cancellationToken);
        await (Task)Write.MakeGenericMethod(writer.Row.Type).Invoke(this, [writer.Row, new GrainId(writer.Type, key), look])!;
        var after = await LookAtAllAsync(during.Keys, key, cancellationToken);
        return [.. during.Where(seen => after.GetValueOrDefault(seen.Key) != seen.Value).Select(seen => seen.Key)];
    }

    /// <summary>Whether a provider takes a blank state now, so that another failure is due to its row.</summary>
    /// <exception cref="OutcomeUnknownException">The blank state may still be there.</exception>
    public async Task<bool> TakesWritesAsync(ProviderRow row, GrainId like)
    {
        var (key, isWritten) = (like.TryGetGuidKey(out _, out _) ? GuidKey : IdSpan.Create(Mark), false);
        Func<Task> look = () => Task.FromResult(isWritten = true);
        await _turn.WaitAsync();
        try
        {
            await (Task)Write.MakeGenericMethod(row.Type).Invoke(this, [row, new GrainId(like.Type, key), look])!;
            return isWritten;
        }
        finally
        {
            _turn.Release();
        }
    }

    private static MethodInfo Method(string name) => typeof(TableTrial).GetMethod(name, BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <returns>What each sees, if anything.</returns>
    private async Task<ConcurrentDictionary<ClassState, string>> LookAtAllAsync(
        IEnumerable<ClassState> states, IdSpan key, CancellationToken cancellationToken)
    {
        var seen = new ConcurrentDictionary<ClassState, string>();
        await ExportStep.ForEachAsync(states, NoteAsync, cancellationToken);
        return seen;

        async Task NoteAsync(ClassState state)
        {
            // A state of another class is unreadable each time, and a lost connection hardly twice.
            var found = await AskAsync(state);
            if ((found == Unreadable ? await AskAsync(state) : found) is { } row) seen[state] = row;
        }

        Task<string?> AskAsync(ClassState state) =>
            (Task<string?>)Look.MakeGenericMethod(state.Row.Type).Invoke(this, [state.Row, new GrainId(state.Type, key)])!;
    }

    private async Task<string?> LookAsync<T>(ProviderRow row, GrainId grain)
    {
        reader.BeginDirectUse(typeof(T));
        var held = new GrainState<T>(reader.New<T>());
        return await FailureOfAsync(() => row.Storage.ReadStateAsync(row.Name, grain, held)) is not null ? Unreadable
            : held is { RecordExists: false, ETag: null } ? null : $"{held.RecordExists} {held.ETag}";
    }

    private async Task WhileWrittenAsync<T>(ProviderRow row, GrainId grain, Func<Task> look)
    {
        reader.BeginDirectUse(typeof(T));
        // Nothing is written that the provider cannot clear.
        if (await FailureOfAsync(ClearAsync) is not null) return;
        var isWritten = await FailureOfAsync(async () => await row.Storage.WriteStateAsync(row.Name, grain, await ReadAsync())) is null;
        Exception? failure;
        try
        {
            if (isWritten) await look();
        }
        finally
        {
            failure = await FailureOfAsync(ClearAsync);
        }

        if (failure is not null)
            throw new OutcomeUnknownException($"{row.Place} has not cleared the blank '{row.Name}' of {grain}: {failure.Message}");

        async Task ClearAsync() => await row.Storage.ClearStateAsync(row.Name, grain, await ReadAsync());

        async Task<GrainState<T>> ReadAsync()
        {
            var held = new GrainState<T>(reader.New<T>());
            await row.Storage.ReadStateAsync(row.Name, grain, held);
            held.State = reader.New<T>();
            return held;
        }
    }

    private async Task<Exception?> FailureOfAsync(Func<Task> call)
    {
        try
        {
            await call().WaitAsync(reader.Patience);
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return error;
        }
    }
}
