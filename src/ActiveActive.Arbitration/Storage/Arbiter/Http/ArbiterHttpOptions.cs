namespace ActiveActive.Arbitration;

/// <summary>How an arbiter behind HTTP is reached: which members, and how long a call may take.</summary>
public abstract class ArbiterHttpOptions
{
    /// <summary>
    /// Addresses of <em>all</em> members, including remote ones: a local member cut off from the leader is useless, while the third
    /// location may still have a quorum. 1 to 9 absolute http or https addresses. Required.
    /// </summary>
    public IList<Uri> Endpoints { get; init; } = [];

    /// <summary>
    /// Timeout of one call across all members. Default 1 s; longer than <see cref="AttemptTimeout"/>. A renewal that has not succeeded by
    /// then is started afresh.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long one member may take before the next is asked. Default 400 ms. A read also keeps waiting for the first. A commit moves to
    /// the next member only if none of it was sent yet; otherwise it waits for <see cref="RequestTimeout"/> and is never sent to another
    /// member.
    /// </summary>
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromMilliseconds(400);

    /// <summary>Maximum connections per member; further calls wait, up to their deadline. Default 16.</summary>
    public int MaxConnectionsPerMember { get; set; } = 16;

    /// <summary>How long an observation stays on one member before it is reopened, which ends a stalled one. Default 30 s.</summary>
    public TimeSpan ObserveRefresh { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Authority of the members' certificates, a PEM file. Default: the machine's own authorities.</summary>
    public string? AuthorityFile { get; set; }

    /// <summary>Client certificate, a PEM file; together with <see cref="PrivateKeyFile"/>. Default: none.</summary>
    public string? CertificateFile { get; set; }

    /// <summary>Key of the client certificate, a PEM file.</summary>
    public string? PrivateKeyFile { get; set; }

    /// <summary>Throws if the options are invalid; the message names the option, its value and the remedy.</summary>
    /// <exception cref="ArgumentException">They are invalid.</exception>
    public virtual void Validate()
    {
        if (Endpoints.Count is 0 or > 9)
            throw new ArgumentException($"Endpoints has {Endpoints.Count} addresses; list every member of the arbiter, 1 to 9.");
        foreach (var endpoint in Endpoints)
            if (!endpoint.IsAbsoluteUri || endpoint.Scheme is not ("http" or "https"))
                throw new ArgumentException($"Endpoints contains '{endpoint}'; write an absolute http or https address.");
        if (AttemptTimeout <= TimeSpan.Zero || RequestTimeout <= AttemptTimeout)
            throw new ArgumentException(
                $"AttemptTimeout {AttemptTimeout} must be positive and below RequestTimeout {RequestTimeout}, or no "
                + $"second member is ever asked.");
        if (ObserveRefresh <= TimeSpan.Zero) throw new ArgumentException($"ObserveRefresh {ObserveRefresh} must be positive.");
        if (MaxConnectionsPerMember < 1)
            throw new ArgumentException($"MaxConnectionsPerMember {MaxConnectionsPerMember} must be at least 1.");
        if (CertificateFile is null != PrivateKeyFile is null)
            throw new ArgumentException("CertificateFile and PrivateKeyFile belong together; set both or neither.");
    }
}
