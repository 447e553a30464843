using System.Security.Claims;
using ActiveActive.Gateway.Problems;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using Shop.Contracts;

namespace ActiveActive.Gateway.Shop;

/// <summary>Store credit and its transfers.</summary>
internal static class CreditEndpoints
{
    /// <summary>An Orleans client sends all calls of one key to one silo.</summary>
    private const int TransferGrains = 32;

    private static readonly IResult NotYourCredit =
        GatewayProblems.Result(ErrorSlugs.Forbidden, "Customers may only use the credit whose id is their token's subject.");

    public static void MapCredit(this RouteGroupBuilder shop, ShopAccess access)
    {
        var credit = shop.MapGroup("/credit").WithTags("Credit");
        access.Staff(credit).MapPut("/{customer}", Set).WithName("SetCredit").WithSummary("Sets a customer's store credit")
            .Accepts<CreditAmount>("application/json").Produces<Credit>();
        var customers = access.Customers(credit);
        customers.MapGet("/{customer}", Get).WithName("GetCredit").WithSummary("A customer's store credit").Produces<Credit>();
        customers.MapPost("/transfers", Transfer).WithName("TransferCredit")
            .WithSummary("Atomically moves credit between two customers; idempotent by transfer id")
            .IdempotentById().Accepts<TransferRequest>("application/json").Produces<CreditTransfer>(StatusCodes.Status201Created)
            .Produces<CreditTransfer>().RetryInAnySite();
        customers.MapGet("/transfers/{transferId}", Settle).WithName("GetTransfer").WithSummary("A transfer from the last 24 hours")
            .WithDescription(
                "Senders may use the same id; `from` says whose is meant. For staff, a 404 is final: no attempt in progress takes "
                + "effect. That covers a customer's own attempts only with `from`. Customers retry to be sure.")
            .IdempotentById().Produces<CreditTransfer>();
    }

    private static async Task<IResult> Get(
        string customer, ClaimsPrincipal user, ShopAccess access, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(customer), customer);
        if (!access.MayUse(user, key)) return NotYourCredit;
        return await grains.GetGrain<ICreditGrain>(key).Get(call.Aborted) is { } credit
            ? Results.Ok(credit) : GatewayProblems.Result(ErrorSlugs.NotFound, $"'{key}' never had any credit.");
    }

    private static async Task<IResult> Set(string customer, HttpRequest request, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(customer), customer);
        var amount = await JsonBody.ReadAsync(request, fields => new CreditAmount(fields.Integer("cents", 0, ShopLimits.CreditCents)));
        return Results.Ok(await grains.GetGrain<ICreditGrain>(key).Set(amount.Cents, call.Operation, call.Aborted));
    }

    private static async Task<IResult> Transfer(HttpRequest request, ShopAccess access, CallHeaders call, IMultiClusterClient grains)
    {
        var wanted = await JsonBody.ReadAsync(request, fields => new TransferRequest(
            fields.Key("transferId"), fields.Key("from"), fields.Key("to"), fields.Integer("cents", 1, ShopLimits.CreditCents)));
        var user = request.HttpContext.User;
        if (!access.MayUse(user, wanted.From)) return NotYourCredit;
        var (transfer, isNew) = await GrainOf(grains, wanted.TransferId)
            .Transfer(wanted.TransferId, wanted.From, wanted.To, wanted.Cents, call.Aborted);
        var shown = ShownTo(user, access, transfer);
        var whose = user.CallerSubject() is { } caller && caller != wanted.From ? $"?from={PathKeys.Escape(wanted.From)}" : "";
        return isNew ? Results.Created($"/shop/credit/transfers/{PathKeys.Escape(wanted.TransferId)}{whose}", shown) : Results.Ok(shown);
    }

    private static async Task<IResult> Settle(
        string transferId, string? from, ClaimsPrincipal user, ShopAccess access, CallHeaders call, IMultiClusterClient grains)
    {
        var key = PathKeys.Read(nameof(transferId), transferId);
        if (from is not null) KeyText.Check(nameof(from), from);
        TransferLookup.Sender = from ?? user.CallerSubject();
        var transfers = GrainOf(grains, key);
        // A customer must neither abort someone else's transfer, nor tell it from one that has not happened.
        var transfer = await (access.IsStaff(user) ? transfers.Settle(key, call.Aborted) : transfers.Find(key, call.Aborted));
        return transfer is not null && (from ?? transfer.From) == transfer.From
            && (access.MayUse(user, transfer.From) || access.MayUse(user, transfer.To))
            ? Results.Ok(ShownTo(user, access, transfer))
            : GatewayProblems.Result(ErrorSlugs.NotFound, $"No transfer '{key}' has happened within the last 24 hours.");
    }

    /// <summary>Sending somebody a cent must not reveal their balance.</summary>
    private static CreditTransfer ShownTo(ClaimsPrincipal user, ShopAccess access, CreditTransfer transfer) => transfer with
    {
        FromCredit = access.MayUse(user, transfer.From) ? transfer.FromCredit : null,
        ToCredit = access.MayUse(user, transfer.To) ? transfer.ToCredit : null,
    };

    private static ICreditTransfersGrain GrainOf(IMultiClusterClient grains, string transferId) =>
        grains.GetGrain<ICreditTransfersGrain>((uint)transferId.GetHashCode(StringComparison.Ordinal) % TransferGrains);
}

/// <summary>Body of <c>PUT /shop/credit/{customer}</c>.</summary>
/// <param name="Cents">The credit.</param>
internal sealed record CreditAmount(long Cents);

/// <summary>Body of <c>POST /shop/credit/transfers</c>.</summary>
/// <param name="TransferId">Id of the transfer, chosen by the caller; makes it idempotent.</param>
/// <param name="From">The sender.</param>
/// <param name="To">The recipient.</param>
/// <param name="Cents">How much.</param>
internal sealed record TransferRequest(string TransferId, string From, string To, long Cents);
