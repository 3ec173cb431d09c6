"""Fills a new server with articles, and times its help centre. Usage: help_bench.py BUILD [ARTICLES]"""

import itertools
import os
import random
import statistics
import sys
import time
from contextlib import suppress
from pathlib import Path
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import urlopen

from bench import ONE_PROCESS, running_server
from desk_bench import Caller

SEARCH_TARGET_MS, PAGE_CPU_TARGET_MS = 50, 5
random.seed(1)
WORDS = ["".join(random.choices("eeettaaoinshrdlcumwfgypb", k=random.randint(2, 10))) for _ in range(30_000)]
# As in real texts, the nth word is n times rarer than the first.
WEIGHTS = list(itertools.accumulate(1 / rank for rank in range(1, len(WORDS) + 1)))


def write_words(count):
    return " ".join(random.choices(WORDS, cum_weights=WEIGHTS, k=count))


def add_article(api, number):
    body = "\n\n".join(write_words(50) for _ in range(6))
    text = {"language": "en", "title": write_words(6), "category": WORDS[number % 30], "body": body}
    api.call("articles", article={"slug": f"a{number}", "texts": [text]})


def read_cpu_ms(server):
    ticks = Path(f"/proc/{server.pid}/stat").read_text().split()[13:15]
    return sum(map(int, ticks)) * 1000 / os.sysconf("SC_CLK_TCK")


def measure_pages(server, name, paths):
    times, cpu_before = [], read_cpu_ms(server)
    for path in paths:
        start = time.perf_counter()
        urlopen(f"{server.targets()[0]}/help/demo/en/{path}").read()
        times.append((time.perf_counter() - start) * 1000)
    p95, cpu = sorted(times)[len(times) * 95 // 100], (read_cpu_ms(server) - cpu_before) / len(times)
    print(f"{name}: p50 {statistics.median(times):.1f} ms, p95 {p95:.1f} ms, {cpu:.1f} ms of CPU")
    return p95, cpu


def main(build, article_count=10_000):
    with running_server(Path(build), ONE_PROCESS, extra_agents=0) as server:
        api = Caller(server, next(one for one in server.announcement["agents"] if one["role"] == "administrator"))
        for number in range(1, int(article_count)):
            add_article(api, number)
        start = time.perf_counter()
        # The gateway gives up after a few seconds, and the desk goes on.
        for _ in range(20):
            with suppress(HTTPError), urlopen(f"{server.targets()[0]}/help/demo/en/"):
                break
        print(f"first index: {time.perf_counter() - start:.1f} s")
        add_article(api, 0)
        measure_pages(server, "page after a change", [""])
        typed = [text[: end + 1] for text in map(write_words, [4] * 15) for end in range(len(text))]
        p95, _ = measure_pages(server, "search", [f"?typing=true&q={quote(text)}" for text in typed])
        pages = {"overview": "", "category": f"?category={WORDS[0]}", "article": "a0"}
        cpu = max(measure_pages(server, name, [path] * 200)[1] for name, path in pages.items())
    return "a target was missed" if p95 > SEARCH_TARGET_MS or cpu > PAGE_CPU_TARGET_MS else None


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
