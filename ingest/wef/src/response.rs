//! Writes the responses: acknowledgements, and the list of subscriptions.

use quick_xml::escape::escape;

use crate::encoding::encode;
use crate::guid::guid;
use crate::limits::ENVELOPE_BYTES;
use crate::{Bookmark, Request, Settings, Subscription};

const NAMESPACES: &str = "xmlns:s=\"http://www.w3.org/2003/05/soap-envelope\" \
    xmlns:a=\"http://schemas.xmlsoap.org/ws/2004/08/addressing\" \
    xmlns:e=\"http://schemas.xmlsoap.org/ws/2004/08/eventing\" \
    xmlns:n=\"http://schemas.xmlsoap.org/ws/2004/09/enumeration\" \
    xmlns:w=\"http://schemas.dmtf.org/wbem/wsman/1/wsman.xsd\" \
    xmlns:p=\"http://schemas.microsoft.com/wbem/wsman/1/wsman.xsd\"";
/// The address of whoever is at the other end of the connection.
const ANONYMOUS: &str = "http://schemas.xmlsoap.org/ws/2004/08/addressing/role/anonymous";
const EARLIEST: &str = "http://schemas.dmtf.org/wbem/wsman/1/wsman/bookmark/earliest";
/// A machine tries a batch every minute for an hour, so its subscription outlasts a restart of the node.
const RETRY: &str = "<w:ConnectionRetry Total=\"60\">PT60.0S</w:ConnectionRetry>";

/// How a machine has reached the node, and must reach it with its events.
#[derive(Clone, Copy, Debug)]
pub struct Origin<'a> {
    /// The host and port that it has addressed.
    pub authority: &'a str,
    /// The SHA-1 hash of the certificate that has issued its own, in hexadecimal.
    pub issuer: &'a str,
}

/// Where a machine starts to read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Start {
    Oldest,
    /// With the next event that is logged.
    Next,
    After(Bookmark),
}

/// A subscription for one machine.
#[derive(Debug)]
pub struct Offer<'a> {
    pub subscription: &'a Subscription,
    pub start: Start,
}

impl Request<'_> {
    /// Returns the response after which the machine no longer repeats this message.
    pub fn acknowledgement(&self) -> Vec<u8> {
        self.response("http://schemas.dmtf.org/wbem/wsman/1/wsman/Ack", "")
    }

    /// Returns the response to [`crate::Message::Enumerate`].
    pub fn enumeration(&self, settings: &Settings, origin: Origin<'_>, offers: &[Offer<'_>]) -> Vec<u8> {
        let items: String = offers.iter().map(|offer| offer.item(settings, origin, &self.id)).collect();
        let body = format!(
            "<n:EnumerateResponse><n:EnumerationContext></n:EnumerationContext>\
             <w:Items>{items}</w:Items><w:EndOfSequence/></n:EnumerateResponse>"
        );
        self.response("http://schemas.xmlsoap.org/ws/2004/09/enumeration/EnumerateResponse", &body)
    }

    /// It has no `OperationID`. That would promise Robust Connection Support, with a cache of all responses (MS-WSMV
    /// 3.1.4.1.39).
    fn response(&self, action: &str, body: &str) -> Vec<u8> {
        let id = guid(&["response", &self.id]);
        let request = self.id.trim_ascii();
        encode(&format!(
            "<s:Envelope xml:lang=\"en-US\" {NAMESPACES}><s:Header>\
             <a:Action>{action}</a:Action><a:MessageID>uuid:{id}</a:MessageID><a:To>{ANONYMOUS}</a:To>\
             <a:RelatesTo>{request}</a:RelatesTo>\
             </s:Header><s:Body>{body}</s:Body></s:Envelope>"
        ))
    }
}

impl Offer<'_> {
    /// Writes the `Subscribe` message that the machine then executes itself.
    fn item(&self, settings: &Settings, origin: Origin<'_>, request: &str) -> String {
        let version = self.version(settings, origin);
        let header = self.header(settings, request);
        let endpoint = format!(
            "<a:Address>https://{}{}</a:Address>\
             <a:ReferenceProperties><e:Identifier>{version}</e:Identifier></a:ReferenceProperties>",
            escape(origin.authority),
            self.subscription.path()
        );
        let delivery = delivery(settings, &endpoint, origin.issuer);
        let query = &self.subscription.query;
        let bookmark = match &self.start {
            Start::Oldest => format!("<w:Bookmark>{EARLIEST}</w:Bookmark>"),
            Start::Next => String::new(),
            Start::After(Bookmark(xml)) => format!("<w:Bookmark>{xml}</w:Bookmark>"),
        };
        format!(
            "<m:Subscription xmlns:m=\"http://schemas.microsoft.com/wbem/wsman/1/subscription\">\
             <m:Version>uuid:{version}</m:Version>\
             <s:Envelope {NAMESPACES}><s:Header>{header}</s:Header><s:Body><e:Subscribe>\
             <e:EndTo>{endpoint}</e:EndTo>{delivery}\
             <w:Filter Dialect=\"http://schemas.microsoft.com/win/2004/08/events/eventquery\">{query}</w:Filter>\
             {bookmark}<w:SendBookmarks/>\
             </e:Subscribe></s:Body></s:Envelope></m:Subscription>"
        )
    }

    /// A machine subscribes anew when this changes, so it covers everything except the bookmark.
    fn version(&self, settings: &Settings, origin: Origin<'_>) -> String {
        let Subscription { name, query, .. } = self.subscription;
        let Settings { heartbeat, delay, messages, from_end, subscriptions: _, optional_channels: _ } = settings;
        let options = format!("{} {} {messages} {from_end}", heartbeat.as_secs(), delay.as_secs());
        guid(&["version", name, query, &options, origin.authority, origin.issuer])
    }

    fn header(&self, settings: &Settings, request: &str) -> String {
        let name = &self.subscription.name;
        let id = guid(&["subscribe", request, name]);
        let operation = guid(&["operation", request, name]);
        let format = if settings.messages { "RenderedText" } else { "Raw" };
        // Also beside a bookmark: a machine that disregards it should repeat events rather than skip them.
        let reads_existing = !settings.from_end || self.start == Start::Oldest;
        let existing = if reads_existing { "<w:Option Name=\"ReadExistingEvents\" xsi:nil=\"true\"/>" } else { "" };
        format!(
            "<a:To>{ANONYMOUS}</a:To>\
             <w:ResourceURI s:mustUnderstand=\"true\">\
             http://schemas.microsoft.com/wbem/wsman/1/windows/EventLog</w:ResourceURI>\
             <a:ReplyTo><a:Address s:mustUnderstand=\"true\">{ANONYMOUS}</a:Address></a:ReplyTo>\
             <a:Action s:mustUnderstand=\"true\">http://schemas.xmlsoap.org/ws/2004/08/eventing/Subscribe</a:Action>\
             <w:MaxEnvelopeSize s:mustUnderstand=\"true\">{ENVELOPE_BYTES}</w:MaxEnvelopeSize>\
             <a:MessageID>uuid:{id}</a:MessageID>\
             <p:OperationID s:mustUnderstand=\"false\">uuid:{operation}</p:OperationID>\
             <p:SequenceId s:mustUnderstand=\"false\">1</p:SequenceId>\
             <w:OptionSet xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\">\
             <w:Option Name=\"SubscriptionName\">{name}</w:Option>\
             <w:Option Name=\"Compression\">SLDC</w:Option>\
             <w:Option Name=\"CDATA\" xsi:nil=\"true\"/>\
             <w:Option Name=\"ContentFormat\">{format}</w:Option>\
             <w:Option Name=\"IgnoreChannelError\" xsi:nil=\"true\"/>{existing}</w:OptionSet>"
        )
    }
}

fn delivery(settings: &Settings, endpoint: &str, issuer: &str) -> String {
    let heartbeat = settings.heartbeat.as_secs();
    let delay = settings.delay.as_secs();
    format!(
        "<e:Delivery Mode=\"http://schemas.dmtf.org/wbem/wsman/1/wsman/Events\">\
         <w:Heartbeats>PT{heartbeat}.000S</w:Heartbeats>\
         <e:NotifyTo>{endpoint}\
         <c:Policy xmlns:c=\"http://schemas.xmlsoap.org/ws/2002/12/policy\" \
         xmlns:auth=\"http://schemas.microsoft.com/wbem/wsman/1/authentication\"><c:ExactlyOne><c:All>\
         <auth:Authentication Profile=\"http://schemas.dmtf.org/wbem/wsman/1/wsman/secprofile/https/mutual\">\
         <auth:ClientCertificate><auth:Thumbprint Role=\"issuer\">{issuer}</auth:Thumbprint></auth:ClientCertificate>\
         </auth:Authentication></c:All></c:ExactlyOne></c:Policy></e:NotifyTo>\
         {RETRY}<w:MaxTime>PT{delay}.000S</w:MaxTime>\
         <w:MaxEnvelopeSize Policy=\"Notify\">{ENVELOPE_BYTES}</w:MaxEnvelopeSize>\
         <w:ContentEncoding>UTF-16</w:ContentEncoding></e:Delivery>"
    )
}
