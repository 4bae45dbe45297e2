//! The entries of a Delta log. A commit is a file with one action on each line.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::json;
use vigil_model::common::CommonField;
use vigil_model::{Class, NodeId, Timestamp};

use crate::READER_GRACE;
use crate::snapshot::{WRITER_VERSION, writer_id};

/// The column by which a table is partitioned: the date of `_time` in UTC. It is in the paths, not in the files.
pub(crate) const DAY: &str = "day";
/// The oldest protocol, which every engine reads.
pub(crate) const PROTOCOL: Protocol = Protocol { min_reader_version: 1, min_writer_version: 2 };

/// One action: exactly one field is set. Kinds that Vigil does not use leave all of them empty.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Action {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) commit_info: Option<serde_json::Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) protocol: Option<Protocol>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) meta_data: Option<Metadata>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) txn: Option<Txn>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) add: Option<Add>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) remove: Option<Remove>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Protocol {
    min_reader_version: i32,
    min_writer_version: i32,
}

/// The identity and schema of a table.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Metadata {
    /// A UUID.
    pub id: String,
    format: Format,
    schema_string: String,
    partition_columns: Vec<String>,
    created_time: Option<i64>,
    configuration: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Format {
    provider: String,
    #[serde(default)]
    options: BTreeMap<String, String>,
}

/// A named number that changes atomically with the files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Txn {
    pub(crate) app_id: String,
    pub(crate) version: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Add {
    pub(crate) path: String,
    pub(crate) partition_values: BTreeMap<String, String>,
    pub(crate) size: u64,
    pub(crate) modification_time: i64,
    pub(crate) data_change: bool,
    pub(crate) stats: Option<String>,
    pub(crate) tags: Option<BTreeMap<String, String>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Remove {
    pub(crate) path: String,
    pub(crate) deletion_timestamp: Option<i64>,
    pub(crate) data_change: bool,
}

impl Action {
    pub(crate) fn txn(app_id: String, version: u64) -> Action {
        Action { txn: Some(Txn { app_id, version }), ..Action::default() }
    }

    /// `attempt` makes the commit's bytes differ from those of any other writer.
    pub(crate) fn commit_info(operation: &str, attempt: &str, now: Timestamp) -> Action {
        let info = json!({"timestamp": now.millis(), "operation": operation, "engineInfo": "Vigil", "txnId": attempt});
        Action { commit_info: Some(info), ..Action::default() }
    }
}

/// Returns the actions that create the table of a class.
pub fn first_commit(class: Class, writer: &NodeId, random: [u8; 16], now: Timestamp) -> Vec<Action> {
    let id = uuid(random);
    let info = Action::commit_info("CREATE TABLE", &id, now);
    let metadata = Metadata {
        id,
        format: Format { provider: "parquet".to_owned(), options: BTreeMap::new() },
        schema_string: schema(),
        partition_columns: vec![DAY.to_owned()],
        created_time: Some(now.millis()),
        configuration: [
            ("vigil.class".to_owned(), class.to_string()),
            ("delta.deletedFileRetentionDuration".to_owned(), format!("interval {} seconds", READER_GRACE.as_secs())),
        ]
        .into(),
    };
    vec![
        info,
        Action { protocol: Some(PROTOCOL), ..Action::default() },
        Action { meta_data: Some(metadata), ..Action::default() },
        Action::txn(writer_id(writer), WRITER_VERSION),
    ]
}

fn schema() -> String {
    let column = |name: &str, kind: &str, nullable: bool| json!({"name": name, "type": kind, "nullable": nullable, "metadata": {}});
    let mut columns = vec![column("_time", "timestamp", false), column("_id", "string", false)];
    columns.extend(CommonField::ALL.map(|field| column(field.name(), "string", true)));
    columns.extend([column("fields", "string", false), column(DAY, "date", true)]);
    json!({"type": "struct", "fields": columns}).to_string()
}

/// Formats random bytes as a UUID of version 4.
pub fn uuid(mut bytes: [u8; 16]) -> String {
    bytes[6] = 0x40 | (bytes[6] & 0x0f);
    bytes[8] = 0x80 | (bytes[8] & 0x3f);
    let hex = format!("{:032x}", u128::from_be_bytes(bytes));
    [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
}

/// Returns the file of a commit.
pub fn write_commit(actions: &[Action]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for action in actions {
        serde_json::to_writer(&mut bytes, action).expect("texts and numbers have a JSON form");
        bytes.push(b'\n');
    }
    bytes
}

/// Parses the file of a commit.
pub fn parse_commit(bytes: &[u8]) -> Result<Vec<Action>, serde_json::Error> {
    serde_json::Deserializer::from_slice(bytes).into_iter().collect()
}
