"""Decides how far a mask reaches beyond the first word of a value.

Part of a text is often written by a stranger, who can open a quote there to hide the rest. So a delimiter is trusted
only if it is closed, and encloses neither an address nor other fields.
"""

from __future__ import annotations

import re

_ADDRESS = (
    r"(?:[\w.-]{0,32}[=\[(])?(?:\d{1,3}(?:\.\d{1,3}){3}|[\da-f:]{0,32}::[\da-f:]{1,32}|(?:[\da-f]{1,4}:){7}[\da-f]{1,4})"
    r"(?![\w;])"
)
_FIELD = r"[\w.-]{1,32}=(?!=)"
_PROSE = (
    r"(?i:after|an|and|are|as|at|before|but|by|for|from|has|in|invalid|is|login|not|of|ok|on|or|port|the|then|to|user"
    r"|must|no|using|via|was|when|where|with|wrong|[a-z]{3,24}ed)(?![^\s.,:!])"
)
_NEXT_ADDRESS = re.compile(rf"\s{_ADDRESS}")
_NEXT_FIELD = re.compile(rf"(?<![\s;,]) {_FIELD}")
# After a separator or a line break, the parts of a header, an object or a key go on.
_RESUMPTION = re.compile(rf"\s(?:{_ADDRESS}|{_PROSE})|(?<![\s;,:]) (?:{_FIELD}|(?![^\W\d_]|[\w+/]{{16}}))")
_HEADER_END = re.compile(rf" {_ADDRESS}|(?<![\s;,]) (?![^;,]{{0,256}}(?:[;,] ?{_FIELD}|GMT|Signature=|response=))")
_SCHEME = re.compile(r"(?:[\w-]+ +)?")
_NEXT_WORD = re.compile(rf"(?<== ){_PROSE} |(?<= ){_ADDRESS}")
_PHRASE = re.compile(rf"""(?: (?!{_PROSE})[^\W\d_]{{1,32}}\d{{0,8}}(?=[\s,;&"')\]}}]|\.?\Z)){{1,23}}""")
_OPENS_STRING = re.compile(r"""(?<=[ =])\\?["'](?!/>)[^\s,;)\]}>&'\\]""")


def delimited_end(text: str, start: int, end: int, *, is_closed: bool) -> int:
    """Return the end of a value that its delimiters put between ``start`` and ``end``."""
    # In JSON, a stranger's quotes are escaped.
    if is_closed and text.startswith("{") and text.endswith(('":"', '": "'), 0, start):
        return end
    crosses_fields = _NEXT_ADDRESS.search(text, start, end) or len(_NEXT_FIELD.findall(text, start, end)) > 1
    if is_closed and not crosses_fields and not _OPENS_STRING.match(text, end):
        return end
    resumption = _RESUMPTION.search(text, start, end)
    return resumption.start() if resumption else end


def header_end(text: str, start: int, end: int) -> int:
    """Return the end of a header's value, in a line that ends at ``end``."""
    scheme = _SCHEME.match(text, start, end)
    resumption = _HEADER_END.search(text, scheme.end() if scheme else start, end)
    return resumption.start() if resumption else end


def bare_end(text: str, start: int, end: int, *, may_be_phrase: bool) -> int:
    """Return the end of an unquoted value whose first word ends at ``end``. That is ``start`` if the value is empty."""
    if _NEXT_WORD.match(text, start):
        return start
    first = text[start:end]
    starts_phrase = may_be_phrase and first.isalpha() and not re.fullmatch(_PROSE, first)
    phrase = _PHRASE.match(text, end) if starts_phrase else None
    return phrase.end() if phrase else end
