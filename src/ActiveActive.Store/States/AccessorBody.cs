using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace ActiveActive.Store;

/// <summary>Inspects a property's code to find its backing fields. Naming conventions cannot tell that.</summary>
internal static class AccessorBody
{
    private const int TokenBytes = 4;

    /// <summary>Whether an accessor does nothing but return a field.</summary>
    public static bool Returns(MethodInfo getter, FieldInfo field)
    {
        var code = CodeOf(getter);
        var at = code is [0x00, ..] ? 1 : 0; // nop, before a block in a debug build
        ReadOnlySpan<byte> rest = code.AsSpan(Math.Min(code.Length, at + 2 + TokenBytes));
        return code.Length > at + 2 + TokenBytes && code[at] == OpCodes.Ldarg_0.Value && code[at + 1] == OpCodes.Ldfld.Value
            && IsToken(getter, code.AsSpan(at + 2), field)
            && (rest.SequenceEqual("\u002a"u8) || rest is [0x0a, 0x2b, 0x00, 0x06, 0x2a]); // ret; or by way of a local
    }

    /// <summary>Whether an accessor reads or writes a field.</summary>
    public static bool Uses(MethodInfo accessor, FieldInfo field)
    {
        var code = CodeOf(accessor);
        for (var at = 0; at + TokenBytes < code.Length; at++)
            if (code[at] >= OpCodes.Ldfld.Value && code[at] <= OpCodes.Stfld.Value && IsToken(accessor, code.AsSpan(at + 1), field))
                return true;
        return false;
    }

    /// <summary>Whether a method calls another of its class, unless that class is generic.</summary>
    public static bool Calls(MethodInfo method, MethodInfo called)
    {
        var code = CodeOf(method);
        for (var at = 0; at + TokenBytes < code.Length; at++)
            if ((code[at] == OpCodes.Call.Value || code[at] == OpCodes.Callvirt.Value)
                && BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(at + 1)) == called.MetadataToken) return true;
        return false;
    }

    private static byte[] CodeOf(MethodInfo method) => method.GetMethodBody()?.GetILAsByteArray() ?? [];

    private static bool IsToken(MethodInfo method, ReadOnlySpan<byte> token, FieldInfo field)
    {
        var value = BinaryPrimitives.ReadInt32LittleEndian(token);
        if (value >>> 24 is not (0x04 or 0x0a)) return false; // of a field, or of a member of a constructed type
        try
        {
            var found = method.Module.ResolveField(
                value, method.DeclaringType!.IsGenericType ? method.DeclaringType.GetGenericArguments() : null, null);
            return found is not null && found.Module == field.Module && found.MetadataToken == field.MetadataToken;
        }
        catch (ArgumentException)
        {
            return false; // bytes that only look like one
        }
    }
}
