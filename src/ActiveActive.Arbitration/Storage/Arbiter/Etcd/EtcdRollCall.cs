using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ActiveActive.Arbitration;

/// <summary>Asks each member of etcd for a read that needs the quorum. Ordinary calls do not show a missing member. Thread-safe.</summary>
internal sealed class EtcdRollCall : IDisposable
{
    /// <summary>A connection outlives its certificate, so only a new one shows that a member can still be reached.</summary>
    private static readonly TimeSpan Reconnect = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _certificates = new();
    private readonly ArbiterHttpOptions _options;
    private readonly ArbiterMembers _members;

    public EtcdRollCall(ArbiterHttpOptions options, TimeProvider time)
    {
        _options = options;
        _members = new(options, time, handler =>
        {
            handler.PooledConnectionLifetime = Reconnect;
            handler.PlaintextStreamFilter = NoteCertificate;
        });
    }

    public async Task<ArbiterMemberState[]> AskAsync(
        byte[] read, string? token, Func<int, ReadOnlyMemory<byte>, ArbiterVerdict> judge, TimeSpan patience)
    {
        var answers = await _members.AskEachAsync("/v3/kv/txn", read, token, judge, patience, CancellationToken.None);
        return [.. _options.Endpoints.Zip(answers, (member, answer) => new ArbiterMemberState(
            member.Authority, answer.Verdict == ArbiterVerdict.Answered ? null : answer.Reason,
            _certificates.TryGetValue(member.Authority, out var end) ? end : null))];
    }

    public void Dispose() => _members.Dispose();

    private ValueTask<Stream> NoteCertificate(SocketsHttpPlaintextStreamFilterContext connection, CancellationToken cancellationToken)
    {
        if (connection.PlaintextStream is SslStream { RemoteCertificate: X509Certificate2 shown })
            _certificates[connection.InitialRequestMessage.RequestUri!.Authority] = shown.NotAfter.ToUniversalTime();
        return new(connection.PlaintextStream);
    }
}

/// <summary>How one member of the arbiter has answered.</summary>
/// <param name="Name">Its host and port.</param>
/// <param name="Trouble">Why it has not; null if it has.</param>
/// <param name="CertificateEnd">Of the certificate that it showed last; null if it has shown none.</param>
internal sealed record ArbiterMemberState(string Name, string? Trouble, DateTimeOffset? CertificateEnd);
