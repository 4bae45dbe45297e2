//! The names by which a query reads a span: attributes and intrinsics.

use std::fmt;

use crate::value::Type;

/// Something that can be read from a span.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Attribute {
    /// A property that every span has.
    Intrinsic(Intrinsic),
    /// An attribute that the application has set.
    Named(Scope, String),
}

/// Where an attribute is looked up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// `.name`: in the span, and then in its resource.
    Unscoped,
    Resource,
    Span,
    Event,
    Link,
    Instrumentation,
}

impl Scope {
    /// The scopes that hold attributes.
    pub const STORED: [Scope; 5] = [Scope::Resource, Scope::Span, Scope::Event, Scope::Link, Scope::Instrumentation];

    /// Returns the word before the dot.
    pub fn name(self) -> &'static str {
        match self {
            Scope::Unscoped => "",
            Scope::Resource => "resource",
            Scope::Span => "span",
            Scope::Event => "event",
            Scope::Link => "link",
            Scope::Instrumentation => "instrumentation",
        }
    }

    /// Returns the scope with this name.
    pub fn named(name: &str) -> Option<Scope> {
        Scope::STORED.into_iter().chain([Scope::Unscoped]).find(|scope| scope.name() == name)
    }
}

/// A built-in property of a span or its trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Intrinsic {
    Name,
    Duration,
    Status,
    StatusMessage,
    Kind,
    SpanId,
    ParentId,
    ChildCount,
    TraceId,
    TraceDuration,
    RootName,
    RootService,
    EventName,
    EventTime,
    LinkTraceId,
    LinkSpanId,
    LibraryName,
    LibraryVersion,
    NestedSetLeft,
    NestedSetRight,
    NestedSetParent,
}

/// All spellings. Results use the first one of each intrinsic.
const SPELLINGS: [(&str, Intrinsic); 29] = [
    ("name", Intrinsic::Name),
    ("duration", Intrinsic::Duration),
    ("status", Intrinsic::Status),
    ("statusMessage", Intrinsic::StatusMessage),
    ("kind", Intrinsic::Kind),
    ("traceDuration", Intrinsic::TraceDuration),
    ("rootName", Intrinsic::RootName),
    ("rootServiceName", Intrinsic::RootService),
    ("span:name", Intrinsic::Name),
    ("span:duration", Intrinsic::Duration),
    ("span:status", Intrinsic::Status),
    ("span:statusMessage", Intrinsic::StatusMessage),
    ("span:kind", Intrinsic::Kind),
    ("span:id", Intrinsic::SpanId),
    ("span:parentID", Intrinsic::ParentId),
    ("span:childCount", Intrinsic::ChildCount),
    ("trace:id", Intrinsic::TraceId),
    ("trace:duration", Intrinsic::TraceDuration),
    ("trace:rootName", Intrinsic::RootName),
    ("trace:rootService", Intrinsic::RootService),
    ("event:name", Intrinsic::EventName),
    ("event:timeSinceStart", Intrinsic::EventTime),
    ("link:traceID", Intrinsic::LinkTraceId),
    ("link:spanID", Intrinsic::LinkSpanId),
    ("instrumentation:name", Intrinsic::LibraryName),
    ("instrumentation:version", Intrinsic::LibraryVersion),
    ("nestedSetLeft", Intrinsic::NestedSetLeft),
    ("nestedSetRight", Intrinsic::NestedSetRight),
    ("nestedSetParent", Intrinsic::NestedSetParent),
];

impl Intrinsic {
    /// Returns the intrinsic with this spelling.
    pub fn named(name: &str) -> Option<Intrinsic> {
        SPELLINGS.iter().find(|(spelling, _)| *spelling == name).map(|(_, intrinsic)| *intrinsic)
    }

    /// Returns the spellings of all intrinsics.
    pub fn spellings() -> impl Iterator<Item = &'static str> {
        SPELLINGS.iter().map(|(spelling, _)| *spelling)
    }

    fn name(self) -> &'static str {
        SPELLINGS.iter().find(|(_, intrinsic)| *intrinsic == self).expect("every intrinsic has a spelling").0
    }

    pub(crate) fn value_type(self) -> Type {
        match self {
            Self::Duration | Self::TraceDuration | Self::EventTime | Self::ChildCount => Type::Number,
            Self::NestedSetLeft | Self::NestedSetRight | Self::NestedSetParent => Type::Number,
            Self::Status => Type::Status,
            Self::Kind => Type::Kind,
            _ => Type::Text,
        }
    }

    /// Returns the number of hexadecimal digits, if this is an id.
    pub(crate) fn id_digits(self) -> Option<usize> {
        match self {
            Self::TraceId | Self::LinkTraceId => Some(32),
            Self::SpanId | Self::ParentId | Self::LinkSpanId => Some(16),
            _ => None,
        }
    }
}

impl Attribute {
    /// Returns `resource.service.name`.
    pub fn service() -> Attribute {
        Attribute::Named(Scope::Resource, "service.name".to_owned())
    }

    /// Returns the name without its scope.
    pub fn name(&self) -> &str {
        match self {
            Attribute::Intrinsic(intrinsic) => intrinsic.name(),
            Attribute::Named(_, name) => name,
        }
    }

    /// Whether the value depends on other spans of the trace.
    pub(crate) fn needs_trace(&self) -> bool {
        use Intrinsic::*;
        let Attribute::Intrinsic(intrinsic) = self else { return false };
        matches!(
            intrinsic,
            ChildCount | TraceDuration | RootName | RootService | NestedSetLeft | NestedSetRight | NestedSetParent
        )
    }
}

impl From<Intrinsic> for Attribute {
    fn from(intrinsic: Intrinsic) -> Attribute {
        Attribute::Intrinsic(intrinsic)
    }
}

/// Whether a character can be in an attribute's name without quotes.
pub(crate) fn is_plain(c: char) -> bool {
    !c.is_whitespace() && !"{}()=~!<>&|^,\"".contains(c)
}

impl fmt::Display for Attribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Attribute::Intrinsic(intrinsic) => f.write_str(intrinsic.name()),
            Attribute::Named(scope, name) if name.chars().all(is_plain) => write!(f, "{}.{name}", scope.name()),
            Attribute::Named(scope, name) => {
                write!(f, "{}.\"{}\"", scope.name(), name.replace('\\', r"\\").replace('"', "\\\""))
            }
        }
    }
}
