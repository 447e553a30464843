using System.Security.Cryptography;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Reads and writes whose an arbiter is. Every method may throw <see cref="ActiveActiveException"/>.</summary>
internal static class Installations
{
    public const string FarAsCity =
        "the arbiter that was given as the city's is the far site's: check --arbiter, or Arbiter:Endpoints.";

    public static async Task<InstallationView> ViewAsync(this IArbiter arbiter, CancellationToken cancellationToken) =>
        new((await arbiter.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false)).RequireEntries());

    /// <summary>Labels an arbiter that has no label, and returns the one that it has then.</summary>
    /// <param name="arbiter">The arbiter.</param>
    /// <param name="service">The service.</param>
    /// <param name="id">What a store of it has, if the arbiter was restored from before its label; null for a new one.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public static async Task<Installation> LabelAsync(
        this IArbiter arbiter, string service, string? id, CancellationToken cancellationToken)
    {
        var label = new Installation(id ?? RandomNumberGenerator.GetHexString(12, lowercase: true), service);
        var view = new InstallationView(
            [await arbiter.PutOnceAsync(OwnershipKeys.Installation, label.Encode(), cancellationToken).ConfigureAwait(false)]);
        return view.RefuseService(service) is { } refusal ? throw new ConflictException(refusal) : view.Installation!;
    }

    /// <summary>Why two arbiters are not those of one city and its far site; null if they may be.</summary>
    public static async Task<string?> RefuseAsync(this ArbiterPair pair, CancellationToken cancellationToken)
    {
        if ((await pair.City.RequireEntryAsync(FarRecords.FirstPart, cancellationToken).ConfigureAwait(false)).Exists) return FarAsCity;
        var city = await pair.City.ViewAsync(cancellationToken).ConfigureAwait(false);
        var far = await pair.Far.ViewAsync(cancellationToken).ConfigureAwait(false);
        return new SiteChanges(far.Listing) is { Followers.Count: > 0 } or { Authority.IsCopy: true }
            ? "the arbiter that was given as the far site's is a city's: check --far-arbiter, or FarSite:Endpoints."
            : city.RefuseFar(far);
    }
}
