using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Arbitration;

/// <summary>What follows from an activation's <see cref="StrongStateAttribute"/>, in any form of the state.</summary>
internal sealed class DeclaredStrongState<T>(IGrainContext grain, StrongStateAttribute attribute, IStrongStateCodec codec)
    where T : class, new()
{
    /// <summary>Null in a silo without replicated state.</summary>
    public IStateKinds? Kinds { private get; init; }

    public string Name => attribute.Name;

    public IStrongStateCodec Codec => codec;

    /// <summary>The name of its cell, unless it has been replicated state.</summary>
    public string RequireCell()
    {
        Kinds?.Require(grain.GrainId, Name);
        return StateRecord.CellOf(grain.GrainId, Name);
    }

    /// <summary>A state that is imported leaves a mark, or it would be imported again.</summary>
    public byte[] MarkOfCleared()
    {
        var mark = attribute.ImportFrom is null ? [] : StrongCell<T>.Encode(codec, new T(), $"'{Name}'");
        return mark.Length > 0 && codec is JsonStrongStateCodec ? JsonStrongStateCodec.AsCleared(mark) : mark;
    }

    /// <summary>The state that a site had before the application migrated, encoded; null if there is none.</summary>
    public async ValueTask<byte[]?> FindFormerAsync()
    {
        if (attribute.ImportFrom is null) return null;
        var former = grain.ActivationServices.GetRequiredService<IFormerStates>();
        var own = grain.ActivationServices.GetRequiredService<ISiteIdentity>().Site;
        var found = FormerRows.ReadAsync(
            former.Sites.OrderBy(site => site != own), site => former.ReadAsync<T>(site, attribute, grain.GrainId, withShared: true));
        var rows = await (former.ComparesSites ? found : found.Take(1)).ToListAsync();
        FormerRows.RequireEqual(rows, Encode, Name, grain.GrainId);
        return rows is [var (_, first), ..] ? Encode(first) : null;

        byte[] Encode(T state) => StrongCell<T>.Encode(codec, state, StateRecord.CellOf(grain.GrainId, Name));
    }
}
