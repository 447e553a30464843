using ActiveActive.Protocol.Replication;

namespace ActiveActive.Replication;

/// <summary>
/// Signs events for one installation (O7), so that a copy of it which has kept the hubs' addresses and the key changes nothing in it.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The installation's id is signed with the hub's name, and is not sent. Earlier releases sign and verify the name alone, and so do silos
/// without an arbiter.
/// </remarks>
/// <param name="codec">Signs and verifies.</param>
/// <param name="installation">Null without an arbiter.</param>
internal sealed class SignedEvents(EnvelopeCodec codec, IInstallation? installation)
{
    /// <summary>Comes before the first <see cref="Write"/>: any installation takes what is signed without an id.</summary>
    public Task PrepareToWriteAsync(CancellationToken cancellationToken) =>
        installation?.WaitForIdAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc cref="EnvelopeCodec.Write"/>
    public byte[] Write(ShippedDelta delta, string hub) =>
        codec.Write(delta, installation is { Id: { } id, HasEarlierRelease: false } ? NameOf(hub, id) : hub);

    /// <inheritdoc cref="EnvelopeCodec.TryRead"/>
    public EnvelopeStatus TryRead(ReadOnlyMemory<byte> bytes, string hub, out ShippedDelta? delta) =>
        installation?.Id is { } id && codec.TryRead(bytes, NameOf(hub, id), out delta) is not EnvelopeStatus.Forged and var status
            ? status : codec.TryRead(bytes, hub, out delta);

    /// <summary>Learns the installation's id if some of these events may need it: another site can be the first to know it.</summary>
    /// <exception cref="ActiveActiveException">The arbiter does not answer.</exception>
    public Task PrepareAsync(IEnumerable<ReadOnlyMemory<byte>> events, string hub) =>
        installation is { Id: null } && events.Any(bytes => codec.TryRead(bytes, hub, out _) == EnvelopeStatus.Forged)
            ? installation.LearnAsync() : Task.CompletedTask;

    private static string NameOf(string hub, string installation) => $"{hub}\n{installation}";
}
