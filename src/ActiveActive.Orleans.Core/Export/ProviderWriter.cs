using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Nodes;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Storage;
using Orleans.Transactions;

namespace ActiveActive.Silo.Export;

/// <summary>Writes a state through a provider of this site, which knows its own keys and formats. Thread-safe.</summary>
/// <remarks>Methods say whether the row differs. While planning, they read only one that may be site-local.</remarks>
internal sealed class ProviderWriter(ProviderTables tables, TableTrial trial, ProviderReader reader)
{
    /// <summary>Why a row changes under an export. Whether writing or reading back meets that first is a matter of timing.</summary>
    public const string SharedRow = "Another grain's state may have the same row, or another program writes there";

    /// <summary>What follows a provider's own words for a row that it refuses.</summary>
    public const string GivenUp = "It takes other rows. With --partial, plain Orleans will find what the row had before, if anything";

    private static readonly byte[] ReminderHandle = Encoding.ASCII.GetBytes(nameof(StrongGrainReminder));

    /// <exception cref="StateNotKeptException">Plain Orleans would not get it back.</exception>
    public Task<bool?> WriteAsync<T>(ExportStep step, ExportRoute route, GrainId grain, T state)
    {
        // That is what its grain reads, and some providers take null for no record.
        state ??= reader.New<T>();
        RequirePlain(route, state);
        return ChangeAsync<T>(step, route.Row!, grain, _ => state);
    }

    /// <summary>The same in the record of Orleans' transactions.</summary>
    public Task<bool?> CommitAsync<T>(ExportStep step, ExportRoute route, GrainId grain, T state) where T : class, new()
    {
        RequirePlain(route, state);
        return ChangeAsync<TransactionalStateRecord<T>>(step, route.Row!, grain, row =>
            row is { CommittedSequenceId: > 0, PendingStates.Count: 0 } && AreAlike(step, route.Row!, row.CommittedState, state)
                ? row : After(row ?? new()));

        TransactionalStateRecord<T> After(TransactionalStateRecord<T> row) => new()
        {
            CommittedState = state,
            CommittedSequenceId = 1 + row.PendingStates.Select(one => one.SequenceId).Append(row.CommittedSequenceId).Max(),
            // States that were never imported may still ask for the outcome of a transaction that is recorded there.
            Metadata = row.Metadata,
        };
    }

    /// <summary>Writes a function of what the row has, which may be nothing.</summary>
    public async Task<bool?> ChangeAsync<T>(ExportStep step, ProviderRow row, GrainId grain, Func<T?, T> change)
    {
        RequireRoom(row, grain, change);
        var local = await ClaimAsync(step, row, grain);
        if (!step.UsesProviders && local is null) return false;
        var plain = PlainPass.Begin();
        reader.BeginDirectUse(typeof(T));
        var (held, isThere) = await ReadAsync<T>(row, grain, local);
        var next = change(isThere ? held.State : default);
        if (isThere && !plain.HasMetOurFormat && AreAlike(step, row, held.State, next)) return false;
        if (!step.NoteDifference(() => Describe(row, grain, held, isThere))) return false;
        held.State = next;
        await ReplaceAsync(step, row, grain, local, () => row.Storage.WriteStateAsync(row.Name, grain, held));
        return true;
    }

    /// <summary>Clears the row, or the state from before the import would come back.</summary>
    public async Task<bool?> ClearAsync<T>(ExportStep step, ProviderRow row, GrainId grain)
    {
        var local = await ClaimAsync(step, row, grain);
        if (!step.UsesProviders && local is null) return false;
        PlainPass.Begin();
        reader.BeginDirectUse(typeof(T));
        var (held, isThere) = await ReadAsync<T>(row, grain, local);
        if (!isThere || !step.NoteDifference(() => Describe(row, grain, held, isThere))) return false;
        await ReplaceAsync(step, row, grain, local, () => row.Storage.ClearStateAsync(row.Name, grain, held));
        return true;
    }

    /// <exception cref="StateNotKeptException">It has something that plain Orleans cannot read, or the serializer refuses it.</exception>
    public static byte[] Encode<T>(ProviderRow row, T value) =>
        row.Forms.Encode(value) is var bytes && bytes.AsSpan().IndexOf(ReminderHandle) < 0 ? bytes : throw new StateNotKeptException(
            "it has the handle of a strong reminder, which plain Orleans cannot read: remove the IGrainReminder from the state, and use "
            + "GetReminder(name)");

    private static byte[]? TryEncode<T>(ProviderRow row, T value)
    {
        try
        {
            return row.Forms.Encode(value);
        }
        catch (StateNotKeptException)
        {
            return null;
        }
    }

    private static void RequireRoom<T>(ProviderRow row, GrainId grain, Func<T?, T> change)
    {
        if (ProviderLimits.RefuseKey(row.Storage, grain) is { } refusal) throw new StateNotKeptException(refusal);
        if (ProviderLimits.BytesOf(row.Storage) is { } most && row.Forms.Encode(change(default)).Length is var bytes && bytes > most)
            throw new StateNotKeptException(FormattableString.Invariant(
                $"it has {bytes:N0} bytes, and {row.Place} takes {most:N0}: make it smaller, or register another provider"));
    }

    /// <summary>
    /// A state that was stored in another way may have more than the provider's serializer keeps. And a serializer that changes a state
    /// as it reads, as by adding to a list with initial items, would change it once more.
    /// </summary>
    private void RequirePlain<T>(ExportRoute route, T state)
    {
        var (row, bytes) = (route.Row!, Encode(route.Row!, state));
        var copy = row.Forms.Decode<T>(bytes);
        if ((route.Codec != row.Forms || !bytes.AsSpan().SequenceEqual(TryEncode(row, copy)))
            && !JsonNode.DeepEquals(reader.PictureOf(state), reader.PictureOf(copy)))
            throw new StateNotKeptException(
                $"the serializer of '{row.Provider}' does not read back all of {typeof(T).Name}: change the class, or the serializer");
    }

    /// <summary>By its ETag if it has one: a member that the row lacks may get another initial value with each read.</summary>
    private string Describe<T>(ProviderRow row, GrainId grain, GrainState<T> held, bool isThere)
    {
        var version = !isThere ? "" : held.ETag is null or "" or "*" ? reader.PictureOf(held.State)?.ToJsonString() : held.ETag;
        return $"{row.Provider}\n{row.Name}\n{grain}\n{isThere}\n{version}";
    }

    /// <summary>Reading can change what a serializer writes, such as the order of a set. So the row may equal either form.</summary>
    private bool AreAlike<T>(ExportStep step, ProviderRow row, T stored, T state)
    {
        if ((object?)stored == (object?)state) return true;
        if (TryEncode(row, stored) is not { } found || TryEncode(row, state) is not { } wanted) return false;
        if (found.AsSpan().SequenceEqual(wanted)) return true;
        var copy = row.Forms.Decode<T>(wanted);
        // A computed property may differ each time. Such a row is written in every run, and must still pass the check.
        return found.AsSpan().SequenceEqual(TryEncode(row, copy)) || (step.ReadsBack
            && reader.PictureOf(stored) is { } seen && JsonNode.DeepEquals(seen, reader.PictureOf(copy)));
    }

    /// <summary>A row does not say whose it is, but most cannot be read as another class.</summary>
    /// <returns>The site-local state that it may be.</returns>
    private async Task<ClassState?> ClaimAsync(ExportStep step, ProviderRow row, GrainId grain)
    {
        step.Claim(row, tables.ClaimOf(row, grain));
        foreach (var local in tables.SiteLocalIn(row, grain))
        {
            var type = local.Row.Type.ContainsGenericParameters ? row.Type : local.Row.Type;
            var state = new FormerState(row.Provider, row.Name, grain, local.IsTransactional);
            if (await reader.HasAsync(type, row.Storage, state) == true) return local;
        }

        return null;
    }

    private Task ReplaceAsync(ExportStep step, ProviderRow row, GrainId grain, ClassState? local, Func<Task> replace)
    {
        // The plan takes a read that fails for a row of another class, so it misses this one if the database was away.
        if (local is not null && step is { Pass: ExportPass.Write, IsPartial: false })
            throw new SiteLocalRowException(
                $"its row in {row.Place} may have the site-local '{row.Name}' of a {local.Type}, and was left alone: run the export again");
        if (local is not null)
            step.Leave(
                $"{local.Type}, site-local '{row.Name}'", new GrainId(local.Type, grain.Key),
                $"if it exists, it is in the row of {grain} in {row.Place}, and --partial destroys it for good. If the two classes never "
                + "have the same key, nothing is lost. Otherwise give each a database of its own");
        return step.Pass == ExportPass.Write ? ChangeRowAsync(row, grain, replace) : Task.CompletedTask;
    }

    private async Task<(GrainState<T> Held, bool IsThere)> ReadAsync<T>(ProviderRow row, GrainId grain, ClassState? local)
    {
        // Even a cleared row may have an ETag, which the write has to present.
        var held = new GrainState<T>(reader.New<T>());
        try
        {
            await CallAsync(row, grain, () => row.Storage.ReadStateAsync(row.Name, grain, held));
        }
        catch (OutcomeUnknownException) when (local is not null)
        {
            throw new SiteLocalRowException(
                $"its row in {row.Place} has the site-local '{row.Name}' of a {local.Type}: give each class a database of its own");
        }

        return (held, held.RecordExists || (!OrleansRegistrations.IsOrleans(row.Storage.GetType().Assembly)
            && await reader.ReadAsync<T>(row.Storage, new(row.Provider, row.Name, grain)) is not null));
    }

    /// <summary>Tells a row that the provider refuses from a provider that fails, which <c>--partial</c> must not give up.</summary>
    private async Task ChangeRowAsync(ProviderRow row, GrainId grain, Func<Task> change)
    {
        try
        {
            await CallAsync(row, grain, change);
        }
        catch (OutcomeUnknownException failure) when (IsRefusal(failure))
        {
            if (!await trial.TakesWritesAsync(row, grain)) throw;
            try
            {
                await CallAsync(row, grain, change);
            }
            catch (OutcomeUnknownException again) when (IsRefusal(again))
            {
                if (!await trial.TakesWritesAsync(row, grain)) throw;
                throw new StateNotKeptException($"{row.Place} refuses it: {again.InnerException!.Message} {GivenUp}");
            }
        }

        static bool IsRefusal(Exception failure) => failure.InnerException is not (InconsistentStateException or TimeoutException);
    }

    private async Task CallAsync(ProviderRow row, GrainId grain, Func<Task> call)
    {
        try
        {
            await call().WaitAsync(reader.Patience);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var why = error is InconsistentStateException ? $" {SharedRow}" : "";
            throw new OutcomeUnknownException($"{row.Place} has failed on '{row.Name}' of {grain}: {error.Message}{why}", error);
        }
    }
}

/// <summary>A state's row has a site-local state of another class. That has its own remedy, so it is counted apart.</summary>
[SuppressMessage("Design", "CA1064", Justification = "It never leaves the page that it was thrown in.")]
internal sealed class SiteLocalRowException(string message) : Exception(message);
