//! Asks the addresses of `join.url` whether a member is there.

use std::cmp::Reverse;
use std::time::Duration;

use vigil_backend::{JoinOfferRequest, WAITING_TO_JOIN};
use vigil_client::{Client, Credentials, NoAnswer, Reply, Trust, read_json};
use vigil_encryption::random;

use super::shared_secret::{Offer, SharedSecret};
use crate::base::error::RunError;
use crate::base::task::blocking;

/// Longer than the client's connect timeout, so that a host that is down differs from a node that is slow.
const TIME_LIMIT: Duration = Duration::from_secs(8);

/// The addresses at which members may be, and the secret that tells them from others.
pub(super) struct Discovery {
    clients: Vec<Client>,
    pub(super) secret: SharedSecret,
}

/// What one address answered.
enum Response {
    Member(Offer),
    /// No node is there, or one that is in no cluster.
    NoMember(String),
    /// A member may be there, but it has made no offer.
    Unclear(String),
}

/// What all addresses answered.
#[derive(Default)]
pub(super) struct Survey {
    /// The offers of one cluster: the largest, if several answer.
    pub(super) offers: Vec<Offer>,
    /// The offers of any further clusters.
    pub(super) other_offers: Vec<Offer>,
    /// Why addresses at which a member may be have made no offer.
    pub(super) unclear: Vec<String>,
    /// Why the remaining addresses have made none.
    pub(super) no_member: Vec<String>,
}

impl Discovery {
    pub(super) fn new(urls: &[String], secret: SharedSecret) -> Result<Discovery, RunError> {
        // Each node may have a certificate of its own making. The secret authenticates the response instead.
        let credentials = Credentials { token: None, trust: Trust::Unverified };
        let clients = urls.iter().map(|url| Client::new(url, TIME_LIMIT, &credentials)).collect::<Result<_, _>>();
        Ok(Discovery { clients: clients.map_err(|failure| RunError::Join(failure.message))?, secret })
    }

    /// Asks all addresses at once.
    pub(super) async fn survey(&self) -> Survey {
        let asking = self.clients.iter().map(|client| {
            let client = client.clone();
            let secret = self.secret.clone();
            blocking(move || ask(&client, &secret))
        });
        let mut survey = Survey::default();
        let mut offers = Vec::new();
        for (client, response) in self.clients.iter().zip(futures::future::join_all(asking).await) {
            match response.unwrap_or_else(|error| Response::Unclear(error.to_string())) {
                Response::Member(offer) => offers.push(offer),
                Response::NoMember(why) => survey.no_member.push(format!("{}: {why}", client.base())),
                Response::Unclear(why) => survey.unclear.push(format!("{}: {why}", client.base())),
            }
        }
        let best = offers.iter().max_by_key(|offer| (offer.members, Reverse(offer.cluster))).map(|offer| offer.cluster);
        (survey.offers, survey.other_offers) = offers.into_iter().partition(|offer| Some(offer.cluster) == best);
        survey
    }
}

fn ask(client: &Client, secret: &SharedSecret) -> Response {
    let request = match random() {
        Ok(nonce) => secret.request(nonce),
        Err(error) => return Response::Unclear(error.to_string()),
    };
    let body = serde_json::to_vec(&request).expect("plain fields have a JSON form");
    match client.post("/v1/join/offer", &[], &[("content-type", "application/json")], &body) {
        Ok(reply) => judge(&reply, &request, secret),
        Err(NoAnswer::Absent(why)) => Response::NoMember(why),
        Err(NoAnswer::Gone(why)) => Response::Unclear(why),
        Err(NoAnswer::Distrusted(why)) => Response::Unclear(format!("no TLS: {why}")),
        Err(NoAnswer::TimedOut) => Response::Unclear("no answer in time".to_owned()),
    }
}

fn judge(reply: &Reply, request: &JoinOfferRequest, secret: &SharedSecret) -> Response {
    if reply.status == 200 {
        let offer = read_json(&reply.body).ok().and_then(|answer| secret.verify(request, answer));
        let unproved = || Response::Unclear("the answer does not prove that it knows the secret".to_owned());
        return offer.map_or_else(unproved, Response::Member);
    }
    let refusal = reply.refusal();
    match (reply.status, refusal.code.as_str()) {
        (_, WAITING_TO_JOIN) => Response::NoMember("it waits to join".to_owned()),
        // A node's own errors have a code.
        (502..=504, "") => Response::NoMember(format!("a proxy answers {}", reply.status)),
        _ => Response::Unclear(refusal.message.replace(char::is_control, " ")),
    }
}
