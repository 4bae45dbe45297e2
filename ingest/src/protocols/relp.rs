//! The frames of RELP, rsyslog's protocol for syslog with acknowledgements: `NUMBER SP COMMAND SP LENGTH [SP DATA] LF`.

use crate::limits::LINE_BYTES_MAX;

/// Maximum length of a number, and of a command.
const DIGITS_MAX: usize = 9;
const COMMAND_BYTES_MAX: usize = 32;

/// Tells the client that the server closes the connection. It sends unacknowledged messages again.
pub const SERVER_CLOSE: &[u8] = b"0 serverclose 0\n";

/// What a client asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    /// Begins a session.
    Open,
    /// Delivers one message.
    Syslog,
    /// Ends the session.
    Close,
    Unknown,
}

/// One request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frame<'a> {
    pub number: usize,
    pub command: Command,
    pub data: &'a [u8],
}

/// Why bytes are not a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// More bytes may complete it.
    #[error("the connection ended within a frame")]
    Incomplete,
    #[error("the data is not RELP; plain syslog needs a source with `input: syslog`")]
    Malformed,
    #[error("a message is longer than {LINE_BYTES_MAX} bytes")]
    TooLong,
}

impl<'a> Frame<'a> {
    /// Splits the first frame from the rest.
    pub fn split(bytes: &'a [u8]) -> Result<(Frame<'a>, &'a [u8]), FrameError> {
        let (number, rest) = split_number(bytes)?;
        let (name, rest) = split_run(skip(b' ', rest)?, COMMAND_BYTES_MAX, u8::is_ascii_alphabetic)?;
        let (length, rest) = split_number(skip(b' ', rest)?)?;
        if length > LINE_BYTES_MAX {
            return Err(FrameError::TooLong);
        }
        let rest = if length == 0 && rest.starts_with(b"\n") { rest } else { skip(b' ', rest)? };
        let (data, rest) = rest.split_at_checked(length).ok_or(FrameError::Incomplete)?;
        let command = match name {
            b"open" => Command::Open,
            b"syslog" => Command::Syslog,
            b"close" => Command::Close,
            _ => Command::Unknown,
        };
        Ok((Frame { number, command, data }, skip(b'\n', rest)?))
    }

    /// Returns the response. That to a message may be sent only once the message is stored.
    pub fn response(&self) -> String {
        let text = match self.command {
            Command::Open => "200 OK\nrelp_version=0\nrelp_software=vigil\ncommands=syslog",
            Command::Syslog | Command::Close => "200 OK",
            Command::Unknown => "500 unknown command",
        };
        format!("{} rsp {} {text}\n", self.number, text.len())
    }
}

fn skip(expected: u8, bytes: &[u8]) -> Result<&[u8], FrameError> {
    let (first, rest) = bytes.split_first().ok_or(FrameError::Incomplete)?;
    if *first == expected { Ok(rest) } else { Err(FrameError::Malformed) }
}

/// Splits off 1 to `most` bytes of one kind.
fn split_run(bytes: &[u8], most: usize, belongs: fn(&u8) -> bool) -> Result<(&[u8], &[u8]), FrameError> {
    match bytes.iter().take(most).take_while(|byte| belongs(byte)).count() {
        length if length == bytes.len() => Err(FrameError::Incomplete),
        0 => Err(FrameError::Malformed),
        length => Ok(bytes.split_at(length)),
    }
}

fn split_number(bytes: &[u8]) -> Result<(usize, &[u8]), FrameError> {
    let (digits, rest) = split_run(bytes, DIGITS_MAX, u8::is_ascii_digit)?;
    Ok((digits.iter().fold(0, |number, digit| 10 * number + usize::from(digit - b'0')), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_frame_is_incomplete_until_its_last_byte() {
        for (bytes, data) in [("12 syslog 7 <13>a\nb\n", "<13>a\nb"), ("12 close 0\n", ""), ("12 close 0 \n", "")] {
            for end in 0..bytes.len() {
                assert_eq!(Frame::split(&bytes.as_bytes()[..end]), Err(FrameError::Incomplete));
            }
            let (frame, rest) = Frame::split(bytes.as_bytes()).expect("a frame");
            assert_eq!(frame.data, data.as_bytes());
            assert_eq!(frame.response(), "12 rsp 6 200 OK\n");
            assert!(rest.is_empty());
        }
    }

    #[test]
    fn other_bytes_are_refused_at_once() {
        for bytes in ["<13>plain", "5 <13>a", "1 syslog 1 ab", "1234567890"] {
            assert_eq!(Frame::split(bytes.as_bytes()), Err(FrameError::Malformed), "{bytes}");
        }
        assert_eq!(Frame::split(b"1 syslog 999999999 "), Err(FrameError::TooLong));
    }
}
