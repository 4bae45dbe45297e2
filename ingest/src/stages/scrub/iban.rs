//! Finds IBANs and masks all but the country code and check digits: `DE89****`.

use crate::stages::scrub::finding::{Cut, Kind, beside_taken_out};

/// Country codes, each followed by its IBAN length.
const COUNTRIES: &str = "AD24AE23AL28AT20AZ28BA20BE16BG22BH22BI27BR29BY28CH21CR22CY28CZ24DE22DJ27DK18DO28EE20EG29ES24\
    FI18FK18FO18FR27GB22GE22GI23GL18GR27GT28HN28HR21HU28IE22IL23IQ23IS26IT27JO30KW30KZ20LB28LC32LI21LT20LU20LV21LY25\
    MC27MD24ME22MK19MN20MR27MT31MU30NI28NL18NO15OM23PK24PL28PS29PT25QA29RO24RS22RU33SA24SC31SD18SE24SI19SK24SM27SO23\
    ST25SV28TL23TN24TR26UA29VA22VG24XK20YE30";

/// Trigger patterns: a country and check digits.
pub(crate) fn patterns() -> Vec<Vec<u8>> {
    let pattern = |entry: &[u8; 4]| {
        // Codes such as `DE` occur in every hash, so a separator or a non-ASCII character must precede them.
        let in_hashes = entry[..2].iter().all(u8::is_ascii_hexdigit);
        let before: Vec<Option<u8>> =
            if in_hashes { b" #".iter().copied().chain(0x80..0xa0).map(Some).collect() } else { vec![None] };
        let code = [entry[0], entry[1], b'0', b'0'];
        before.into_iter().map(move |before| before.into_iter().chain(code).collect())
    };
    COUNTRIES.as_bytes().as_chunks::<4>().0.iter().flat_map(pattern).collect()
}

/// Recognises the IBAN whose country code and check digits end at `at`. It may be written in groups of four.
pub(crate) fn find(text: &[u8], at: usize) -> Option<Cut> {
    let start = at.checked_sub(4).filter(|start| text[*start].is_ascii_uppercase())?;
    let alone = |byte: Option<&u8>| !byte.is_some_and(u8::is_ascii_alphanumeric);
    let len = length(&text[start..start + 2])?;
    if !alone(start.checked_sub(1).map(|before| &text[before])) {
        return None;
    }
    let (number, end) = letters(text, start, len)?;
    let fits = alone(text.get(end)) && remainder(&number) == 1 && !beside_taken_out(text, start, end);
    let kept = String::from_utf8_lossy(&number[..4]);
    fits.then(|| Cut::partial(start..end, Kind::Iban, format!("{kept}****")))
}

fn length(country: &[u8]) -> Option<usize> {
    let entry = COUNTRIES.as_bytes().as_chunks::<4>().0.iter().find(|entry| &entry[..2] == country)?;
    std::str::from_utf8(&entry[2..]).ok()?.parse().ok()
}

/// Reads `len` letters and digits, allowing a space between groups of four. Returns them and their end offset.
fn letters(text: &[u8], start: usize, len: usize) -> Option<(Vec<u8>, usize)> {
    let mut number = Vec::with_capacity(len);
    let mut at = start;
    while number.len() < len {
        let group = number.len() % 4 == 0 && !number.is_empty();
        at += usize::from(group && text.get(at) == Some(&b' '));
        let letter = text.get(at).filter(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())?;
        number.push(*letter);
        at += 1;
    }
    Some((number, at))
}

/// Computes the ISO 7064 remainder modulo 97: the first four characters move to the end, and letters count as 10 to 35.
fn remainder(number: &[u8]) -> u32 {
    let (first, rest) = number.split_at(4);
    rest.iter().chain(first).fold(0, |sum, letter| match letter {
        b'0'..=b'9' => (sum * 10 + u32::from(letter - b'0')) % 97,
        _ => (sum * 100 + u32::from(letter - b'A') + 10) % 97,
    })
}
