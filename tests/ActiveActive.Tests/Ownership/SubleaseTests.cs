using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S12, S14: a grain is activated on the word of a redirect, before the arbiter's listing names its group's holder.</summary>
public sealed class SubleaseTests
{
    private readonly OwnershipBench _silo = new(Self, NewArbiter()) { Ownership = new(Self, [A, B], new()) { HasSubleases = true } };
    private readonly GroupAdmission _group = new(Group, TimeSpan.FromSeconds(2));
    private readonly Sublease _sublease = new(Group, new());
    private readonly BookedActivation _grain = new(new(GrainId.Create("test", "early"), ActivationId.NewId()), isResident: false);

    [Fact]
    public void Race_RedirectNamesThisSiloAndItsRenewalIsSlow_TheRosterKeepsNoEndedGrain()
    {
        BookAt(Self.Silo);
        var slow = _sublease.IsDue(_silo.Now) ? _sublease.Renew(_silo.Now) : null;

        _silo.Run(TimeSpan.FromSeconds(1));
        Follow();
        Assert.Equal(BookingState.Admitted, _grain.State);
        _sublease.End(_grain);
        Follow();

        var roster = _silo.Ownership.RosterOf(Group)!;
        if (slow is not null) roster.Answer("its own address", slow, _silo.Ownership.LeaseOf(roster.Holder), _silo.Now);
        Assert.True(roster.IsEmpty);
    }

    [Fact]
    public void Redirect_NamesAnotherSiloOfTheSite_TheGrainIsBookedThereAtOnce()
    {
        BookAt("a-2");

        Assert.True(_sublease.IsDue(_silo.Now));
        Assert.Equal([_grain.Booking], _sublease.Renew(_silo.Now).Arriving);
    }

    private void BookAt(string holder)
    {
        _group.Learn(A, holder, _silo.Record.Epoch.Next);
        _sublease.Book(_grain);
        Follow();
    }

    private void Follow() => _sublease.Follow(_silo.Ownership, _group.Locate(_silo.Ownership, _silo.Now), _silo.Now);
}
