using System.CommandLine;
using System.Net.Sockets;
using ActiveActive.LocalWorld.Issuer;

namespace ActiveActive.LocalWorld.Commands;

/// <summary><c>issuer</c>: runs the test issuer until Ctrl-C.</summary>
internal static class IssuerCommand
{
    public static Command Create()
    {
        var port = new Option<ushort>("--port") { Description = "Port on loopback; 0 takes a free one.", DefaultValueFactory = _ => 9400 };
        var command = new Command(
            "issuer", "An OpenID Connect issuer that gives anybody any token: to try scopes, roles and single sign-on.")
        { port };
        command.SetAction(async (parsed, stop) =>
        {
            await using var issuer = new TestIssuer(parsed.GetValue(port));
            try
            {
                await issuer.StartAsync(stop);
            }
            catch (Exception error) when (error is IOException or SocketException)
            {
                await parsed.InvocationConfiguration.Error.WriteLineAsync(
                    $"localworld: {error.Message} Choose another --port.", CancellationToken.None);
                return 1;
            }

            await parsed.InvocationConfiguration.Output.WriteLineAsync($"""
                test issuer at {issuer.Url}, until Ctrl-C. Start a world with:
                  --gateway-setting Callers:Issuer={issuer.Url} --gateway-setting Callers:Audience=shop
                  --gateway-setting Operators:Issuer={issuer.Url} --gateway-setting Operators:ClientId=console
                a customer's token:  curl '{issuer.Url}/token?sub=ann&aud=shop&scope=shop.buy'
                an operator's token: curl '{issuer.Url}/token?sub=bob&aud=console&roles=operate'
                """, CancellationToken.None);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, issuer.Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return 0;
        });
        return command;
    }
}
