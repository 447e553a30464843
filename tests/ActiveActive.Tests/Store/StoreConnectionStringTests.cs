using System.Net;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Tests.Store;

/// <summary>
/// Store connection strings as people write them. Invalid ones are refused without quoting them, since any part may be a secret.
/// </summary>
public sealed class StoreConnectionStringTests
{
    [Theory]
    [InlineData("redis-a:6379,password=hush", "redis-a:6379", null, "hush", false, null)]
    [InlineData("redis-a,redis-b:6380,password=hush,ssl=true,defaultDatabase=2", "redis-a:0 redis-b:6380", null, "hush", true, 2)]
    [InlineData("redis://redis-a", "redis-a:6379", null, null, false, null)]
    [InlineData("redis://:hush@redis-a:7000", "redis-a:7000", null, "hush", false, null)]
    [InlineData("rediss://ann:h%2Cu%2Fs%40h@redis-a/3", "redis-a:6379", "ann", "h,u/s@h", true, 3)]
    [InlineData("redis://ann:h@u:sh@redis-a:7000,connectTimeout=2000", "redis-a:7000", "ann", "h@u:sh", false, null)]
    public void Parse_WhatPeopleWrite_IsUnderstood(string text, string hosts, string? user, string? password, bool tls, int? database)
    {
        var configuration = StoreConnectionString.Parse(text);

        Assert.Equal(hosts, string.Join(' ', configuration.EndPoints.Cast<DnsEndPoint>().Select(e => $"{e.Host}:{e.Port}")));
        Assert.Equal((user, password, tls, database),
            (configuration.User, configuration.Password, configuration.Ssl, configuration.DefaultDatabase));
    }

    [Theory]
    [InlineData("redis-a:6379", RedisProtocol.Resp2)]
    [InlineData("redis://redis-a", RedisProtocol.Resp2)]
    [InlineData("shop.westeurope.redis.azure.net:10000", RedisProtocol.Resp2)]
    [InlineData("redis-1.c1.redns.redis-cloud.com:12000", RedisProtocol.Resp2)]
    [InlineData("redis-a:6379,protocol=resp3", RedisProtocol.Resp3)]
    public void Parse_TheProtocol_IsResp2UnlessAnotherIsNamed(string text, RedisProtocol expected) =>
        Assert.Equal(expected, StoreConnectionString.Parse(text).Protocol);

    [Theory]
    [InlineData("redis-a:6379,password=hu,sh")]
    [InlineData("redis-a:6379,password=hu,sh:1")]
    [InlineData("redis-a:6379,password=hu,sh=1")]
    [InlineData("redis://:hu/sh@redis-a:6379")]
    [InlineData("redis://:hu,sh@redis-a:6379")]
    [InlineData("redis://redis-a/sh")]
    [InlineData("http://:hush@redis-a:6379")]
    [InlineData("ann:hush@redis-a:6379")]
    public void Parse_WhatItCannotRead_IsRefusedWithoutShowingIt(string text)
    {
        var refusal = Assert.Throws<FormatException>(() => StoreConnectionString.Parse(text));

        Assert.DoesNotContain(
            "sh", refusal.ToString().Split("   at ")[0].Replace("slash", "", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_PasswordKeptElsewhere_HasAnyCharacters() =>
        Assert.Equal("h,u=s h%25", StoreConnectionString.Parse("redis-a:6379", "h,u=s h%25").Password);

    [Fact]
    public void Parse_TwoPasswords_IsRefused() =>
        Assert.Throws<FormatException>(() => StoreConnectionString.Parse("redis-a:6379,password=hush", "other"));
}
