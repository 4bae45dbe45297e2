//! `vigil export --format native`: downloads an archive of signed blocks from the node.

use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use vigil_backend::{PeerState, PeerStatus};
use vigil_client::{Client, Exit, Failure, StreamError};
use vigil_crdt::archive::{Decoder, Item, Totals};
use vigil_model::units::{count_text, events_text};

use super::progress::Progress;
use super::{ExportArgs, cannot};
use crate::Context;
use crate::commands::peers;
use crate::output::missing_data::report_gaps;

/// Size of the read buffer.
const PIECE_BYTES: usize = 256 * 1024;

/// Writes the archive atomically and reports how many bodies it lacks.
pub(super) fn write(context: &Context, args: &ExportArgs, part: &Path) -> Result<Exit, Failure> {
    if !args.question.query.is_empty() {
        let message = "an archive holds whole blocks: a query cannot select events in it";
        return Err(Failure::new(Exit::Usage, message).hint("choose by --node, --log, --class, --from and --to"));
    }
    let client = context.client()?;
    let lagging = lagging_members(&client, args);
    let mut stream = client.stream("/v1/export", &parameters(args)).map_err(|why| match why {
        StreamError::NoAnswer(why) => client.failure(&why),
        StreamError::Refused(reply) => reply.refused(),
    })?;
    let mut file = File::create(part).map_err(|error| cannot(part, &error))?;
    let totals = copy(&mut stream, &mut file, part, &mut Progress::new(&context.style))?;
    file.sync_all().map_err(|error| cannot(part, &error))?;
    std::fs::rename(part, &args.file).map_err(|error| cannot(&args.file, &error))?;
    let blocks = count_text(totals.blocks);
    let events = events_text(totals.records);
    context.style.note(&format!("{blocks} blocks with {events} in {}", args.file.display()));
    report_gaps(&context.style, &[], &lagging);
    if totals.left_out == 0 {
        return Ok(Exit::Ok);
    }
    let left_out = count_text(totals.left_out);
    context.style.note(&format!(
        "{left_out} bodies are not in it: they have expired, are in cold storage, or no connected member has them"
    ));
    Ok(Exit::Partial)
}

/// Returns a warning for each selected member that may have blocks which the node lacks. That is no failure, because
/// archives are how a node that is cut off hands its events over.
fn lagging_members(client: &Client, args: &ExportArgs) -> Vec<String> {
    let is_selected = |peer: &PeerStatus| {
        let is_named = args.node.iter().any(|node| peer.name == *node || peer.node.starts_with(node));
        let has_named_log = args.log.iter().any(|log| log.starts_with(&peer.node));
        (args.node.is_empty() || is_named) && (args.log.is_empty() || has_named_log)
    };
    let may_have_more =
        |peer: &PeerStatus| matches!(peer.state, PeerState::Offline | PeerState::Connecting | PeerState::CatchingUp);
    // If the node does not answer, the export itself fails with the reason.
    let members = peers::fetch(client).unwrap_or_default().into_iter();
    let warning =
        |peer: PeerStatus| format!("the archive may lack the latest events of {} ({})", peer.name, peer.state);
    members.filter(is_selected).filter(may_have_more).map(warning).collect()
}

fn parameters(args: &ExportArgs) -> Vec<(&'static str, String)> {
    let given = [("from", &args.question.from), ("to", &args.question.to), ("class", &args.question.class)];
    let given = given.into_iter().filter_map(|(name, value)| Some((name, value.clone()?)));
    let lists = args.log.iter().map(|log| ("log", log.clone())).chain(args.node.iter().map(|it| ("node", it.clone())));
    given.chain(lists).collect()
}

/// Copies the archive to its end. Fails if it is truncated.
fn copy(from: &mut impl Read, to: &mut File, path: &Path, progress: &mut Progress) -> Result<Totals, Failure> {
    let mut decoder = Decoder::default();
    let mut piece = vec![0; PIECE_BYTES];
    let mut events = 0;
    let mut totals = None;
    loop {
        let read = from.read(&mut piece).map_err(|error| broken(&error))?;
        if read == 0 {
            break;
        }
        to.write_all(&piece[..read]).map_err(|error| cannot(path, &error))?;
        decoder.push(&piece[..read]);
        while let Some(item) = decoder.next_item().map_err(|error| broken(&error))? {
            match item {
                Item::Manifest(_) => {}
                Item::Block(frame) => {
                    let header = frame.header.as_ref().expect("the decoder takes none without");
                    let bodies = frame.bodies.iter().filter_map(|(class, _)| header.header.body(*class));
                    events += bodies.map(|body| u64::from(body.count)).sum::<u64>();
                }
                Item::End(declared) => totals = Some(declared),
            }
            progress.at(events);
        }
    }
    progress.end();
    decoder.finish().map_err(|error| broken(&error))?;
    Ok(totals.expect("it came to its end"))
}

fn broken(error: &dyn std::fmt::Display) -> Failure {
    Failure::new(Exit::Partial, format!("the node did not send all of it: {error}"))
        .hint("see its log for the reason, then try again")
}
