//! Polls the URL of an entry of `http_sd_configs`.

use std::collections::BTreeMap;
use std::sync::Arc;

use hyper::HeaderMap;
use parking_lot::Mutex;
use serde::Deserialize;
use url::Url;
use vigil_metrics::scrape::{HttpSource, TargetGroup, shown_address};
use vigil_promql::LabelSet;

use super::Answer;
use super::request::{RequestError, Requester};
use crate::base::clock;
use crate::base::task::blocking;
use crate::index::scraping::Context;
use crate::index::scraping::fetch::FetchError;

const INTERVAL_HEADER: &str = "x-prometheus-refresh-interval-seconds";

/// A group in a response. Servers that are written in Go send `null` for whatever is empty.
#[derive(Deserialize)]
struct ListedGroup {
    targets: Option<Vec<String>>,
    labels: Option<BTreeMap<String, Option<String>>>,
}

pub(super) async fn follow(source: &HttpSource, answer: &Mutex<Answer>, context: Arc<Context>) {
    let url = source.server.url.reveal();
    let subject = format!("discovery at {}", shown_address(url));
    let mut headers = HeaderMap::new();
    headers.insert(INTERVAL_HEADER, source.refresh_interval.as_secs().max(1).into());
    let requester = Requester::new(source.server.http.clone(), headers, context);
    loop {
        match list(&requester, url.to_owned()).await {
            Ok(groups) => answer.lock().set_groups(groups),
            Err(error) => answer.lock().fail(&subject, &error),
        }
        clock::timer(source.refresh_interval).await;
    }
}

async fn list(requester: &Requester, url: String) -> Result<Vec<TargetGroup>, RequestError> {
    let body = requester.get(&Url::parse(&url).map_err(FetchError::Url)?).await?;
    blocking(move || read_groups(&body, &url)).await.map_err(FetchError::Internal)?
}

fn read_groups(body: &[u8], url: &str) -> Result<Vec<TargetGroup>, RequestError> {
    let listed: Option<Vec<ListedGroup>> = serde_json::from_slice(body)?;
    let mut groups = Vec::new();
    for group in listed.into_iter().flatten() {
        let Some(addresses) = group.targets else { continue };
        let named = group.labels.into_iter().flatten().filter(|(name, _)| !name.is_empty());
        let mut labels: LabelSet = named.filter_map(|(name, value)| Some((name, value?))).collect();
        labels.insert("__meta_url".to_owned(), url.to_owned());
        groups.push(TargetGroup { addresses, labels });
    }
    Ok(groups)
}
