using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Traffic;

/// <summary>Executes one call: picks candidates from the snapshot, makes attempts and applies the retry rule.</summary>
/// <remarks>The routed reference's request is passed to the chosen client as is. Clients neither change nor retain it, so it can be passed
/// to another one after a failure.</remarks>
internal sealed class CallRouter(
    MultiClusterClientOptions options, TrafficState state, IReadOnlyList<ClusterConnection> clusters, TrafficMetrics metrics,
    TimeProvider time)
{
    private readonly ClusterConnection[] _clusters = [.. clusters];
    private readonly RetryBudget _budget = new(options.RetryRatio, options.RetryReserve);
    private readonly StickySites _enumerations = new();
    private readonly RequestShapes _shapes = new();
    private readonly OwnerDirectory _owners = new();

    /// <summary>Whether a grain is known to have strong state.</summary>
    public bool IsStrong(GrainReference reference) => _owners.GroupOf(reference.GrainId, _clusters) != OwnerDirectory.NoGroup;

    /// <summary>Index of the site that a call for replicated state would try first.</summary>
    public int FirstSite(GrainReference reference, in RouteWish wish, bool isWrite, int session) =>
        Candidates(reference, OwnerDirectory.NoGroup, wish, isWrite, session)[0].Index;

    /// <summary>
    /// Routes and makes a call. <paramref name="session"/> is the index of the site that <see cref="RecencyRouter"/> chose for it, or -1.
    /// </summary>
    /// <remarks>With <paramref name="ignoresOwner"/>, a call to strong state is routed as any other. Retries are in a method of
    /// their own: every local that lives across the await here is copied for every call.</remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<T?> InvokeAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions, int session, bool ignoresOwner = false)
    {
        HiddenContext.Show(); // an observer calls as part of its grain's work
        var started = time.GetTimestamp();
        _budget.Call(started / time.TimestampFrequency);
        var shape = _shapes.Of(request);
        var group = ignoresOwner ? OwnerDirectory.NoGroup : _owners.GroupOf(reference.GrainId, _clusters);
        var isWrite = (methodOptions & InvokeMethodOptions.ReadOnly) == 0;
        var candidates = Candidates(reference, group, RouteScope.Current?.Wish ?? default, isWrite, session);
        var attempt = Begin(candidates[0], methodOptions);
        Exception? error = null;
        if (attempt.Connected is not null)
        {
            if (group != OwnerDirectory.NoGroup) AskForRedirects(reference, group, attempt);
            try
            {
                var result = await attempt.RuntimeFor(isWrite, group)
                    .InvokeMethodAsync<T>(attempt.Target(reference, shape), request, methodOptions).ConfigureAwait(false);
                Answered(reference, group, attempt, attempts: 1);
                return result;
            }
            catch (Exception thrown)
            {
                error = thrown;
            }
            finally
            {
                attempt.Connected.Owner.InFlight.Exit();
            }
        }

        return await GoOnAsync<T>(reference, request, methodOptions, group, candidates, started, attempt, error, session)
            .ConfigureAwait(false);
    }

    /// <summary>Continues after a first attempt that failed or could not be made.</summary>
    private async ValueTask<T?> GoOnAsync<T>(
        GrainReference reference, IInvokable request, InvokeMethodOptions methodOptions, int group, RouteCandidate[] candidates,
        long started, Attempt attempt, Exception? error, int session)
    {
        var wish = RouteScope.Current?.Wish ?? default;
        var readOnly = (methodOptions & InvokeMethodOptions.ReadOnly) != 0;
        // Never retry a call for the next elements: the lost response contained elements.
        var call = new CallProgress(
            candidates, readOnly, wish.Idempotent && reference is not IAsyncEnumerableGrainExtension,
            owned: group != OwnerDirectory.NoGroup, (uint)started)
        {
            IsPatient = options.MayWait?.Invoke(request) == true && _owners.AwaitsOwner(reference.GrainId),
        };
        while (true)
        {
            if (attempt.Connected is not null) Failed(ref call, request, group, attempt, error!);
            else if (attempt.IsRefused) call.Refused();
            else call.NotConnected();

            var step = Step(ref call, started);
            var site = _clusters[attempt.Candidate.Index];
            if (step.GivenUp is { } why)
            {
                metrics.GivenUp(site.Tag, why, call.IsBound);
                RouteScope.Current?.Record(site.Site, attempt.Candidate.Reason, call.Attempts);
                var verdict = CallVerdict.Of(call, why, reference.GrainId, readOnly, options);
                throw options.Retell?.Invoke(request, verdict) ?? verdict;
            }

            metrics.Retried(site.Tag);
            if (step.Wait > TimeSpan.Zero) await Task.Delay(step.Wait, time, request.GetCancellationToken()).ConfigureAwait(false);
            if (step.Replan) call.Replan(Candidates(reference, group, wish, !readOnly, session));
            if (attempt.Connected is not null && call.Candidate.Index != attempt.Candidate.Index)
                WentElsewhere(call, attempt.Candidate.Index);

            attempt = Begin(call.Candidate, methodOptions);
            if (attempt.Connected is null) continue;
            if (group != OwnerDirectory.NoGroup) AskForRedirects(reference, group, attempt);
            try
            {
                var answer = attempt.RuntimeFor(!readOnly, group).InvokeMethodAsync<T>(
                    attempt.Target(reference, _shapes.Of(request)), request, methodOptions);
                var result = await WithinDeadline(answer, started).ConfigureAwait(false);
                Answered(reference, group, attempt, call.Attempts + 1);
                return result;
            }
            catch (Exception thrown)
            {
                error = thrown;
            }
            finally
            {
                attempt.Connected.Owner.InFlight.Exit();
            }
        }
    }

    /// <summary>
    /// Asks a non-owning site to redirect, so the next call goes straight to the owner. If the owner is known but unreachable from here,
    /// the other site may still reach it, and forwards the call instead.
    /// </summary>
    /// <remarks>Affects this call only: changes to the request context end with the calling async method.</remarks>
    private void AskForRedirects(GrainReference called, int group, in Attempt attempt)
    {
        var owner = _owners.SiteOf(group);
        if (owner < 0 || owner == attempt.Candidate.Index) RequestContext.Set(StrongGroups.NotForwarded, called.GrainId);
        else RequestContext.Remove(StrongGroups.NotForwarded);
    }

    private RouteCandidate[] Candidates(GrainReference reference, int group, in RouteWish wish, bool isWrite, int session)
    {
        var snapshot = state.Snapshot;
        var pin = snapshot.IndexOf(wish.Pin);
        if (!wish.Pin.IsNone && pin < 0) throw new InvalidRequestException("site", $"there is no site '{wish.Pin}'.");
        if (pin < 0 && reference is IAsyncEnumerableGrainExtension) pin = _enumerations.SiteOf(reference);
        if (pin >= 0 && reference is IAsyncEnumerableGrainExtension) return snapshot.Table.Candidates(pin, -1, -1, reference.GrainId);
        var candidates = snapshot.Choose(pin, _owners.SiteOf(group), reference.GrainId, isWrite, wish, out var rule, session);
        if (candidates.Length == 0) throw new WritesForbiddenException(rule!.Rule.Name);
        return group != OwnerDirectory.NoGroup && IsBehind(candidates[0].Index, reference)
            ? UpdatedAmong(candidates, reference) : candidates;
    }

    private bool IsBehind(int site, GrainReference reference) => site >= 0 && _clusters[site].Current?.Release.Takes(reference) == false;

    /// <summary>An owner without the class or version could not even read the call. A site that has them gets the group (S30).</summary>
    private RouteCandidate[] UpdatedAmong(RouteCandidate[] candidates, GrainReference reference) =>
        Array.FindAll(candidates, one => state.Snapshot.Sites[one.Index].Health != SiteHealth.Down
            && _clusters[one.Index].Current?.Release.Takes(reference) == true) is [_, ..] updated
            ? updated : candidates;

    /// <summary>Which site a call would go to.</summary>
    public RouteExplanation Explain(GrainId grain, bool isWrite, in RouteWish wish)
    {
        var group = _owners.GroupOf(grain, _clusters);
        return RouteExplanation.Of(state.Snapshot, grain, isWrite, wish, group != OwnerDirectory.NoGroup, _owners.SiteOf(group));
    }

    private Attempt Begin(RouteCandidate candidate, InvokeMethodOptions methodOptions)
    {
        var cluster = _clusters[candidate.Index];
        var connected = cluster.StoppingSilos.AreAll ? null : cluster.Current;
        // Orleans silently drops a one-way message when it has no connection.
        if (connected is null || ((methodOptions & InvokeMethodOptions.OneWay) != 0 && connected.Gateways.Connected == 0))
            return new Attempt(candidate, null, default, IsRefused: false);
        if (cluster.InFlight.TryEnter()) return new Attempt(candidate, connected, connected.Gateways.Read(), IsRefused: false);
        metrics.Refused(cluster.Tag);
        return new Attempt(candidate, null, default, IsRefused: true);
    }

    /// <summary>The last attempt of a long call is cut short at the call's own deadline.</summary>
    private ValueTask<T?> WithinDeadline<T>(ValueTask<T?> answer, long started)
    {
        var left = options.CallTimeout - time.GetElapsedTime(started);
        if (left >= options.LongestAttempt) return answer;
        var task = answer.AsTask();
        task.Ignore();
        return new ValueTask<T?>(task.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time));
    }

    private void Answered(GrainReference reference, int group, in Attempt attempt, int attempts)
    {
        var cluster = attempt.Connected!.Owner;
        cluster.Answered();
        if (_owners.SiteOf(group) is var owner && owner != attempt.Candidate.Index && !IsBehind(owner, reference))
            _owners.Answered(group, attempt.Candidate.Index);
        var reason = attempt.Candidate.Reason;
        // It was sent there for another reason, and answered because the site owns the state.
        if (group != OwnerDirectory.NoGroup && reason is (RouteReason.Home or RouteReason.Policy or RouteReason.Preferred))
            reason = RouteReason.Owner;
        metrics.Served(cluster.Tag, reason);
        if (reference is IAsyncEnumerableGrainExtension) _enumerations.Answered(reference, attempt.Candidate.Index);
        RouteScope.Current?.Record(cluster.Site, reason, attempts);
    }

    /// <summary>Classifies a failed attempt. The grain's own exception is rethrown.</summary>
    private void Failed(ref CallProgress call, IInvokable request, int group, in Attempt attempt, Exception error)
    {
        call.Sent();
        var cluster = attempt.Connected!.Owner;
        var failure = CallFailures.Classify(error, attempt.Before, attempt.Connected.Gateways.Read(), call.IsBound);
        var isMoving = false;
        if (failure == CallFailure.Redirected)
        {
            // A redirect for another group, or from a grain without strong state, came from a nested call: it is the grain's own error.
            var owner = (NotOwnerException)error;
            var site = group != owner.Group.Value ? -1 : Array.FindIndex(_clusters, c => c.Site == owner.OwnerSite);
            if (group != owner.Group.Value) _owners.ForgetGroups();
            if (site < 0) failure = CallFailure.Application;
            else _owners.Redirected(group, site, owner.Epoch);
            isMoving = owner.IsBeforeCall && site == attempt.Candidate.Index;
        }

        if (failure == CallFailure.Application)
        {
            if (error is not OperationCanceledException) cluster.Answered();
            metrics.Served(cluster.Tag, attempt.Candidate.Reason);
            RouteScope.Current?.Record(cluster.Site, attempt.Candidate.Reason, call.Attempts);
            ExceptionDispatchInfo.Throw(options.Retell?.Invoke(request, error) ?? error);
        }

        if (failure is CallFailure.NotApplied or CallFailure.Overloaded or CallFailure.Redirected
            && error is NotOwnerException { IsRejection: true } or not ActiveActiveException) options.OnRejected?.Invoke(request);
        if (failure == CallFailure.Unknown) cluster.NotAnswered();
        else if (failure != CallFailure.NotApplied) cluster.Answered();
        call.Failed(failure, error, isMoving);
    }

    /// <summary>
    /// Records a failover that the caller does not notice. A redirect is not a failure, and a site that is down is already reported.
    /// </summary>
    private void WentElsewhere(in CallProgress call, int from)
    {
        if (call.LastFailure == CallFailure.Redirected) return;
        metrics.WentElsewhere(_clusters[from].Tag, call.LastFailure);
        if (state.Snapshot.Sites[from].Health == SiteHealth.Up)
            state.WentElsewhere(from, TrafficMetrics.Word(call.LastFailure), CallWords.Why(call.Last!), time.GetUtcNow());
    }

    /// <summary>The next step, within the limits shared by all calls.</summary>
    private CallStep Step(ref CallProgress call, long started)
    {
        var step = call.Next(options.MaxAttempts);
        if (step.GivenUp is not null) return step;
        if (time.GetElapsedTime(started) + step.Wait >= options.CallTimeout) return CallStep.Stop(GivenUp.Deadline);
        // Attempts that were never sent do not use the retry budget.
        if (call.Attempts > 0 && call is { IsAwaitingHandOver: false, IsWaiting: false }
            && !_budget.TrySpend(time.GetTimestamp() / time.TimestampFrequency))
            return CallStep.Stop(GivenUp.Budget);
        return step;
    }

    /// <summary>One attempt. <see cref="Connected"/> is null when it was not made.</summary>
    private readonly record struct Attempt(
        RouteCandidate Candidate, ConnectedCluster? Connected, GatewayConnections.Mark Before, bool IsRefused)
    {
        /// <summary>Only a read that any site can answer gains by giving up on a slow silo.</summary>
        public IGrainReferenceRuntime RuntimeFor(bool isWrite, int group) =>
            isWrite || group != OwnerDirectory.NoGroup ? Connected!.PatientRuntime : Connected!.Runtime;

        /// <summary>
        /// The routed reference suffices: a client only reads its grain and interface. Only code that retains it needs the client's own
        /// reference.
        /// </summary>
        public GrainReference Target(GrainReference routed, RequestShape shape) => (shape & RequestShape.TakesGrainToken) == 0
            ? routed
            : (GrainReference)Connected!.Client.GetGrain(routed.GrainId, routed.InterfaceType);
    }
}

/// <summary>Computes and caches the shape of each request type.</summary>
internal sealed class RequestShapes
{
    private readonly ConcurrentDictionary<Type, RequestShape> _shapes = new();

    /// <summary>The shape of a request.</summary>
    public RequestShape Of(IInvokable request) => _shapes.TryGetValue(request.GetType(), out var shape) ? shape : Learn(request);

    private RequestShape Learn(IInvokable request) => _shapes[request.GetType()] = request.GetMethod() is { } method
        ? method.GetParameters().Aggregate(RequestShape.Plain, static (shape, parameter) => shape | ShapeOf(parameter))
        : RequestShape.TakesGrainToken;

    private static RequestShape ShapeOf(ParameterInfo parameter) =>
        parameter.ParameterType == typeof(GrainCancellationToken) ? RequestShape.TakesGrainToken : RequestShape.Plain;
}

/// <summary>What a grain method's parameters require of the router.</summary>
[Flags]
internal enum RequestShape
{
    /// <summary>Nothing.</summary>
    Plain = 0,

    /// <summary>It takes a <see cref="GrainCancellationToken"/>, which sends its cancellation to the reference it was passed to.</summary>
    TakesGrainToken = 1,
}

/// <summary>
/// Remembers which site an <c>IAsyncEnumerable</c> is served by: an enumeration lives in one activation, so later calls go to the site that
/// answered the first, regardless of policy and health.
/// </summary>
/// <remarks>Each enumeration has a reference of its own, made by the runtime; the entry lives as long as that. Safe for concurrent
/// use.</remarks>
internal sealed class StickySites
{
    private readonly ConditionalWeakTable<GrainReference, Site> _sites = [];

    /// <summary>Index of the site that serves the enumeration of this reference, or -1.</summary>
    public int SiteOf(GrainReference enumeration) => _sites.TryGetValue(enumeration, out var site) ? site.Index : -1;

    /// <summary>A call of the enumeration was answered.</summary>
    public void Answered(GrainReference enumeration, int site)
    {
        if (!_sites.TryGetValue(enumeration, out _)) _sites.TryAdd(enumeration, new Site(site));
    }

    private sealed record Site(int Index);
}
