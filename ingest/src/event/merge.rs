//! Merges what a sender has said about a [pushed](crate::pushed) line with what was read from that line.
//!
//! The sender wins every conflict, so that a program cannot pass for another. The line's value becomes `NAME_extracted`.

use std::time::Duration;

use vigil_model::common::CommonField;
use vigil_model::limits::RECORD_BYTES_MAX;
use vigil_model::{Timestamp, Value, roles};
use vigil_query::stream::STREAM_FIELDS;

use super::{EventWriter, MESSAGE, SOURCE};
use crate::draft::{Draft, extracted_name};
use crate::fields::Assumed;
use crate::formats::mixed::STACK_TRACE;
use crate::pushed::{Input, Item, Line, Message, Part, Pushed, Reading, Sender, is_stamped, states_level};
use crate::writer::WriteOutcome;
use crate::{Batch, DecoderConfig, Format, Refusal};

/// Where an agent has put the line. The first that holds text counts.
const LINE_NAMES: [&str; 2] = [MESSAGE, "log"];
/// Another cluster has stored the event, and has read its line if it was meant to.
const FORWARDED: &str = "vigil.id";
const SYSLOG_PROGRAM: &str = "log.syslog.appname";
/// Times that are closer than this say the same, because many formats have only whole seconds.
const SAME_TIME_WITHIN: Duration = Duration::from_secs(1);

impl EventWriter {
    /// Creates a writer that keeps its events, as they are before the stages, for [`EventWriter::take_collected`].
    pub(crate) fn collecting(decoder_config: DecoderConfig) -> EventWriter {
        EventWriter { collected: Some(Vec::new()), ..EventWriter::new(decoder_config) }
    }

    pub(crate) fn take_collected(&mut self) -> Vec<Part> {
        self.collected.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// From now on, the messages of events are read as lines, if the source asks for that.
    pub(crate) fn read_pushed_lines(&mut self, source: Option<&DecoderConfig>, sender: Sender) {
        self.pushed = Pushed::of(source.unwrap_or(&self.decoder_config), sender).map(Box::new);
    }

    /// Likewise, if the format is an envelope of this sender around the lines of programs.
    pub(crate) fn read_enclosed_lines(&mut self, sender: Sender) {
        let config = &self.decoder_config;
        let is_envelope = matches!(
            (sender, config.format),
            (Sender::Runtime, Format::Cri | Format::Docker) | (Sender::Syslog, Format::Syslog)
        );
        if is_envelope && config.detects_pushed_lines && self.pushed.is_none() {
            self.read_pushed_lines(None, sender);
        }
    }

    pub(crate) fn reads_pushed_lines(&self) -> bool {
        self.pushed.is_some()
    }

    /// Whether the message of an event may differ from the line that was pushed.
    pub(crate) fn replaces_pushed_lines(&self) -> bool {
        self.pushed.as_ref().is_some_and(|pushed| pushed.message == Message::Parsed)
    }

    /// Returns the numbers of the lines that are waiting.
    pub(crate) fn held(&self) -> impl Iterator<Item = u64> {
        self.pushed.iter().flat_map(|pushed| pushed.held())
    }

    /// Takes the current event out of the writer.
    pub(super) fn take_part(&mut self, time: Option<Timestamp>, assumed: Assumed) -> Part {
        self.fields.put_held();
        // Of a name that a parser has set twice, only the last value counts.
        self.fields.builder.settle();
        Part {
            number: self.number,
            further_lines: std::mem::take(&mut self.further_lines),
            fields: std::mem::take(&mut self.fields.builder),
            duplicates: self.fields.duplicates.as_mut().map(std::mem::take).unwrap_or_default(),
            left_out: self.fields.left_out,
            time,
            assumed,
            format: self.decoder_config.format,
        }
    }

    /// Writes the current event, or lets it wait if its line is to be read or earlier events are waiting.
    pub(super) fn finish_or_wait(
        &mut self,
        time: Option<Timestamp>,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let Some(pushed) = &self.pushed else { return self.finish(time, now, out) };
        let fields = &self.fields;
        let found = LINE_NAMES.into_iter().find_map(|name| Some((name, fields.value(name)?.as_str()?)));
        let has_level = || match pushed.sender {
            // Forwarders of files give every line the priority `notice` or `info`.
            Sender::Syslog => fields.value("level").is_some_and(|level| level != Value::Str("info")),
            _ => states_level(|name| fields.has(name), fields.assumed),
        };
        let selected = found.filter(|(_, line)| pushed.selects(line, has_level) && !fields.has(FORWARDED));
        if selected.is_none() && pushed.is_empty() {
            return self.finish_pushed(time, now, out);
        }
        let is_full = pushed.is_full_before(selected.map_or("", |(_, line)| line));
        let message = pushed.message;
        let line = selected.map(|(field, text)| Line { field, text: text.to_owned() });
        if let Some(line) = &line {
            self.fields.forget(line.field);
        }
        let sender = self.take_part(time, self.fields.assumed);
        let is_storable = sender.has_storable_names();
        if is_full || !is_storable {
            self.write_waiting(Input::Ended, now, out);
        }
        if !is_storable {
            // Its protocol must learn of a refusal at once, to store it as text instead.
            return self.write_item(Item { sender, line, reading: Reading::Verbatim }, message, now, out);
        }
        let pushed = self.pushed.as_mut().expect("it was there above");
        pushed.add(sender, line);
        if pushed.sender != Sender::Syslog {
            return Ok(WriteOutcome::Waiting);
        }
        let item = pushed.read(Input::Ended, now).pop().expect("the item has just been added");
        // A level without a time may be a word of a sentence, which rules must still find whole.
        let message =
            if item.line.as_ref().is_some_and(|line| is_stamped(&line.text)) { message } else { Message::Line };
        self.write_item(item, message, now, out)
    }

    /// Writes the waiting events, and returns the outcomes of all that have waited since the last call.
    pub(crate) fn finish_request(
        &mut self,
        input: Input,
        now: Timestamp,
        out: &mut Batch,
    ) -> Vec<Result<WriteOutcome, Refusal>> {
        self.write_waiting(input, now, out);
        std::mem::take(&mut self.outcomes)
    }

    fn write_waiting(&mut self, input: Input, now: Timestamp, out: &mut Batch) {
        let Some(pushed) = self.pushed.as_mut().filter(|pushed| !pushed.is_empty()) else { return };
        let message = pushed.message;
        for item in pushed.read(input, now) {
            let number = item.sender.number;
            let outcome = self.write_item(item, message, now, out);
            if let Err(refusal) = &outcome {
                out.reject(number, refusal);
            }
            self.outcomes.push(outcome);
        }
    }

    fn write_item(
        &mut self,
        item: Item,
        message: Message,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        let Item { sender, line, reading } = item;
        let (line, read) = match (reading, line) {
            (Reading::Event(read), Some(line)) if self.keeps_line(&sender, &read, message) => {
                let read = beside_line(*read, &line, &sender);
                (Some(line), read)
            }
            (Reading::Event(read), _) => (None, Some(*read)),
            (Reading::Continues(first), _) if message == Message::Parsed => return Ok(WriteOutcome::Joined(first)),
            (Reading::Directive, _) if message == Message::Parsed => return Ok(WriteOutcome::Dropped),
            (Reading::Continues(_) | Reading::Directive | Reading::Verbatim, line) => (line, None),
        };
        let field_of_line = line.as_ref().map(|line| line.field);
        self.fill(&sender, line, read.as_ref(), now).map_err(|refusal| self.refused(refusal, b"", now))?;
        if message == Message::Line && read.is_some() {
            let is_sent = |name: &str| sender.fields.contains(name) || Some(name) == field_of_line;
            let held = self.fields.watch.held();
            let gained = self.fields.builder.iter().chain(held).filter(|(name, _)| !is_sent(name));
            gained.for_each(|(name, value)| self.gains.push(name, value));
        }
        let time_of_line = read.and_then(|read| read.time);
        let time = if sender.assumed.time { time_of_line.or(sender.time) } else { sender.time.or(time_of_line) };
        let outcome = self.finish_pushed(time, now, out);
        self.gains.clear();
        outcome
    }

    /// Whether a line stays the message although it was read.
    fn keeps_line(&self, sender: &Part, read: &Part, message: Message) -> bool {
        // A sender that knows the level has meant the line as a message, so detection must not leave it without one.
        let was_message = self.decoder_config.format == Format::Detect && sender.states_level();
        message == Message::Line || was_message && read.common(CommonField::Message).is_none()
    }

    fn finish_pushed(
        &mut self,
        time: Option<Timestamp>,
        now: Timestamp,
        out: &mut Batch,
    ) -> Result<WriteOutcome, Refusal> {
        if time.is_none() {
            self.explain_missing_time();
        }
        self.finish(time, now, out)
    }

    /// Makes the event of an item the current one.
    fn fill(&mut self, sender: &Part, line: Option<Line>, read: Option<&Part>, now: Timestamp) -> Result<(), Refusal> {
        self.fields.clear();
        self.fields.left_out = sender.left_out;
        let duplicates = sender.duplicates.iter().chain(read.iter().flat_map(|read| &read.duplicates));
        self.fields.duplicates.get_or_insert_default().extend(duplicates.cloned());
        sender.fields.iter().try_for_each(|(name, value)| self.fields.add(name, value))?;
        if let Some(line) = line {
            self.fields.add(line.field, Value::Str(&line.text))?;
        }
        read.map_or(Ok(()), |read| self.merge(sender, read, now))
    }

    /// Adds the fields of a line to those of its sender.
    fn merge(&mut self, sender: &Part, read: &Part, now: Timestamp) -> Result<(), Refusal> {
        if sender.assumed.level && read.common(CommonField::Level).is_some() {
            self.fields.forget("level");
        }
        let overruling = overruling_names(sender, read);
        for (name, value) in read.fields.iter() {
            match self.fields.value(name) {
                Some(of_sender) if of_sender == value => {}
                None if !overruling.contains(&name) && !self.says_origin(name, read) => self.fields.add(name, value)?,
                _ => self.add_extracted(name, value, read)?,
            }
        }
        // An agent stamps a line when it reads it, which for an old file is much later.
        if !sender.assumed.time
            && let Some((of_sender, of_line)) = sender.time.zip(read.time)
            && (of_sender.plus(SAME_TIME_WITHIN) <= of_line || of_line.plus(SAME_TIME_WITHIN) <= of_sender)
        {
            let name = extracted_name("time", |name| self.fields.has(name));
            self.fields.add(&name, Value::Str(&of_line.to_string()))?;
        }
        // Next to the fields of a Beat, `process.name` alone does not tell rules that this is syslog.
        if read.format == Format::Syslog
            && !self.fields.has(SYSLOG_PROGRAM)
            && let Some(program) = read.fields.get("process.name")
        {
            self.fields.add(SYSLOG_PROGRAM, program)?;
        }
        // A request may name a field of the line as a label, unless it expects its streams back.
        let options = self.decoder_config.request_options.as_ref().filter(|_| self.replaces_pushed_lines());
        let Some(options) = options else { return Ok(()) };
        options.name_stream(&mut Draft::new(&mut self.fields, now, &self.zone))
    }

    /// Whether a field says where an event comes from, which is not up to its text.
    fn says_origin(&self, name: &str, read: &Part) -> bool {
        let is_of_format =
            self.decoder_config.format != Format::Detect || matches!(read.format, Format::Defined(_) | Format::Own(..));
        matches!(name, SOURCE | STREAM_FIELDS)
            || name.starts_with("logsource.") && !is_of_format
            || self.decoder_config.labels.iter().any(|(label, _)| label == name)
    }

    fn add_extracted(&mut self, name: &str, value: Value<'_>, read: &Part) -> Result<(), Refusal> {
        let free = extracted_name(name, |name| self.fields.has(name) || read.fields.contains(name));
        self.fields.add(&free, value)?;
        // A stage that masks or removes the field knows only its first name.
        self.fields.duplicates.get_or_insert_default().push((name.to_owned(), free));
        Ok(())
    }
}

/// Returns what is stored of a line's event if the line itself stays, or `None` if the line might be cut for it.
fn beside_line(mut read: Part, line: &Line, sender: &Part) -> Option<Part> {
    // The line has this text already, and the lines below it are events of their own.
    read.fields.remove(MESSAGE);
    read.fields.remove(STACK_TRACE);
    // No field may take the place of the line, and LogsQL prefers `_msg`.
    read.fields.retain(|name| name != "_msg" && (line.field == MESSAGE || !roles::MESSAGE.contains(&name)));
    let bytes: usize = read.fields.raw_fields().map(|field| field.bytes.len()).sum();
    (bytes + line.text.len() + sender.fields.bytes_bound() <= RECORD_BYTES_MAX / 2).then_some(read)
}

/// Returns the fields of a line that would change the host or the level that its sender has stated under another name.
fn overruling_names(sender: &Part, read: &Part) -> Vec<&'static str> {
    let mut names = Vec::new();
    for common in [CommonField::Host, CommonField::Level] {
        let Some((stated_in, stated)) = sender.common(common) else { continue };
        let is_stated = common == CommonField::Host || sender.states_level();
        if is_stated && read.common(common).is_some_and(|(_, of_line)| of_line != stated) {
            let stronger = common.candidates().iter().take_while(|candidate| candidate.name != stated_in);
            names.extend(stronger.filter(|candidate| !candidate.is_line()).map(|candidate| candidate.name));
        }
    }
    names
}
