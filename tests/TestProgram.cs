using ActiveActive.Tests;
using Xunit.v3;

// xunit looks for these in each test program, not in the library of the fixtures.
[assembly: AssemblyFixture(typeof(TestHosts))]
[assembly: TestPipelineStartup(typeof(TestFolder.Cleanup))]
[assembly: GrainScripts.ForgetAfterEachTest]
