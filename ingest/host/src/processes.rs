//! The table of processes, and the events of their starts and exits.
//!
//! A start is the execution of a program. A process that only forks, such as a server's worker, has no events.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::Timestamp;

use crate::event::Kind;
use crate::limits::COMMAND_LINE_BYTES_MAX;
use crate::{Event, Subject, User, text_of};

const STARTED: Kind = Kind { category: "process", event_type: "start", action: "process_started" };
const EXITED: Kind = Kind { category: "process", event_type: "end", action: "process_exited" };

/// The kernel cuts names at this length.
const NAME_BYTES: usize = 15;
const PF_FORKNOEXEC: u64 = 0x40;
const PF_KTHREAD: u64 = 0x20_0000;

/// What a process runs. Whatever could not be read is `None`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Program {
    /// The kernel's short name.
    pub name: Option<String>,
    pub image: Option<String>,
    /// Whether the file is gone, or has only ever been in memory.
    pub is_deleted: bool,
    /// The arguments, separated by NUL.
    pub command_line: Option<String>,
    pub is_truncated: bool,
    pub directory: Option<String>,
    /// The effective user.
    pub user: Option<User>,
    /// The user who has logged in, which `su` and `sudo` do not change.
    pub login_id: Option<u32>,
    pub sha256: Option<String>,
}

impl Program {
    /// Takes `/proc/PID/cmdline`, which is empty once the process has ended.
    pub fn set_command_line(&mut self, bytes: &[u8]) {
        let bytes = bytes.strip_suffix(&[0]).unwrap_or(bytes);
        self.is_truncated = bytes.len() > COMMAND_LINE_BYTES_MAX;
        let text = text_of(&bytes[..bytes.len().min(COMMAND_LINE_BYTES_MAX)]);
        self.command_line = Some(text.trim_end_matches('\0').to_owned()).filter(|text| !text.is_empty());
    }

    /// Takes the link `/proc/PID/exe`.
    pub fn set_image(&mut self, link: &[u8]) {
        let path = link.strip_suffix(b" (deleted)");
        self.is_deleted = path.is_some();
        self.image = Some(text_of(path.unwrap_or(link)));
    }

    /// Returns the image together with the name by which it was called, if that differs: `nc` is a link to `nc.openbsd`,
    /// and the image of a script is its interpreter. Rules look for either at the end of a path.
    fn image_names(&self) -> Option<Vec<String>> {
        let name = self.name.as_deref()?;
        let file = self.image.as_deref().and_then(|image| image.rsplit('/').next()).unwrap_or_default();
        let is_same = file == name || (name.len() == NAME_BYTES && file.starts_with(name));
        (!is_same).then(|| self.image.iter().cloned().chain([format!("/{name}")]).collect())
    }

    pub(crate) fn label(&self) -> &str {
        self.image.as_ref().or(self.name.as_ref()).map_or("an unknown program", String::as_str)
    }
}

/// Returns the name and the effective user in `/proc/PID/status`.
pub fn parse_status(text: &str) -> Option<(&str, u32)> {
    let value = |key: &str| text.lines().find_map(|line| line.strip_prefix(key));
    Some((value("Name:\t")?, value("Uid:")?.split_whitespace().nth(1)?.parse().ok()?))
}

/// What `/proc/PID/stat` says about a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stat {
    pid: u32,
    parent: u32,
    name: String,
    /// In ticks since the boot. It tells apart two processes with one number.
    started: u64,
    has_executed: bool,
}

impl Stat {
    /// Returns `None` for a thread of the kernel, and for a process that has ended.
    pub fn parse(text: &str) -> Option<Stat> {
        // The name may contain anything, including parentheses.
        let (pid, rest) = text.split_once(" (")?;
        let (name, rest) = rest.rsplit_once(") ")?;
        let columns: Vec<&str> = rest.split(' ').take(20).collect();
        let number = |index: usize| columns.get(index)?.parse::<u64>().ok();
        let flags = number(6)?;
        let has_ended = matches!(columns[0], "Z" | "X") && number(17)? <= 1;
        if has_ended || flags & PF_KTHREAD != 0 {
            return None;
        }
        Some(Stat {
            pid: pid.parse().ok()?,
            parent: columns[1].parse().ok()?,
            name: name.to_owned(),
            started: number(19)?,
            has_executed: flags & PF_FORKNOEXEC == 0,
        })
    }
}

#[derive(Debug, Default)]
struct Process {
    program: Arc<Program>,
    /// Otherwise it still runs its parent's program.
    has_executed: bool,
    parent_id: Option<u32>,
    /// What the parent ran at the fork. The parent may be gone when the child executes.
    parent: Option<Arc<Program>>,
    /// What the last look at `/proc` has shown.
    stat: Option<Stat>,
}

/// The running processes. The kernel's limit of processes bounds it.
#[derive(Debug, Default)]
pub struct Processes {
    running: BTreeMap<u32, Process>,
}

impl Processes {
    pub fn forked(&mut self, parent_id: u32, child: u32) {
        let parent = self.program_of(parent_id);
        let program = parent.clone().unwrap_or_default();
        self.running.insert(child, Process { program, parent_id: Some(parent_id), parent, ..Process::default() });
    }

    /// Returns `None` if the program has been reported already. Two executions have then followed each other so
    /// quickly that the second was read both times, and the first is lost.
    pub fn executed(&mut self, pid: u32, program: Program, now: Timestamp) -> Option<Event> {
        let process = self.running.entry(pid).or_default();
        if process.has_executed && program.command_line.is_some() && *process.program == program {
            return None;
        }
        process.program = Arc::new(program);
        process.has_executed = true;
        process.stat = None;
        Some(process.start_event(pid, now))
    }

    /// `status` is that of `wait`, if it is known.
    pub fn exited(&mut self, pid: u32, status: Option<u32>, now: Timestamp) -> Option<Event> {
        let process = self.running.remove(&pid).filter(|process| process.has_executed)?;
        let signal = status.map(|status| status & 0x7f).filter(|signal| *signal != 0);
        let code = status.filter(|_| signal.is_none()).map(|status| (status >> 8) & 0xff);
        let label = process.program.label();
        let message = match (code, signal) {
            (Some(code), _) => format!("{label} exited with code {code}"),
            (_, Some(signal)) => format!("{label} was ended by signal {signal}"),
            _ => format!("{label} exited"),
        };
        Some(process.event(EXITED, pid, now, message).with("ExitCode", code).with("Signal", signal))
    }

    /// Brings the table in line with `/proc`, and returns the starts and exits that this shows.
    pub fn reconcile(
        &mut self,
        mut stats: Vec<Stat>,
        mut read: impl FnMut(u32) -> Program,
        now: Timestamp,
    ) -> Vec<Event> {
        let alive: BTreeSet<(u32, u64)> = stats.iter().map(|stat| (stat.pid, stat.started)).collect();
        let is_alive = |pid: u32, process: &Process| match &process.stat {
            Some(stat) => alive.contains(&(pid, stat.started)),
            None => alive.range((pid, 0)..=(pid, u64::MAX)).next().is_some(),
        };
        let ended = self.running.iter().filter(|(pid, process)| !is_alive(**pid, process));
        let ended: Vec<u32> = ended.map(|(pid, _)| *pid).collect();
        let mut events: Vec<Event> = ended.into_iter().filter_map(|pid| self.exited(pid, None, now)).collect();
        // Parents come before their children.
        stats.sort_by_key(|stat| (stat.started, stat.pid));
        for stat in stats {
            events.extend(self.take_in(stat, &mut read, now));
        }
        events
    }

    fn take_in(&mut self, stat: Stat, read: &mut impl FnMut(u32) -> Program, now: Timestamp) -> Option<Event> {
        let pid = stat.pid;
        let is_new = !self.running.contains_key(&pid);
        if is_new {
            self.forked(stat.parent, pid);
        }
        let process = self.running.get_mut(&pid)?;
        let is_renamed = process.stat.as_ref().is_some_and(|before| before.name != stat.name);
        let is_first_execution = stat.has_executed && !process.has_executed;
        process.has_executed = stat.has_executed;
        process.stat = Some(stat);
        if !is_new && !is_renamed && !is_first_execution {
            return None;
        }
        let program = read(pid);
        // A program may also rename itself.
        let is_same_image = program.image.is_some() && program.image == process.program.image;
        let is_same = is_same_image || program.command_line == process.program.command_line;
        if !is_new && !is_first_execution && is_same {
            return None;
        }
        process.program = Arc::new(program);
        process.has_executed.then(|| process.start_event(pid, now))
    }

    fn program_of(&self, pid: u32) -> Option<Arc<Program>> {
        self.running.get(&pid).map(|process| process.program.clone())
    }
}

impl Process {
    fn start_event(&self, pid: u32, now: Timestamp) -> Event {
        let program = &*self.program;
        let parent = self.parent.as_deref();
        let message = match &program.command_line {
            Some(command_line) => format!("started:\0{command_line}"),
            None => format!("started {}, whose command line could not be read", program.label()),
        };
        self.event(STARTED, pid, now, message)
            .with("CurrentDirectory", program.directory.as_deref())
            .with("LogonId", program.login_id)
            .with("ImageDeleted", program.is_deleted.then_some(true))
            .with("ImageNames", program.image_names())
            .with("ParentImageNames", parent.and_then(Program::image_names))
            .with("ParentImage", parent.and_then(|parent| parent.image.as_deref()))
            .with("ParentCommandLine", parent.and_then(|parent| parent.command_line.as_deref()))
            .with("ParentUser", parent.and_then(|parent| parent.user.as_ref()).map(|user| user.name.as_str()))
    }

    fn event(&self, kind: Kind, pid: u32, now: Timestamp, message: String) -> Event {
        let program = &*self.program;
        Event::new(Subject::Processes, kind, now, message)
            .with("ProcessId", pid)
            .with("ParentProcessId", self.parent_id)
            .with("ProcessName", program.name.as_deref())
            .with("Image", program.image.as_deref())
            .with("CommandLine", program.command_line.as_deref())
            .with("CommandLineTruncated", program.is_truncated.then_some(true))
            .with_hash(program.sha256.as_deref())
            .by(program.user.as_ref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::messages;

    const NOW: Timestamp = Timestamp(0);

    fn program(command_line: &str) -> Program {
        let image = command_line.split(' ').next().map(|name| format!("/bin/{name}"));
        Program { image, command_line: Some(command_line.to_owned()), ..Program::default() }
    }

    /// Each process is (pid, start, command line); one whose command line ends in `&` has only forked.
    fn look(table: &mut Processes, processes: &[(u32, u64, &str)]) -> Vec<Event> {
        let stat = |&(pid, started, line): &(u32, u64, &str)| Stat {
            pid,
            parent: 1,
            name: line.to_owned(),
            started,
            has_executed: !line.ends_with('&'),
        };
        let read = |pid| program(processes.iter().find(|process| process.0 == pid).unwrap().2);
        table.reconcile(processes.iter().map(stat).collect(), read, NOW)
    }

    #[test]
    fn a_name_cannot_forge_the_columns_after_it() {
        let line = |name: &str, state: &str, flags: u64| {
            format!("7 ({name}) {state} 3 7 7 0 -1 {flags} 0 0 0 0 0 0 0 0 20 0 1 0 555 0 0")
        };
        let stat = Stat::parse(&line("a) Z 9 (b", "S", 0x40)).unwrap();
        assert_eq!(stat, Stat { pid: 7, parent: 3, name: "a) Z 9 (b".to_owned(), started: 555, has_executed: false });
        assert_eq!(Stat::parse(&line("a", "Z", 0)), None);
        assert_eq!(Stat::parse(&line("kworker", "I", PF_KTHREAD)), None);
    }

    #[test]
    fn looks_show_executions_exits_and_reused_numbers() {
        let mut table = Processes::default();
        look(&mut table, &[(1, 0, "init")]);
        let events = look(&mut table, &[(1, 0, "init"), (5, 10, "sh a"), (6, 11, "init &")]);
        assert_eq!(messages(&events), ["started: sh a"]);
        assert_eq!(events[0].fields["ParentImage"], "/bin/init");
        let events = look(&mut table, &[(1, 0, "init renamed"), (5, 20, "sh a"), (6, 11, "ls")]);
        assert_eq!(messages(&events), ["/bin/sh exited", "started: ls", "started: sh a"]);
        let events = look(&mut table, &[(1, 0, "init renamed"), (5, 20, "vi"), (6, 11, "ls")]);
        assert_eq!(messages(&events), ["started: vi"]);
    }

    #[test]
    fn a_child_names_a_parent_that_has_exited() {
        let mut table = Processes::default();
        table.executed(5, program("sh"), NOW);
        table.forked(5, 6);
        table.forked(5, 7);
        assert_eq!(table.exited(5, Some(3 << 8), NOW).unwrap().fields["ExitCode"], 3);
        assert_eq!(table.executed(6, program("sh"), NOW).unwrap().fields["ParentCommandLine"], "sh");
        assert_eq!(table.executed(6, program("sh"), NOW), None, "one execution was read twice");
        assert_eq!(table.exited(7, Some(0), NOW), None, "it has only forked");
        assert!(look(&mut table, &[(6, 1, "sh")]).is_empty(), "a look after a loss repeats nothing");
        assert_eq!(table.exited(6, Some(9), NOW).unwrap().fields["Signal"], 9);
    }

    #[test]
    fn a_long_command_line_is_cut_and_marked() {
        let mut program = Program::default();
        program.set_command_line(b"ls\0-l\0");
        assert_eq!((program.command_line.as_deref(), program.is_truncated), (Some("ls\0-l"), false));
        program.set_command_line(&[b'a'; COMMAND_LINE_BYTES_MAX + 1]);
        assert_eq!((program.command_line.unwrap().len(), program.is_truncated), (COMMAND_LINE_BYTES_MAX, true));
    }
}
