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

    private static readonly string[] Libraries = ["ActiveActive.", "Orleans."];

    public static ProgramNeeds Of(string program)
    {
        try
        {
            if (!File.Exists(program)) return All;
            ProgramNeeds[] needs = [.. Directory.EnumerateFiles(Path.GetDirectoryName(program)!, "*.dll").Select(OfAssembly)];
            return new(needs.Any(one => one.Replicates), needs.Any(one => one.UsesStreams));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or BadImageFormatException)
        {
            return All;
        }
    }

    private static ProgramNeeds OfAssembly(string file)
    {
        using var assembly = new PEReader(File.OpenRead(file));
        if (!assembly.HasMetadata) return default;
        var metadata = assembly.GetMetadataReader();
        var isLibrary = Libraries.Any(prefix => Path.GetFileName(file).StartsWith(prefix, StringComparison.Ordinal));
        return new(
            metadata.MemberReferences.Select(metadata.GetMemberReference).Any(ConstructsAttribute),
            !isLibrary && metadata.TypeReferences.Select(metadata.GetTypeReference).Any(type => Is(type.Namespace, "Orleans.Streams")));

        // The platform's own libraries name the attribute too, but only read it.
        bool ConstructsAttribute(MemberReference member) => member.Parent.Kind == HandleKind.TypeReference && Is(member.Name, ".ctor")
            && Is(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name, "ReplicatedStateAttribute");

        bool Is(StringHandle name, string text) => metadata.StringComparer.Equals(name, text);
    }
}
