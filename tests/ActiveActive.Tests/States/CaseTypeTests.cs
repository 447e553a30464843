using System.Text.Json.Serialization;
using ActiveActive.Store;
using ActiveActive.Tests.Merging;
using static ActiveActive.Tests.States.RoundTrip;

namespace ActiveActive.Tests.States;

/// <summary>G9: closed classes and unions come back as the case that they were.</summary>
public sealed class CaseTypeTests
{
    [Fact]
    public void ClosedClass_OfEachCase_ComesBackAsThatCase()
    {
        List<Payment> payments = [new Cash(5), new Voucher(5), new Debit("12"), new Credit("12")];
        List<Outcome<int>> outcomes = [new Done<int>(1), new Failed<int>("no")];

        Assert.Equal(payments, Through(payments));
        Assert.Equal(outcomes, Through(outcomes));
        Assert.IsType<Silent>(Through<Outcome<string>>(new Silent()));
        Assert.Equal(["x"], Assert.IsType<Many<string>>(Through<Outcome<string[]>>(new Many<string>(["x"]))).Items);
    }

    [Fact]
    public void Union_OfEachCase_ComesBackAsThatCase()
    {
        List<Pet> pets = [new Cat("Tom"), new Dog("Tom"), 7, 7L, "7", new Pet(new Cash(5)), default];

        Assert.Equal(pets.Select(pet => pet.Value), Through(pets).Select(pet => pet.Value));
        Assert.Equal([false, true], Through<Pet?[]>([null, default(Pet)]).Select(pet => pet.HasValue));
    }

    [Fact]
    public void Cases_Stored_AreNamedByTheirClassOrAttribute()
    {
        Assert.Equal("""[{"$type":"Cash","cents":5},{"$type":"gift","cents":5}]""", Json<Payment[]>([new Cash(5), new Voucher(5)]));
        Assert.Equal(
            """[{"$type":"Cat","value":{"name":"Tom"}},{"$type":"Int32","value":7},{}]""", Json<Pet[]>([new Cat("Tom"), 7, default]));
    }

    [Fact]
    public void Union_WhoseCaseWasRenamedOrRemoved_IsReadByItsAliasOrRefused()
    {
        var codec = new StateCodec();

        Assert.Equal(new Kitten("Tom"), codec.Read<YoungPet>(codec.Write<Pet>(new Cat("Tom"))).Value);
        var refusal = Assert.Throws<FormatException>(() => codec.Read<YoungPet>(codec.Write<Pet>(new Dog("Rex"))));
        Assert.Contains("has no case Dog", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Case_ThatWouldComeBackAsAnother_IsRefused()
    {
        Assert.Throws<StateNotKeptException>(() => Json<Payment>(new Coins(5)));
        Assert.Throws<StateNotKeptException>(() => Json<Pet>(new Puppy("Rex")));
        Assert.Contains("named Cat", Assert.Single(new StateCodec().Problems(typeof(Twins))), StringComparison.Ordinal);
        Assert.Contains("named Cash", Assert.Single(new StateCodec().Problems(typeof(Other.Tender))), StringComparison.Ordinal);
    }

    [Fact]
    public void Cases_WrittenInBothSites_MergeAsWholeValues()
    {
        var copies = new Copies<Order>();
        copies.Change(0, order => new Order(new Cash(5), new Cat("Tom")));
        copies.Meet();

        copies.Change(0, order => order with { Payment = new Cash(6), Pet = new Dog("Tom") });
        copies.Change(1, order => order with { Payment = new Debit("12") });
        var merged = copies.Meet();

        Assert.Equal(new Debit("12"), merged.Payment);
        Assert.Equal(new Dog("Tom"), merged.Pet.Value);
        Assert.Equal("payment", Assert.Single(copies.Conflicts[0].Keys));
    }

    private sealed record Order(Payment? Payment = null, Pet Pet = default);

    [JsonDerivedType(typeof(Voucher), "gift")]
    private closed record Payment;

    private record Cash(int Cents) : Payment;

    private sealed record Coins(int Cents) : Cash(Cents);

    private sealed record Voucher(int Cents) : Payment;

    private closed record Card(string Number) : Payment;

    private sealed record Debit(string Number) : Card(Number);

    private sealed record Credit(string Number) : Card(Number);

    private closed record Outcome<T>;

    private sealed record Done<T>(T Result) : Outcome<T>;

    private sealed record Failed<T>(string Reason) : Outcome<T>;

    private sealed record Many<T>(T[] Items) : Outcome<T[]>;

    private sealed record Silent : Outcome<string>;

    private sealed record Cat(string Name);

    private record Dog(string Name);

    private sealed record Puppy(string Name) : Dog(Name);

    [Alias("Cat")]
    internal sealed record Kitten(string Name);

    private union Pet(Cat, Dog, int, long, string, Payment);

    private union YoungPet(Kitten, int);

    private union Twins(Cat, Other.Cat);

    private static class Other
    {
        public sealed record Cat;

        public closed record Tender
        {
            public sealed record Cash : Tender;
        }

        public sealed record Cash : Tender;
    }
}
