using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Sharing;

/// <summary>Only Orleans' JSON can hold it, and does not know it.</summary>
public sealed class Loose
{
    public object? Anything { get; set; }
}

[GrainType($"test.{nameof(MakesLoose)}")]
public sealed class MakesLoose(IPersistentStateFactory states, IGrainContext context) : Scripted
{
    internal IPersistentState<Loose> Loose { get; } = states.Create<Loose>(context, new PersistentStateAttribute("loose", Paged.Provider));
}

public abstract class Counting(IPersistentState<Sheet> sheet) : Scripted
{
    internal IPersistentState<Sheet> Sheet => sheet;

    internal async Task<int> IncrementAsync()
    {
        sheet.State.Count++;
        await sheet.WriteStateAsync();
        return sheet.State.Count;
    }
}

[GrainType($"test.{nameof(InStore)}")]
public sealed class InStore([PersistentState("sheet")] IPersistentState<Sheet> sheet) : Counting(sheet);

[GrainType($"test.{nameof(MadeInStore)}")]
public sealed class MadeInStore(IPersistentStateFactory states, IGrainContext context)
    : Counting(states.Create<Sheet>(context, new PersistentStateAttribute("sheet")));
