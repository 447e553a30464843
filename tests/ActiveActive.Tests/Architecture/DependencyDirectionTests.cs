using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace ActiveActive.Tests.Architecture;

public sealed class DependencyDirectionTests
{
    [Fact]
    public void Projects_AsCheckedOut_KeepTheDependencyDirection()
    {
        var projects = Repository.Sources();

        Assert.Contains("Silo", projects.Keys);
        Assert.Empty(DependencyRules.Broken(projects));
    }

    /// <summary>The shop is an application like any other, and PostgreSQL a provider like any other: what they need is public.</summary>
    [Fact]
    public void Libraries_AsBuilt_GrantNoInternalsToTheShopOrAProvider()
    {
        string[] shop = ["Silo", "Gateway", "Grains", "Shop.Grains", "Shop.Contracts", "ActiveActive.PostgreSql"];
        var libraries = Repository.Sources().Keys.Where(name => name.StartsWith("ActiveActive.", StringComparison.Ordinal))
            .Select(name => Path.Combine(AppContext.BaseDirectory, $"{name}.dll")).Where(File.Exists).Select(Assembly.LoadFrom).ToArray();

        Assert.Contains(libraries, library => library.GetName().Name == "ActiveActive.Gateway");
        Assert.Empty(from library in libraries
                     from grant in library.GetCustomAttributes<InternalsVisibleToAttribute>()
                     where shop.Contains(grant.AssemblyName)
                     select $"{library.GetName().Name} to {grant.AssemblyName}");
    }

    /// <summary>Each grant makes all of a project's internals a contract. Lower the number when one goes.</summary>
    [Fact]
    public void Grants_OfInternalsBetweenProductProjects_DoNotGrow()
    {
        var projects = Repository.Sources();
        var grants = Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.csproj", SearchOption.AllDirectories)
            .SelectMany(file => XDocument.Load(file).Descendants("InternalsVisibleTo"));

        Assert.Equal(60, grants.Count(grant => projects.ContainsKey(grant.Attribute("Include")!.Value)));
    }

    [Theory]
    [InlineData("ActiveActive.Traffic", "Gateway")]
    [InlineData("ActiveActive.SiteLink", "Shop.Contracts")]
    [InlineData("Gateway", "Grains")]
    [InlineData("Client", "Grains")]
    [InlineData("ActiveActive.Abstractions", "LocalWorld")]
    public void Rules_ProjectGainsAForbiddenReference_NameIt(string from, string to)
    {
        var projects = Repository.Sources().ToDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);
        projects[from] = projects[from] with { Projects = [.. projects[from].Projects, to] };

        Assert.Contains(
            DependencyRules.Broken(projects), sentence => sentence.StartsWith($"{from} reaches {to}", StringComparison.Ordinal));
    }

    [Fact]
    public void Rules_CallerGainsAServerPackage_NameIt()
    {
        var projects = Repository.Sources().ToDictionary(p => p.Key, p => p.Value, StringComparer.Ordinal);
        projects["Shop.Contracts"] = projects["Shop.Contracts"] with { Packages = ["Microsoft.Orleans.Server"] };

        Assert.Contains(
            DependencyRules.Broken(projects),
            sentence => sentence.StartsWith("Client reaches Microsoft.Orleans.Server", StringComparison.Ordinal));
    }
}
