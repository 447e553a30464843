using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>A kind of arbiter besides etcd and the embedded one. See <c>docs/reference/providers.md</c>.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IArbiterProvider
{
    internal const string Kind = "Arbiter";

    /// <summary>Does not connect yet. The caller disposes of it, if it is <see cref="IDisposable"/>.</summary>
    IArbiter Open(ArbiterConnection connection, TimeProvider time, ILogger logger);
}

/// <summary>How a provider reaches its arbiter. In an address, <c>https</c> asks for TLS, whatever the protocol is.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ArbiterConnection : ArbiterHttpOptions
{
    /// <summary>Goes before every key, so that installations can share an arbiter.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>Empty for none.</summary>
    public string UserName { get; init; } = "";

    /// <summary>Returns the user's password, which may be rotated; null for none.</summary>
    public Func<string>? CurrentPassword { get; init; }
}
