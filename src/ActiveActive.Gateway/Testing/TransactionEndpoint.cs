using System.Text.Json;
using ActiveActive.Drills.Grains;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Testing;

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
            throw new InvalidRequestException(JsonBody.Field, $"{steps.Length} keys are named; {MostKeys} may be.");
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
        _ => throw new InvalidRequestException(name, $"{name} has to be an array of keys."),
    };

    private static Dictionary<string, long>? Numbers(JsonFields fields, string name)
    {
        if (fields.Any(name) is not { ValueKind: not JsonValueKind.Null } numbers) return null;
        if (numbers.ValueKind != JsonValueKind.Object) throw new InvalidRequestException(name, $"{name} has to be an object of integers.");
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
