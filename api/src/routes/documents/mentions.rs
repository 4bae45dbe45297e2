//! Finds the shared documents, assets, silences and actions that name a person.
//!
//! Only a human can tell whether the host `mark-2` is named after Mark, so an erasure leaves them and reports them.

use serde_json::Value;
use vigil_accounts::Person;
use vigil_backend::{ClusterFailure, Collection, DocumentBackend, SilenceStatus, SoughtNames};
use vigil_documents::{Kind, Storage, kinds};
use vigil_model::RequestId;

use crate::app::App;
use crate::limits::ERASURE_SAMPLES_MAX;

/// What to look for.
pub(crate) struct Mentions {
    /// What the warnings call it.
    pub(crate) subject: &'static str,
    pub(crate) names: Vec<String>,
    /// The names that the erasure removes from the assets, as users and owners.
    pub(crate) erased: Vec<String>,
    /// The ids of the silences that the erasure destroys.
    pub(crate) erased_silences: Vec<String>,
}

/// A kind of place in which a name stays.
pub(crate) struct Mention {
    /// For the requester. It lists ids, which may contain the name.
    pub(crate) warning: String,
    /// For the receipt, which every member keeps forever. It has no ids.
    pub(crate) summary: String,
}

impl Mention {
    /// Returns the warnings and the summaries.
    pub(crate) fn split(mentions: Vec<Mention>) -> (Vec<String>, Vec<String>) {
        mentions.into_iter().map(|mention| (mention.warning, mention.summary)).unzip()
    }
}

impl Mentions {
    /// Returns each kind of place that has a name. Call it before the erasure, which destroys the
    /// person's aliases.
    pub(crate) async fn find(&self, app: &App) -> Vec<Mention> {
        let sought = SoughtNames::new(&self.names);
        let mut mentions = Vec::new();
        if let Some(service) = app.backend.documents() {
            for &kind in kinds::ALL {
                let how_long = match kind.storage {
                    Storage::Erasable => "or their history until they are deleted",
                    Storage::ControlLog => "until they are edited, and in their history forever",
                    Storage::Personal => continue,
                };
                mentions.extend(self.mention(kind.name, how_long, ids_naming(&*service, kind, &sought).await));
            }
        }
        if let Some(assets) = app.backend.assets() {
            let found = assets.mentions(self.names.clone(), self.erased.clone()).await;
            mentions.extend(self.mention("assets", "until they are edited or deleted", found));
        }
        if let Some(alerts) = app.backend.alerts() {
            let has_name = |silence: &SilenceStatus| {
                !self.erased_silences.contains(&silence.id)
                    && silence.tests.iter().chain([&silence.comment]).any(|text| sought.occur_in(text))
            };
            let silences = alerts.silences(Vec::new()).await;
            let found = silences.map(|all| all.into_iter().filter(has_name).map(|silence| silence.id).collect());
            mentions.extend(self.mention("silences", "until it is erased from the findings", found));
        }
        mentions
    }

    /// A failed search is a warning too, since it must not stop an erasure.
    fn mention(&self, plural: &str, how_long: &str, found: Result<Vec<String>, ClusterFailure>) -> Option<Mention> {
        let subject = self.subject;
        match found {
            Ok(ids) if ids.is_empty() => None,
            Ok(ids) => Some(Mention {
                warning: format!("{subject} stays in these {plural} {how_long}: {}", first_of(&ids)),
                summary: format!("{plural} that had {subject} at the time of the request: {}", ids.len()),
            }),
            Err(failure) => Some(Mention {
                warning: format!("{subject} may stay in {plural}: {}", failure.message),
                summary: format!("{plural}, which could not be searched"),
            }),
        }
    }
}

/// Returns what erasing an account leaves.
pub(crate) async fn of_account(app: &App, person: &Person, erased_silences: Vec<String>) -> Vec<Mention> {
    let Some(profile) = &person.profile else { return Vec::new() };
    let names = vec![profile.name.clone(), profile.email.clone(), profile.full_name.clone()];
    let mut mentions =
        Mentions { subject: "the user's name", erased: names.clone(), names, erased_silences }.find(app).await;
    if let Some(warning) = in_actions(app, &profile.name).await {
        mentions.push(Mention { warning, summary: "plans of actions with the user's name".to_owned() });
    }
    mentions
}

/// Adds summaries to the receipts of these requests. A failure must not withhold the warnings from the requester,
/// who cannot ask for them again.
pub(crate) async fn add_to_receipts(app: &App, requests: &[String], summaries: &[String]) {
    for request in requests.iter().filter_map(|id| RequestId::parse(id)) {
        if let Err(failure) = app.backend.erasure().note_mentions(request, summaries.to_vec()).await {
            tracing::warn!(%request, why = failure.message, "the receipt does not name what the erasure leaves");
        }
    }
}

/// Lists the first items, and counts the others.
pub(crate) fn first_of(items: &[String]) -> String {
    match items.split_at(items.len().min(ERASURE_SAMPLES_MAX)) {
        (all, []) => all.join(", "),
        (first, others) => format!("{} and {} more", first.join(", "), others.len()),
    }
}

/// People sign a plan with the names in it, so it cannot hold ids instead.
async fn in_actions(app: &App, name: &str) -> Option<String> {
    match app.backend.actions()?.names_person(name.to_owned()).await {
        Ok(false) => None,
        Ok(true) => Some(
            "the user's name stays in the plans of actions; remove it from the executors' files, and run: \
             vigil privacy erase --where action.data:NAME --reason TEXT"
                .to_owned(),
        ),
        Err(failure) => Some(format!("the user's name may stay in the plans of actions: {}", failure.message)),
    }
}

async fn ids_naming(
    service: &dyn DocumentBackend,
    kind: &'static Kind,
    sought: &SoughtNames,
) -> Result<Vec<String>, ClusterFailure> {
    let collection = Collection { kind, owner: None };
    let mut ids = Vec::new();
    for document in service.list(collection).await? {
        let id = document.status.id;
        let mut contents = vec![Value::from(id.as_str()), document.content];
        // Nothing can be done about the history of the other kinds, and there may be thousands of rules.
        if kind.storage == Storage::Erasable {
            let versions = service.history(collection, id.clone()).await?.versions.into_iter();
            contents.extend(versions.map(|it| if it.content.is_null() { Value::from(it.text) } else { it.content }));
        }
        if contents.iter().any(|content| names(content, sought)) {
            ids.push(id);
        }
    }
    Ok(ids)
}

fn names(content: &Value, sought: &SoughtNames) -> bool {
    match content {
        Value::String(text) => sought.occur_in(text),
        Value::Array(items) => items.iter().any(|item| names(item, sought)),
        Value::Object(fields) => fields.values().any(|field| names(field, sought)),
        _ => false,
    }
}
