using ActiveActive.Gateway.Hosting;
using ActiveActive.Gateway.Shop;
using ActiveActive.Operations;

return await HostProgram.RunAsync(args, GatewayHost.Help, async (arguments, stop) =>
{
    await using var gateway = ShopHost.Build(arguments);
    await gateway.RunAsync(stop);
});
