using ActiveActive.Drills.Grains;
using ActiveActive.Gateway.Load;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Testing;

/// <summary>The registers and counters for black-box tests: served only when <c>Testing:Enabled</c> is set.</summary>
internal static class TestEndpoints
{
    public static void MapTesting(this IEndpointRouteBuilder endpoints)
    {
        var test = endpoints.MapGroup("/test/replicated").RouteCalls().WithTags("Testing");
        test.Shed();
        test.MapGet("/set/{key}", GetSet).WithName("GetTestSet").WithSummary("A replicated set of texts; an unknown one is empty")
            .Produces<ReplicatedSet>();
        test.MapPost("/set/{key}", ChangeSet).WithName("ChangeTestSet")
            .WithSummary("Adds one element, or removes one as far as the site has seen its additions")
            .Accepts<SetChange>("application/json").Produces<ReplicatedSet>().Replicated();
        test.MapGet("/counter/{key}", GetCounter).WithName("GetTestCounter").WithSummary("A replicated counter; an unknown one is 0")
            .Produces<ReplicatedCounter>();
        test.MapPost("/counter/{key}", ChangeCounter).WithName("ChangeTestCounter").WithSummary("Adds to the counter")
            .Accepts<CounterChange>("application/json").Produces<ReplicatedCounter>().Replicated();

        var strong = endpoints.MapGroup("/test/strong/{key}").RouteCalls().WithTags("Testing");
        strong.Shed();
        strong.MapGet("", GetRegister).WithName("GetTestRegister").WithSummary(
            "A linearizable register; one that was never written has no value").Produces<StrongRegister>();
        strong.MapPut("", SetRegister).WithName("SetTestRegister").WithSummary("Writes the register")
            .Accepts<RegisterValue>("application/json").Produces<StrongRegister>();
        strong.MapPost("/cas", ChangeRegister).WithName("ChangeTestRegister")
            .WithSummary("Writes the register if it holds what is expected; a conflict otherwise")
            .Accepts<RegisterChange>("application/json").Produces<StrongRegister>();

        var transaction = endpoints.MapGroup("/test/transaction").RouteCalls().WithTags("Testing");
        transaction.Shed();
        transaction.MapPost("", TransactionEndpoint.Run).WithName("RunTestTransaction")
            .WithSummary("Reads, writes and adds to several registers in one transaction")
            .Accepts<RegisterTransaction>("application/json").Produces<RegisterValues>();

        var plain = endpoints.MapGroup("/test/plain/{key}").RouteCalls().WithTags("Testing");
        plain.Shed();
        plain.MapGet("", GetPlain).WithName("GetTestPlain").WithSummary(
            "A register of an ordinary grain in the gateway's own site, which no other site knows").Produces<PlainRegister>().AtHome();
        plain.MapPut("", SetPlain).WithName("SetTestPlain").WithSummary("Writes it; a repeated write is another one")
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
