using System.Text.Json;
using ActiveActive.Drills.Grains;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Testing;

/// <summary>The registers and counters for black-box tests: public only when <c>Testing:Enabled</c> is set.</summary>
internal static class TestEndpoints
{
    public static void MapTesting(this IEndpointRouteBuilder endpoints)
    {
        var test = endpoints.MapGroup("/test/replicated").RouteCalls().WithTags("Testing");
        test.Shed();
        test.MapGet("/set/{key}", GetSet).WithName("GetTestSet").WithSummary("A replicated set of strings; an unknown one is empty")
            .Produces<ReplicatedSet>();
        test.MapPost("/set/{key}", ChangeSet).WithName("ChangeTestSet")
            .WithSummary("Adds one element, or removes the additions of one that the site has seen")
            .Accepts<SetChange>("application/json").Produces<ReplicatedSet>();
        test.MapGet("/counter/{key}", GetCounter).WithName("GetTestCounter").WithSummary("A replicated counter; an unknown one is 0")
            .Produces<ReplicatedCounter>();
        test.MapPost("/counter/{key}", ChangeCounter).WithName("ChangeTestCounter").WithSummary("Adds to the counter")
            .Accepts<CounterChange>("application/json").Produces<ReplicatedCounter>();

        var strong = endpoints.MapGroup("/test/strong/{key}").RouteCalls().WithTags("Testing");
        strong.Shed();
        strong.MapGet("", GetRegister).WithName("GetTestRegister").WithSummary(
            "A linearizable register; one that was never written has no value").Produces<StrongRegister>();
        strong.MapPut("", SetRegister).WithName("SetTestRegister").WithSummary("Writes the register")
            .Accepts<RegisterValue>("application/json").Produces<StrongRegister>();
        strong.MapDelete("", ClearRegister).WithName("ClearTestRegister").WithSummary("Deletes the register's state")
            .Produces(StatusCodes.Status204NoContent);
        strong.MapPost("/cas", ChangeRegister).WithName("ChangeTestRegister")
            .WithSummary("Compare-and-set: writes the register if it holds the expected value, or fails with a conflict")
            .Accepts<RegisterChange>("application/json").Produces<StrongRegister>();

        var transaction = endpoints.MapGroup("/test/transaction").RouteCalls().WithTags("Testing");
        transaction.Shed();
        transaction.MapPost("", TransactionEndpoint.Run).WithName("RunTestTransaction")
            .WithSummary("Reads, writes and adds to several registers in one transaction")
            .Accepts<RegisterTransaction>("application/json").Produces<RegisterValues>().RetryInAnySite();

        var events = endpoints.MapGroup("/test/events/{key}").RouteCalls().WithTags("Testing");
        events.Shed();
        events.MapGet("", EventEndpoints.Get).WithName("GetTestEvents")
            .WithSummary("The numbers that a publisher has committed, and those that its subscribers have").Produces<PublishedNumbers>();
        events.MapPost("", EventEndpoints.Publish).WithName("PublishTestEvent").WithSummary("Publishes a number through the outbox")
            .Accepts<RegisterValue>("application/json").Produces(StatusCodes.Status204NoContent);

        var plain = endpoints.MapGroup("/test/plain/{key}").RouteCalls().WithTags("Testing");
        plain.Shed();
        plain.MapGet("", GetPlain).WithName("GetTestPlain").WithSummary(
            "A register of an ordinary grain in the gateway's own site, not shared with other sites").Produces<PlainRegister>().AtHome();
        plain.MapPut("", SetPlain).WithName("SetTestPlain").WithSummary("Writes it; not idempotent")
            .Accepts<RegisterValue>("application/json").Produces<PlainRegister>().AtHome();
    }

    private static async Task<IResult> GetPlain(string key, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IPlainRegisterGrain>(PathKeys.Read(nameof(key), key)).Get(call.Aborted));

    private static async Task<IResult> SetPlain(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var register = grains.GetGrain<IPlainRegisterGrain>(PathKeys.Read(nameof(key), key));
        var wanted = await JsonBody.ReadAsync(request, fields => new RegisterValue(fields.Integer("value", long.MinValue, long.MaxValue)));
        return Results.Ok(await register.Set(wanted.Value, call.Aborted));
    }

    private static async Task<IResult> GetRegister(string key, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IStrongRegisterGrain>(PathKeys.Read(nameof(key), key)).Get(call.Aborted));

    private static async Task<IResult> SetRegister(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var register = grains.GetGrain<IStrongRegisterGrain>(PathKeys.Read(nameof(key), key));
        var wanted = await JsonBody.ReadAsync(request, fields => new RegisterValue(fields.Integer("value", long.MinValue, long.MaxValue)));
        return Results.Ok(await register.Set(wanted.Value, call.Operation, call.Aborted));
    }

    private static async Task<IResult> ClearRegister(string key, CallHeaders call, IMultiClusterClient grains)
    {
        await grains.GetGrain<IClearableRegister>(PathKeys.Read(nameof(key), key)).Clear(call.Operation, call.Aborted);
        return Results.NoContent();
    }

    private static async Task<IResult> ChangeRegister(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var register = grains.GetGrain<IStrongRegisterGrain>(PathKeys.Read(nameof(key), key));
        var wanted = await JsonBody.ReadAsync(request, fields => new RegisterChange(
            fields.IntegerOrNull("from", long.MinValue, long.MaxValue), fields.Integer("to", long.MinValue, long.MaxValue)));
        return Results.Ok(await register.CompareAndSet(wanted.From, wanted.To, call.Operation, call.Aborted));
    }

    private static async Task<IResult> GetSet(string key, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IReplicatedSetGrain>(PathKeys.Read(nameof(key), key)).Get(call.Aborted));

    private static async Task<IResult> ChangeSet(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var set = grains.GetGrain<IReplicatedSetGrain>(PathKeys.Read(nameof(key), key));
        var change = await JsonBody.ReadAsync(
            request, fields => fields.Has("remove") ? new SetChange(null, fields.Key("remove")) : new SetChange(fields.Key("add"), null));
        return Results.Ok(
            change.Add is { } item
            ? await set.Add(item, call.Operation, call.Aborted) : await set.Remove(change.Remove!, call.Operation, call.Aborted));
    }

    private static async Task<IResult> GetCounter(string key, CallHeaders call, IMultiClusterClient grains) =>
        Results.Ok(await grains.GetGrain<IReplicatedCounterGrain>(PathKeys.Read(nameof(key), key)).Get(call.Aborted));

    private static async Task<IResult> ChangeCounter(string key, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var counter = grains.GetGrain<IReplicatedCounterGrain>(PathKeys.Read(nameof(key), key));
        var change = await JsonBody.ReadAsync(
            request, fields => new CounterChange(fields.Integer("delta", -TrialLimits.Delta, TrialLimits.Delta)));
        return Results.Ok(await counter.Add(change.Delta, call.Operation, call.Aborted));
    }
}

/// <summary>Body of <c>POST /test/replicated/set/{key}</c>: one of the two.</summary>
/// <param name="Add">Element to add.</param>
/// <param name="Remove">Element to remove.</param>
internal sealed record SetChange(string? Add, string? Remove);

/// <summary>Body of <c>POST /test/replicated/counter/{key}</c>.</summary>
/// <param name="Delta">What to add; may be negative.</param>
internal sealed record CounterChange(long Delta);

/// <summary>Body of <c>PUT /test/strong/{key}</c>.</summary>
/// <param name="Value">What to write.</param>
internal sealed record RegisterValue(long Value);

/// <summary>Body of <c>POST /test/strong/{key}/cas</c>.</summary>
/// <param name="From">What the register is expected to hold; null: that it was never written.</param>
/// <param name="To">What to write then.</param>
internal sealed record RegisterChange(long? From, long To);

/// <summary><c>POST /test/transaction</c>: several registers of <c>/test/strong</c> at once.</summary>
internal static class TransactionEndpoint
{
    private const int MostKeys = 64;

    /// <summary>An Orleans client sends all calls of one key to one silo.</summary>
    private const int Grains = 32;

    public static async Task<IResult> Run(HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var wanted = await JsonBody.ReadAsync(
            request, fields => new RegisterTransaction(Keys(fields, "reads"), Numbers(fields, "writes"), Numbers(fields, "adds")));
        var (reads, writes, adds) = (wanted.Reads ?? [], wanted.Writes ?? [], wanted.Adds ?? []);
        if (writes.Keys.FirstOrDefault(adds.ContainsKey) is { } both)
            throw new InvalidRequestException("adds", $"'{both}' is in writes, too.");
        RegisterStep[] steps =
        [
            .. reads.Concat(writes.Keys).Concat(adds.Keys).Distinct(StringComparer.Ordinal).Select(key => new RegisterStep(
                key, writes.TryGetValue(key, out var value) ? value : null, adds.TryGetValue(key, out var delta) ? delta : null)),
        ];
        if (steps.Length > MostKeys)
            throw new InvalidRequestException(JsonBody.Field, $"{steps.Length} keys are named; the limit is {MostKeys}.");
        var any = (uint)request.HttpContext.TraceIdentifier.GetHashCode(StringComparison.Ordinal) % Grains;
        var before = await grains.GetGrain<IRegisterTransactionsGrain>(any).Run(steps, call.Operation, call.Aborted);
        return Results.Ok(new RegisterValues(
            steps.Zip(before).Where(read => reads.Contains(read.First.Key)).ToDictionary(read => read.First.Key, read => read.Second)));
    }

    private static string[]? Keys(JsonFields fields, string name) => fields.Any(name) switch
    {
        null or { ValueKind: JsonValueKind.Null } => null,
        { ValueKind: JsonValueKind.Array } keys when keys.EnumerateArray().All(key => key.ValueKind == JsonValueKind.String) =>
            [.. keys.EnumerateArray().Select(key => KeyRules.Check(name, key.GetString()!))],
        _ => throw new InvalidRequestException(name, $"{name} must be an array of keys."),
    };

    private static Dictionary<string, long>? Numbers(JsonFields fields, string name)
    {
        if (fields.Any(name) is not { ValueKind: not JsonValueKind.Null } numbers) return null;
        if (numbers.ValueKind != JsonValueKind.Object) throw new InvalidRequestException(name, $"{name} must be an object of integers.");
        var members = new JsonFields(numbers);
        return numbers.EnumerateObject().ToDictionary(
            member => KeyRules.Check(name, member.Name), member => members.Integer(member.Name, long.MinValue, long.MaxValue));
    }
}

/// <summary>Body of <c>POST /test/transaction</c>.</summary>
/// <param name="Reads">Registers to read.</param>
/// <param name="Writes">Registers to write, with their new values.</param>
/// <param name="Adds">Registers to add to; one that was never written counts as 0.</param>
internal sealed record RegisterTransaction(
    string[]? Reads = null, Dictionary<string, long>? Writes = null, Dictionary<string, long>? Adds = null);

/// <summary>Answer of <c>POST /test/transaction</c>.</summary>
/// <param name="Values">What each register of <c>reads</c> held before the transaction's own changes.</param>
internal sealed record RegisterValues(Dictionary<string, long?> Values);
