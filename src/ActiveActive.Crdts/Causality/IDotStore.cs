namespace ActiveActive.Crdts;

/// <summary>
/// Values keyed by the dots that wrote them, joined using both sides' contexts. If one side holds a dot that the other has seen but no
/// longer holds, it was replaced or removed; if the other has not seen it, it is new. For a state with several fields, implement each
/// member field by field, always in the same order; see <see cref="Fields{T1,T2}"/>.
/// </summary>
/// <typeparam name="TSelf">The implementing type: immutable.</typeparam>
/// <remarks>Almeida, Shoker, Baquero (JPDC 2018), section 7.2, "causal δ-CRDTs".</remarks>
public interface IDotStore<TSelf> where TSelf : class, IDotStore<TSelf>
{
    /// <summary>The store without any dot.</summary>
    static abstract TSelf Empty { get; }

    /// <summary>True when it holds no dot.</summary>
    bool IsEmpty { get; }

    /// <summary>Highest stamp among the values; the default if they have none. The clock observes it before a delta is merged.</summary>
    HlcTimestamp LatestStamp { get; }

    /// <summary>The join: the least store that includes both.</summary>
    /// <param name="other">The other side's store.</param>
    /// <param name="seen">What this side has seen.</param>
    /// <param name="otherSeen">What the other side has seen.</param>
    TSelf Join(TSelf other, CausalContext seen, CausalContext otherSeen);

    /// <summary>Number of fields a conflict can be attributed to; 1 unless the type is composite.</summary>
    static virtual int FieldCount => 1;

    /// <summary>Reports concurrent writes that the merge producing this store discarded or combined. Changes nothing.</summary>
    /// <param name="before">This side's store before the merge.</param>
    /// <param name="arrived">What was merged into it.</param>
    /// <param name="findings">Receives the conflicts. A composite type compares each member and locates them with
    /// <see cref="MergeFindings.InMember"/>.</param>
    void Compare(TSelf before, TSelf arrived, MergeFindings findings);

    /// <summary>The delta that writes a discarded value again.</summary>
    /// <param name="mutation">Names the write.</param>
    /// <param name="place">The member's number (<see cref="CrdtReader.ReadVarint"/>), then the place within that member, then the
    /// value.</param>
    /// <exception cref="CrdtFormatException">There is no such place, or nothing is discarded there.</exception>
    TSelf Restore(MutationContext mutation, CrdtReader place);

    /// <summary>Marks every dot held as replaced by the mutation.</summary>
    void Replace(MutationContext mutation);

    /// <summary>Appends the canonical encoding: equal stores give equal bytes.</summary>
    void Write(CrdtWriter writer);

    /// <summary>Reads what <see cref="Write"/> wrote.</summary>
    /// <exception cref="CrdtFormatException">The bytes are not a canonical encoding, or exceed a cap.</exception>
    static abstract TSelf Read(CrdtReader reader);
}
