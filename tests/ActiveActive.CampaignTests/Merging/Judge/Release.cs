using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Tests.Merging.Judge;

/// <summary>The product with one release of a class, driven by nodes.</summary>
internal abstract class Release(Shape shape)
{
    public Shape Shape => shape;

    public abstract IReadOnlyList<string> Problems { get; }

    public static IReadOnlyList<Release> Of(int seed)
    {
        var (emitted, classes) = (new EmittedClass(), new MergedClass(new StateCodec(() => throw new NotSupportedException())));
        return [.. new RandomClasses(new Random(seed)).Releases().Select(shape =>
            (Release)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(emitted.TypeOf(shape)), shape, emitted, classes)!)];
    }

    public abstract Node Read(MergedValue now);

    public abstract MergedValue Change(MergedValue now, Func<Node, Node> change, MutationContext mutation);

    public abstract MergedValue ChangeInFirstFormat(MergedValue now, Func<Node, Node> change, MutationContext mutation);

    public abstract MergedValue Import(MergedValue now, SiteId from, Node? former, MutationContext mutation);

    private sealed class Typed<T>(Shape shape, EmittedClass emitted, MergedClass classes) : Release(shape) where T : class
    {
        public override IReadOnlyList<string> Problems { get; } = classes.Problems(typeof(T));

        public override Node Read(MergedValue now) => EmittedClass.Parse(Shape, classes.Read<T>(now));

        public override MergedValue Change(MergedValue now, Func<Node, Node> change, MutationContext mutation) =>
            classes.Change<T>(now, OnObjects(change), mutation);

        public override MergedValue ChangeInFirstFormat(MergedValue now, Func<Node, Node> change, MutationContext mutation) =>
            classes.Of<T>().Change(now, OnObjects(change), mutation, ClassFormat.One);

        public override MergedValue Import(MergedValue now, SiteId from, Node? former, MutationContext mutation) =>
            classes.Import(now, from, former is null ? null : (T?)emitted.Build(Shape, former), mutation);

        private Func<T, T> OnObjects(Func<Node, Node> change) =>
            value => (T)emitted.Build(Shape, change(EmittedClass.Parse(Shape, value)))!;
    }
}
