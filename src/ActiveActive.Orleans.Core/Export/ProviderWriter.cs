using System.Text;
using System.Text.Json.Nodes;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Storage;
using Orleans.Transactions;

namespace ActiveActive.Silo.Export;

/// <summary>Writes a state through a provider of this site, which knows its own keys and formats. Thread-safe.</summary>
/// <remarks>Methods say whether the row differs. They look at it only from <see cref="ExportPass.Write"/> on.</remarks>
internal sealed class ProviderWriter(ProviderReader reader)
{
    /// <summary>Why a row changes under an export. Whether writing or reading back meets that first is a matter of timing.</summary>
    public const string SharedRow = "Another grain's state may have the same row, or another program writes there";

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
        step.Claim(row, grain);
        if (!step.UsesProviders) return false;
        var plain = PlainPass.Begin();
        reader.BeginDirectUse(typeof(T));
        var (held, isThere) = await ReadAsync<T>(row, grain);
        var next = change(isThere ? held.State : default);
        if (isThere && !plain.HasMetOurFormat && AreAlike(step, row, held.State, next)) return false;
        held.State = next;
        if (step.Pass == ExportPass.Write) await CallAsync(row, grain, () => row.Storage.WriteStateAsync(row.Name, grain, held));
        return true;
    }

    /// <summary>Clears the row, or the state from before the import would come back.</summary>
    public async Task<bool?> ClearAsync<T>(ExportStep step, ProviderRow row, GrainId grain)
    {
        step.Claim(row, grain);
        if (!step.UsesProviders) return false;
        PlainPass.Begin();
        reader.BeginDirectUse(typeof(T));
        var (held, isThere) = await ReadAsync<T>(row, grain);
        if (!isThere) return false;
        if (step.Pass == ExportPass.Write) await CallAsync(row, grain, () => row.Storage.ClearStateAsync(row.Name, grain, held));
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

    /// <summary>A state that was stored in another way may have more than the provider's serializer keeps.</summary>
    private void RequirePlain<T>(ExportRoute route, T state)
    {
        var (row, bytes) = (route.Row!, Encode(route.Row!, state));
        if (route.Codec != row.Forms && !JsonNode.DeepEquals(reader.PictureOf(state), reader.PictureOf(row.Forms.Decode<T>(bytes))))
            throw new StateNotKeptException(
                $"the serializer of '{row.Provider}' does not read back all of {typeof(T).Name}: change the class, or the serializer");
    }

    /// <summary>Reading can change what a serializer writes, such as the order of a set. So the row may equal either form.</summary>
    private bool AreAlike<T>(ExportStep step, ProviderRow row, T stored, T state)
    {
        if ((object?)stored == (object?)state) return true;
        if (TryEncode(row, stored) is not { } found || TryEncode(row, state) is not { } wanted) return false;
        if (found.AsSpan().SequenceEqual(wanted)) return true;
        var copy = row.Forms.Decode<T>(wanted);
        // A computed property may differ each time. Such a row is written in every run, and must still pass the check.
        return found.AsSpan().SequenceEqual(TryEncode(row, copy)) || (step.Pass == ExportPass.Check
            && reader.PictureOf(stored) is { } seen && JsonNode.DeepEquals(seen, reader.PictureOf(copy)));
    }

    private async Task<(GrainState<T> Held, bool IsThere)> ReadAsync<T>(ProviderRow row, GrainId grain)
    {
        // Even a cleared row may have an ETag, which the write has to present.
        var held = new GrainState<T>(reader.New<T>());
        await CallAsync(row, grain, () => row.Storage.ReadStateAsync(row.Name, grain, held));
        return (held, held.RecordExists || (!OrleansRegistrations.IsOrleans(row.Storage.GetType().Assembly)
            && await reader.ReadAsync<T>(row.Storage, new(row.Provider, row.Name, grain)) is not null));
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
            throw new OutcomeUnknownException($"{row.Place} has failed on '{row.Name}' of {grain}: {error.Message}{why}");
        }
    }
}
