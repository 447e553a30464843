using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.SiteLink;

/// <summary>Keeps one <see cref="FaultGate"/> per configured peer and direction for the life of the process.</summary>
internal sealed partial class SiteLinkFaults : ISiteLinkFaults, IDisposable
{
    private readonly Dictionary<SiteId, (FaultGate Outgoing, FaultGate Incoming)> _gates = [];
    private readonly ILogger<SiteLinkFaults> _log;
    private readonly SiteLinkDiagnostics _diagnostics;

    public SiteLinkFaults(
        IOptions<SiteLinkOptions> options, TimeProvider time, SiteLinkDiagnostics diagnostics, ILogger<SiteLinkFaults> log)
    {
        (_log, _diagnostics) = (log, diagnostics);
        IsEnabled = options.Value.FaultsEnabled;
        foreach (var peer in options.Value.Peers.Keys.Select(SiteId.Parse))
            _gates[peer] = (new FaultGate(peer, SiteLinkDirection.Outgoing, time, Expired) { Distance = options.Value.Distance },
                new FaultGate(peer, SiteLinkDirection.Incoming, time, Expired) { Distance = options.Value.Distance });
    }

    /// <inheritdoc/>
    public bool IsEnabled { get; }

    /// <inheritdoc/>
    public IReadOnlyList<SiteLinkFault> Active =>
        [.. All().Select(gate => gate.Active).OfType<SiteLinkFault>().OrderBy(f => f.Peer).ThenBy(f => f.Direction)];

    /// <summary>The gate on one direction of the traffic with a configured peer.</summary>
    public FaultGate Gate(SiteId peer, SiteLinkDirection direction) =>
        direction == SiteLinkDirection.Outgoing ? _gates[peer].Outgoing : _gates[peer].Incoming;

    /// <inheritdoc/>
    public void Inject(SiteLinkFault fault)
    {
        if (!IsEnabled) throw new InvalidOperationException(
            "site link faults are disabled: set Faults:Enabled to true to allow them. Never do so in production.");
        if (!_gates.ContainsKey(fault.Peer))
            throw new InvalidRequestException(
                "peer", $"'{fault.Peer}' is not a peer of this silo: use one of {string.Join(", ", _gates.Keys)}.");
        if (!Enum.IsDefined(fault.Direction)) throw new InvalidRequestException("direction", "use outgoing or incoming.");
        if (fault.Delay < TimeSpan.Zero || fault.Delay > SiteLinkFault.MaxDelay)
            throw new InvalidRequestException(
                "delay", $"{fault.Delay.TotalMilliseconds} ms is out of range: use 0 to {SiteLinkFault.MaxDelay.TotalMilliseconds} ms.");
        if (fault.Duration <= TimeSpan.Zero || fault.Duration > SiteLinkFault.MaxDuration)
            throw new InvalidRequestException(
                "duration", $"{fault.Duration.TotalSeconds} s is out of range: use more than 0 and up to "
                    + $"{SiteLinkFault.MaxDuration.TotalSeconds} s.");
        if (fault is { Cut: false, Delay.Ticks: 0 })
        {
            Heal(fault.Peer, fault.Direction);
            return;
        }

        Gate(fault.Peer, fault.Direction).Set(fault.Cut, fault.Delay, fault.Duration);
        LogInjected(fault.Peer, fault.Direction, fault.Cut, fault.Delay.TotalMilliseconds, fault.Duration.TotalSeconds);
        _diagnostics.Raise(new SiteLinkEvent.FaultInjected(fault));
    }

    /// <inheritdoc/>
    public bool Heal(SiteId peer, SiteLinkDirection direction)
    {
        if (!_gates.ContainsKey(peer) || !Gate(peer, direction).Clear()) return false;
        Ended(peer, direction, "healed");
        return true;
    }

    /// <inheritdoc/>
    public void HealAll()
    {
        foreach (var gate in All()) Heal(gate.Peer, gate.Direction);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var gate in All()) gate.Dispose();
    }

    private IEnumerable<FaultGate> All() => _gates.Values.SelectMany(pair => new[] { pair.Outgoing, pair.Incoming });

    private void Expired(FaultGate gate) => Ended(gate.Peer, gate.Direction, "expired");

    private void Ended(SiteId peer, SiteLinkDirection direction, string how)
    {
        LogEnded(peer, direction, how);
        _diagnostics.Raise(new SiteLinkEvent.FaultEnded(peer, direction, how));
    }

    [LoggerMessage(1, LogLevel.Warning,
        "fault on the site link with {Peer}, {Direction}: cut {Cut}, delay {DelayMilliseconds} ms, for {Seconds} s")]
    private partial void LogInjected(SiteId peer, SiteLinkDirection direction, bool cut, double delayMilliseconds, double seconds);

    [LoggerMessage(2, LogLevel.Warning, "fault on the site link with {Peer}, {Direction}, {How}")]
    private partial void LogEnded(SiteId peer, SiteLinkDirection direction, string how);
}

/// <summary>A fault on one direction of the traffic with one peer.</summary>
/// <param name="Peer">The other site.</param>
/// <param name="Direction">Which direction.</param>
/// <param name="Cut">True: nothing passes. Messages are held, as in a network with no route, and delivered in order if the connection
/// survives the cut.</param>
/// <param name="Delay">Delay added to every message, preserving order; zero to <see cref="MaxDelay"/>.</param>
/// <param name="Duration">When the fault ends by itself; positive, at most <see cref="MaxDuration"/>.</param>
public sealed record SiteLinkFault(SiteId Peer, SiteLinkDirection Direction, bool Cut, TimeSpan Delay, TimeSpan Duration)
{
    /// <summary>Longest delay: ten seconds.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    /// <summary>Longest duration: ten minutes.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(10);
}

/// <summary>
/// Fault injection for the site link, for the local world, drills and tests. Off unless <see cref="SiteLinkOptions.FaultsEnabled"/>.
/// </summary>
/// <remarks>
/// At most one fault per peer and direction: a new one replaces the old. Faults act on messages, not sockets: a cut looks like packet loss
/// until the keep-alive drops the connection. Thread-safe.
/// </remarks>
public interface ISiteLinkFaults
{
    /// <summary>Whether faults may be injected at all.</summary>
    bool IsEnabled { get; }

    /// <summary>The active faults and their remaining times.</summary>
    IReadOnlyList<SiteLinkFault> Active { get; }

    /// <summary>Injects a fault, which expires after its duration.</summary>
    /// <exception cref="InvalidOperationException">Faults are not enabled; the message names the key.</exception>
    /// <exception cref="InvalidRequestException">A value is out of range, or no such peer is configured.</exception>
    void Inject(SiteLinkFault fault);

    /// <summary>Ends the fault on one direction; false when there is none.</summary>
    bool Heal(SiteId peer, SiteLinkDirection direction);

    /// <summary>Ends all faults.</summary>
    void HealAll();
}

/// <summary>The direction of traffic with a peer, as this silo sees it.</summary>
public enum SiteLinkDirection
{
    /// <summary>What this silo sends: its requests and its answers.</summary>
    Outgoing = 0,

    /// <summary>What this silo receives.</summary>
    Incoming = 1,
}
