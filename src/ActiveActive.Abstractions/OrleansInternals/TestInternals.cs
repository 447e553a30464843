using System.Reflection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What only silos in tests use of Orleans' internals. No start depends on it.</summary>
internal static class TestInternals
{
    private static (MethodInfo Get, MethodInfo Set) Status =>
        (Method(TypeOf("Runtime", "Runtime.Silo"), "get_SystemStatus"), Method(TypeOf("Runtime", "Runtime.Silo"), "set_SystemStatus", 1));

    /// <summary>Makes a silo that is starting take itself for running; returns whether it was starting.</summary>
    public static bool PretendStarted(object silo)
    {
        var (get, set) = Status;
        if (!Equals(get.Invoke(silo, null), Field(get.ReturnType, "Starting").GetValue(null))) return false;
        set.Invoke(silo, [Field(get.ReturnType, "Running").GetValue(null)]);
        return true;
    }
}
