"""Renders the pages of commands and exit codes from the program's own help."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

GLOBAL_OPTIONS = re.compile(r"^Global options:\n(?:(?: .*)?\n)*", re.MULTILINE)
COMMANDS = re.compile(r"^Commands:\n(?: .*\n)*", re.MULTILINE)
TASK = re.compile(r"^(?!Examples|Global options)(\w.*):\n(?: .*\n)+", re.MULTILINE)
HELP_OPTION = re.compile(r"^ +-h, --help .*\n", re.MULTILINE)
EMPTY_OPTIONS = re.compile(r"^Options:\n(?! )", re.MULTILINE)

COMMANDS_INTRODUCTION = """\
This page holds the help of every command, which `vigil help COMMAND` prints too. Most commands talk to a running node.
They print data on stdout and everything else on stderr, and end with one of the [exit codes](exit-codes.md).
"""

EXIT_CODES_INTRODUCTION = """\
All [commands](commands.md) use the same exit codes, which `vigil help exit-codes` prints too.
"""

EXIT_CODES_NOTES = """\
A query that exits with 6 has still printed its rows, but [may lack some](../concepts/completeness.md). For each of the
other failures, the [runbooks](../operations/troubleshooting.md) say what to do.
"""


def help_text(program: Path, topic: list[str]) -> str:
    # The help shows the values of variables, and is wrapped to the width of the terminal.
    result = subprocess.run([program, "help", *topic], env={}, capture_output=True, encoding="utf-8", check=True)
    return "".join(f"{line.rstrip()}\n" for line in result.stdout.splitlines())


def subcommands(text: str) -> list[tuple[str, str]]:
    """Returns the name and the summary of each command that a help text lists."""
    section = COMMANDS.search(text)
    return entries(section[0]) if section else []


def entries(section: str) -> list[tuple[str, str]]:
    unwrapped = re.sub(r"\n {3,}", " ", section)
    return re.findall(r"^  (\S+) +(.*)", unwrapped, re.MULTILINE)


def code_block(text: str) -> str:
    compact = re.sub(r"\n{3,}", "\n\n", text).strip()
    return f"```text\n{compact}\n```\n"


def sections(program: Path, command: list[str]) -> Iterator[str]:
    """Yields a section for the command, and for each of its subcommands."""
    text = help_text(program, command)
    own_text = EMPTY_OPTIONS.sub("", HELP_OPTION.sub("", GLOBAL_OPTIONS.sub("", text)))
    yield f"{'#' * (len(command) + 1)} vigil {' '.join(command)}\n\n{code_block(own_text)}"
    for name, _ in subcommands(text):
        if name != "help":
            yield from sections(program, [*command, name])


def commands_page(program: Path) -> str:
    text = help_text(program, [])
    global_options = GLOBAL_OPTIONS.search(text)
    tasks = {task[1]: entries(task[0]) for task in TASK.finditer(text)}
    if not global_options or not tasks:
        raise SystemExit("`vigil help` lists no commands or no global options")
    parts = [COMMANDS_INTRODUCTION]
    for task, commands in tasks.items():
        rows = "".join(f"| [`{name}`](#vigil-{name}) | {summary} |\n" for name, summary in commands)
        parts.append(f"| {task} | purpose |\n|---|---|\n{rows}")
    parts.append(f"## Options of every command\n\n{code_block(global_options[0])}")
    for commands in tasks.values():
        for name, _ in commands:
            parts.extend(sections(program, [name]))
    return "\n".join(parts)


def exit_codes_page(program: Path) -> str:
    codes = re.findall(r"^ +(\d+) +(.*)", help_text(program, ["exit-codes"]), re.MULTILINE)
    rows = "".join(f"| {code} | {meaning} |\n" for code, meaning in codes)
    return f"{EXIT_CODES_INTRODUCTION}\n| code | meaning |\n|--:|---|\n{rows}\n{EXIT_CODES_NOTES}"
