//! Serves API requests about assets.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_assets::table::{self, Table};
use vigil_assets::{Affected, AssetError, Edit, Filter, Inventory, Kind, Outcome, Plan, PlanError, Rewrite};
use vigil_backend::{
    Asset, AssetBackend, AssetEdit, AssetFileError, AssetImport, AssetImportOrder, AssetList, AssetQuery, Boxed,
    ClusterFailure, FailureKind, FoundAssets, SoughtNames, fail,
};
use vigil_model::RequestId;
use vigil_respond::Settings;

use crate::alerts::notifying::IncidentService;
use crate::alerts::state::AlertState;
use crate::base::clock;
use crate::base::task::{blocking, flat, spawned};

/// Changes of each kind, and unknown owners, that the report of an import names.
const EXAMPLES_MAX: usize = 10;

type Answer<T> = Result<T, ClusterFailure>;

// Changes are spawned, so that a client that disconnects does not leave one half done.
impl AssetBackend for IncidentService {
    fn list(&self, query: AssetQuery) -> Boxed<'static, Answer<AssetList>> {
        let state = self.state.clone();
        Box::pin(async move { flat(blocking(move || list(&state, query)).await) })
    }

    fn edit(&self, edit: AssetEdit) -> Boxed<'static, Answer<Asset>> {
        let work = edit_one(self.state.clone(), edit);
        Box::pin(async move { flat(spawned(work).await) })
    }

    fn delete(&self, kind: String, name: String) -> Boxed<'static, Answer<Asset>> {
        let work = delete(self.state.clone(), kind, name);
        Box::pin(async move { flat(spawned(work).await) })
    }

    fn import(&self, order: AssetImportOrder) -> Boxed<'static, Answer<AssetImport>> {
        let work = import(self.state.clone(), order);
        Box::pin(async move { flat(spawned(work).await) })
    }

    fn export(&self) -> Boxed<'static, Answer<Vec<u8>>> {
        let assets = self.state.assets.clone();
        let export = move || {
            assets.refresh();
            if assets.is_complete() { Ok(table::write(assets.inventory().assets())) } else { Err(incomplete()) }
        };
        Box::pin(async move { flat(blocking(export).await) })
    }

    fn find_person(&self, names: Vec<String>) -> Boxed<'static, Answer<Option<FoundAssets>>> {
        let state = self.state.clone();
        let find = move || {
            state.assets.refresh();
            let traces = state.assets.inventory().traces_of(&names);
            let routing = state.alerting.routing();
            let users: Vec<Asset> = traces.assets.into_iter().map(|it| shown(it, &routing.settings)).collect();
            let found = FoundAssets { users, owned: traces.owned as u64, incomplete: !state.assets.is_complete() };
            (found != FoundAssets::default()).then_some(found)
        };
        Box::pin(async move { Ok(blocking(find).await?) })
    }

    fn mentions(&self, names: Vec<String>, erased: Vec<String>) -> Boxed<'static, Answer<Vec<String>>> {
        let assets = self.state.assets.clone();
        let find = move || {
            assets.refresh();
            if assets.is_complete() { Ok(mentions(&assets.inventory(), &names, &erased)) } else { Err(incomplete()) }
        };
        Box::pin(async move { flat(blocking(find).await) })
    }

    fn erase_person(&self, names: Vec<String>, reason: String) -> Boxed<'static, Answer<Option<RequestId>>> {
        let is_ahead = |member| !self.rows.missing(Some(member)).is_empty();
        let control = self.members.snapshot();
        let is_cut_off = control.full_members().any(is_ahead);
        let work = erase_person(self.state.clone(), names, reason, is_cut_off);
        Box::pin(async move { flat(spawned(work).await) })
    }
}

fn list(state: &AlertState, query: AssetQuery) -> Answer<AssetList> {
    let filter = Filter {
        text: query.text,
        kind: parsed(&query.kind)?,
        criticality: parsed(&query.criticality)?,
        owner: Some(query.owner).filter(|owner| !owner.is_empty()),
        tag: Some(query.tag).filter(|tag| !tag.is_empty()),
    };
    state.assets.refresh();
    let inventory = state.assets.inventory();
    let settings = &state.alerting.routing().settings;
    let (assets, matching) = if query.labels.is_empty() {
        let (found, matching) = inventory.list(&filter, query.offset, query.limit);
        (found.into_iter().map(|asset| shown(asset, settings)).collect(), matching)
    } else {
        let found = inventory.affected(query.labels.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        let some = found.iter().skip(query.offset).take(query.limit);
        (some.map(|affected| shown_affected(affected, settings)).collect(), found.len())
    };
    Ok(AssetList {
        assets,
        matching: matching as u64,
        total: inventory.len() as u64,
        complete: state.assets.is_complete(),
    })
}

async fn edit_one(state: Arc<AlertState>, wanted: AssetEdit) -> Answer<Asset> {
    let edit = edit_of(&wanted).map_err(invalid)?;
    let kind = edit.kind();
    let _writing = state.assets.writing.lock().await;
    let inventory = state.assets.latest().await?;
    if wanted.create && inventory.get(kind, edit.name()).is_some() {
        let message = format!("there is already a {kind} of this name");
        return Err(fail(FailureKind::Conflict, "asset_exists", &message, "edit that one instead"));
    }
    let plan = blocking(move || inventory.plan(&[edit], &[], clock::now())).await?.map_err(too_large)?;
    let inventory = state.assets.write(plan.rewrite).await?;
    let asset = inventory.get(kind, &wanted.name).ok_or_else(|| unknown(kind))?;
    Ok(shown(asset, &state.alerting.routing().settings))
}

fn edit_of(wanted: &AssetEdit) -> Result<Edit, AssetError> {
    let mut edit = Edit::new(wanted.kind.parse()?, &wanted.name)?;
    if let Some(aliases) = &wanted.aliases {
        edit.set_aliases(aliases.iter().map(String::as_str))?;
    }
    if let Some(owner) = &wanted.owner {
        edit.set_owner(owner)?;
    }
    if let Some(criticality) = &wanted.criticality {
        edit.set_criticality(criticality)?;
    }
    if let Some(tags) = &wanted.tags {
        edit.set_tags(tags.iter().map(String::as_str))?;
    }
    Ok(edit)
}

async fn delete(state: Arc<AlertState>, kind: String, name: String) -> Answer<Asset> {
    let kind: Kind = kind.parse().map_err(invalid)?;
    let _writing = state.assets.writing.lock().await;
    let inventory = state.assets.latest().await?;
    let asset = inventory.get(kind, &name).ok_or_else(|| unknown(kind))?;
    let plan = blocking(move || inventory.plan(&[], &[(kind, name)], clock::now())).await?.map_err(too_large)?;
    state.assets.write(plan.rewrite).await?;
    Ok(shown(asset, &state.alerting.routing().settings))
}

async fn import(state: Arc<AlertState>, order: AssetImportOrder) -> Answer<AssetImport> {
    let AssetImportOrder { file, kind, replace, dry_run } = order;
    let kind = parsed(&kind)?;
    let _writing = state.assets.writing.lock().await;
    let inventory = state.assets.latest().await?;
    if replace && !state.assets.is_complete() {
        return Err(incomplete());
    }
    let routing = state.alerting.routing();
    let prepare = move || prepare_import(table::read(&file, kind), replace, &inventory, &routing.settings);
    let (mut report, rewrite) = blocking(prepare).await??;
    if !dry_run && report.error_count == 0 {
        state.assets.write(rewrite).await?;
        report.imported = true;
    }
    Ok(report)
}

fn prepare_import(
    table: Table,
    replace: bool,
    inventory: &Inventory,
    settings: &Settings,
) -> Answer<(AssetImport, Rewrite)> {
    let Table { edits, errors, error_count, mut warnings } = table;
    if error_count > 0 {
        let errors = errors.iter().map(|(line, it)| AssetFileError { line: *line as u64, message: it.to_string() });
        let report = AssetImport {
            errors: errors.collect(),
            error_count: error_count as u64,
            warnings,
            ..AssetImport::default()
        };
        return Ok((report, Rewrite::default()));
    }
    let deletions = if replace { inventory.missing_from(&edits) } else { Vec::new() };
    let plan = inventory.plan(&edits, &deletions, clock::now()).map_err(too_large)?;
    warnings.extend(unknown_owners(&edits, settings));
    let report = AssetImport {
        added: plan.count(Outcome::Added) as u64,
        changed: plan.count(Outcome::Changed) as u64,
        removed: plan.count(Outcome::Removed) as u64,
        unchanged: plan.unchanged as u64,
        examples: examples(&plan),
        warnings,
        ..AssetImport::default()
    };
    Ok((report, plan.rewrite))
}

fn examples(plan: &Plan) -> Vec<String> {
    let mut examples = Vec::new();
    for (wanted, verb) in [(Outcome::Added, "add"), (Outcome::Changed, "change"), (Outcome::Removed, "remove")] {
        let some = plan.changes.iter().filter(|(outcome, ..)| *outcome == wanted).take(EXAMPLES_MAX);
        examples.extend(some.map(|(_, kind, name)| format!("{verb} {kind} {name}")));
    }
    examples
}

fn unknown_owners(edits: &[Edit], settings: &Settings) -> Option<String> {
    let owners: BTreeSet<&str> = edits.iter().filter_map(Edit::owner).filter(|owner| !owner.is_empty()).collect();
    let unknown: Vec<&str> = owners.into_iter().filter(|owner| !settings.knows_owner(owner)).collect();
    let (named, others) = unknown.split_at(unknown.len().min(EXAMPLES_MAX));
    let others = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    let why = "these owners are no user, group, schedule or receiver, so they cannot be paged";
    (!named.is_empty()).then(|| format!("{why}: {}{others}", named.join(", ")))
}

fn mentions(inventory: &Inventory, names: &[String], erased: &[String]) -> Vec<String> {
    let sought = SoughtNames::new(&inventory.traces_of(names).names);
    let has_name = |asset: &vigil_assets::Asset| {
        asset.aliases.iter().chain(&asset.tags).chain([&asset.name, &asset.owner]).any(|text| sought.occur_in(text))
    };
    let erased = inventory.traces_of(erased);
    inventory.assets_without(&erased).filter(has_name).map(|asset| format!("{} {}", asset.kind, asset.name)).collect()
}

/// If any member may have assets, the erasure is stored even if this node finds nothing: another member may know more.
async fn erase_person(
    state: Arc<AlertState>,
    names: Vec<String>,
    reason: String,
    is_cut_off: bool,
) -> Answer<Option<RequestId>> {
    let assets = &state.assets;
    let may_exist = is_cut_off || assets.was_ever_used();
    if names.is_empty() || !may_exist {
        return Ok(None);
    }
    let _writing = assets.writing.lock().await;
    let inventory = assets.latest().await?;
    let rewrite = blocking(move || inventory.erasure(&inventory.traces_of(&names), clock::now())).await?;
    assets.write(rewrite).await?;
    // Any earlier page may name the person, for example as a former owner.
    assets.destroy_replaced(|_| true, &reason).await
}

/// Converts an asset to its API form.
fn shown(asset: vigil_assets::Asset, settings: &Settings) -> Asset {
    Asset {
        kind: asset.kind.name().into(),
        name: asset.name,
        aliases: asset.aliases,
        owner_known: settings.knows_owner(&asset.owner),
        owner: asset.owner,
        criticality: asset.criticality.map(|criticality| criticality.name().into()),
        tags: asset.tags,
        matched_by: None,
    }
}

pub(in crate::alerts) fn shown_affected(affected: &Affected, settings: &Settings) -> Asset {
    let place = if affected.is_related { " of the first event" } else { "" };
    Asset { matched_by: Some(format!("{}{place}", affected.label)), ..shown(affected.asset.clone(), settings) }
}

/// Parses a parameter that may be empty.
fn parsed<T: std::str::FromStr<Err = AssetError>>(text: &str) -> Answer<Option<T>> {
    if text.is_empty() { Ok(None) } else { text.parse().map(Some).map_err(invalid) }
}

fn invalid(error: AssetError) -> ClusterFailure {
    fail(FailureKind::Invalid, "bad_asset", &error.to_string(), "")
}

fn too_large(error: PlanError) -> ClusterFailure {
    fail(FailureKind::TooLarge, "too_many_assets", &error.to_string(), "nothing was changed")
}

fn unknown(kind: Kind) -> ClusterFailure {
    fail(FailureKind::NotFound, "unknown_asset", &format!("there is no {kind} of this name"), "see: vigil assets")
}

fn incomplete() -> ClusterFailure {
    let message = "this node cannot read a part of the inventory yet";
    fail(FailureKind::Unavailable, "assets_unreadable", message, "wait until it is in sync, or ask another node")
}
