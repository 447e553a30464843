using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>
/// Finds a site whose replicated state is recent enough for a call: read-your-writes for a session (T3), bounded staleness for a read that
/// asks for it. <see cref="CallRouter"/> then makes the call.
/// </summary>
internal sealed class RecencyRouter(CallRouter router, TrafficState state, IReadOnlyList<ClusterConnection> clusters, TimeProvider time)
{
    /// <summary>How long a read waits for its site to be recent enough while another one is, and while none is known to be.</summary>
    private static readonly (TimeSpan ForItsSite, TimeSpan ForAny) BoundedWait =
        (TimeSpan.FromMilliseconds(100), TimeSpan.FromMilliseconds(500));

    /// <summary>The staleness that is reported when the real one is larger, or unknown.</summary>
    private static readonly TimeSpan LongestBehind = TimeSpan.FromDays(1);

    private readonly SettledSites _settled = new(clusters, time);

    /// <summary>Makes a call.</summary>
    public ValueTask<T?> InvokeAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions) =>
        (methodOptions & InvokeMethodOptions.ReadOnly) == 0 && reference is not IAsyncEnumerableGrainExtension
        && RouteScope.Current?.Writes is { } writes
            ? WriteAsync<T>(writes, reference, request, methodOptions) : RouteAsync<T>(reference, request, methodOptions);

    /// <remarks>A method of its own, so that other calls do not allocate its closure.</remarks>
    private ValueTask<T?> WriteAsync<T>(IWriteRouting writes, GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        writes.InvokeAsync(reference.GrainId, request, router.IsStrong(reference), () => RouteAsync<T>(reference, request, options));

    /// <summary>A call without a session or a bound goes straight to the router, and so does an enumeration.</summary>
    private ValueTask<T?> RouteAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions) =>
        reference is IAsyncEnumerableGrainExtension ? router.InvokeAsync<T>(reference, request, methodOptions, session: -1)
        : SessionScope.Current is { } session ? InvokeInSessionAsync<T>(session, reference, request, methodOptions)
        : IsBounded(methodOptions) ? InvokeBoundedAsync<T>(reference, request, methodOptions, session: -1)
        : router.InvokeAsync<T>(reference, request, methodOptions, session: -1);

    private static bool IsBounded(InvokeMethodOptions methodOptions) =>
        (methodOptions & InvokeMethodOptions.ReadOnly) != 0 && RouteScope.Current?.Wish.MaxStaleness is not null;

    /// <summary>Gives a session read-your-writes: waits for its writes, goes to a site that has them, or reports the staleness.</summary>
    private async ValueTask<T?> InvokeInSessionAsync<T>(
        SessionScope session, GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions)
    {
        var (outer, isWrite) = (RouteScope.Current, (methodOptions & InvokeMethodOptions.ReadOnly) == 0);
        var wish = outer?.Wish ?? default;
        // Strong state has one owner, which is never stale.
        var lacksNothing = wish.IgnoresSession || router.IsStrong(reference);
        var site = lacksNothing || session.Marks.IsEmpty ? -1 : await ChooseAsync(session, reference, isWrite, wish).ConfigureAwait(false);
        // Read before sending: a write that arrives meanwhile may not be in the answer.
        var known = _settled.Read();
        using var scope = RouteScope.Begin(wish);
        var isApplied = true;
        try
        {
            if (IsBounded(methodOptions))
                return await InvokeBoundedAsync<T>(reference, request, methodOptions, site).ConfigureAwait(false);
            return await router.InvokeAsync<T>(reference, request, methodOptions, site).ConfigureAwait(false);
        }
        catch (ActiveActiveException refused) when (refused.Outcome == CallOutcome.NotApplied)
        {
            isApplied = false;
            throw;
        }
        finally
        {
            if (!scope.Site.IsNone)
            {
                outer?.Record(scope.Site, scope.Reason, scope.Attempts);
                var now = time.GetUtcNow();
                // A strong grain may write replicated state too, such as emptying a cart.
                session.Called(
                    isWrite && isApplied ? scope.Site : default, now,
                    !lacksNothing && Missed(session.Marks, state.Snapshot.IndexOf(scope.Site), known) is { } mark
                        ? now - DateTimeOffset.FromUnixTimeMilliseconds(mark.Time) : null);
            }
        }
    }

    /// <summary>The site the session must be sent to; -1 if normal routing will do.</summary>
    private async ValueTask<int> ChooseAsync(SessionScope session, GrainReference reference, bool isWrite, RouteWish wish)
    {
        var snapshot = state.Snapshot;
        if (!wish.Pin.IsNone || session.WhenBehind == WhenBehind.Answer) return -1;
        var next = router.FirstSite(reference, wish, isWrite, session: -1);
        if (Missed(session.Marks, next, _settled.Read()) is not { } mark) return -1;
        var other = snapshot.IndexOf(mark.Site);
        // A site that is down can neither report its progress nor take the call.
        if (snapshot.Sites[other].Health == SiteHealth.Down) return -1;
        if (session.WhenBehind == WhenBehind.WaitAndForward)
            await Task.WhenAll(
                from write in session.Marks.Writes
                let writer = snapshot.IndexOf(write.Site)
                where writer >= 0 && writer != next && snapshot.Sites[writer].Health != SiteHealth.Down
                select _settled.WaitAsync(writer, next, write.Time, session.Wait)).ConfigureAwait(false);
        var known = _settled.Read();
        // Stay, and report the staleness, when the caller prefers a site or the other site lacks a write of the session too.
        return Missed(session.Marks, next, known) is null || !wish.PreferSite.IsNone || Missed(session.Marks, other, known) is not null
            ? -1 : other;
    }

    /// <summary>The newest write of a session at another site that this one may lack; null when there is none.</summary>
    private SiteMark? Missed(SessionMarks marks, int site, long[] known)
    {
        var snapshot = state.Snapshot;
        foreach (var mark in marks.Writes)
            if (snapshot.IndexOf(mark.Site) is >= 0 and var other && other != site && !_settled.Has(known, other, site, mark.Time))
                return mark;
        return null;
    }

    /// <summary>
    /// Sends a read to a site that is known to be within its staleness bound. When there is none it fails, unless its session asked for an
    /// answer anyway: then the staleness is reported.
    /// </summary>
    private async ValueTask<T?> InvokeBoundedAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions, int session)
    {
        var outer = RouteScope.Current!;
        var began = outer.Wish.AskedAt > 0 ? outer.Wish.AskedAt : time.GetTimestamp();
        if (router.IsStrong(reference))
            return await ReadStrongAsync<T>(reference, request, methodOptions, outer.Wish).ConfigureAwait(false);
        var (wish, bound) = (outer.Wish, outer.Wish.MaxStaleness!.Value);
        if (bound < TimeSpan.Zero) throw new InvalidRequestException("MaxStaleness", "MaxStaleness must not be negative.");
        var next = router.FirstSite(reference, wish, isWrite: false, session);
        await _settled.WaitAsync(next, began, bound, BoundedWait.ForItsSite, BoundedWait.ForAny).ConfigureAwait(false);
        var ages = _settled.Ages(began);
        var (known, marks) = (_settled.Read(), SessionScope.Current?.Marks ?? SessionMarks.None);
        if (ages[next] > bound && wish.Pin.IsNone && session < 0)
            for (var other = 0; other < ages.Length && session < 0; other++)
                if (ages[other] <= bound && state.Snapshot.Sites[other].Health != SiteHealth.Down && Missed(marks, other, known) is null)
                    session = next = other;

        var isTold = SessionScope.Current is { WhenBehind: WhenBehind.Answer };
        if (ages[next] > bound && !isTold) throw TooOld(next, ages[next], bound);
        // The grain's cached state must be newer than the answers that vouch for its site. Applies to this call only.
        RequestContext.Set(ReplicatedCalls.MaxMemoryAge, _settled.SinceAnswered() is var since && since < bound ? since : bound);
        using var scope = RouteScope.Begin(wish);
        try
        {
            var result = await router.InvokeAsync<T>(reference, request, methodOptions, session).ConfigureAwait(false);
            var answered = state.Snapshot.IndexOf(scope.Site);
            if (ages[answered] <= bound) return result;
            if (!isTold) throw TooOld(answered, ages[answered], bound);
            SessionScope.Current!.Called(default, default, ages[answered] < LongestBehind ? ages[answered] : LongestBehind);
            return result;
        }
        catch (Exception answer) when (answer is not (ActiveActiveException or OperationCanceledException) && !isTold
            && state.Snapshot.IndexOf(scope.Site) is >= 0 and var site && ages[site] > bound)
        {
            throw TooOld(site, ages[site], bound); // "not found", for instance, may be as old
        }
        finally
        {
            outer.Record(scope.Site, scope.Reason, scope.Attempts);
        }
    }

    /// <summary>Leaves a read that would begin in a far site to that site, which answers from its copy or forwards it (S25).</summary>
    private async ValueTask<T?> ReadStrongAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions, RouteWish wish)
    {
        var bound = wish.MaxStaleness!.Value;
        // The copy must also have the session's writes (T3).
        foreach (var write in ((wish.IgnoresSession ? null : SessionScope.Current?.Marks) ?? SessionMarks.None).Writes)
            if (time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(write.Time) - SessionScope.ClockMargin is var age && age < bound)
                bound = age;
        if (bound > TimeSpan.Zero
            && OwnerDirectory.ReadsFar(reference.GrainId, clusters[router.FirstSite(reference, wish, isWrite: false, session: -1)]))
        {
            RequestContext.Set(FarReadsAttribute.Bound, bound);
            try
            {
                return await router.InvokeAsync<T>(reference, request, methodOptions, session: -1, ignoresOwner: true)
                    .ConfigureAwait(false);
            }
            catch (NotOwnerException)
            {
                RequestContext.Remove(FarReadsAttribute.Bound);
            }
        }

        return await router.InvokeAsync<T>(reference, request, methodOptions, session: -1).ConfigureAwait(false);
    }

    private SiteUnavailableException TooOld(int site, TimeSpan age, TimeSpan bound) => new(
        $"site {clusters[site].Site} may lack what other sites acknowledged "
        + (age == TimeSpan.MaxValue ? "recently: they have not reported their progress. " : $"in the last {age.TotalMilliseconds:0} ms. ")
        + $"The call asked for at most {bound.TotalMilliseconds:0} ms: retry, or allow more.");
}
