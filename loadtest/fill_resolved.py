"""Gives the click benchmark's running server a year of resolved conversations: fill_resolved.py DATA COUNT.

The server must have exactly one conversation, a resolved one, of which the others become copies.
"""

import random
import sys
from pathlib import Path
from uuid import UUID

from desk_bench import Sqlite, fill_lists, fill_reports, generate_conversations, term

random.seed(1)
database, count = Sqlite(folder=Path(sys.argv[1])), int(sys.argv[2])
agents = [str(UUID(bytes=id)) for id in database.run("SELECT id FROM accounts")]
customers = [UUID(int=n + 1) for n in range(count // 5)]
conversations = [one._replace(phase="resolved") for one in generate_conversations(count, customers, agents)]
# The fill writes the terms of all resolved conversations, also of the real one.
database.run("DELETE FROM resolved_by_term")
fill_lists(database, conversations, customers)
fill_reports(database, conversations, term)
