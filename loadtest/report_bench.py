"""The reports of desk_bench.py. It writes the shares, and the server's courier computes the sums."""

import functools
import random
import time
from uuid import UUID

SPANS_MS = [3_600_000, 86_400_000, 16 * 86_400_000]


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def chunk(content):
    return varint(len(content)) + content


@functools.cache
def generate_figures(is_live, _variant):
    """With the codes of services/lib/desk-core/src/reports/statistics. Half of the mails wait beyond the opening hours."""
    counts = {0: 1, 2: 1, 4: 1, 7: 1, 8: 1, 9: 1, 10: 1, 16: 4, 17: 4, 19: 1} | ({3: 1, 13: 1} if is_live else {})
    counts |= {21: 1, 22: 1, 26: 5} if random.random() < 0.25 else {}
    numbers = [number for count in counts.items() for number in count]
    live_seconds = [(64, 15), (70, 40), (73, 30), (73, 30), (73, 30), (76, 400), (79, 450)]
    for code, median in live_seconds if is_live else [(70, 7_000), (73, 7_000), (73, 7_000), (79, 80_000)]:
        millis = int(1000 * median * random.lognormvariate(0, 1))
        numbers += [code, 1, millis] if is_live or random.random() < 0.5 else [code + 1, 1, millis, code + 2, 1, millis // 3]
    return chunk(b"".join(map(varint, numbers))) + chunk(b"")


def fill_reports(database, conversations, term):
    @functools.cache
    def key(queue, agent, tags, channel):
        parts = [(0, queue.encode()), (3, b"en"), (4, channel.encode())] + ([(1, UUID(agent).bytes)] if agent else [])
        parts += [(2, term(6, tag).to_bytes(8)) for tag in tags]
        return chunk(b"".join(varint(dimension) + chunk(value) for dimension, value in parts))

    cells = lambda c: key(c.queue, c.agent, c.tags, c.channel) + generate_figures(c.channel == "web", random.randrange(20_000))
    shares = (("demo", c.at, c.id, 1, database.blob(cells(c))) for c in conversations)
    database.insert("report_shares", "site, began_at, conversation, head, cells", shares)
    periods = (f"SELECT site, {span}, began_at / {span} * {span}, 0 FROM report_shares" for span in SPANS_MS)
    database.run(f"INSERT INTO stale_report_periods {' UNION '.join(periods)} WHERE true ON CONFLICT DO NOTHING")
    # The courier comes only every five minutes, and a report reads so few shares quickly without sums.
    if len(conversations) <= 10_000:
        return
    began = time.time()
    while database.run(f"SELECT 1 FROM stale_report_periods WHERE starts_at + span < {int(began) * 1000} LIMIT 1"):
        assert time.time() < began + 1800, "the courier does not compute the sums"
        time.sleep(1)
    [size] = database.run("SELECT sum(length(cells)) / 1000000 FROM report_sums")
    print(f"The courier has computed {size} MB of sums in {time.time() - began:.0f} s.")


def report_paths(since):
    """India's hours begin in the middle of the stored ones."""
    page = "&".join(f"breakdowns={name}" for name in ["day", "queue", "agent", "tag", "channel"])
    group = lambda groupings: ["groupBy=" + names.replace(",", "&groupBy=") for names in groupings.split()]
    by_time = [page, f"{page}&filters=channel%3Dweb"] + group("day hour_of_day day,channel hour_of_day,agent")
    by_time += [f"{query}&onlyNew=true" for query in group("weekday,hour_of_day hour day,queue hour_of_day,agent hour_of_day,tag")]
    queries = group("queue agent channel tag language queue,agent agent,tag")
    queries += [f"{query}&timeZone={zone}" for zone in ["Europe/Berlin", "Asia/Kolkata"] for query in by_time]
    lists = [f"statistics/conversations?from={since}&figure={figure}" for figure in ["new", "missed"]]
    return [f"statistics?from={since}&{query}" for query in queries] + lists
