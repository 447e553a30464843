using System.Security.Claims;
using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Problems;

namespace ActiveActive.Gateway.Shop;

/// <summary>
/// Who may do what in the shop. Any credential in section <c>Callers</c> closes everything but the catalogue: an anonymous order could take
/// all the stock. Without any, the shop is open, as in a local world.
/// </summary>
internal sealed partial class ShopAccess(CallerAccess callers, ILogger<ShopAccess> logger)
{
    private const string Buy = "shop.buy";
    private const string Manage = "shop.manage";

    /// <summary>The answer to somebody who names another customer's cart.</summary>
    public static IResult NotYourCart { get; } =
        GatewayProblems.Result(ErrorSlugs.Forbidden, "Customers may only use the cart whose id is their token's subject.");

    /// <summary>Routes of a group that only staff may call.</summary>
    public RouteGroupBuilder Staff(RouteGroupBuilder routes) =>
        callers.HasCredentials ? routes.MapGroup("").RequireCallerScope(Manage) : routes;

    /// <summary>Routes of a group for customers and staff.</summary>
    public RouteGroupBuilder Customers(RouteGroupBuilder routes) =>
        callers.HasCredentials ? routes.MapGroup("").RequireCallerScope(Buy, Manage) : routes;

    /// <summary>Whether a caller may use a cart and see its orders, or the credit of the same id.</summary>
    public bool MayUse(ClaimsPrincipal user, string cart) => IsStaff(user) || user.CallerSubject() == cart;

    /// <summary>Whether a caller may do everything, as all may in an open shop.</summary>
    public bool IsStaff(ClaimsPrincipal user) => !callers.HasCredentials || user.HasCallerScope(Manage);

    /// <summary>Warns at each start of what anonymous callers can do.</summary>
    public void WarnIfOpen()
    {
        if (!callers.IsLoopback && !callers.HasCredentials) LogOpen();
    }

    [LoggerMessage(1, LogLevel.Warning,
        "Anybody who reaches the shop may set prices and stock, and use any cart: set Callers:Issuer or Callers:Keys "
        + "(docs/reference/security.md)")]
    private partial void LogOpen();
}
