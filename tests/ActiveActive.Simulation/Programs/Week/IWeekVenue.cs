namespace ActiveActive.Simulation.Programs;

/// <summary>The silos on which one week runs.</summary>
internal interface IWeekVenue : IAsyncDisposable
{
    /// <summary>Calls from the one silo that never stops.</summary>
    IClusterClient Front { get; }

    /// <summary>Calls from the silo that a deploy has begun with.</summary>
    IGrainFactory Updated { get; }

    /// <summary>Gets ready for a day's work.</summary>
    /// <returns>Calls from a silo that stops on that day; null if none does.</returns>
    Task<IGrainFactory?> BeginAsync(ChoreKind day);

    /// <summary>Does to the silos what the day is named after.</summary>
    Task DisturbAsync(ChoreKind day);

    /// <summary>Stalls a part until a task has ended, if the venue has that part.</summary>
    Task StallAsync(Chore stall, Task over);

    /// <summary>What the day has harmed besides its work; null if nothing.</summary>
    string? HarmOf(ChoreKind day);
}
