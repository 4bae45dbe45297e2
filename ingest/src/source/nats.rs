//! The settings of the input `nats`.

use vigil_model::tree::Options;

use super::endpoint::{Endpoint, Schemes};

/// A durable consumer of a JetStream stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NatsInput {
    pub endpoint: Endpoint,
    pub stream: String,
    /// Nodes that name the same consumer share its messages.
    pub consumer: String,
    /// Empty for all subjects of the stream.
    pub subject: String,
}

impl NatsInput {
    pub const SCHEMES: Schemes = [("nats", 4222), ("tls", 4222)];

    pub(super) fn read(source: &str, options: &mut Options<'_, '_>) -> Option<NatsInput> {
        let endpoint = Endpoint::read(options, NatsInput::SCHEMES);
        let subject = options.text("subject").map_or("", |(_, subject)| subject).to_owned();
        let stream = options.required("stream");
        let consumer = options.text("consumer");
        for (at, name) in stream.into_iter().chain(consumer) {
            if name.contains(|c: char| c.is_whitespace() || ".*>/\\".contains(c)) {
                options.fault(at, "the name of a stream or consumer has no spaces, slashes, `.`, `*` or `>`");
            }
        }
        let consumer = consumer.map_or_else(|| format!("vigil-{}", source.replace('.', "_")), |(_, name)| name.into());
        Some(NatsInput { endpoint: endpoint?, stream: stream?.1.to_owned(), consumer, subject })
    }
}
