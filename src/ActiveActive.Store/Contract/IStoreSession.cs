using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Store;

/// <summary>A process's use of a store. No call reaches a server that has not been admitted since it started.</summary>
/// <remarks>Thread-safe. Every method throws <see cref="StoreException"/> if the server cannot be reached or is refused.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreSession : IAsyncDisposable
{
    /// <summary>The server that was admitted last.</summary>
    AdmittedServer Admitted { get; }

    /// <summary>Admits the server again if it is no longer the one that was admitted.</summary>
    Task RecognizeAsync(CancellationToken cancellationToken);

    /// <summary>Admits it again, even if it seems the same.</summary>
    Task ReadmitAsync(CancellationToken cancellationToken);

    /// <summary>Brings <see cref="Admitted"/> up to date with settings that were changed. The server stays admitted.</summary>
    Task RereadSettingsAsync(CancellationToken cancellationToken);
}

/// <summary>What is known of a store's server, of whatever kind.</summary>
/// <param name="Run">Changes with every restart.</param>
/// <param name="Durability">What acknowledged writes survive.</param>
/// <param name="DurabilityName">The same as reports name it: also whether it is only declared, or unknown.</param>
/// <param name="MayBePromoted">Whether it may have taken the place of a server that had more.</param>
/// <param name="Refusal">Why its present settings would not be admitted; null if they would.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AdmittedServer(string Run, StoreDurability Durability, string DurabilityName, bool MayBePromoted, string? Refusal);
