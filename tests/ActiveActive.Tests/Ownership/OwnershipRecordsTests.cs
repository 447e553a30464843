using System.Text;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

/// <summary>How foreign bytes at the arbiter are decoded.</summary>
public sealed class OwnershipRecordsTests
{
    /// <summary>Notes are informational: one written by hand or by newer code must not stop strong state everywhere.</summary>
    [Theory]
    [InlineData("no note")]
    [InlineData("null")]
    [InlineData("{}")]
    public void DecodeNote_OfWhatIsNone_IsNull(string bytes) => Assert.Null(OwnershipRecords.DecodeNote(Encoding.UTF8.GetBytes(bytes)));
}
