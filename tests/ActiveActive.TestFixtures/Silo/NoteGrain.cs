namespace ActiveActive.Tests.Silo;

[Alias("test.INoteGrain")]
public interface INoteGrain : IGrainWithStringKey
{
    [Alias("Write")]
    Task Write(long value);

    [Alias("Read")]
    Task<long> Read();
}

/// <summary>A grain with Orleans' own persistent state, as a user may have one; tells what the storage provider said.</summary>
public sealed class NoteGrain([PersistentState("note")] IPersistentState<NoteState> state) : Grain, INoteGrain
{
    public async Task Write(long value)
    {
        var before = state.State.Value;
        state.State.Value = value;
        try
        {
            await state.WriteStateAsync();
        }
        catch (Exception error)
        {
            state.State.Value = before;
            for (var cause = error; cause is not null; cause = cause.InnerException)
                if (cause is ActiveActiveException { Outcome: CallOutcome.NotApplied }) throw new SiteUnavailableException(cause.Message);
            throw;
        }
    }

    public Task<long> Read() => Task.FromResult(state.State.Value);
}

/// <summary>A number.</summary>
public sealed class NoteState
{
    public long Value { get; set; }
}
