"""Writes the types of the client libraries from api/openapi.json: ``python3 sdk/generate [--check]``."""

import argparse
import json
import sys
from pathlib import Path

import languages
from schemas import read_api

SDK = Path(__file__).resolve().parents[1]
OUTPUTS = {
    "python/src/vigil/client/types.py": languages.python,
    "rust/src/types.rs": languages.rust,
    "typescript/src/types.ts": languages.typescript,
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a file is stale")
    check = parser.parse_args().check
    api = read_api(json.loads((SDK.parent / "api/openapi.json").read_text("utf-8")))
    for name, language in OUTPUTS.items():
        text = "\n".join(language(api)) + "\n"
        if not check:
            (SDK / name).write_text(text, "utf-8")
        elif (SDK / name).read_text("utf-8") != text:
            sys.exit(f"sdk/{name} is stale: run `python3 sdk/generate` and commit the result")


if __name__ == "__main__":
    main()
