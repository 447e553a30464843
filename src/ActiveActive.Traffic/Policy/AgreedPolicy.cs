using System.Text.Json;

namespace ActiveActive.Traffic;

/// <summary>
/// The traffic policy at the arbiter, which serializes concurrent changes. Reached through the silos of whichever site answers. Safe for
/// concurrent use.
/// </summary>
internal sealed class AgreedPolicy(IMultiClusterClient clusters, TimeProvider time)
{
    private readonly AgreedContent _document = new(clusters, AgreedKeys.TrafficPolicy, time);
    private volatile Agreement _known = new(0, null);

    /// <summary>Why the arbiter is unreachable; null if its last request succeeded.</summary>
    public string? Trouble => _document.Trouble;

    /// <summary>The agreed policy; null when no site can answer.</summary>
    public async Task<Agreement?> ReadAsync(CancellationToken stop)
    {
        var known = _known;
        if (await _document.ReadAsync(stop) is not { } answer) return null;
        if (answer.Revision == known.Revision) return known;
        return _known = new Agreement(answer.Revision, answer.Content is { } content ? Parse(content) : null);
    }

    /// <summary>Replaces the agreed policy.</summary>
    /// <param name="expected">The revision that was read.</param>
    /// <param name="policy">The new policy, whose version is new.</param>
    /// <param name="stop">Cancels it.</param>
    /// <returns>False when another writer won, or may have; null when no site can answer.</returns>
    public async Task<bool?> ReplaceAsync(long expected, PolicyDocument policy, CancellationToken stop)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(policy, PolicyJson.Default.PolicyDocument);
        if (await _document.ReplaceAsync(expected, content, stop) is not { } revision) return null;
        if (revision == 0) return false;
        _known = new Agreement(revision, policy);
        return true;
    }

    private static PolicyDocument? Parse(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize(content, PolicyJson.Default.PolicyDocument);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

/// <summary>What the sites agree on.</summary>
/// <param name="Revision">Revision of the document; 0 when there is none.</param>
/// <param name="Policy">The policy; null when there is none that this gateway understands.</param>
internal sealed record Agreement(long Revision, PolicyDocument? Policy)
{
    /// <summary>Throws if only a newer gateway can read the policy: it must not be replaced by a lesser one.</summary>
    /// <exception cref="ConflictException">It is.</exception>
    public void RequireUnderstood()
    {
        if (Revision > 0 && Policy?.ToPolicy() is null)
            throw new ConflictException(
                "the traffic policy at the arbiter uses a feature that this gateway does not know: change it through a gateway of the "
                + "newer version, and upgrade this one.");
    }
}
