namespace ActiveActive.Arbitration;

/// <summary>An activation under a <see cref="Sublease"/>, which alone changes it. Any thread may read it.</summary>
internal class BookedActivation(Booking booking, bool isResident)
{
    private volatile BookingState _state;

    public Booking Booking { get; protected set; } = booking;

    /// <summary>Whether it works on its holder's memory, and so ends with the hold.</summary>
    public bool IsResident => isResident;

    public BookingState State { get => _state; set => _state = value; }

    /// <summary>That of the hold which has admitted it. It stays the same when the group is handed over.</summary>
    public FencingToken Token { get; set; }

    /// <summary>Whether it has to stop its own work before another can start, and so is not suspended.</summary>
    public bool EndsWithLease { get; set; }

    /// <summary>See <see cref="Grant.Contested"/>.</summary>
    public bool IsContested { get; set; }
}

internal enum BookingState
{
    Arriving,
    Admitted,
    Lost,
}
