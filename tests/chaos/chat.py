"""The messages of a worker. Each value names the process, and counts its messages."""

import itertools
import random

from events import Heard, Listening, Recorder, Said, StoreFailed

import plasmid


class Chat:
    def __init__(self, node: plasmid.Node, record: Recorder) -> None:
        self.node, self.record, self.numbers = node, record, itertools.count(1)

    def listen(self) -> None:
        self.node.wait_ready()
        messages = self.node.messages()
        self.record(Listening())
        for message in messages:
            writer, number = map(int, (message.value or "0 0").split())
            self.record(Heard(message.sender, writer, number))

    def say_step(self, _: random.Random) -> None:
        said = Said(self.node.id, next(self.numbers))
        try:
            self.node.broadcast("chat", f"{self.record.process} {said.number}")
        except plasmid.StoreError as error:
            self.record(StoreFailed(str(error)))
        except plasmid.LimitError:
            # Ballast has filled the state.
            pass
        else:
            self.record(said)
