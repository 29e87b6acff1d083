"""Plays a story in a namespace of its own, and reports how it went.

All Pods of a node have the same API server. So a story that needs a fault of the server, or a quiet cluster, is a generator, which pauses until the others are ready.
"""
import concurrent.futures
import traceback
from collections.abc import Callable, Iterator

from node import Node
from place import Place, ensure, now

Story = Callable[[Place], Iterator[None] | None]


class Played:
    def __init__(self, node: Node, name: str, story: Story) -> None:
        self.name, self.failure = name, "the story has not ended"
        self.parts = self.play(node, story)

    def go_on(self) -> None:
        """Until the next pause, or the end."""
        next(self.parts, None)

    def play(self, node: Node, story: Story) -> Iterator[None]:
        place = Place(node, self.name.replace("_", "-"))
        try:
            yield from story(place) or ()
            ensure(not place.overlap(), f"two Pods worked at once: {place.overlap()}")
            print(f"ok   {self.name} ({now() - place.since:.0f} s)", flush=True)
            self.failure = ""
        except Exception as error:  # noqa: BLE001 - the other stories go on
            self.failure = f"{traceback.format_exc()}\n{place.describe()}"
            print(f"FAIL {self.name}: {error}", flush=True)
        place.clear()


def go_on_together(stories: list[Played]) -> None:
    with concurrent.futures.ThreadPoolExecutor(max(len(stories), 1)) as pool:
        list(pool.map(Played.go_on, stories))
