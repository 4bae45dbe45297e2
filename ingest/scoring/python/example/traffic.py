"""Prints made-up web sessions as JSON lines, a fifth of them from bots: traffic.py COUNT [SEED]"""

import json
import random
import sys


def session(number: int, chance: random.Random) -> dict[str, object]:
    is_bot = chance.random() < 0.2
    requests = 1 + int(chance.lognormvariate(4.0 if is_bot else 2.5, 0.7))
    return {
        "message": f"session {number} ended",
        "service": "shop",
        "requests": requests,
        "errors": int(requests * chance.betavariate(2, 8 if is_bot else 30)),
        "seconds": round(requests * chance.lognormvariate(0.5 if is_bot else 1.5, 0.8)),
        "bot": is_bot,
    }


if __name__ == "__main__":
    seeded = random.Random(sys.argv[2] if len(sys.argv) > 2 else "")
    for number in range(int(sys.argv[1])):
        print(json.dumps(session(number, seeded)))
