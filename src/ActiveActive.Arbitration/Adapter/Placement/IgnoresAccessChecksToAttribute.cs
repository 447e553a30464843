namespace System.Runtime.CompilerServices;

/// <summary>Known to the runtime by its name: lets a generated assembly use what is internal in another one.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class IgnoresAccessChecksToAttribute(string assemblyName) : Attribute
{
    public string AssemblyName { get; } = assemblyName;
}
