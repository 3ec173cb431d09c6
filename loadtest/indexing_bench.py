"""Measures live chats before and while 5,000 sections are embedded. Usage: indexing_bench.py BUILD MODEL_FOLDER"""

import random
import re
import statistics
import sys
from pathlib import Path

from bench import ONE_PROCESS, running_server
from desk_bench import Caller
from import_bench import measure_chats

ARTICLES, SECTIONS_EACH, ROUNDS, TARGET_SLOWDOWN = 25, 200, 2, 1.2
WORDS = re.findall(r"[a-z]+", Path(__file__).with_name("README.md").read_text())


def write_words(count):
    return " ".join(random.choices(WORDS, k=count))


def start_indexing(api):
    for _ in range(ARTICLES):
        body = "".join(f"## {write_words(3)}\n{write_words(40)}\n" for _ in range(SECTIONS_EACH))
        api.call("articles", article={"texts": [{"language": "en", "title": write_words(3), "body": body}]})
    # Without a question, the work would begin up to 30 s later.
    api.call("copilot:suggestReply", questions=[write_words(5)])


def main(build, model_folder):
    random.seed(1)
    settings = {"FRONTDESK_ASSISTANT__MODEL_FOLDER": model_folder}
    with running_server(Path(build), ONE_PROCESS, settings=settings) as server:
        alone = [measure_chats(server) for _ in range(ROUNDS)]
        start_indexing(Caller(server, server.administrator()))
        beside = [measure_chats(server) for _ in range(ROUNDS)]

    print(f"p99 of live chats in each round, ms: {alone} alone, {beside} while indexing")
    return None if statistics.mean(beside) < statistics.mean(alone) * TARGET_SLOWDOWN else "the target was missed"


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
