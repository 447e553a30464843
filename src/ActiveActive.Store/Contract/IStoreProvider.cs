using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Store;

/// <summary>A kind of store other than Redis. It is also a provider of strong and of replicated state, as their libraries define.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreProvider
{
    /// <exception cref="FormatException">It cannot be used. The message completes a sentence about it, and quotes none of it.</exception>
    StoreAddress AddressOf(string connectionString);

    /// <summary>Connects on first use.</summary>
    ISiteStates OpenSiteStates(ScriptedStoreOptions options, string serviceId, ILogger logger);
}

/// <summary>A kind of store that also keeps views. On any other they are refused.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface IViewStoreProvider
{
    /// <inheritdoc cref="IStoreProvider.OpenSiteStates"/>
    IViewStore OpenViews(ScriptedStoreOptions options, string serviceId, ILogger logger);
}

/// <summary>What a connection string says.</summary>
/// <param name="Hosts">The servers.</param>
/// <param name="HasPassword">Whether it has one, or names its file.</param>
/// <param name="UsesTls">Whether connections are encrypted, and the server is verified.</param>
/// <param name="TlsRemedy">How to ask for that.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreAddress(IReadOnlyList<string> Hosts, bool HasPassword, bool UsesTls, string TlsRemedy);

/// <summary>The cause of a <see cref="StoreException"/> where the server has answered, in a type that every silo can load.</summary>
[GenerateSerializer, Alias("aa.StoreRejection")]
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StoreRejectionException(string code, string message, StoreTrouble trouble) : Exception(message)
{
    [NonSerialized]
    private readonly StoreTrouble? _trouble = trouble;

    /// <summary>The server's own name for it.</summary>
    [Id(0)]
    public string Code { get; } = code;

    /// <summary>What it means if all writes end this way. Known only in the process that made the call.</summary>
    public StoreTrouble? Trouble => _trouble;
}
