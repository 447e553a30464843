using System.Text;
using ActiveActive.Store;

namespace ActiveActive.Tests.States;

/// <summary>Writes a state as the store would, and reads it back.</summary>
internal static class RoundTrip
{
    private static readonly StateCodec Codec = new();

    public static T Through<T>(T state)
    {
        Assert.Empty(Codec.Problems(typeof(T)));
        return Codec.Read<T>(Codec.Write(state))!;
    }

    public static string Json<T>(T state) => Encoding.UTF8.GetString(Codec.Write(state).AsSpan(StateCodec.HeaderBytes));
}
