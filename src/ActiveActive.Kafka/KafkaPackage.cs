using ActiveActive.Silo;

[assembly: RegisterProvider("ActiveActive.Kafka", "Package", "ActiveActive", typeof(KafkaPackage))]

namespace ActiveActive.Silo;

/// <summary>
/// Tells the silo that librdkafka is there. The transport is in <c>ActiveActive.EventHubs</c>, which released programs use by itself.
/// </summary>
internal sealed class KafkaPackage;
