"""Builds the manual into a searchable site in the directory that the argument names.

The site has the layout of the repository, so that the same relative links work in both. It holds the README, the
pages under docs/ and every file that they link to. Its navigation is read from docs/README.md. MkDocs fails on a link
to a missing file or heading. The former addresses in redirects.yml lead to the pages that replaced them.
"""

import logging
import os
import re
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import yaml
from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.exceptions import Abort
from mkdocs_redirects.plugin import get_html_path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parent.parent
INDEX = Path("docs/README.md")
# These folders have an index of their own.
LISTED_ELSEWHERE = (Path("docs/internals/adr"), Path("docs/internals/formats"))

CODE = re.compile(r"^ *```.*?^ *```|`[^`\n]*`", re.DOTALL | re.MULTILINE)
RELATIVE_LINK = re.compile(r"\]\((?![a-z]+:)([^)#\s]+)(?:#[^)]*)?\)")

Navigation = list["str | dict[str, str | Navigation]"]


def resolve(page: Path, target: str) -> Path:
    """Returns the path within the repository that a link on the page names."""
    return Path(os.path.normpath(page.parent / target))


def links(page: Path, text: str) -> Iterator[Path]:
    for target in RELATIVE_LINK.findall(CODE.sub("", text)):
        yield resolve(page, target)


def link_to_index_pages(page: Path, text: str) -> str:
    """A site cannot show a folder, so links to one lead to its README."""

    def replace(link: re.Match[str]) -> str:
        is_folder = (REPOSITORY / resolve(page, link[1])).is_dir()
        return f"]({link[1].rstrip('/')}/README.md)" if is_folder else link[0]

    return RELATIVE_LINK.sub(replace, text)


def folder_listing(folder: Path) -> str:
    """Returns a page that stands in for the README of a folder without one."""
    entries = sorted((REPOSITORY / folder).iterdir())
    names = [entry.name for entry in entries if not entry.name.startswith((".", "__"))]
    return f"# {folder}\n\n" + "".join(f"- [`{name}`]({name})\n" for name in names)


def copy_with_linked_files(pages: list[Path], destination: Path) -> None:
    pending = list(pages)
    while pending:
        path = pending.pop()
        source, copy = REPOSITORY / path, destination / path
        is_listing = path.name == "README.md" and not source.exists() and source.parent.is_dir()
        if copy.exists() or ".." in path.parts or not (source.is_file() or is_listing):
            continue
        copy.parent.mkdir(parents=True, exist_ok=True)
        if path.suffix != ".md":
            shutil.copyfile(source, copy)
            continue
        text = folder_listing(path.parent) if is_listing else source.read_text("utf-8")
        text = link_to_index_pages(path, text)
        copy.write_text(text, "utf-8")
        pending.extend(links(path, text))


def navigation() -> tuple[Navigation, set[Path]]:
    """Returns the navigation and the pages in it.

    Headings of the index become sections, and a list item adds the page of its first link.
    """
    overview: Navigation = [{"Vigil": "README.md"}, str(INDEX)]
    tabs: Navigation = [{"Overview": overview}]
    tab = section = overview
    listed = {INDEX}
    for line in (REPOSITORY / INDEX).read_text("utf-8").splitlines():
        if line.startswith("## "):
            tab = section = []
            tabs.append({line.removeprefix("## "): tab})
        elif line.startswith("### "):
            section = []
            tab.append({line.removeprefix("### "): section})
        elif re.match(r"(-|\d+\.) \[", line):
            page = next(links(INDEX, line))
            if page.suffix == ".md" and page not in listed:
                listed.add(page)
                section.append(str(page))
    return tabs, listed


def read_redirects() -> dict[str, str]:
    """Returns the page that replaces each former one, as paths within the repository."""
    moves = yaml.safe_load((HERE / "redirects.yml").read_text("utf-8"))
    return {f"docs/{old}": f"docs/{new}" for old, new in moves.items()}


def redirect_problems(redirects: dict[str, str], site: Path) -> Iterator[str]:
    """Follows each redirect of the built site. The plugin itself would overwrite a page without a warning."""
    for old, new in redirects.items():
        source = site / get_html_path(old, use_directory_urls=False)
        target = site / get_html_path(new, use_directory_urls=False)
        address = os.path.relpath(target, source.parent)
        if (REPOSITORY / old).exists():
            yield f"{old} exists, but a redirect hides it"
        elif not (source.is_file() and target.is_file() and f'url={address}"' in source.read_text("utf-8")):
            yield f"{old} does not redirect to {new}"


def main(output: Path) -> int:
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    pages = sorted(path.relative_to(REPOSITORY) for path in (REPOSITORY / "docs").rglob("*.md"))
    tabs, listed = navigation()
    unlisted = [page for page in pages if page not in listed and page.parent not in LISTED_ELSEWHERE]
    for page in unlisted:
        print(f"{page} is not listed in {INDEX}", file=sys.stderr)
    # MkDocs empties the directory first.
    if output.is_dir() and any(output.iterdir()) and not (output / "sitemap.xml").exists():
        print(f"{output} is neither empty nor an earlier build of the site", file=sys.stderr)
        return 1

    redirects = read_redirects()
    with tempfile.TemporaryDirectory() as sources:
        copy_with_linked_files([Path("README.md"), *pages], Path(sources))
        config = load_config(str(HERE / "mkdocs.yml"), docs_dir=sources, site_dir=str(output.resolve()), nav=tabs)
        config.plugins["redirects"].config["redirect_maps"] = redirects
        config.plugins.on_startup(command="build", dirty=False)
        try:
            build(config)
        except Abort as error:
            print(error.message, file=sys.stderr)
            return 1
    problems = list(redirect_problems(redirects, output))
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if unlisted or problems else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
