using System.Linq.Expressions;
using System.Reflection;

namespace ActiveActive;

/// <summary>
/// Looks up what Orleans does not make public. Only this folder may. Each of its classes has its lookups in static properties, so that
/// <see cref="Verify"/> can make them all when a process starts.
/// </summary>
internal static class OrleansMembers
{
    /// <summary>As in <c>Directory.Packages.props</c>.</summary>
    public const string Tested = "10.4.2";

    /// <summary>Under which <see cref="Changed"/> keeps what has changed, in the exception's data.</summary>
    public const string ChangeKey = "change";

    private const BindingFlags Any = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The version of Orleans in this process.</summary>
    public static string? Running => VersionOf(typeof(IGrain));

    /// <exception cref="OrleansConfigurationException">Something that the class uses has changed.</exception>
    public static void Verify(Type internals)
    {
        foreach (var lookup in internals.GetProperties(Any)) lookup.GetValue(null, BindingFlags.DoNotWrapExceptions, null, null, null);
    }

    /// <summary>Stops the start of a process in which a hook has not taken effect.</summary>
    public static OrleansConfigurationException Changed(string what) => new(
        $"ActiveActive.Orleans {VersionOf(typeof(OrleansMembers))} cannot work with Orleans {Running}, which has changed "
        + $"{what}. Use version {Tested} of all Microsoft.Orleans packages, or a release of ActiveActive.Orleans that names yours.")
    {
        Data = { [ChangeKey] = what },
    };

    /// <param name="assembly">Without <c>Orleans.</c>, as the name.</param>
    /// <param name="name">With its namespace.</param>
    public static Type TypeOf(string assembly, string name) => Type.GetType($"Orleans.{name}, Orleans.{assembly}") ?? throw Changed(name);

    public static MethodInfo Method(Type type, string name, int parameters = 0) =>
        Array.Find(type.GetMethods(Any), method => method.Name == name && method.GetParameters().Length == parameters)
        ?? throw Changed($"{type.Name}.{name}");

    public static ConstructorInfo Constructor(Type type, params Type[] parameters) =>
        type.GetConstructor(Any & ~BindingFlags.Static, parameters) ?? throw Changed($"the constructor of {type.Name}");

    public static FieldInfo Field(Type type, string name) => type.GetField(name, Any) ?? throw Changed($"{type.Name}.{name}");

    /// <summary>Reads a chain of fields and properties.</summary>
    public static Func<object, T> Getter<T>(Type type, params string[] path)
    {
        var target = Expression.Parameter(typeof(object));
        Expression read = Expression.Convert(target, type);
        foreach (var name in path)
            read = Expression.MakeMemberAccess(read, read.Type.GetProperty(name, Any) ?? (MemberInfo)Field(read.Type, name));
        return read.Type.IsAssignableTo(typeof(T))
            ? Expression.Lambda<Func<object, T>>(Expression.Convert(read, typeof(T)), target).Compile()
            : throw Changed($"the type of {type.Name}.{path[^1]}");
    }

    private static string? VersionOf(Type type) =>
        type.Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+', ' ')[0].TrimEnd('.');
}
