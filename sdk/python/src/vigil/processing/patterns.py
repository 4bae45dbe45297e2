"""Recognizes secrets and personal data in names and in text.

Every expression starts at a boundary or a literal, so that matching stays linear in the text.
"""

from __future__ import annotations

import functools
import re
from typing import Callable

from vigil.processing import extent

REDACTED = "***REDACTED***"
# What was read but not masked is read again. Beyond this many times the text, only the start of a value is read.
_REREADS_MAX = 8
_SHORT_VIEW = 256

_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[^\W\d_]+")
_SECRET_NAME = re.compile(
    r"""(?:
        pass_?(?:words?|wort|wd|phrase|code) | secrets? | token | credentials? | authorization | cookies?
      | (?:api|access|private|secret|account|shared|encryption|signing|master|auth|session|license|subscription)_?keys?
      | (?:access|refresh|api|auth)_tokens | (?:credit|debit)_?cards? | social_?security | sess(?:ion)?_?id
      | (?:^|_)(?:pwd?|psw|pass|creds|(?:mfa|recovery|verification|security)_(?:codes?|answer)|pin
          |t?otp|jwt|auth|bearer|ssns?|cvv|cvc|iban|(?:card|cc)_?(?:number|num|no))
    )(?:_?(?:hash|digest|confirm|confirmation|repeat|again|value|plain|plaintext|raw|new|old|number|no|code|header|str|pem))*$
    """,
    re.VERBOSE,
)
_HARMLESS_NAME = re.compile(r"(?:^|_)(?:next|page|continuation)_token$")

_ASSIGNMENT = re.compile(
    r"""(?<![\w-])(?:([\w-]+)\\{0,3}["'`]?(?:\]|%5[Dd])?[ \t]{0,8}(?:=>|==?|:|%3[Dd])[ \t]*"""
    r"""|((?i:password)) (?=["'])|--([\w-]+) +(?!-)|(?<=<)([\w-]+)>)"""
)
_QUOTED_VALUE = re.compile(
    r"""b?(?:\\"(.*?)(?:(?<!\\)\\"|\Z)|"((?:\\.|[^"])*)|'((?:\\.|''|[^'])*))|\[([^\]]*)|\{([^}]*)""", re.DOTALL
)
_BARE_VALUE = re.compile(
    r"""((?:(?i:bearer|basic|token) +)?(?:\d[\d -]{7,24}\d(?!\S)"""
    r"""|(?:(?![&;,]"?[\w-]{1,64}"?[=:]|</|[,;)}](?:\s|\Z))\S)+))"""
)
_KEY_MATERIAL = re.compile(r"[\w+/=.\\\r\n-]+")
_REST_OF_LINE = re.compile(r"([^\r\n]+)")
_PLACEHOLDER = re.compile(r"(?:\?|%s|%\(\w+\)s|:[a-z_]\w*|\$\d{1,3})(?:::\w+)?[,;)]*")
_URL_PASSWORD = re.compile(r"(://[^\s:/]{0,256}:)(?!\d+/)\S{1,1024}(?=@)")
# In a URL these names carry OAuth codes, API keys and signatures; elsewhere they are harmless.
SECRET_IN_URL = re.compile(r"code|key|sid|session|sig|[\w-]*signature", re.IGNORECASE)
_URL_PARAMETER = re.compile(rf"""([?&](?:{SECRET_IN_URL.pattern})=)[^\s&#"']+""", re.IGNORECASE)
_PRIVATE_KEY = re.compile(
    r"-----BEGIN[A-Z ]{0,32}PRIVATE KEY.*?(?:(-----END[A-Z ]{0,48}-----)|(?=-----BEGIN)|\Z)", re.DOTALL
)
_TOKEN = re.compile(
    r"""(?<![\w-])(?:
            eyJ[\w-]{5,}\.[\w-]{2,}\.[\w-]*
          | (?:AKIA|ASIA)[A-Z0-9]{16}\b
          | (?:gh[pousr]_|github_pat_|glpat-|xox[a-z]-|[sr]k_(?:live|test)_|whsec_|hf_|pypi-|npm_
              |vigil_token_|sk-|AIza)[\w-]{16,}
          | (?<=[Bb]earer\ )(?![a-z]+(?:\s|\Z))[\w.~+/=-]{6,}
        )""",
    re.VERBOSE,
)
_EMAIL = re.compile(r"(?<![\w.%+-])([\w.%+-])[\w.%+-]*(?:'[\w.+-]+)?@(?:[\w-]+\.)+[^\W\d_]{2,}")
_ENCODED_EMAIL = re.compile(r"(?<![\w.+-])([\w.+-])[\w.+-]*%40(?:[\w-]+\.)+[A-Za-z]{2,}")
_SSN = re.compile(r"(?<![0-9A-Za-z])(?<!\d-)\d{3}([- ])\d\d\1(\d{4})(?![0-9A-Za-z]|-\d)")
_CARD = re.compile(
    r"(?<![0-9A-Za-z])(?<!\d[.-])(?:[3-6]\d|2[2-7])\d\d"
    r"(?:\d{9,15}|([- ])(?:\d{4}\1\d{4}\1\d{4}|\d{6}\1\d{4,5}))(?![0-9A-Za-z]|-\d)"
)

# Cheap necessary conditions. Most text fails them, which spares it the full expressions.
_ASSIGNMENT_HINT = re.compile(r"""[=:>'"%-](?<![^-]-)""")
_TOKEN_HINT = re.compile(r"_|-|eyJ|AKIA|ASIA|AIza|earer ")
_SSN_HINT = re.compile(r"[- ]\d\d[- ]\d{4}")
_CARD_HINT = re.compile(r"[2-6][\d -]{12}")


def normalize_name(name: str) -> str:
    """Reduce ``X-Api-Key``, ``xApiKey`` and ``x_api_key2`` to ``x_api_key``."""
    return "_".join(_WORD.findall(name)).lower()


def is_email_mask(rule: object) -> bool:
    """Tell whether an item of ``redact_patterns`` selects the mask for e-mail addresses."""
    return isinstance(rule, str) and normalize_name(rule) == "email"


@functools.lru_cache(maxsize=4096)
def _is_secret_ending(ending: str) -> bool:
    name = normalize_name(ending)
    return bool(_SECRET_NAME.search(name)) and not _HARMLESS_NAME.search(name)


def is_secret_name(name: str) -> bool:
    """Judge a name by its ending: ``db_password`` is a secret, ``password_changed_at`` is not."""
    return _is_secret_ending(name[-64:])


def redact_credentials(text: str) -> str:
    """Redact passwords in URLs, private keys and tokens with a well-known shape."""
    if "://" in text and "@" in text:
        text = _URL_PASSWORD.sub(rf"\1{REDACTED}", text)
    if "?" in text:
        text = _URL_PARAMETER.sub(rf"\1{REDACTED}", text)
    if "PRIVATE KEY" in text:
        text = _PRIVATE_KEY.sub(_redact_key, text)
    return _TOKEN.sub(REDACTED, text) if _TOKEN_HINT.search(text) else text


def _redact_key(match: re.Match[str]) -> str:
    block = match[0]
    return REDACTED + block[extent.delimited_end(block, 0, len(block), is_closed=bool(match[1])) :]


def redact_assignments(text: str, is_secret: Callable[[str], bool]) -> str:
    """Redact the values in ``name=value``, ``"name": "value"``, ``--name value`` and ``<name>value``."""
    if not _ASSIGNMENT_HINT.search(text):
        return text
    secrets: list[tuple[int, int]] = []
    done = 0
    released = 0
    for match in _ASSIGNMENT.finditer(text):
        name = match[match.lastindex or 0]
        if name[:2] in ("5B", "5b", "26", "3F", "3f") and text[match.start() - 1] == "%":
            name = name[2:]  # The rest of an encoded "[", "&" or "?".
        if match.start() < done or not is_secret(name):
            continue
        header = name.lower().endswith(("cookie", "authorization")) and match[0].startswith(name + ":")
        view = match.end() + _SHORT_VIEW if released > _REREADS_MAX * len(text) else len(text)
        value = _QUOTED_VALUE.match(text, match.end(), view)
        if not value:
            value = (_REST_OF_LINE if header else _BARE_VALUE).match(text, match.end(), view)
            if not value or _PLACEHOLDER.fullmatch(value[0]) or value[0].startswith(("****-", "***-")):
                continue
        spans = _secret_spans(match[0], value)
        released += max(value.end() - spans[0][1], 0)
        done = spans[0][1]
        # A key or a token may go on beyond the short view.
        material = _KEY_MATERIAL.match(text, view) if done == view else None
        if material:
            done = material.end()
            spans = [(spans[0][0], done)]
        secrets += spans
    return _redact_spans(text, secrets)


def _redact_spans(text: str, spans: list[tuple[int, int]]) -> str:
    parts = []
    done = 0
    for start, end in sorted(span for span in spans if span[0] < span[1]):
        if start >= done:
            parts += [text[done:start], REDACTED]
        done = max(done, end)
    return "".join(parts) + text[done:]


def _secret_spans(assignment: str, value: re.Match[str]) -> list[tuple[int, int]]:
    text = value.string
    start, end = value.span(value.lastindex or 0)
    if value.re is _REST_OF_LINE:
        confined = extent.header_end(text, start, end)
        return [(start, confined), *extent.generated_words(text, confined, end)]
    if value.re is _BARE_VALUE:
        # After an option or an environment variable, the next words are arguments or a command.
        is_on_command_line = assignment.startswith("-") or assignment.isupper()
        confined = extent.bare_end(text, start, end, may_be_phrase=not is_on_command_line)
        return [(start, confined), *extent.generated_words(text, confined, end)]
    is_closed = end < value.endpos
    if value[0].startswith(("[", "{")):
        # The strings of an object may well have addresses, with more secrets after them.
        if is_closed and ('"' in value[0] or "'" in value[0]):
            return [(start, end)]
        # Otherwise the bracket closes one that the line itself has opened.
        is_closed = is_closed and f" {value[0][0]}" not in value[0]
    return extent.delimited_spans(text, start, end, is_closed=is_closed)


def mask_emails(text: str) -> str:
    if "%40" in text:
        text = _ENCODED_EMAIL.sub(_mask_email, text)
    return _EMAIL.sub(_mask_email, text) if "@" in text else text


def _mask_email(match: re.Match[str]) -> str:
    return f"{match[1]}***@***.***"


def mask_ssns(text: str) -> str:
    return _SSN.sub(r"***-**-\2", text) if _SSN_HINT.search(text) else text


def mask_cards(text: str) -> str:
    return _CARD.sub(_mask_card, text) if _CARD_HINT.search(text) else text


def _mask_card(match: re.Match[str]) -> str:
    # Card-style grouping is evidence enough. A plain run of digits is more often an id, so it needs the checksum.
    grouped = match[1] is not None
    return f"****-****-****-{match[0][-4:]}" if grouped or _passes_luhn(match[0]) else match[0]


def _passes_luhn(digits: str) -> bool:
    weighted = (int(digit) * (1 + position % 2) for position, digit in enumerate(reversed(digits)))
    return sum(value // 10 + value % 10 for value in weighted) % 10 == 0
