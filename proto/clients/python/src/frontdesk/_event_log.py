"""Puts the events of one chat into order and drops repeats. It does no I/O."""

from .schema import Cursor, Event, EventPush

MAX_EARLY_EVENTS = 1000


class EventLog:
    def __init__(self, conversation_id: str) -> None:
        # In the order in which they are handed out. This list only grows.
        self.events: list[Event] = []
        # Like `events`, but without those that the server has lost.
        self.transcript: list[Event] = []
        self.cursor = Cursor(conversation_id=conversation_id)
        # The highest seq that the server is known to have.
        self.head_seq = 0
        self._early_by_previous_seq: dict[int, Event] = {}
        self._handed_out_before_restart: dict[int, Event] = {}

    @property
    def is_behind(self) -> bool:
        return self.cursor.seq < self.head_seq

    def expect_seq(self, seq: int) -> None:
        self.head_seq = max(self.head_seq, seq)

    def add_push(self, push: EventPush) -> list[Event]:
        """Returns the events that now follow the cursor without a gap."""
        if not push.event or push.event.seq <= self.cursor.seq:
            return []
        self.expect_seq(push.event.seq)
        early = self._early_by_previous_seq
        if push.previous_seq == self.cursor.seq or len(early) < MAX_EARLY_EVENTS:
            early[push.previous_seq] = push.event
        ordered = []
        while event := early.pop(self.cursor.seq, None):
            ordered.append(event)
            self.cursor = Cursor(
                conversation_id=self.cursor.conversation_id, seq=event.seq, event_at=event.at
            )
            if self._handed_out_before_restart.pop(event.seq, None) != event:
                self.events.append(event)
        self.transcript += ordered
        return ordered

    def restart(self) -> None:
        """Reads from the beginning after the server has lost events. Hands out only other ones."""
        self._handed_out_before_restart = {event.seq: event for event in self.events}
        self.transcript.clear()
        self._early_by_previous_seq.clear()
        self.cursor = Cursor(conversation_id=self.cursor.conversation_id)
        self.head_seq = 0
