using System.Collections.Concurrent;
using System.Globalization;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using ActiveActive.Transactions;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Gateway.Routing;

/// <summary>
/// Keeps the writes of a retried request in the site that first took them. Each site deduplicates separately, so the same id at two sites
/// would count twice once they replicate. Only a grain with strong state is exempt: any other may write replicated state, or call one
/// that does.
/// </summary>
/// <remarks>
/// The site is named by the session's token, which remembers the newest writes, or by the caller, who sends <c>Prefer-Site</c> and
/// <c>Allow-Duplicate: false</c> from the first attempt on. Nothing is kept in the gateway. One instance serves one request, whose calls
/// may be concurrent.
/// </remarks>
internal sealed class PinnedWrites : IWriteRouting
{
    private readonly ConcurrentQueue<(WriteName Name, SiteId Site)> _taken = new();
    private readonly RequestWrites _writes = new();
    private readonly (string Method, PathString Path, QueryString Query) _line;
    private readonly CallHeaders _call;
    private readonly SessionToken _presented;
    private readonly KnownSites _sites;
    private readonly bool _pins;

    /// <param name="context">The request.</param>
    /// <param name="call">Its headers.</param>
    /// <param name="presented">Its session.</param>
    /// <param name="sites">The sites.</param>
    /// <param name="pins">False if the route's writes may be retried in any site.</param>
    public PinnedWrites(HttpContext context, CallHeaders call, SessionToken presented, KnownSites sites, bool pins)
    {
        _line = (context.Request.Method, context.Request.Path, context.Request.QueryString);
        _call = call;
        _presented = presented;
        _sites = sites;
        _pins = pins;
        context.Features.Set(_writes);
    }

    /// <inheritdoc/>
    public async ValueTask<T?> InvokeAsync<T>(GrainId grain, IInvokable request, bool isStrong, Func<ValueTask<T?>> send)
    {
        if (!RequestWrites.TakesEffect(request)) return await send();
        var (outer, id) = (RouteScope.Current!, IdOf(request));
        var isPinnable = _pins && !isStrong && outer.Wish.Pin.IsNone && !TransactionCalls.IsOfAnyProtocol(request);
        var name = isPinnable ? NameOf(grain, request, id) : null;
        var pin = isPinnable ? PinOf(name) : default;
        // The header alone makes nothing idempotent: the route may not pass it on.
        var hasKey = !_call.Operation.IsNone && id is { IsNone: false };
        using var scope = RouteScope.Begin(outer.Wish with
        {
            Pin = pin.IsNone ? outer.Wish.Pin : pin,
            Idempotent = outer.Wish.Idempotent || hasKey,
        });
        _writes.Begun(hasKey);
        try
        {
            return await send();
        }
        catch (Exception error) when (RequestWrites.IsRefusal(error))
        {
            _writes.Refused(hasKey);
            name = null;
            if (error is SiteUnavailableException && !pin.IsNone) throw NotTaken(pin, error);
            throw;
        }
        finally
        {
            if (!scope.Site.IsNone)
            {
                outer.Record(scope.Site, scope.Reason, scope.Attempts);
                if (name is { } taken) _taken.Enqueue((taken, scope.Site));
            }
        }
    }

    /// <summary>Records in the session which site took each write, or may have.</summary>
    /// <param name="note">Has the session.</param>
    /// <param name="isAnswered">Whether the route ended without a failure.</param>
    public void Remember(RouteNote note, bool isAnswered)
    {
        foreach (var (name, site) in _taken)
        {
            // Without an id, the same request after an answer is a new write, and must be able to fail over.
            if (!name.HasId && isAnswered)
            {
                note.Unpinned(name.OfGrain);
                continue;
            }

            // A token has room for few: the writes of a request share one entry unless they went to different sites.
            var shared = note.Session.SiteOf(name.OfRequest);
            var isShared = (shared.IsNone || shared == site) && note.Session.SiteOf(name.OfGrain).IsNone;
            note.Pinned(new WritePin(isShared ? name.OfRequest : name.OfGrain, site));
        }
    }

    /// <summary>The call's operation id, which may be none; null if its method takes no id.</summary>
    private static OperationId? IdOf(IInvokable request)
    {
        for (var i = 0; i < request.GetArgumentCount(); i++)
            if (request.GetArgument(i) is OperationId id) return id;
        return null;
    }

    /// <summary>This attempt was not applied, but an earlier one may have been.</summary>
    private static OutcomeUnknownException NotTaken(SiteId pin, Exception error) => new(
        $"the write is pinned to site '{pin}', which may have applied an earlier attempt and is unavailable now: {error.Message} "
        + $"Retry when the site is back, or send {CallHeaders.AllowDuplicateHeader}: true to apply it elsewhere, possibly twice.");

    /// <summary>What a retry of a write repeats; null if its caller left out the id, so that no site could recognise a retry.</summary>
    private WriteName? NameOf(GrainId grain, IInvokable request, OperationId? id)
    {
        if ((_call.Operation.IsNone ? id : _call.Operation) is { } key)
        {
            if (key.IsNone) return null;
            var digest = WritePin.DigestOf(_line.Method, _line.Path, key);
            return new WriteName(digest, WritePin.DigestOf($"{digest} {grain}"), HasId: true);
        }

        // The grain may derive its id from any argument.
        var arguments = Enumerable.Range(0, request.GetArgumentCount()).Select(request.GetArgument)
            .Select(value => value is string or IFormattable ? Convert.ToString(value, CultureInfo.InvariantCulture) : null);
        var whole = WritePin.DigestOf($"{_line.Method} {_line.Path.Value}{_line.Query}\n\n{grain}\n{string.Join('\n', arguments)}");
        return new WriteName(whole, whole, HasId: false);
    }

    /// <summary>The only site a write may go to; the default value when any may take it.</summary>
    private SiteId PinOf(WriteName? name)
    {
        if (_call.AllowDuplicate == true) return default;
        var first = name is not { } known ? default
            : _presented.SiteOf(known.OfGrain) is { IsNone: false } own ? own : _presented.SiteOf(known.OfRequest);
        if (!first.IsNone && _sites.Contains(first)) return first;
        return _call.AllowDuplicate == false ? _call.PreferSite : default;
    }

    private readonly record struct WriteName(ulong OfRequest, ulong OfGrain, bool HasId);
}
