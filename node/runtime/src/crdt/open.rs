//! Opens a data directory: key, log, index.

pub(crate) mod ownership;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use vigil_backup::is_unfinished;
use vigil_crdt::control::{Control, LoadedBlock};
use vigil_crdt::{LogStore, Recovered};
use vigil_crdt_object_store::MARK;
use vigil_crdt_rocksdb::{Options, RocksStore};
use vigil_data_dir::{INDEX_DIR, LOG_DIR, file_modes, make_private_dir};
use vigil_encryption::unlock;
use vigil_index_tantivy::{PartitionOptions, Partitions, Verify};
use vigil_model::NodeId;
use vigil_model::cipher::Cipher;
use vigil_settings::Settings;

use crate::base::cluster::identity::Identity;
use crate::base::encryption::BodyEncryptor;
use crate::base::error::RunError;
use crate::base::os::open_files;
use crate::base::public_name::PublicName;
use crate::base::started::Started;
use crate::crdt::erased::marks::Marks;
use crate::crdt::integrity::audit::{DamageReports, watch_damage};
use crate::crdt::interest::fold;

/// An open data directory.
pub(crate) struct Opened {
    pub(crate) identity: Identity,
    pub(crate) store: Arc<dyn LogStore>,
    /// The same store, for repairs of its files.
    pub(crate) rocks: Arc<RocksStore>,
    /// Set if plaintext bodies may still have to be encrypted.
    pub(crate) encryptor: Option<BodyEncryptor>,
    /// Set if the directory is encrypted.
    pub(crate) cipher: Option<Arc<dyn Cipher>>,
    /// Damage reported by readers of the store.
    pub(crate) damage_reports: DamageReports,
    /// All locally stored control records of this cluster.
    pub(crate) control: Vec<LoadedBlock>,
    /// Membership and access according to those records.
    pub(crate) membership: Control,
    pub(crate) partitions: Partitions,
    pub(crate) recovered: Recovered,
    /// A warning if the log has lost its end; otherwise empty.
    pub(crate) lost_end: String,
    /// When opening started.
    pub(crate) begun: Instant,
}

/// Opens `settings.data_dir`, creating it if needed.
pub(crate) fn open(settings: &Settings) -> Result<Opened, RunError> {
    let begun = Instant::now();
    let dir = &settings.data_dir;
    if is_unfinished(dir) {
        return Err(RunError::Restoring(dir.clone()));
    }
    crate::crdt::rebuild::finish_swap(dir)?;
    let unlocked = unlock(dir, &settings.storage.keys)?;
    make_private_dir(dir)?;
    let cipher = unlocked.as_ref().map(|unlocked| unlocked.cipher.clone());
    let store =
        Arc::new(RocksStore::open(dir.join(LOG_DIR), &Options { cipher: cipher.clone(), ..store_options(settings) })?);
    let damage_reports = watch_damage(&store);
    #[cfg(unix)]
    tighten_cold_storage(&settings.cold_storage.location.to);
    // The store's lock is held from here on, so no other process uses this directory.
    crate::crdt::backup::create::clean(dir);
    let mut identity = Identity::load(dir, &settings.name)?;
    identity.home.contacts.extend(crate::crdt::rebuild::contacts_while_recovering(dir));
    let recovered = store.recovered();
    if recovered.heads.is_empty() {
        crate::base::defaults::set_up(dir)?;
    }
    let (control, damaged) = vigil_crdt::control::load_sound(&*store)?;
    for error in &damaged {
        tracing::error!(%error, "a record of membership or access is damaged: it has no effect until it is fetched \
            again from a peer");
    }
    let membership = fold(&identity, &control);
    let writer_bytes = settings.index.memory as usize;
    let log_local_seq = recovered.local_seq;
    // Verification and rebuilds run while the node serves requests: see the follower.
    let marks = Marks::new(dir);
    let options = PartitionOptions {
        writer_bytes,
        log_local_seq,
        verify: Verify::Later,
        stale: marks.left()?,
        cipher: cipher.clone(),
    };
    let partitions = Partitions::open(&dir.join(INDEX_DIR), &options)?;
    marks.clear()?;
    // An earlier release leaves these behind.
    let _ = (std::fs::remove_dir_all(dir.join("index.old")), std::fs::remove_file(dir.join("index.dropped")));
    let lost_end = lost_end(store.engine().write_ahead_damage(), partitions.was_ahead(), recovered.local_seq);
    let plain_left = unlocked.as_ref().is_some_and(|unlocked| unlocked.plain_left);
    let encryptor = plain_left.then(|| BodyEncryptor { store: store.clone(), dir: dir.clone() });
    Ok(Opened {
        identity,
        store: store.clone(),
        rocks: store,
        encryptor,
        cipher,
        damage_reports,
        control,
        membership,
        partitions,
        recovered,
        lost_end,
        begun,
    })
}

/// Describes a loss that RocksDB does not report. The index only holds durable data, so if it has `seen` more than the
/// log, the loss is certain; a power failure may damage a write that was never acknowledged.
fn lost_end(damaged_log: Option<&str>, seen: Option<u64>, local_seq: u64) -> String {
    let loss = match seen {
        Some(seen) => format!(", but the index had seen block {seen}: acknowledged events were lost by the disk"),
        None if damaged_log.is_some() => {
            ": unless a power failure interrupted the last write, later events were lost by the disk".to_owned()
        }
        None => return String::new(),
    };
    let cause = damaged_log.map_or_else(String::new, |damage| format!("{damage}; "));
    format!(
        "{cause}the log ends at block {local_seq} of the local sequence{loss}. What peers hold is fetched again; for the \
         rest, restore a backup. Check the latest changes to members, tokens, accounts, rules and holds"
    )
}

pub(crate) fn store_options(settings: &Settings) -> Options {
    Options {
        cache_bytes: settings.storage.cache as usize,
        max_disk: settings.storage.max_disk,
        min_free: settings.storage.min_free,
        open_files: open_files::of_store(open_files::raise()),
        ..Options::default()
    }
}

impl Opened {
    /// Returns the data for the startup banner.
    pub(crate) fn started(
        &self,
        settings: &Settings,
        http: SocketAddr,
        listen: SocketAddr,
        tls: Option<&vigil_api::Tls>,
    ) -> Started {
        Started {
            name: self.identity.name.clone(),
            node_id: self.identity.log.node.to_string(),
            data_dir: settings.data_dir.clone(),
            http,
            listen,
            fingerprint: tls.map(vigil_api::Tls::fingerprint),
            public_url: settings.public_url.as_ref().map(ToString::to_string),
            certificate_warning: tls
                .and_then(|tls| PublicName::of(settings)?.problem(tls))
                .map(|it| format!("{}; {}", it.detail, it.fix)),
            setup_code: None,
            needs_credentials: false,
            // Until its admission has arrived, a node knows no members, not even itself.
            members: self.membership.active_members().count().max(1),
            new: self.identity.new,
            just_joined: self.identity.home.is_joined() && self.membership.member(&self.identity.log.node).is_none(),
            events: self.recovered.records[usize::from(vigil_model::Class::Logs.number())],
            cluster: self.identity.home.cluster.to_string(),
            cut: self.losses(),
            rebuilding_index: self.partitions.resume() == 1 && self.recovered.local_seq > 0,
            took_ms: self.begun.elapsed().as_millis() as u64,
        }
    }

    /// Describes the data lost since the last run.
    fn losses(&self) -> Vec<String> {
        let cut = self.recovered.cut.iter().map(|(log, seq, why)| format!("block {seq} of {log}: {why}"));
        cut.chain((!self.lost_end.is_empty()).then(|| self.lost_end.clone())).collect()
    }
}

/// Tightens the permissions of cold storage if it is a directory. Runs in the background: a hanging network mount must
/// not delay startup.
fn tighten_cold_storage(to: &str) {
    let Some(dir) = to.strip_prefix("file://").map(PathBuf::from) else { return };
    let work = move || file_modes::tighten(&dir, |name| name == MARK || NodeId::parse(name).is_some());
    if let Err(error) = std::thread::Builder::new().name("file-modes".to_owned()).spawn(work) {
        tracing::warn!(%error, "cannot check the permissions of cold storage");
    }
}
