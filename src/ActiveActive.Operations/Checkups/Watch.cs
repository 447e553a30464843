namespace ActiveActive.Operations;

/// <summary>One thing that a process watches in itself.</summary>
/// <param name="Kind">The <see cref="Concern.Kind"/>.</param>
/// <param name="Says">The <see cref="Concern.What"/>, from an amount and a subject.</param>
/// <param name="Remedy">What to do.</param>
internal abstract record Watch(string Kind, Func<double, string, FormattableString> Says, string Remedy)
{
    /// <summary>The instrument that feeds it; null if code does.</summary>
    public string? Instrument { get; init; }

    /// <summary>The tag whose value is the subject; null for none.</summary>
    public string? By { get; init; }

    /// <summary>Which subjects count; null for all.</summary>
    public Func<string, bool>? Only { get; init; }
}

/// <summary>Events: current while there are enough of them in the last minute, and remembered for a while after.</summary>
internal sealed record EventWatch(string Kind, Func<double, string, FormattableString> Says, string Remedy) : Watch(Kind, Says, Remedy)
{
    /// <summary>The <see cref="Least"/> of events that the system absorbs by itself.</summary>
    public const long Never = long.MaxValue;

    /// <summary>The <see cref="Quiet"/> of events that come thick and fast while their cause lasts.</summary>
    public static readonly TimeSpan Briefly = TimeSpan.FromSeconds(10);

    /// <summary>How many make it current. Fewer are noise, and not even noted.</summary>
    public long Least { get; init; } = 1;

    /// <summary>How long after the last event it is over.</summary>
    public TimeSpan Quiet { get; init; } = ConcernLog.Current;

    /// <summary>Whether it stays current for as long as it is remembered: its harm does not end with it.</summary>
    public bool Lasts { get; init; }
}

/// <summary>A level: current once it has been bad for a while.</summary>
internal sealed record LevelWatch(string Kind, Func<double, string, FormattableString> Says, string Remedy) : Watch(Kind, Says, Remedy)
{
    public required Func<double, bool> IsBad { get; init; }

    /// <summary>How long it may be bad in normal operation.</summary>
    public TimeSpan Grace { get; init; }

    /// <summary>Whether the instrument gives seconds since 1970. The level is then the days left.</summary>
    public bool IsDate { get; init; }
}
