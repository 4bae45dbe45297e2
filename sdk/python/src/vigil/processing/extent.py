"""Decides how far a mask reaches beyond the first word of a value.

Part of a text is often written by a stranger, who can open a quote there to hide the rest. So a delimiter is trusted
only if it is closed, and encloses neither an address nor other fields. What may be secret beyond the end of a mask
gets masks of its own.
"""

from __future__ import annotations

import re
import string

_IP = r"(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f:]{0,32}::[\da-f:]{1,32}|(?:[\da-f]{1,4}:){7}[\da-f]{1,4})(?!\w)"
_LABEL = r"(?:[\w.-]{0,32}[=\[(<:])?"
_ADDRESS = rf"{_LABEL}{_IP}(?!;)"
_FIELD = r"[\w.-]{1,32}=(?!=)"
_PROSE = (
    r"(?i:after|an|and|are|as|at|before|but|by|for|from|has|in|invalid|is|login|not|of|ok|on|or|port|the|then|to|user"
    r"|must|no|using|via|was|when|where|with|wrong|[a-z]{3,24}ed)(?![^\s.,:!])"
)
_NEXT_ADDRESS = re.compile(rf"\s{_ADDRESS}")
_NEXT_FIELD = re.compile(rf"(?<![\s;,]) {_FIELD}")
# After a separator or a line break, the parts of a header, an object or a key go on.
_RESUMPTION = re.compile(rf"\s(?:{_ADDRESS}|{_PROSE})|(?<![\s;,:]) (?:{_FIELD}|(?![^\W\d_]|[\w+/]{{16}}))")
_HEADER_END = re.compile(
    rf"(?<![;,]) {_ADDRESS}|(?<![\s;,]) (?![^;,]{{0,256}}(?:[;,] ?{_FIELD}|GMT|Signature=|response=))"
    rf"|[|&]{_FIELD}{_IP}(?![^;]{{0,256}};)"
)
_SCHEME = re.compile(r"(?:[\w-]+ +)?")
_NEXT_WORD = re.compile(rf"(?<== ){_PROSE} |(?<=\S= ){_ADDRESS}|(?<= )(?:{_FIELD}{_IP}|{_ADDRESS} port )")
_PROGRAM = r"(?:bash|curl|nc|sh|ssh|sudo|wget)\b"
_SHELL = re.compile(r" -c |COMMAND=|sudo |env ")
_PHRASE = re.compile(rf"""(?: (?!{_PROSE}|{_PROGRAM})[^\W\d_]{{1,32}}\d{{0,8}}(?=[\s,;&"')\]}}]|\.?\Z)){{1,23}}""")
_OPENS_STRING = re.compile(r"""(?<=[ =])\\?["'](?!/>)[^\s,;)\]}>&'\\]""")
_SEPARATORS = (",", ";", "|", "&")
_ADDRESS_COLUMN = re.compile(rf"[,;|&]{_LABEL}{_IP}")
_NEXT_COLUMN = re.compile(rf"{_ADDRESS_COLUMN.pattern}|[,|&]{_FIELD}")
_PEER = re.compile(rf" from {_ADDRESS}")
_SPARED_ADDRESS = re.compile(rf"[\s,;|&=<]{_IP}[\s,;|&>]?")
_PIECE = re.compile(r"""[^\s,;|&=\\"'<>]{6,}""")
_GENERATED = re.compile(r"(?=.*\d)(?:(?=.*[a-z])(?=.*[A-Z])[^/.:]+|[\w+-]{16,}|[\w+/]{32,})")
# How far before a value its name is looked for.
_NAME_MAX = 64


def delimited_spans(text: str, start: int, end: int, *, is_closed: bool) -> list[tuple[int, int]]:
    """Return what to mask of a value that its delimiters put between ``start`` and ``end``."""
    confined = delimited_end(text, start, end, is_closed=is_closed)
    if confined in (start, end):
        return [(start, confined)]
    seems_forged = _before_name(text, start) == "=" or _PEER.search(text, start, end) or _OPENS_STRING.match(text, end)
    if seems_forged or not is_closed:
        return [(start, confined), *generated_words(text, confined, end)]
    spans = []
    for address in _SPARED_ADDRESS.finditer(text, start, end):
        spans.append((start, address.start()))
        start = address.end()
    return [*spans, (start, end)]


def generated_words(text: str, start: int, end: int) -> list[tuple[int, int]]:
    """Return the words and values that look like secrets."""
    return [piece.span() for piece in _PIECE.finditer(text, start, end) if _GENERATED.fullmatch(piece[0])]


def _before_name(text: str, start: int) -> str:
    """Return the character before the ``name="`` that leads to a value."""
    before = text[max(start - _NAME_MAX, 0) : start].rstrip("=\\\"'[{")
    return before.rstrip(string.ascii_letters + string.digits + "_-.")[-1:]


def delimited_end(text: str, start: int, end: int, *, is_closed: bool) -> int:
    """Return the end of a value that its delimiters put between ``start`` and ``end``."""
    # In JSON, a stranger's quotes are escaped.
    if is_closed and text.startswith("{") and text.endswith(('":"', '": "'), 0, start):
        return end
    crosses_fields = _NEXT_ADDRESS.search(text, start, end) or len(_NEXT_FIELD.findall(text, start, end)) > 1
    before = _before_name(text, start)
    crosses_columns = any(before in ("=", column[0][0]) for column in _ADDRESS_COLUMN.finditer(text, start, end))
    if is_closed and not (crosses_fields or crosses_columns or _OPENS_STRING.match(text, end)):
        return end
    if text.startswith(_SEPARATORS, start):
        return start
    for pattern in (_RESUMPTION, _NEXT_COLUMN):
        resumption = pattern.search(text, start, end)
        end = resumption.start() if resumption else end
    own_separator = text.find(before, start, end) if before in _SEPARATORS else -1
    return end if own_separator < 0 else own_separator


def header_end(text: str, start: int, end: int) -> int:
    """Return the end of a header's value, in a line that ends at ``end``."""
    scheme = _SCHEME.match(text, start, end)
    resumption = _HEADER_END.search(text, scheme.end() if scheme else start, end)
    return resumption.start() if resumption else end


def bare_end(text: str, start: int, end: int, *, may_be_phrase: bool) -> int:
    """Return the end of an unquoted value whose first word ends at ``end``. That is ``start`` if the value is empty."""
    if _NEXT_WORD.match(text, start):
        return start
    column = _ADDRESS_COLUMN.search(text, start, end)
    if column:
        return column.start()
    # `password=x COMMAND` is valid in a shell.
    if _SHELL.search(text, max(start - _NAME_MAX // 2, 0), start):
        return end
    first = text[start:end]
    starts_phrase = may_be_phrase and first.isalpha() and not re.fullmatch(_PROSE, first)
    phrase = _PHRASE.match(text, end) if starts_phrase else None
    return phrase.end() if phrase else end
