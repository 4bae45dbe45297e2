//! Writes logs as programs do, and remembers what each event says.

use vigil_model::Timestamp;

/// SplitMix64.
pub(super) struct Random(pub(super) u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub(super) fn below(&mut self, limit: usize) -> usize {
        (self.next() % limit as u64) as usize
    }

    pub(super) fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }

    /// Returns a word that no other line has.
    fn word(&mut self) -> String {
        (0..12).map(|_| char::from(b'g' + self.below(20) as u8)).collect()
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Layout {
    Logback,
    Python,
    Zap,
    Pino,
    Slog,
    Klog,
    Postgres,
    NginxError,
    /// A library writes JSON between the lines of its program.
    TextAndJson,
}

pub(super) struct Logged {
    pub(super) time: Timestamp,
    pub(super) level: &'static str,
    /// Each is in this event only.
    pub(super) words: Vec<String>,
    lines: Vec<String>,
}

pub(super) struct Log {
    pub(super) events: Vec<Logged>,
}

impl Log {
    pub(super) fn random(random: &mut Random) -> Log {
        use Layout::{Klog, Logback, NginxError, Pino, Postgres, Python, Slog, TextAndJson, Zap};
        let layout = random.pick(&[Logback, Python, Zap, Pino, Slog, Klog, Postgres, NginxError, TextAndJson]);
        let events = (0..=random.below(40)).map(|second| layout.event(second, random)).collect();
        Log { events }
    }

    /// Returns each line, and whether it begins an event.
    pub(super) fn lines(&self) -> impl Iterator<Item = (bool, &str)> {
        self.events.iter().flat_map(|event| event.lines.iter().enumerate().map(|(n, line)| (n == 0, line.as_str())))
    }

    pub(super) fn text(&self) -> String {
        self.lines().flat_map(|(_, line)| [line, "\n"]).collect()
    }
}

impl Layout {
    fn event(self, second: usize, random: &mut Random) -> Logged {
        let (level, upper, long, number) = random.pick(&[
            ("info", "INFO", "INFO", 30),
            ("warn", "WARN", "WARNING", 40),
            ("error", "ERROR", "ERROR", 50),
        ]);
        let clock = format!("12:00:{second:02}");
        let iso = format!("2026-08-15T{clock}Z");
        let time: Timestamp = iso.parse().expect("a time");
        let [a, b, c] = [(); 3].map(|()| random.word());
        let json = format!(r#"{{"level":"{level}","ts":"{iso}","msg":"paid {a}","user":{{"id":"{b}"}}}}"#);
        let first = match self {
            Layout::TextAndJson if random.below(2) == 0 => json,
            Layout::Logback | Layout::TextAndJson => {
                format!("2026-08-15 {clock}.000 [main] {upper} com.example.Pay - paid {a} for {b}")
            }
            Layout::Python => format!("2026-08-15 {clock},000 - shop.pay - {long} - paid {a} for {b}"),
            Layout::Zap => json,
            Layout::Pino => format!(r#"{{"level":{number},"time":{},"msg":"paid {a}","user":"{b}"}}"#, time.millis()),
            Layout::Slog => format!(r#"time={iso} level={upper} msg="paid {a}" user={b}"#),
            Layout::Klog => format!("{}0815 {clock}.000000    4242 pay.go:12] paid {a} for {b}", &upper[..1]),
            Layout::Postgres => format!("2026-08-15 {clock}.000 UTC [4242] {long}:  paid {a} for {b}"),
            Layout::NginxError => format!("2026/08/15 {clock} [{level}] 7#7: *1 paid {a} for {b}"),
        };
        let trace = match self {
            _ if level != "error" || first.starts_with('{') || random.below(2) == 0 => Vec::new(),
            Layout::Logback | Layout::TextAndJson => vec![
                format!("java.lang.IllegalStateException: {c}"),
                "\tat com.example.Pay.run(Pay.java:12)".to_owned(),
                "Caused by: java.io.IOException: gone".to_owned(),
                "\t... 12 more".to_owned(),
            ],
            Layout::Python => vec![
                "Traceback (most recent call last):".to_owned(),
                "  File \"pay.py\", line 12, in run".to_owned(),
                format!("ValueError: {c}"),
            ],
            Layout::Postgres => vec![format!("\tFROM {c}")],
            _ => Vec::new(),
        };
        let words = if trace.is_empty() { vec![a, b] } else { vec![a, b, c] };
        Logged { time, level, words, lines: [vec![first], trace].concat() }
    }
}
