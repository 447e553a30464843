using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Arbitration;
using DotNext.Buffers;
using DotNext.IO;
using DotNext.Net;
using DotNext.Net.Cluster;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using DotNext.Net.Security;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActiveActive.LocalArbiter;

/// <summary>One Raft member: its log, its register and its part in elections. Started once, stopped once.</summary>
internal sealed partial class ArbiterMember(
    ArbiterMemberOptions options, ILoggerFactory loggers, ILogger<ArbiterMember> log) : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan WatchPeriod = TimeSpan.FromMilliseconds(200);

    [SuppressMessage("Usage", "CA2213", Justification = "Has no timer and no handle; whoever ends the watch twice must find it.")]
    private readonly CancellationTokenSource _stopping = new();

    private readonly RegisterStateMachine _register = new(
        new DirectoryInfo(Path.Combine(Path.GetFullPath(options.DataFolder), "register")), options.SnapshotEvery);
    private RaftCluster? _cluster;
    private MemberLog? _log;
    private Task _watching = Task.CompletedTask;

    public RegisterStateMachine Register => _register;

    /// <summary>Whether this member believes it is the leader; a stale leader commits nothing.</summary>
    public bool IsLeader => _cluster is { } cluster && !cluster.LeadershipToken.IsCancellationRequested;

    /// <summary>Whether it is part of a majority that has a leader.</summary>
    public bool HasMajority => _cluster is { } cluster && !cluster.ConsensusToken.IsCancellationRequested;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _register.RestoreAsync(cancellationToken);
        _log = new MemberLog(Path.Combine(Path.GetFullPath(options.DataFolder), "log"), _register);
        await _log.InitializeAsync(cancellationToken);
        _cluster = new RaftCluster(CreateConfiguration()) { AuditTrail = _log };
        _cluster.LeaderChanged += OnLeaderChanged;
        await _cluster.StartAsync(cancellationToken);
        _watching = WatchAsync(_log);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await EndWatchAsync();
        if (_cluster is { } cluster) await cluster.StopAsync(cancellationToken);
    }

    /// <summary>Puts a command into the log and waits until this member, as leader, has applied it.</summary>
    /// <returns>The answer; null when the member does not lead and has done nothing.</returns>
    /// <remarks>Any exception leaves the outcome unknown: the entry may have been appended, and a later leader may commit it.</remarks>
    public async Task<EmbeddedArbiterAnswer?> ExecuteAsync(EmbeddedArbiterCommand command, CancellationToken cancellationToken)
    {
        if (_cluster is not { } cluster || !IsLeader) return null;
        var logged = new LoggedCommand(command);
        await cluster.ReplicateAsync(logged.Entry, logged, cancellationToken);
        return await logged.Task.WaitAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        // A member that failed to start is disposed without being stopped, and the container disposes twice.
        await EndWatchAsync();
        if (_cluster is not null) await _cluster.DisposeAsync();
        if (_log is not null) await _log.DisposeAsync();
        await _register.DisposeAsync();
    }

    private async Task EndWatchAsync()
    {
        if (!_stopping.IsCancellationRequested) await _stopping.CancelAsync();
        await _watching;
    }

    /// <summary>
    /// Exits the process if its log has failed: the library would keep running without it, permanently unresponsive and out of consensus. A
    /// restarted member has everything that was written.
    /// </summary>
    private async Task WatchAsync(WriteAheadLog applied)
    {
        try
        {
            while (true)
            {
                // The first entry was applied long ago: this returns at once, or throws if the log has failed.
                await applied.WaitForApplyAsync(0, _stopping.Token);
                await Task.Delay(WatchPeriod, _stopping.Token);
            }
        }
        catch (Exception error) when (!_stopping.IsCancellationRequested)
        {
            LogFailed(log, options.Name, error);
            Environment.FailFast($"Member {options.Name}: its log has failed; it must be restarted.", error);
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // Stopping, whatever the state of the log.
        }
    }

    private RaftCluster.TcpConfiguration CreateConfiguration()
    {
        var self = IPEndPoint.Parse(options.RaftEndpoint);
        return new RaftCluster.TcpConfiguration(self)
        {
            PublicEndPoint = self,
            LowerElectionTimeout = options.LowerElectionTimeoutMilliseconds,
            UpperElectionTimeout = options.UpperElectionTimeoutMilliseconds,
            RequestTimeout = TimeSpan.FromMilliseconds(options.LowerElectionTimeoutMilliseconds),
            ConnectTimeout = TimeSpan.FromMilliseconds(options.LowerElectionTimeoutMilliseconds / 2.0),
            ColdStart = false, // the member list below is the configuration; no member starts a cluster of its own
            LoggerFactory = loggers,
            ConfigurationStorage = new StaticMembers(options.Members.Select(IPEndPoint.Parse)),
            SslOptions = options.UsesTls ? MemberTls.Create(options) : null,
        };
    }

    private void OnLeaderChanged(ICluster cluster, IClusterMember? leader)
    {
        if (leader is null) LogNoLeader(log, options.Name);
        else LogLeader(log, options.Name, leader.EndPoint?.ToString() ?? "unknown", leader.IsRemote);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Member {Member} follows leader {Leader} (remote: {IsRemote}).")]
    private static partial void LogLeader(ILogger logger, string member, string leader, bool isRemote);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Member {Member}: its log has failed; exiting so that it can be restarted.")]
    private static partial void LogFailed(ILogger logger, string member, Exception exception);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Member {Member} has no leader, and cannot serve requests until one is elected.")]
    private static partial void LogNoLeader(ILogger logger, string member);
}

/// <summary>The configured member list, the same on every member; membership is fixed for the life of the data.</summary>
internal sealed class StaticMembers : InMemoryClusterConfigurationStorage<EndPoint>
{
    public StaticMembers(IEnumerable<EndPoint> members)
    {
        var builder = CreateInitialConfigurationBuilder();
        foreach (var member in members) builder.Add(member);
        builder.Build();
    }

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> output) => output.WriteEndPoint(address);

    protected override EndPoint Decode(ref SequenceReader reader) => reader.ReadEndPoint();
}

/// <summary>Ready means: part of a majority that has a leader.</summary>
internal sealed class MajorityHealthCheck(ArbiterMember member) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken) => Task.FromResult(
        member.HasMajority ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy("this member knows of no leader with a majority."));
}

/// <summary>Mutual TLS between members: both ends must present a certificate from the configured CA; nothing else counts.</summary>
internal static class MemberTls
{
    public static SslOptions Create(ArbiterMemberOptions options)
    {
        var certificate = X509Certificate2.CreateFromPemFile(options.CertificateFile!, options.PrivateKeyFile);
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(options.AuthorityFile!);
        bool IsMember(object sender, X509Certificate? peer, X509Chain? chain, SslPolicyErrors errors) =>
            peer is X509Certificate2 shown && Verify(shown, authorities);

        return new SslOptions
        {
            ServerOptions = new SslServerAuthenticationOptions
            {
                ServerCertificate = certificate,
                ClientCertificateRequired = true,
                RemoteCertificateValidationCallback = IsMember,
            },
            ClientOptions = new SslClientAuthenticationOptions
            {
                TargetHost = "arbiter", // members are addressed by number: the authority, not the name, decides
                ClientCertificates = [certificate],
                RemoteCertificateValidationCallback = IsMember,
            },
        };
    }

    private static bool Verify(X509Certificate2 shown, X509Certificate2Collection authorities)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck; // a private authority publishes no revocation list
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        return chain.Build(shown);
    }
}
