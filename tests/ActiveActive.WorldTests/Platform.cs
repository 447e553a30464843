// These tests use signals, /proc and network namespaces.
[assembly: System.Runtime.Versioning.SupportedOSPlatform("linux")]
