using System.Security.Cryptography;
using System.Text;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Web;

/// <summary>T7: all servers have one key ring.</summary>
public sealed class KeyRingTests(ScriptedSites sites) : IClassFixture<ScriptedSites>, IDisposable
{
    private static readonly string Secret = new('s', 32);

    private readonly string _ring = ScriptedSites.NewKey();
    private readonly List<ServiceProvider> _servers = [];

    /// <summary>Ahead, so that it is never behind the real one, by which ASP.NET goes.</summary>
    private readonly FakeTimeProvider _clock = new(TimeProvider.System.GetUtcNow() + LastResort.Limit);

    public void Dispose() => _servers.ForEach(server => server.Dispose());

    [Fact]
    public async Task Servers_EachMakeAFirstKey_AllUseTheSame()
    {
        ServiceProvider[] servers = [Start(sites.A), Start(sites.B), Start(sites.A), Start(sites.B)];
        Assert.All(servers, server => Assert.Empty(KeysOf(server).GetAllKeys()));

        var texts = await Task.WhenAll(servers.Select(server => Task.Run(() => Protector(server).Protect("ann"))));

        Assert.All(servers, server => Assert.All(texts, text => Assert.Equal("ann", Protector(server).Unprotect(text))));
        Assert.Single(servers.Select(KeyInUse).Distinct());
    }

    [Fact]
    public async Task Key_IsAddedAndThenRevoked_IsKnownToAllBeforeItIsUsedAndThenRefused()
    {
        var (admin, other) = (Start(sites.A), Start(sites.B));
        var (first, text) = (KeyInUse(admin), Protector(other).Protect("ann"));

        var next = KeysOf(admin).CreateNewKey(_clock.GetUtcNow(), _clock.GetUtcNow().AddDays(90));

        await PollUntilAsync("the other to know it", () => KeysOf(other).GetAllKeys().Any(key => key.KeyId == next.KeyId));
        Assert.True(next.ActivationDate > next.CreationDate.AddMinutes(5), $"it is used from {next.ActivationDate}");
        KeysOf(admin).RevokeKey(first);
        await PollUntilAsync("the other to refuse the text", () => Record.Exception(() => Protector(other).Unprotect(text)) is not null);
    }

    [Fact]
    public async Task Ring_InTheStore_OpensOnlyWithItsSecretOrTheNext()
    {
        var text = Protector(Start(sites.A)).Protect("ann");
        var stored = await sites.B.Grains.GetGrain<IWebKeysGrain>(_ring).ReadAsync();
        var next = new string('n', 32);
        var stranger = Start(sites.B, next);

        var refusal = Task.Run(() => Assert.Throws<CryptographicException>(() => KeysOf(stranger).GetAllKeys()));
        await PollUntilAsync("the stranger to give up", () => refusal.IsCompleted);

        await refusal;
        await Until.TrueAsync("it to say why", () =>
            Record.Exception(KeysOf(stranger).GetAllKeys)!.Message.Contains("another secret", StringComparison.Ordinal) || Poll());
        Assert.DoesNotContain("masterKey", Encoding.ASCII.GetString(stored.Bytes), StringComparison.Ordinal);
        Assert.Equal(stored.ETag, (await sites.B.Grains.GetGrain<IWebKeysGrain>(_ring).ReadAsync()).ETag);
        Assert.Equal("ann", Protector(Start(sites.A, $"{next}\n# last\n{Secret}")).Unprotect(text));
        Assert.Equal("ann", Protector(Start(sites.B, next)).Unprotect(text));
    }

    [Fact]
    public void Keys_OfTheApplicationBeforeItMovedIn_GoOnWorkingEverywhere()
    {
        var folder = new DirectoryInfo(TestFolder.Create());
        var text = DataProtectionProvider.Create(folder, keys => keys.SetApplicationName("app")).CreateProtector("test").Protect("ann");

        Assert.Equal("ann", Protector(Start(sites.A, importFolder: folder.FullName)).Unprotect(text));

        Assert.Equal("ann", Protector(Start(sites.B)).Unprotect(text));
        Assert.Single(KeysOf(Start(sites.B, importFolder: folder.FullName)).GetAllKeys());
    }

    [Fact]
    public void Keys_EncryptedForAnotherWindowsMachine_AreRefused()
    {
        var folder = TestFolder.Create();
        File.WriteAllText($"{folder}/key-1.xml", """
            <key><descriptor><descriptor>
              <encryptedSecret decryptorType="Microsoft.AspNetCore.DataProtection.XmlEncryption.DpapiXmlDecryptor, Any">
                <encryptedKey><value>AQAA</value></encryptedKey>
              </encryptedSecret>
            </descriptor></descriptor></key>
            """);

        var refusal = Assert.Throws<ConfigurationException>(() => KeysOf(Start(sites.A, importFolder: folder)));

        Assert.Contains("encrypted with Windows' DPAPI", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Repository_ThatTheApplicationHasChosen_Stays()
    {
        var folder = new DirectoryInfo(TestFolder.Create());

        Protector(Start(sites.A, configure: keys => keys.PersistKeysToFileSystem(folder))).Protect("ann");

        Assert.Single(folder.GetFiles());
    }

    [Fact]
    public async Task Server_TheGrainsAreGone_GoesOnIfItHasTheRingAndMakesNoKeyIfNot()
    {
        await using var own = await TwoSites.StartAsync(cancellationToken: TestContext.Current.CancellationToken);
        var (running, late) = (Start(own.A), Start(own.A));
        var text = Protector(running).Protect("ann");
        await Task.WhenAll(own.A.KillAsync(), own.B.KillAsync());

        var refusal = Task.Run(() => Assert.Throws<CryptographicException>(() => Protector(late).Protect("bob")));
        await PollUntilAsync("the late one to give up", () => refusal.IsCompleted);

        await refusal;
        Assert.Single(running.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository!.GetAllElements());
        Assert.Equal("ann", Protector(running).Unprotect(text));
    }

    private static IDataProtector Protector(ServiceProvider server) => server.GetDataProtector("test");

    private static IKeyManager KeysOf(ServiceProvider server) => server.GetRequiredService<IKeyManager>();

    /// <summary>ASP.NET's payloads begin with four bytes, and then their key's id.</summary>
    private static Guid KeyInUse(ServiceProvider server) => new(Protector(server).Protect([]).AsSpan(4, 16));

    private bool Poll()
    {
        _clock.Advance(TimeSpan.FromSeconds(1));
        return false;
    }

    private Task PollUntilAsync(string phase, Func<bool> isDone) => Until.TrueAsync(phase, () => isDone() || Poll());

    private ServiceProvider Start(
        TestSite site, string? secret = null, string? importFolder = null, Action<IDataProtectionBuilder>? configure = null)
    {
        var folder = TestFolder.Create();
        var options = new WebKeysOptions { SecretFile = $"{folder}/secret", Name = _ring, ImportFolder = importFolder ?? folder };
        File.WriteAllText(options.SecretFile, secret ?? Secret);
        var services = new ServiceCollection().AddLogging().AddSingleton<TimeProvider>(_clock).AddSingleton(site.Grains);
        WebKeysHosting.AddTo(services, () => options);
        var keys = services.AddDataProtection().SetApplicationName("app");
        configure?.Invoke(keys);
        _servers.Add(services.BuildServiceProvider());
        return _servers[^1];
    }
}
