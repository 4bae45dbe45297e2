"""Keeps a server busy with `wrk`, and prints how many requests it answers."""

import json
import subprocess
import time
from dataclasses import dataclass

from servers import Server

HEADING = "\n| requests | answered per s | refused | p95, ms | answered per CPU-second |\n|---|--:|--:|--:|--:|"

WRK_SCRIPT = """
local paths, tokens, body, requests, n = {%s}, {%s}, %s, {}, 0
function init()
  for _, path in ipairs(paths) do
    for _, token in ipairs(tokens) do
      local headers = {Authorization = "Bearer " .. token, ["Content-Type"] = "application/stream+json"}
      table.insert(requests, wrk.format(body and "POST" or "GET", path, headers, body))
    end
  end
end
function request() n = n %% #requests + 1; return requests[n] end
function done(summary, latency)
  print("result", summary.requests, summary.errors.status, summary.duration / 1e6, latency:percentile(95) / 1e3)
end
"""


def create_tokens(vigil: Server, count: int) -> list[str]:
    """Creates tokens of administrators on a node that has none yet."""
    create = [vigil.program, "token", "create", "--url", f"http://127.0.0.1:{vigil.port}", "--role", "admin", "-q"]
    first = subprocess.check_output([*create, "token-0"], text=True).strip()
    file = vigil.folder.with_suffix(".token")
    file.write_text(first)
    others = ([*create, "--token-file", str(file), f"token-{number}"] for number in range(1, count))
    return [first, *(subprocess.check_output(command, text=True).strip() for command in others)]


@dataclass
class Load:
    """Requests that are sent in turn, each path with each token."""

    paths: list[str]
    tokens: list[str]
    body: str | None = None
    connections: int = 64

    def measure(self, name: str, server: Server) -> int:
        """Sends them for ten seconds and prints a row. Returns the number that were answered."""
        script = server.folder.with_suffix(".lua")
        paths, tokens = (",".join(map(json.dumps, texts)) for texts in (self.paths, self.tokens))
        script.write_text(WRK_SCRIPT % (paths, tokens, json.dumps(self.body) if self.body else "nil"))
        time.sleep(3)  # Vigil's rate limits fill up again.
        before = server.cpu()
        command = ["wrk", "-t1", f"-c{self.connections}", "-d10s", "-s", str(script), f"http://127.0.0.1:{server.port}"]
        output = subprocess.check_output(command, text=True)
        total, refused, seconds, p95 = map(float, output.split("result")[1].split())
        answered = total - refused
        print(
            f"| {name} | {answered / seconds:,.0f} | {refused / total:.0%} | {p95:.1f} "
            f"| {answered / (server.cpu() - before):,.0f} |",
            flush=True,
        )
        return int(answered)
