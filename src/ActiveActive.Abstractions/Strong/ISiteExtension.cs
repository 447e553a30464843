namespace ActiveActive;

/// <summary>
/// A grain extension for a grain's site-local data, such as its replicated state: its calls run in this site, wherever the grain's strong
/// state is owned.
/// </summary>
internal interface ISiteExtension : IGrainExtension;
