using System.Diagnostics;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>What the assemblies beside a user's program ask for. They are read, and none of their code runs.</summary>
/// <param name="Replicates">Whether a parameter has <c>[ReplicatedState]</c>.</param>
/// <param name="UsesStreams">Whether the application's own code uses Orleans' streams, which may be those of the hubs.</param>
internal readonly record struct ProgramNeeds(bool Replicates, bool UsesStreams)
{
    /// <summary>What is assumed of a program that cannot be read.</summary>
    public static readonly ProgramNeeds All = new(Replicates: true, UsesStreams: true);

    public static ProgramNeeds Of(string program)
    {
        try
        {
            if (!File.Exists(program)) return All;
            var needs = Directory.EnumerateFiles(Path.GetDirectoryName(program)!, "*.dll")
                .Where(file => file == program || !IsLibrary(file)).Select(OfAssembly).ToArray();
            return new(needs.Any(one => one.Replicates), needs.Any(one => one.UsesStreams));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            return All;
        }
    }

    /// <summary>The drills' replicated grains come with every silo, and drills do without them.</summary>
    /// <remarks>Applications are also named like <c>Orleans.ShoppingCart</c>.</remarks>
    private static bool IsLibrary(string file) => Path.GetFileName(file).Split('.')[0] switch
    {
        "ActiveActive" => true,
        "Orleans" => FileVersionInfo.GetVersionInfo(file).CompanyName?.StartsWith("Microsoft", StringComparison.Ordinal) == true,
        _ => false,
    };

    private static ProgramNeeds OfAssembly(string file)
    {
        using var assembly = new PEReader(File.OpenRead(file));
        if (!assembly.HasMetadata) return default;
        var metadata = assembly.GetMetadataReader();
        TypeReference[] used = [.. metadata.TypeReferences.Select(metadata.GetTypeReference)];
        return new(used.Any(type => Is(type.Name, "ReplicatedStateAttribute")), used.Any(type => Is(type.Namespace, "Orleans.Streams")));

        bool Is(StringHandle name, string text) => metadata.StringComparer.Equals(name, text);
    }
}
