using ActiveActive.Arbitration;
using ActiveActive.WorldTests.Arbitration;

namespace ActiveActive.WorldTests.Networks;

/// <summary>
/// Three real etcd members at three places: A, B and the witness W. The test's clients reach all of them, whatever is cut between them.
/// </summary>
public class EtcdPlaces : EtcdCluster
{
    private readonly string[] _members;
    private readonly string[] _others;
    private TestNetwork? _network;

    public EtcdPlaces() : this(["a", "b", "w"])
    {
    }

    /// <summary>With places for others than the members in the same network.</summary>
    protected EtcdPlaces(string[] members, params string[] others) => (_members, _others) = (members, others);

    internal TestNetwork Network => _network!;

    /// <summary>As in production: an isolated member stays silent, and the resulting timeout is under test.</summary>
    protected override TimeSpan Patience => new EtcdArbiterOptions().RequestTimeout;

    protected override (int Heartbeat, int Election) Beats => (100, 1000);

    /// <summary>The place of a member.</summary>
    public string PlaceOf(int member) => _members[member];

    protected override async Task<string?> PrepareAsync()
    {
        if (TestNetwork.Missing is { } missing) return missing;
        if (await base.PrepareAsync() is { } reason) return reason;
        _network = await TestNetwork.CreateAsync([.. _members, .. _others]);
        return null;
    }

    protected override ValueTask ReleaseAsync() => _network?.DisposeAsync() ?? ValueTask.CompletedTask;

    protected override string Host(int member) => _network!.AddressOf(PlaceOf(member)).ToString();

    private protected override ChildProcess Launch(int member, string program, IEnumerable<string> arguments, string logFile) =>
        _network!.Start(PlaceOf(member), program, arguments, logFile);
}
