using ActiveActive.Client.Commands;
using ActiveActive.Tests.Gateway;

namespace ActiveActive.Tests.Client;

/// <summary>What a real gateway says of a policy is told in the words of its file, with line and field.</summary>
[Collection<OnShopGateway>]
public sealed class PolicyFileTests(ShopGateway shop) : ClientTests
{
    [Theory]
    [InlineData("""{"name":"x","stie":"b"}""", "rules[1].stie: unknown member. Did you mean site?")]
    [InlineData("""{"name":"x","site":"b","match":{"tennant":"t"}}""", "rules[1].match.tennant: unknown member. Did you mean tenant?")]
    [InlineData("""{"site":"b"}""", "rules[1]: name is missing.")]
    [InlineData("""{"name":null,"site":"b"}""", "rules[1].name: name must be a string.")]
    [InlineData("""{"name":"x","site":2}""", "rules[1].site: site must be a string.")]
    [InlineData("""{"name":"x","site":"b","site":"a"}""", "rules[1].site: the member appears twice.")]
    [InlineData("""{"name":"x","site":"b","only":"yes"}""", "rules[1].only: only must be true or false.")]
    [InlineData("""{"name":"x","shares":{"a":0.5}}""", "rules[1].shares: shares must be an object with an integer for each site")]
    [InlineData("""{"name":"x","site":"b","match":{"percentTo":"half"}}""", "rules[1].match.percentTo: percentTo must be a whole number")]
    [InlineData("""{"name":"x","site":"b","match":{"networks":"10.0.0.0/8"}}""", "rules[1].match.networks: networks must be an array")]
    [InlineData("""{"name":"x","site":"b","match":{"headers":{"A":1}}}""", "rules[1].match.headers: headers must be an object")]
    [InlineData("""{"name":"x","site":"b","match":[]}""", "rules[1].match: match must be an object")]
    [InlineData("""7""", "rules[1]: a rule must be an object")]
    [InlineData("""{"name":"x","match":{"tenant":"FIRST","grain":"shop.cart"},"site":"b"}""",
        "rules[1]: rule 'x' never matches: rule 'first'")]
    [InlineData("""{"name":"x","match":{"grain":"shop.crat"},"site":"b"}""",
        "rules[1].match.grain: rule 'x' never matches: no silo has a grain type 'shop.crat'. Did you mean shop.cart?")]
    public async Task Rule_ThatCannotBeReadOrNeverMatches_IsRefusedWithLineAndField(string rule, string expected)
    {
        var file = Write(rule);

        var error = await FailAsync(ClientProgram.Failed, ["traffic", "check", file, .. At(shop.Running)]);

        Assert.Contains($"{file}:3: {expected}", error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\.NET|System\.|ActiveActive\.|Document", error);
    }

    [Theory]
    [InlineData("""{"name":"x","match":{"percentTo":null},"site":"b"}""", "rules[1].match.percentTo: rule 'x': percentTo is null")]
    public async Task Rule_ThatCannotBeMeant_IsTakenWithAWarning(string rule, string expected)
    {
        var file = Write(rule);

        Assert.Contains(
            $"warning: {file}:3: {expected}", (await OkAsync(["traffic", "check", file, .. At(shop.Running)])).ReplaceLineEndings(" "),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Apply_WithAWarning_PutsItInForce_AndASoundPolicyHasNone()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();

        var warned = await OkAsync(["traffic", "apply", Write("""{"name":"x","match":{"tenant":null},"site":"b"}"""), .. At(gateway)]);
        Assert.Equal(2, gateway.Traffic.Policy.Rules.Length);
        var sound = await OkAsync(["traffic", "apply", Write("""{"name":"x","match":{"grain":"shop.cart"},"site":"b"}"""), .. At(gateway)]);

        Assert.Contains("tenant is null", warned, StringComparison.Ordinal);
        Assert.Equal("it is in force", sound.Trim());
    }

    [Theory]
    [InlineData("\"weights\": {\"a\": 1, \"c\": 1}", "weights: weights name site 'c'")]
    [InlineData("\"drained\": [\"a\", \"b\"]", "drained: every site would be drained")]
    [InlineData("\"rulse\": []", "rulse: unknown member. Did you mean rules?")]
    public async Task Policy_WithAMistakeBesideItsRules_IsRefusedWithItsLine(string member, string expected)
    {
        var file = Path.Combine(Folder, "policy.json");
        await File.WriteAllTextAsync(file, $"{{\n{member}\n}}", TestContext.Current.CancellationToken);

        Assert.Contains(
            $"{file}:2: {expected}", await FailAsync(ClientProgram.Failed, ["traffic", "check", file, .. At(shop.Running)]),
            StringComparison.Ordinal);
    }

    /// <summary>The editor takes the comment off every example and makes a mistake; shown that, it mends it.</summary>
    [Fact]
    public async Task Edit_AfterAMistake_OpensAgainWithItAboveItsLine()
    {
        await using var gateway = await RunningGateway.StartAsync(shop.Sites);
        await gateway.WaitForSitesAsync();
        Editor($$"""
            if grep -q MISTAKE "$1"; then grep -A1 MISTAKE "$1" > {{Folder}}/seen; sed -i 's/"olny"/"only"/' "$1"
            else sed -i 's|// {|{|; s/"only"/"olny"/' "$1"; fi
            """);

        var told = await OkAsync(["traffic", "edit", .. At(gateway)]);

        var seen = await File.ReadAllLinesAsync(Path.Combine(Folder, "seen"), TestContext.Current.CancellationToken);
        Assert.EndsWith("Did you mean only?", seen[0], StringComparison.Ordinal);
        Assert.Contains("\"olny\": true", seen[1], StringComparison.Ordinal);
        Assert.Equal(4, gateway.Traffic.Policy.Rules.Length);
        Assert.DoesNotContain("warning", told, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""echo '{ "rules": 7 }' > "$1" """, ClientProgram.Failed)]
    [InlineData("""echo '{ "rules' > "$1" """, ClientProgram.Usage)]
    [InlineData("""printf '{ "\374": 1 }' > "$1" """, ClientProgram.Usage)]
    public async Task Edit_TheSameMistakeIsSavedAgain_EndsAndKeepsWhatWasTyped(string editor, int code)
    {
        Editor($"{editor}; echo \"$1\" >> {Folder}/opened");

        var error = await FailAsync(code, ["traffic", "edit", .. At(shop.Running)]);

        var opened = await File.ReadAllLinesAsync(Path.Combine(Folder, "opened"), TestContext.Current.CancellationToken);
        Assert.True(File.Exists(opened[0]));
        File.Delete(opened[0]);
        Assert.Equal(2, opened.Length);
        Assert.Contains(opened[0], error, StringComparison.Ordinal);
    }

    private void Editor(string script)
    {
        File.WriteAllText(Path.Combine(Folder, "editor"), script);
        Variables["EDITOR"] = $"sh {Folder}/editor";
    }

    private string Write(string rule)
    {
        var file = Path.Combine(Folder, "policy.json");
        File.WriteAllText(file, $$"""
            { "rules": [
              { "name": "first", "match": { "tenant": "first" }, "site": "a" },
              {{rule}}
            ] }
            """);
        return file;
    }

    private static string[] At(RunningGateway gateway) =>
        ["--admin", $"{gateway.Admin.BaseAddress}", "--key-file", Path.Combine(gateway.Folder, "admin.key"), "--timeout", "180"];
}
