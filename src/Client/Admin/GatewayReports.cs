using System.Text.Json;

namespace ActiveActive.Client.Admin;

/// <summary>Reads all gateways' reports on the sites from one gateway's response (<see cref="AdminClient.GetTrafficAsync"/>).</summary>
internal static class GatewayReports
{
    /// <summary>The queried gateway's report, then those of the others. An unreachable gateway appears with its last report.</summary>
    public static IEnumerable<(string Gateway, JsonElement Report)> Of(JsonElement traffic)
    {
        if (traffic.ValueKind != JsonValueKind.Object) yield break;
        yield return (Text(traffic, "gateway"), traffic);
        foreach (var peer in Items(traffic, "peers"))
            if (peer.TryGetProperty("report", out var report) && report.ValueKind == JsonValueKind.Object)
                yield return (Text(report, "name"), report);
    }

    /// <summary>The items of a list; none when there is no such list.</summary>
    public static IEnumerable<JsonElement> Items(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var list) && list.ValueKind == JsonValueKind.Array
        ? list.EnumerateArray() : [];

    /// <summary>A member as text; empty when there is none.</summary>
    public static string Text(JsonElement element, string name) => element.TryGetProperty(name, out var value) ? value.ToString() : "";
}
