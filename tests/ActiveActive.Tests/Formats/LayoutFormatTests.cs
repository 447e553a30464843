using System.Text;
using ActiveActive.Store;

namespace ActiveActive.Tests.Formats;

/// <summary>The layout of a site's stores, as the arbiter and each store keep it.</summary>
public sealed class LayoutFormatTests
{
    [Fact]
    public void Layout_AsCaptured_IsRead()
    {
        var layout = Spreading.Advance(Spreading.Begin(Spreading.First(4, 2, [0, 1]), new(1, 2, [3], MovePhase.Leaving)));

        Capture.Holds(
            "store-layout", 1, Encoding.UTF8.GetBytes(layout.Encode()),
            bytes => StoreLayout.Decode(Encoding.UTF8.GetString(bytes)).RouteOf(3), new(2, 1, MovePhase.Filling, 1));
    }
}
