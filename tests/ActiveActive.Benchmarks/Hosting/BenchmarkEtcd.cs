using System.ComponentModel;
using System.Diagnostics;

namespace ActiveActive.Benchmarks.Hosting;

/// <summary>An etcd of one member, which may still be starting.</summary>
internal sealed class BenchmarkEtcd : IDisposable
{
    public BenchmarkEtcd(string folder, int port, int peerPort)
    {
        (Endpoint, var peer) = ($"http://127.0.0.1:{port}", $"http://127.0.0.1:{peerPort}");
        try
        {
            Process = Process.Start(new ProcessStartInfo("etcd",
                ["--data-dir", folder, "--listen-client-urls", Endpoint, "--advertise-client-urls", Endpoint, "--listen-peer-urls", peer,
                    "--initial-advertise-peer-urls", peer, "--initial-cluster", $"default={peer}"])
            { RedirectStandardError = true })!;
            Process.BeginErrorReadLine();
        }
        catch (Win32Exception)
        {
            throw new InvalidOperationException("this benchmark needs etcd: apt-get install etcd-server");
        }
    }

    public Process Process { get; }

    public string Endpoint { get; }

    public void Dispose()
    {
        Process.Kill();
        Process.WaitForExit();
        Process.Dispose();
    }
}
