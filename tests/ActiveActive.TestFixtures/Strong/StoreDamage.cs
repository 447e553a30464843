using ActiveActive.Protocol.Ownership;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Strong;

/// <summary>What somebody with access to a site's store does to its strong state, behind the silos' backs.</summary>
internal static class StoreDamage
{
    /// <summary>Changes the cells whose names have a text. One that is left empty vanishes.</summary>
    public static async Task DamageAsync(this TestSite site, string named, Func<byte[], byte[]> change) => Assert.NotEqual(
        0,
        await site.ChangeCellsAsync(cells =>
        {
            var hit = cells.Cells.Values.Where(cell => cell.Name.Contains(named, StringComparison.Ordinal)).ToArray();
            foreach (var cell in hit) cells.Put(cell with { State = change(cell.Whole().State.ToArray()), Patches = [] });
            cells.ForgetGraves(new(-1, long.MaxValue, 0), long.MaxValue);
            return hit.Length;
        }));

    public static Task<int> ChangeCellsAsync(this TestSite site, Func<CellSet, int> change) => site.Memory.Store.CallAsync(
        site.ReadSettings(0).Silo.ServiceId, site.Memory.Store.Run, data =>
            data.Strong.Groups.Select((_, group) => change(group.Current)).Sum());
}
