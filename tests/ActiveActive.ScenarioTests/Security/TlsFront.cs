using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActiveActive.Security;

namespace ActiveActive.Tests.Security;

/// <summary>Terminates mutual TLS in front of a server without it.</summary>
internal sealed class TlsFront : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _ending = new();
    private readonly ConcurrentDictionary<TcpClient, string> _open = new();
    private readonly Task _accepting;

    public TlsFront()
    {
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Target { get; set; }

    /// <summary>For connections that are made from now on.</summary>
    public required TlsCredentials Credentials { get; set; }

    /// <summary>The subjects of those who are connected.</summary>
    public string[] Callers => [.. _open.Values.Distinct()];

    public void EndConnections()
    {
        foreach (var client in _open.Keys) client.Close();
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _listener.Dispose();
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true) _ = ServeAsync(await _listener.AcceptTcpClientAsync(_ending.Token), _ending.Token);
    }

    private async Task ServeAsync(TcpClient client, CancellationToken ending)
    {
        using var server = new TcpClient { NoDelay = client.NoDelay = true };
        await using var secure = new SslStream(client.GetStream());
        try
        {
            await secure.AuthenticateAsServerAsync(
                Credentials.Apply(new SslServerAuthenticationOptions { ClientCertificateRequired = true }), ending);
            _open[client] = secure.RemoteCertificate!.Subject;
            await server.ConnectAsync(IPAddress.Loopback, Target, ending);
            await Task.WhenAny(secure.CopyToAsync(server.GetStream(), ending), server.GetStream().CopyToAsync(secure, ending));
        }
        catch (Exception error) when (error is AuthenticationException or IOException or SocketException or OperationCanceledException)
        {
            // Refused, or one of the two has gone.
        }
        finally
        {
            _open.TryRemove(client, out _);
            client.Dispose();
        }
    }
}
