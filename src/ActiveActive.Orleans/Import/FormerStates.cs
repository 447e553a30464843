using System.Buffers;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Orleans.Metadata;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Orleans.Transactions;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Reads grain state from before the migration through the application's former storage providers, which know their own keys and formats.
/// Each site reads its own and asks the others for theirs.
/// </summary>
internal sealed class FormerStates(IServiceProvider services, StateCodec states) : IFormerStates
{
    /// <summary>Long enough for a slow database, but below the callers' timeout.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>It has stricter type constraints than other states.</summary>
    private static readonly MethodInfo ReadCommitted =
        typeof(FormerStates).GetMethod(nameof(ReadCommittedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>Resolved lazily: the link is built with its handlers, one of which depends on this.</summary>
    private ISiteLink Link => services.GetRequiredService<ISiteLink>();

    /// <inheritdoc/>
    public IReadOnlyList<SiteId> Sites => field ??= [.. Link.Peers.Select(peer => peer.Site).Append(Link.Site).Order()];

    /// <inheritdoc/>
    public async Task<T?> ReadAsync<T>(SiteId site, IImportedState from, GrainId grain) where T : class
    {
        if (site == Link.Site) return await ReadAsync<T>(from, grain);
        var request = JsonSerializer.SerializeToUtf8Bytes(new string[] { grain.ToString(), from.Name });
        try
        {
            var answer = await Link.GetPeer(site).CallAsync(FormerStateHandler.Name, request, Patience);
            return answer.IsEmpty ? null : states.Read<T>(answer.Span);
        }
        catch (Exception error) when (error is ActiveActiveException or FormatException)
        {
            throw new SiteUnavailableException(
                $"site {site} did not return the former state of {grain}: {error.Message} Nothing was changed. Try again.");
        }
    }

    /// <summary>A grain's state in this site's storage.</summary>
    public Task<T?> ReadAsync<T>(IImportedState from, GrainId grain) where T : class =>
        services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grain.Type, out var type)
        && ImportedParameters.WasTransactional(type, from.Name)
            ? (Task<T?>)ReadCommitted.MakeGenericMethod(typeof(T)).Invoke(this, [from, grain])!
            : ReadStoredAsync<T>(from, grain);

    private async Task<T?> ReadCommittedAsync<T>(IImportedState from, GrainId grain) where T : class, new()
    {
        if (await ReadStoredAsync<TransactionalStateRecord<T>>(from, grain) is not { } record) return null;
        // Only the old application can find out whether such a transaction has committed.
        if (record.PendingStates.Exists(pending => pending.SequenceId > record.CommittedSequenceId))
            throw new SiteUnavailableException(
                $"'{from.ImportFrom}' has the state '{from.ImportState ?? from.Name}' of {grain} in the middle of a transaction. "
                + "Start the former application, read this grain in a transaction, and stop it again. Nothing was changed.");
        return record.CommittedSequenceId > 0 ? record.CommittedState : null;
    }

    private async Task<T?> ReadStoredAsync<T>(IImportedState from, GrainId grain) where T : class
    {
        if (services.GetKeyedService<IGrainStorage>(from.ImportFrom) is not { } storage) return null;
        // As Orleans does, since a provider may fill the object that it is given.
        var activator = services.GetRequiredService<IActivatorProvider>().GetActivator<T>();
        var held = new GrainState<T>(activator.Create());
        var (given, before) = (held.State, PictureOf(held.State));
        try
        {
            await StandInStorage.Behind(storage).ReadStateAsync(from.ImportState ?? from.Name, grain, held).WaitAsync(Patience);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new SiteUnavailableException(
                $"the state '{from.ImportState ?? from.Name}' of {grain} cannot be read from the storage '{from.ImportFrom}': "
                + $"{error.Message} Nothing was changed.");
        }

        if (held.RecordExists || held.State is null) return held.State;
        // A provider need not set RecordExists: Orleans shows the grain whatever it has put there. For no record, many put a new object.
        var after = PictureOf(held.State);
        var isNew = ReferenceEquals(held.State, given) ? after?.ToJsonString() == before?.ToJsonString()
            : HasOnlyInitial(after, before, PictureOf(activator.Create()));
        return isNew ? null : held.State;
    }

    /// <summary>Whether an object is like two new ones wherever those are like each other: an initial Guid differs every time.</summary>
    private static bool HasOnlyInitial(JsonNode? found, JsonNode? one, JsonNode? other) =>
        (found, one, other) is (JsonObject members, JsonObject first, JsonObject second)
            ? members.Concat(first).All(member => HasOnlyInitial(members[member.Key], first[member.Key], second[member.Key]))
            : JsonNode.DeepEquals(found, one) || !JsonNode.DeepEquals(one, other);

    /// <returns>Null if it cannot be stored.</returns>
    private JsonNode? PictureOf<T>(T? state)
    {
        try
        {
            return JsonNode.Parse(states.WithoutComputed.Picture(state).AsSpan(StateCodec.HeaderBytes));
        }
        catch (StateNotKeptException)
        {
            return null;
        }
    }
}

/// <summary>Sends another site this site's former state of a grain, as stored, or nothing.</summary>
internal sealed class FormerStateHandler(FormerStates former, StateCodec states, GrainClassMap classes) : ISiteLinkHandler
{
    public const string Name = "import.read";

    private static readonly MethodInfo Read =
        typeof(FormerStateHandler).GetMethod(nameof(ReadAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (JsonSerializer.Deserialize<string[]>(request.Payload.Span) is not [{ } id, { } name]
            || !GrainId.TryParse(id, null, out var grain))
            throw new InvalidRequestException("request", "the request does not identify a state.");
        var found = classes.TryGetGrainClass(grain.Type, out var type)
            ? ImportedParameters.Of(type).FirstOrDefault(state => state.From.Name == name) : default;
        if (found.From is null) throw new InvalidRequestException("state",
            $"this version has no state '{name}' of {grain} with ImportFrom.");
        response.Write(await (Task<byte[]>)Read.MakeGenericMethod(found.Type).Invoke(this, [found.From, grain])!);
    }

    private async Task<byte[]> ReadAsync<T>(IImportedState from, GrainId grain) where T : class =>
        await former.ReadAsync<T>(from, grain) is { } state ? states.Write(state) : [];
}
