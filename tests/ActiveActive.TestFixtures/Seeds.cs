using System.Globalization;
using CsCheck;

namespace ActiveActive.Tests;

/// <summary>Makes properties repeatable. CsCheck's own seed fixes only the first case, and takes the others from the clock.</summary>
internal static class Seeds
{
    private static readonly ulong Seed =
        ulong.Parse(Environment.GetEnvironmentVariable("PROPERTY_SEED") ?? "1", CultureInfo.InvariantCulture);

    /// <summary>The same cases in every run, on any number of threads. <c>PROPERTY_SEED</c> chooses others.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> cases) => new SeededGen<T>(cases);

    private sealed class SeededGen<T>(Gen<T> cases) : Gen<T>
    {
        private readonly Lock _gate = new();
        private readonly PCG _chance = new(stream: 1, Seed);

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            lock (_gate) return cases.Generate(_chance, min, out size);
        }
    }
}
