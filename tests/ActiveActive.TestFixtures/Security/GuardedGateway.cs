using ActiveActive.LocalWorld.Issuer;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Security;

/// <summary>A gateway of the shop with an issuer, and with keys of staff and of operators.</summary>
public sealed class GuardedGateway(ShopGateway shop) : IAsyncLifetime
{
    internal TestSecrets Secrets { get; } = new();

    internal TestIssuer Issuer { get; } = new(0);

    internal RunningGateway Gateway { get; private set; } = null!;

    /// <summary>The header with the key of <c>staff</c>, <c>look</c>, <c>operate</c> or <c>leaver</c>.</summary>
    internal static string Key(string name) => Bearer($"the-long-key-of-{name}");

    internal static string Bearer(string token) => $"Authorization: Bearer {token}";

    public async ValueTask InitializeAsync()
    {
        await Issuer.StartAsync(default);
        Gateway = await RunningGateway.StartAsync(
            shop.Sites, null, $"Callers:Issuer={Issuer.Url}", "Callers:Audience=shop", "Gateway:DashboardUrl=http://127.0.0.1:0",
            $"Callers:Keys:staff:File={File("staff")}", "Callers:Keys:staff:Scopes=shop.manage",
            $"Operators:Issuer={Issuer.Url}", "Operators:ClientId=console", "Callers:IssuerTimeout=1m", "Operators:IssuerTimeout=1m",
            $"Operators:Keys:lena:File={File("look")}", "Operators:Keys:lena:Role=look",
            $"Operators:Keys:otto:File={File("operate")}", "Operators:Keys:otto:Role=operate",
            $"Operators:Keys:leaver:File={File("leaver")}", "Operators:Keys:leaver:Role=break");
        await Gateway.WaitForSitesAsync();

        string File(string name) => Secrets.Write(name, $"the-long-key-of-{name}\n");
    }

    public async ValueTask DisposeAsync()
    {
        await Gateway.DisposeAsync();
        await Issuer.DisposeAsync();
        Secrets.Dispose();
    }
}
