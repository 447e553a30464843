using Microsoft.CodeAnalysis;

namespace ActiveActive.Tests;

/// <summary>For tests that compile a user's code.</summary>
internal static class Compiling
{
    /// <summary>Read once: that takes longer than a compilation.</summary>
    public static MetadataReference[] References { get; } =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file).Split('.')
                is ["System" or "Orleans" or "Newtonsoft", ..] or ["ActiveActive", "Abstractions" or "Crdts" or "Replication", _])
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];
}
