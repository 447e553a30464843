using System.Globalization;
using ActiveActive.Protocol.Ownership;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>A <see cref="TrimPlan"/> as <c>cells-fold.lua</c> takes it.</summary>
internal static class TrimArguments
{
    public static void Add(List<RedisValue> arguments, TrimPlan? plan)
    {
        if (plan is null) return;
        arguments.EnsureCapacity(arguments.Count + 16 + (5 * plan.Cells.Length) + (int)(plan.To - plan.From));
        arguments.AddRange(plan.From, plan.IsFormatTwo ? "1" : "", plan.Cells.Length);
        for (var place = plan.From + 1; place <= plan.To; place++) arguments.Add(string.Create(CultureInfo.InvariantCulture, $"x{place}"));
        foreach (var (name, last, steps) in plan.Cells)
        {
            arguments.Add(name);
            Add(arguments, last);
            arguments.Add(steps?.Count ?? 0);
        }

        foreach (var (kind, operation, value) in plan.Cells.Where(cell => cell.Steps is not null).SelectMany(cell => cell.Steps!))
        {
            arguments.AddRange((int)kind, operation);
            Add(arguments, value);
        }

        arguments.Add(plan.Batches.Length);
        foreach (var (place, records) in plan.Batches)
        {
            arguments.AddRange(place, records.Length);
            foreach (var (key, value) in records)
            {
                arguments.Add(StoredRecord.Encode(key));
                Add(arguments, value);
            }
        }

        foreach (var (term, place) in plan.Terms) arguments.AddRange(term, place);
    }

    /// <summary>The position, and the bounds for Lua's <c>string.sub</c>, in which -1 is the last byte.</summary>
    private static void Add(List<RedisValue> arguments, EntrySlice slice)
    {
        if (slice.Length == 0) arguments.AddRange(slice.Place, 1, 0);
        else arguments.AddRange(slice.Place, -((long)slice.Following + slice.Length), -(slice.Following + 1L));
    }
}
