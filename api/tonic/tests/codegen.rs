//! Generates the files in `src/generated` from those in `proto`. This is a test so that a build needs no protobuf compiler.
#![cfg(test)]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use prost::Message;
use tonic_prost_build::FileDescriptorSet;

const HEADER: &str = "//! Generated from `api/tonic/proto` by `cargo xtask golden api-tonic`. Do not edit.\n\n";

/// Rows have their own implementation, in `rows.rs`.
fn derives_deserialize(message: &str) -> bool {
    !message.ends_with("Request") && !["Row", "Value", "ValueList"].contains(&message)
}

fn in_crate(path: &str) -> PathBuf {
    // A test starts in the folder of its crate.
    std::path::absolute(path).unwrap()
}

fn output_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Compiles the `.proto` files. The result includes their comments, which reflection then serves.
/// Python names modules after their folder, which is therefore not `vigil`, the package of the SDK.
fn descriptor_set(grpcurl: &Path, scratch: &Path) -> Vec<u8> {
    let target = scratch.join("descriptors");
    let mut command = Command::new(grpcurl);
    command.arg("-import-path").arg(in_crate("proto")).arg("-protoset-out").arg(&target);
    for file in fs::read_dir(in_crate("proto/vigil_grpc/v1")).unwrap() {
        command.arg("-proto").arg(Path::new("vigil_grpc/v1").join(file.unwrap().file_name()));
    }
    output_of(command.arg("list"));
    fs::read(target).unwrap()
}

/// Responses are deserialized from the JSON of the HTTP routes, so their fields have the same names.
fn rust_code(descriptors: FileDescriptorSet, scratch: &Path) -> String {
    let mut builder = tonic_prost_build::configure().build_client(false).btree_map(".").out_dir(scratch);
    for message in descriptors.file.iter().flat_map(|file| &file.message_type) {
        let name = message.name();
        if derives_deserialize(name) {
            let attributes = "#[derive(serde::Deserialize)] #[serde(default)]";
            builder = builder.message_attribute(format!(".vigil.v1.{name}"), attributes);
        }
    }
    // `class` is a keyword in most of the clients' languages.
    let builder = builder.field_attribute(".vigil.v1.Subscription.event_class", "#[serde(rename = \"class\")]");
    builder.compile_fds(descriptors).unwrap();
    HEADER.to_owned() + &fs::read_to_string(scratch.join("vigil.v1.rs")).unwrap()
}

#[test]
fn the_generated_files_match_the_proto_files() {
    let clients = output_of(&mut Command::new(in_crate("../../scripts/clients")));
    let grpcurl = Path::new(clients.trim()).join("grpcurl/bin/grpcurl");
    if !grpcurl.is_file() {
        eprintln!("skipped: scripts/clients needs micromamba to fetch grpcurl");
        return;
    }
    let scratch = tempfile::tempdir().unwrap();
    let descriptors = descriptor_set(&grpcurl, scratch.path());
    let code = rust_code(FileDescriptorSet::decode(descriptors.as_slice()).unwrap(), scratch.path());

    for (name, fresh) in [("vigil.v1.binpb", descriptors), ("vigil.v1.rs", code.into_bytes())] {
        let path = in_crate("src/generated").join(name);
        if fs::read(&path).is_ok_and(|committed| committed == fresh) {
            continue;
        }
        assert!(std::env::var_os("UPDATE_EXPECT").is_some(), "{name} is stale: run `cargo xtask golden api-tonic`");
        fs::write(path, fresh).unwrap();
    }
}

/// A field with another name than in the JSON would silently stay empty.
#[test]
fn every_field_of_a_response_exists_in_the_http_api() {
    let openapi: serde_json::Value = serde_json::from_slice(&fs::read(in_crate("../openapi.json")).unwrap()).unwrap();
    let descriptors = FileDescriptorSet::decode(&include_bytes!("../src/generated/vigil.v1.binpb")[..]).unwrap();
    let mut unknown = Vec::new();
    for message in descriptors.file.iter().flat_map(|file| &file.message_type) {
        let schema = match message.name() {
            "AcknowledgeResponse" => "Acknowledged",
            "Durability" => "Durable",
            "Gap" => "SubscriptionGap",
            "GetStatusResponse" => "Status",
            "IngestResponse" => "IngestAnswer",
            "ListSubscriptionsResponse" => "SubscriptionList",
            "QueryResponse" => "QueryAnswer",
            // These are assembled from the lines of a stream.
            "SubscribeResponse" | "TailResponse" => continue,
            name if derives_deserialize(name) => name,
            _ => continue,
        };
        let properties = &openapi["components"]["schemas"][schema]["properties"];
        let absent = message.field.iter().filter(|field| properties.get(field.name()).is_none());
        unknown.extend(absent.map(|field| format!("{}.{}", message.name(), field.name())));
    }
    assert_eq!(unknown, ["GetStatusResponse.json", "Subscription.event_class"], "only these are filled otherwise");
}
