//! Maps the level names and numbers that senders use to one scale of six levels.
//!
//! The numbers are those of OpenTelemetry's log data model (`SeverityNumber`), RFC 5424 (§6.2.1), Bunyan and Pino, and
//! Windows event logs.

/// The severity of an event, in increasing order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Fine-grained tracing.
    Trace,
    /// Diagnostic detail.
    Debug,
    /// Normal operation.
    Info,
    /// A possible problem.
    Warn,
    /// An operation failed.
    Error,
    /// The program cannot continue.
    Fatal,
}

/// Defines the spellings once, as lists and as a `match`, which parsers need for speed.
macro_rules! spellings {
    ($($level:ident: $($word:literal)*;)*) => {
        impl Level {
            /// Returns the words for this level, in lower case.
            pub fn spellings(self) -> &'static [&'static str] {
                match self {
                    $(Level::$level => &[$($word),*],)*
                }
            }

            fn of_lower_case(word: &str) -> Option<Level> {
                match word {
                    $($($word)|* => Some(Level::$level),)*
                    _ => None,
                }
            }
        }
    };
}

// Windows and Java also write levels in German, French and Spanish.
spellings! {
    Trace: "trace" "trc" "trac" "trce" "finest" "finer" "verbose" "vrb" "t" "v";
    Debug: "debug" "dbg" "debu" "dbug" "fine" "d";
    Info: "info" "information" "informational" "inf" "notice" "noti" "note" "log" "i" "n" "success" "audit success"
        "informationen" "informations";
    Warn: "warn" "warning" "wrn" "w" "warnung" "avertissement" "advertencia";
    Error: "error" "err" "eror" "erro" "severe" "failure" "fail" "e" "audit failure" "fehler" "schwerwiegend" "erreur"
        "grave";
    Fatal: "fatal" "fata" "ftl" "crit" "critical" "alert" "emerg" "emergency" "panic" "f" "c" "kritisch" "critique";
}

impl Level {
    /// All levels, lowest first.
    pub const ALL: [Level; 6] = [Level::Trace, Level::Debug, Level::Info, Level::Warn, Level::Error, Level::Fatal];

    /// Returns the value of the `level` field.
    pub fn name(self) -> &'static str {
        match self {
            Level::Trace => "trace",
            Level::Debug => "debug",
            Level::Info => "info",
            Level::Warn => "warn",
            Level::Error => "error",
            Level::Fatal => "fatal",
        }
    }

    /// Parses a level name, ignoring case: `WARNING`, `err`, `crit`, `E`, `notice`.
    pub fn of_word(word: &str) -> Option<Level> {
        let mut lower = [0; 16];
        let word = word.trim_ascii();
        let lower = lower.get_mut(..word.len())?;
        lower.copy_from_slice(word.as_bytes());
        lower.make_ascii_lowercase();
        Level::of_lower_case(str::from_utf8(lower).ok()?)
    }

    /// Converts a syslog severity, 0 (emergency) to 7 (debug).
    pub fn of_syslog(code: i64) -> Option<Level> {
        Some(match code {
            0..=2 => Level::Fatal,
            3 => Level::Error,
            4 => Level::Warn,
            5 | 6 => Level::Info,
            7 => Level::Debug,
            _ => return None,
        })
    }

    /// Converts an OpenTelemetry `SeverityNumber`, 1 to 24.
    pub fn of_otel(number: i64) -> Option<Level> {
        Some(match number {
            1..=4 => Level::Trace,
            5..=8 => Level::Debug,
            9..=12 => Level::Info,
            13..=16 => Level::Warn,
            17..=20 => Level::Error,
            21..=24 => Level::Fatal,
            _ => return None,
        })
    }

    /// Converts a Bunyan or Pino level, 10 to 60 in steps of ten.
    pub fn of_bunyan(level: i64) -> Option<Level> {
        Some(match level {
            10 => Level::Trace,
            20 => Level::Debug,
            30 => Level::Info,
            40 => Level::Warn,
            50 => Level::Error,
            60 => Level::Fatal,
            _ => return None,
        })
    }

    /// Converts a Windows event level, 1 (critical) to 5 (verbose). 0 means "always log".
    pub fn of_windows(level: i64) -> Option<Level> {
        Some(match level {
            0 | 4 => Level::Info,
            1 => Level::Fatal,
            2 => Level::Error,
            3 => Level::Warn,
            5 => Level::Debug,
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_in_any_case() {
        for (word, level) in [
            ("WARNING", Some(Level::Warn)),
            (" Err ", Some(Level::Error)),
            ("notice", Some(Level::Info)),
            ("EMERGENCY", Some(Level::Fatal)),
            ("purple", None),
            ("", None),
            ("a word of far more than sixteen letters", None),
        ] {
            assert_eq!(Level::of_word(word), level, "{word}");
        }
    }

    #[test]
    fn opentelemetry_has_four_numbers_per_level() {
        for number in 1..=24 {
            let level = Level::of_otel(number).expect("a level");
            assert_eq!(level as i64, (number - 1) / 4);
        }
        assert_eq!(Level::of_otel(0), None);
    }
}
