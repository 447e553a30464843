using System.Security.Cryptography;
using System.Text;
using ActiveActive.PostgreSql;
using ActiveActive.Store;
using Npgsql;

namespace ActiveActive.Tests.Store;

/// <summary>What is decided about PostgreSQL without a server.</summary>
public sealed class PostgresProviderTests
{
    [Theory]
    [InlineData("postgres:6379,password=x;host=y")]
    [InlineData("redis://:host=x@postgres")]
    [InlineData("host")]
    public void ConnectionString_OfRedis_StaysRedis(string text) => Assert.Null(StoreKinds.ProviderOf(text));

    [Theory]
    [InlineData("Password='a,b/c';Username=u;Server=one:1,two:2;Database=d;SSL Mode=VerifyFull;Maximum Pool Size=8")]
    [InlineData("postgresql://u:a,b%2Fc@one:1,two:2/d?sslmode=verify-full&MaxPoolSize=8")]
    [InlineData("Password='a,b/c';Username=u;Server=one:1,two:2;Database=d;SSL Mode=VerifyFull;Maximum Pool Size=8;multiplexing=False")]
    [InlineData("postgresql://u:a,b%2Fc@one:1,two:2/d?sslmode=verify-full&MaxPoolSize=8&Multiplexing=false")]
    public void ConnectionString_InEitherForm_MeansTheSame(string text)
    {
        var (address, read) = (StoreKinds.ProviderOf(text)!.AddressOf(text), PostgresConnectionString.Parse(text));

        Assert.True(address is { Hosts: ["one:1", "two:2"], HasPassword: true, UsesTls: true });
        Assert.Equal(("u", "a,b/c", "d", 8, "primary"),
            (read.Username, read.Password, read.Database, read.MaxPoolSize, read.TargetSessionAttributes));
    }

    [Fact]
    public void Url_WithLibpqsOptionsForManagedServers_IsUnderstood()
    {
        var read = PostgresConnectionString.Parse("postgres://u@db/d?target_session_attrs=read-write&sslrootcert=system");

        Assert.Equal((SslMode.VerifyFull, null, null), (read.SslMode, read.RootCertificate, read.TargetSessionAttributes));
    }

    [Theory]
    [InlineData("postgres://u:secret@db/d?target_session_attrs=standby")]
    [InlineData("host=db user=u password=secret")]
    [InlineData("Host=db;Database=d,password=secret")]
    [InlineData("Host=db;Password=a;secret=1")]
    [InlineData("Host=db;Port=secret")]
    [InlineData("Host=db;Password=secret;Multiplexing=true")]
    [InlineData("Host=db;Multiplexing=secret")]
    [InlineData("Host=db;Search Path=secret")]
    [InlineData("Host=db;Maximum Pool Size=3")]
    [InlineData("postgres://u:12/secret@db")]
    [InlineData("postgres://u:a@secret@db")]
    [InlineData("postgres://u:secret@/d")]
    public void ConnectionString_Unusable_IsRefusedWithoutQuotingIt(string text) => Assert.DoesNotContain(
        "secret", Assert.Throws<FormatException>(() => StoreKinds.ProviderOf(text)!.AddressOf(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void Schema_OfAnyServiceId_IsPlainAndItsOwn()
    {
        string[] services = ["my_shop", "my-shop", "My_shop", "x'; DROP $1--", new('x', 100), new('x', 101)];
        string[] names = [.. services.Select(service => new PostgresSchema(service).Name)];

        Assert.Equal("aa_my_shop", names[0]);
        Assert.Distinct(names);
        Assert.All(names, name => Assert.Matches("^[a-z0-9_]{1,63}$", name));
    }

    /// <summary>Databases have it as it is. A change needs a new version, with a script that brings them up to it.</summary>
    [Theory]
    [InlineData(1, "846054d70fbe57dec4177238532253c5818d6ab60d46a3ec3a43e442a437245c")]
    [InlineData(2, "a0e5b47f183d189447ef29eb6790817d41e8a9844f0a7b3c1eaaf7d1a712945a")]
    [InlineData(3, "9854afdc7cbf52e7d9f8337b12db12d2eeb9dbda343bc7af316a2f4f5dac0872")]
    [InlineData(4, "b4618d7d42983341b4eba503410140d63f4863ade0b4035b13fca45c44a45470")]
    public void Schema_OfEachVersion_IsAsItWasCaptured(int version, string digest) => Assert.Equal(
        digest, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(new PostgresSchema("shop").ScriptOf(version)))));

    [Theory]
    [InlineData("ERROR", PostgresErrorCodes.DiskFull, CallOutcome.NotApplied)]
    [InlineData("ERROR", PostgresErrorCodes.QueryCanceled, CallOutcome.NotApplied)]
    [InlineData("ERROR", PostgresErrorCodes.ProtocolViolation, CallOutcome.Unknown)]
    [InlineData("FATAL", PostgresErrorCodes.AdminShutdown, CallOutcome.Unknown)]
    [InlineData("PANIC", PostgresErrorCodes.DiskFull, CallOutcome.Unknown)]
    public void Write_ThatFails_IsNotAppliedOnlyIfRolledBack(string severity, string state, CallOutcome outcome) =>
        Assert.Equal(outcome, PostgresFailures.Of(new PostgresException("", severity, severity, state), mayHaveWritten: true).Outcome);
}
