using System.Security.Cryptography;
using ActiveActive.Client.Secrets;
using ActiveActive.Gateway.Requests;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Security;
using ActiveActive.Store;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Security;

/// <summary>X5: keys are replaced while everything runs.</summary>
public sealed class RotationTests : IDisposable
{
    private readonly TestSecrets _secrets = new();

    public void Dispose() => _secrets.Dispose();

    [Fact]
    public void Steps_InAnyOrderAndInterruptedAnywhere_LockNobodyOutAndCanBeFinished()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var (random, fresh) = (new Random(seed), 0);
            KeyRing[] copies = [new("first"), new("first"), new("first")];
            for (var turn = 0; turn < 8; turn++)
                try
                {
                    Take((RotationStep)random.Next(3), random.Next(copies.Length + 1));
                }
                catch (FormatException)
                {
                    // Refused, and nothing changed.
                }

            foreach (var step in Enum.GetValues<RotationStep>()) Take(step, copies.Length);
            Assert.DoesNotContain("first", Assert.Single(copies.Distinct()).All);

            void Take(RotationStep step, int reached)
            {
                var wanted = KeyRing.Parse(KeyRotation.After(copies, step, $"key-{fresh++}").Text);
                for (var i = 0; i < reached; i++)
                {
                    copies[i] = wanted;
                    Assert.True(copies.All(one => copies.All(other => other.All.Contains(one.Current))), $"seed {seed}, {step}");
                }
            }
        }
    }

    [Fact]
    public async Task Command_StepByStep_IsFollowedByKeysSessionsEventsAndTheStoresPassword()
    {
        var old = RandomNumberGenerator.GetHexString(64);
        var admin = OperationsKeyFile.Follow(_secrets.Write("a/admin.key", $"# of the shop\r\n{old}\r\n"));
        var events = EnvelopeKeys.Read(_secrets.Write("a/replication.key", $"{old}\n{old}\n"), null);
        var store = StoreConnectionString.Parse($"localhost,passwordFile={_secrets.Write("a/store-a.password", old)},user=silo").Clone();
        var (sessions, copy, untouched) =
            (new SessionToken.SessionKey(admin), _secrets.Write("b/admin.key", old), _secrets.Write("site.key", old));
        var (signature, cookie, id, tag) = (sessions.Sign("session"), admin.CookieValue, events.CurrentId, new byte[32]);
        events.Sign("hub"u8, "event"u8, tag);
        Assert.Equal((old, "silo"), (store.Password, store.User));

        await StepAsync("add", () => admin.Accepted.Length == 2);
        Assert.Equal(old, admin.Text);
        await StepAsync("use", () => admin.Text != old && events.CurrentId != id && store.Password != old);
        await StepAsync("add", () => File.ReadAllText(copy).Contains(old, StringComparison.Ordinal));
        Assert.Equal((true, true, true, true), Accepted());
        await StepAsync("drop", () => Accepted() == (false, false, false, false));

        Assert.Equal(($"{admin.Text}\n", old), (await File.ReadAllTextAsync(copy), await File.ReadAllTextAsync(untouched)));

        (bool, bool, bool, bool) Accepted() => (
            admin.Matches(old), admin.MatchesCookie(cookie), sessions.HasSigned("session", signature),
            events.Verify(id, "hub"u8, "event"u8, tag) == true);
    }

    [Fact]
    public async Task Command_OnKeysOfTwoInstallations_ChangesNothing()
    {
        string[] files = [_secrets.Write("admin.key", "one"), _secrets.Write("a/staff.key", "two"), _secrets.Write("b/staff.key", "three")];

        Assert.Equal(2, (await TestSecrets.ClientAsync("secrets", "rotate", _secrets.Folder)).Code);
        Assert.Equal(2, (await TestSecrets.ClientAsync("secrets", "rotate", $"{_secrets.Folder}/none")).Code);
        Assert.Equal(["one", "two", "three"], files.Select(File.ReadAllText));
    }

    [Fact]
    public async Task Command_OnAKeyWithAnEmptiedCopy_LeavesItRevoked()
    {
        string[] files = [_secrets.Write("admin.key", "one"), _secrets.Write("a/staff.key", "two"), _secrets.Write("b/staff.key", "")];

        await StepAsync("add", () => true);

        Assert.Equal([3, 1, 0], files.Select(file => File.ReadAllLines(file).Length));
    }

    [Fact]
    public void Files_ThatCannotBeUsed_LeaveTheLastValueInForce()
    {
        var (time, text) = (new FakeTimeProvider(), "1.0");
        var watched = new WatchedFiles<Version>(() => [text], texts => Version.Parse(texts[0]), time);

        text = "half";
        time.Advance(WatchedFiles.MaxAge);
        Assert.Equal((1, true), (watched.Current.Major, watched.Problem is not null));

        text = "2.0";
        time.Advance(WatchedFiles.MaxAge);
        Assert.Equal((2, null), (watched.Current.Major, watched.Problem));
    }

    private async Task StepAsync(string step, Func<bool> isFollowed)
    {
        var (code, text) = await TestSecrets.ClientAsync("secrets", "rotate", _secrets.Folder, "--step", step);
        Assert.True(code == 0, text);
        await Until.HoldsAsync($"the step {step}", () => Task.FromResult(isFollowed() ? null : "not followed"));
    }
}
