//! Watches listening ports and connections, and finds the processes that have them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;

use vigil_host::sockets::{self, Change, Protocol, Socket, Sockets};
use vigil_host::{Gap, Subject};

use crate::host::Host;
use crate::now;
use crate::programs::Glimpse;
use crate::watchers::Context;

/// Each table, and whether every kernel has it.
const TABLES: [(&str, Protocol, bool); 4] = [
    ("net/tcp", Protocol::Tcp, true),
    ("net/udp", Protocol::Udp, true),
    ("net/tcp6", Protocol::Tcp, false),
    ("net/udp6", Protocol::Udp, false),
];

pub(crate) fn watch(context: &Context) {
    let sees_others = context.host.may_inspect_others();
    let mut known = Sockets::default();
    loop {
        let gap = match read_tables(&context.host) {
            Ok(sockets) => {
                let mut changes = known.look(&sockets);
                changes.retain(|change| context.scope.collect.contains(&change.subject()));
                report(context, &changes);
                let detail = "the processes behind other users' ports and connections are unknown";
                (!sees_others).then(|| Gap::unprivileged(Subject::Ports, detail))
            }
            Err(gap) => Some(gap),
        };
        context.set_gaps(Subject::Ports, Vec::from_iter(gap));
        if !context.pause(Subject::Ports, context.scope.poll) {
            return;
        }
    }
}

/// Fails if a table is missing, since its ports would seem closed.
fn read_tables(host: &Host) -> Result<Vec<Socket>, Gap> {
    let mut all = Vec::new();
    for (name, protocol, is_required) in TABLES {
        match host.read_proc(name) {
            Ok(text) => all.extend(sockets::parse(protocol, &text)),
            Err(error) if error.kind() == ErrorKind::NotFound && !is_required => {}
            Err(error) => return Err(host.proc_gap(Subject::Ports, name, &error)),
        }
    }
    Ok(all)
}

fn report(context: &Context, changes: &[Change]) {
    let host = &context.host;
    let time = now();
    let owners = owners(host, changes.iter().filter_map(|change| Some(change.socket?.inode)).collect());
    let pids: BTreeSet<u32> = owners.values().copied().collect();
    let programs: BTreeMap<_, _> = pids.into_iter().map(|pid| (pid, Glimpse::of(host, pid).program)).collect();
    context.send(changes.iter().map(|change| {
        let pid = change.socket.and_then(|socket| owners.get(&socket.inode));
        let user = change.socket.and_then(|socket| host.user(socket.user_id));
        change.event(pid.map(|pid| (*pid, &programs[pid])), user.as_ref(), time)
    }));
}

/// Returns a process for each of these sockets, as far as the open files of processes can be seen.
fn owners(host: &Host, mut inodes: BTreeSet<u64>) -> BTreeMap<u64, u32> {
    let mut owners = BTreeMap::new();
    let mut pids = if inodes.is_empty() { Vec::new() } else { host.pids().unwrap_or_default() };
    // New sockets mostly belong to young processes, which come last.
    while let Some(pid) = pids.pop().filter(|_| !inodes.is_empty()) {
        for entry in fs::read_dir(host.proc_path(&format!("{pid}/fd"))).into_iter().flatten().flatten() {
            let link = fs::read_link(entry.path()).unwrap_or_default();
            let inode = link.to_str().and_then(|link| link.strip_prefix("socket:[")?.strip_suffix(']')?.parse().ok());
            if let Some(inode) = inode.filter(|inode| inodes.remove(inode)) {
                owners.insert(inode, pid);
            }
        }
    }
    owners
}
