using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Takes a consistent cut of all groups. It runs in the city, so that no pause lasts for a round trip to the far site (S22).
/// </summary>
internal static class CityCut
{
    /// <param name="holders">Reaches every holder.</param>
    /// <param name="request">Has a want for each group, by number.</param>
    /// <param name="cut">A name that no other cut has.</param>
    /// <returns>Each group's position, and its first entries.</returns>
    /// <exception cref="ActiveActiveException">There is no cut this time.</exception>
    public static async Task<FeedAnswer> TakeAsync(ICityFeed holders, FeedRequest request, long cut)
    {
        GroupId[] groups = [.. request.Wants.Select(want => want.Group)];
        // While a holder is away, the others would pause in vain.
        await AskAllAsync(new(FeedKind.Probe, []), "is not served").ConfigureAwait(false);
        var (pause, resume) = (new FeedRequest(FeedKind.Pause, []) { Cut = cut }, new FeedRequest(FeedKind.Resume, []) { Cut = cut });
        try
        {
            await AskAllAsync(pause, "is not served").ConfigureAwait(false);
        }
        catch (Exception)
        {
            holders.AskAsync(resume).Ignore();
            throw;
        }

        var ends = (await AskAllAsync(resume, "has moved, or went on after FarSite:LongestPause").ConfigureAwait(false)).Slices
            .ToDictionary(slice => slice.Group);
        GroupWant[] wants = [.. request.Wants.Select(want => want with { UpTo = ends[want.Group].Place, Epoch = ends[want.Group].Epoch })];
        return await AskAllAsync(request with { Kind = FeedKind.Entries, Wants = wants }, "has moved").ConfigureAwait(false);

        async Task<FeedAnswer> AskAllAsync(FeedRequest next, string otherwise)
        {
            var answer = await holders.AskAsync(next).ConfigureAwait(false);
            return answer.FindLacking(groups) is { } lacking
                ? throw new OwnerUnreachableException($"no cut was taken: group {lacking} {otherwise}.") : answer;
        }
    }
}

/// <summary>The holders of all groups.</summary>
internal interface ICityFeed
{
    /// <summary>Ends only when each holder that it concerns has answered.</summary>
    /// <exception cref="ActiveActiveException">One has not.</exception>
    Task<FeedAnswer> AskAsync(FeedRequest request);
}
