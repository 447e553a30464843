using System.Collections.Immutable;
using System.Net;

namespace ActiveActive.Traffic;

/// <summary>The caller attributes that rules match on. Safe for concurrent use; read on every call, so it must be fast.</summary>
public interface ICaller
{
    /// <summary>Path of the request the call is made for; null when there is none.</summary>
    string? Route { get; }

    /// <summary>The tenant; null if none was given.</summary>
    string? Tenant { get; }

    /// <summary>Where the caller is; null when that is not known.</summary>
    IPAddress? Address { get; }

    /// <summary>A header of the request; null when it is not there.</summary>
    string? Header(string name);

    /// <summary>A claim of the caller's token; null when it is not there.</summary>
    string? Claim(string type);
}

/// <summary>A caller described by values, for programs that call grains without a request.</summary>
public sealed record Caller : ICaller
{
    /// <inheritdoc/>
    public string? Route { get; init; }

    /// <inheritdoc/>
    public string? Tenant { get; init; }

    /// <inheritdoc/>
    public IPAddress? Address { get; init; }

    /// <summary>Headers by name.</summary>
    public ImmutableDictionary<string, string> Headers { get; init; } = None;

    /// <summary>Claims by type.</summary>
    public ImmutableDictionary<string, string> Claims { get; init; } = None;

    private static ImmutableDictionary<string, string> None { get; } =
        ImmutableDictionary.Create<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc/>
    public string? Header(string name) => Headers.GetValueOrDefault(name);

    /// <inheritdoc/>
    public string? Claim(string type) => Claims.GetValueOrDefault(type);
}
