//! Watches starts and exits of processes, through the kernel's notices or by looking at `/proc`.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::Duration;

use vigil_host::limits::NOTICES_MAX;
use vigil_host::processes::{Processes, Stat};
use vigil_host::{Gap, Loss, Subject};
use vigil_model::Timestamp;
use vigil_model::units::duration_text;

use crate::kernel_notices::{Observed, Subscription};
use crate::programs::{Glimpse, Hashes};
use crate::watchers::Context;
use crate::{ProcessSource, now};

/// After a loss, `/proc` is compared with the table once no notice has arrived for this long.
const QUIET: Duration = Duration::from_millis(20);

struct Watcher<'c> {
    context: &'c Context,
    table: Processes,
    hashes: Hashes,
    /// Whether the processes that ran before the start are known. They have no start event.
    has_looked: bool,
}

pub(crate) fn watch(context: &Context, source: ProcessSource) {
    let mut watcher = Watcher { context, table: Processes::default(), hashes: Hashes::default(), has_looked: false };
    let detail = format!("processes that run for less than {} may be missed", duration_text(context.scope.poll));
    let gap = match source {
        ProcessSource::Polling => Gap::unprivileged(Subject::Processes, detail),
        ProcessSource::Kernel => {
            let why = watcher.follow_kernel().err().map(|error| format!(" ({error})")).unwrap_or_default();
            let fix = "run the sensor with CAP_NET_ADMIN, in the host's own process and network namespaces";
            Gap::new(Subject::Processes, format!("{detail}, since the process connector is unavailable{why}"), fix)
        }
    };
    loop {
        let failure = watcher.look();
        context.set_gaps(Subject::Processes, [Some(gap.clone()), failure].into_iter().flatten().collect());
        if !context.pause(Subject::Processes, context.scope.poll) {
            return;
        }
    }
}

impl Watcher<'_> {
    /// Returns only if the connector cannot be used.
    fn follow_kernel(&mut self) -> io::Result<()> {
        let subscription = Subscription::open()?;
        let context = self.context;
        let (sender, observed) = sync_channel(NOTICES_MAX);
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().name("host-connector".to_owned());
            let listener = thread.spawn_scoped(scope, move || subscription.listen(context, &sender))?;
            self.take_all(observed);
            listener.join().unwrap_or_else(|_| Err(io::Error::other("its thread has failed")))
        })
    }

    fn take_all(&mut self, observed: Receiver<(Timestamp, Observed)>) {
        let gap = self.look();
        self.context.set_gaps(Subject::Processes, Vec::from_iter(gap));
        self.context.end_step(Subject::Processes);
        let mut lost = 0;
        // Counts the notices since the first unreported loss, so that a host that is never quiet is compared too.
        let mut since_loss = 0;
        loop {
            let patience = if lost > 0 { QUIET } else { Duration::MAX };
            let is_quiet = match observed.recv_timeout(patience) {
                Ok((time, next)) => {
                    lost += self.take(next, time);
                    false
                }
                Err(RecvTimeoutError::Timeout) => true,
                Err(RecvTimeoutError::Disconnected) => return,
            };
            since_loss += usize::from(lost > 0);
            if is_quiet || since_loss > NOTICES_MAX {
                self.context.send_loss(Subject::Processes, Loss::Kernel, lost);
                self.look();
                (lost, since_loss) = (0, 0);
            }
        }
    }

    /// Returns how many notices were lost at this point.
    fn take(&mut self, observed: Observed, time: Timestamp) -> u64 {
        match observed {
            Observed::Lost(count) => return count,
            Observed::Forked { parent, child } => self.table.forked(parent, child),
            Observed::Exited { pid, status } => self.context.send(self.table.exited(pid, Some(status), time)),
            Observed::Executed { pid, glimpse } => {
                let has_command_line = glimpse.program.command_line.is_some();
                let program = glimpse.with_hash(self.context, &mut self.hashes, time);
                let event = self.table.executed(pid, program, time);
                if !has_command_line || event.is_none() {
                    self.context.send_loss(Subject::Processes, Loss::TooShort, 1);
                }
                self.context.send(event);
            }
        }
        0
    }

    /// Compares `/proc` with the table. Returns what it does not show.
    fn look(&mut self) -> Option<Gap> {
        let host = &self.context.host;
        let pids = match host.pids() {
            Ok(pids) => pids,
            Err(error) => return Some(host.proc_gap(Subject::Processes, "", &error)),
        };
        let stats = pids.iter().filter_map(|pid| Stat::parse(&host.read_proc(&format!("{pid}/stat")).ok()?));
        let time = now();
        let read = |pid| match self.has_looked {
            true => Glimpse::of(host, pid).with_hash(self.context, &mut self.hashes, time),
            false => Glimpse::of(host, pid).without_hash(host),
        };
        let events = self.table.reconcile(stats.collect(), read, time);
        if std::mem::replace(&mut self.has_looked, true) {
            self.context.send(events);
        }
        let detail = match (pids.contains(&1), host.may_inspect_others()) {
            (false, _) => "the processes of other users are hidden",
            (true, false) => "the programs and hashes of other users' processes are unknown",
            (true, true) => return None,
        };
        Some(Gap::unprivileged(Subject::Processes, detail))
    }
}
