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

    /// <summary>Theirs do not count: the drills' replicated grains come with every silo, and drills do without them.</summary>
    private static readonly string[] Libraries = ["ActiveActive.", "Orleans."];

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

    private static bool IsLibrary(string file) =>
        Libraries.Any(prefix => Path.GetFileName(file).StartsWith(prefix, StringComparison.Ordinal));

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
