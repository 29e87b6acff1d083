"""A TCP proxy on loopback between candidates and API servers, with the faults of networks and of busy servers.

The attributes of a proxy are its faults, and can be set from any thread. One thread carries the connections of all proxies.
"""
import asyncio
import contextlib
import ctypes
import json
import pathlib
import random
import re
import socket
import ssl
import struct
import threading
import time
from collections.abc import AsyncIterator, Coroutine
from typing import Any

# The modes. In all of them connections stay open.
PASS = "pass"
HANG = "hang"  # all bytes wait until the mode changes
HOLD_REQUESTS = "hold requests"  # the client's bytes wait for deliver(), and the server does not see the client close
LOSE_ANSWERS = "lose answers"
LOSE_BOTH = "lose both"  # neither side sees the other close
LOSE_FROM_NEXT_REQUEST = "lose from the next request on"  # becomes LOSE_BOTH
PAUSE_S = 0.1  # bytes of a client after such a pause begin a request, whatever TLS hides

SIZE, PIECE = 65536, 256
POLL_S = 0.02
SO_ATTACH_FILTER, BPF_RETURN = 26, 6
BROKEN = (OSError, EOFError, asyncio.LimitOverrunError)

LOOP = asyncio.new_event_loop()
LOOP.set_exception_handler(lambda *_: None)  # of connections that end within a handshake
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def run[Result](coroutine: Coroutine[Any, Any, Result]) -> Result:
    return asyncio.run_coroutine_threadsafe(coroutine, LOOP).result()


def rejection() -> bytes:
    """The answer of a server that is too busy."""
    code, reason = random.choice([(429, "TooManyRequests"), (503, "ServiceUnavailable")])
    body = json.dumps({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": reason, "code": code})
    return f"HTTP/1.1 {code} {reason}\r\nRetry-After: 1\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


class Proxy(contextlib.AbstractContextManager["Proxy"]):
    """Forwards from its `port` to the port `server`. Call close(), or use a with statement."""

    def __init__(self, server: int, listener: socket.socket | None = None) -> None:
        self.servers = [server]  # new connections go to each of them in turn
        self.connections: set[asyncio.StreamWriter] = set()
        self.held: list[tuple[asyncio.StreamWriter, bytes]] = []
        self.passed = 0  # bytes, both ways
        self.client_sent_at = 0.0
        self.next_server = self.age = 0
        self.tls: tuple[ssl.SSLContext, ssl.SSLContext | None] | None = None  # towards the client, and the server
        self.reads_plain_requests = False  # as read_requests(), without TLS
        self.free_at = {True: 0.0, False: 0.0}
        self.heal()
        where: dict[str, Any] = {"sock": listener} if listener else {"host": "127.0.0.1", "port": 0}
        self.listener = run(asyncio.start_server(self.connect, **where))
        self.port: int = self.listener.sockets[0].getsockname()[1]

    def __exit__(self, *unused: object) -> None:
        self.close()

    def heal(self) -> None:
        self.late_s: dict[int, float] = {}  # by server: how late its answers arrive
        self.mode = PASS
        self.bytes_per_s = 0  # each way, for all connections together
        self.rejects = 0.0  # this share of the requests is rejected; needs read_requests()
        self.rejection = rejection  # returns the answer to such a request

    def hang(self) -> None:
        self.mode = HANG

    def read_requests(self, certificates: pathlib.Path) -> None:
        """Decrypts the connections that begin from now on. The folder has server.crt, server.key and ca.crt."""
        as_server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        as_server.load_cert_chain(certificates / "server.crt", certificates / "server.key")
        as_client = ssl.create_default_context(cafile=certificates / "ca.crt")
        as_client.check_hostname = False
        self.tls = as_server, as_client

    def freeze_connections(self) -> None:
        """Those of today stay open, but nothing passes any more."""
        self.age += 1

    def drop_syns(self, drops: bool = True) -> None:
        """New connections get no answer, as from a machine that is gone. heal() does not end this."""
        program = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN, 0, 0, 0 if drops else SIZE))  # the bytes to keep
        self.listener.sockets[0].setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", 1, ctypes.addressof(program)))

    def reset(self) -> None:
        """Ends all connections with RST."""
        run(self.abort())

    def deliver(self) -> None:
        """Sends the held requests, in their order."""
        while self.held:
            to, data = self.held.pop(0)
            LOOP.call_soon_threadsafe(to.write, data)

    def close(self) -> None:
        LOOP.call_soon_threadsafe(self.listener.close)
        self.reset()

    # ---- in the thread of the proxies ----

    async def abort(self) -> None:
        for writer in self.connections:
            if not writer.is_closing() and (its := writer.get_extra_info("socket")):
                its.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            writer.transport.abort()

    async def connect(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        server = self.servers[self.next_server % len(self.servers)]
        self.next_server += 1
        ends, requests = {writer}, pieces(reader)
        self.connections.add(writer)
        try:
            if tls := self.tls:
                await writer.start_tls(tls[0])
            if tls or self.reads_plain_requests:
                requests = self.accepted(reader, writer)
            while self.mode == HANG and not writer.is_closing():
                await asyncio.sleep(POLL_S)
            answers, there = await asyncio.open_connection("127.0.0.1", server, ssl=tls[1] if tls else None)
            ends.add(there)
            self.connections.add(there)
            await asyncio.gather(self.carry(requests, there, 0), self.carry(pieces(answers), writer, server))
        except BROKEN:
            pass
        finally:
            for end in ends:
                end.transport.abort()
            self.connections -= ends

    async def accepted(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> AsyncIterator[bytes]:
        """The requests that are not rejected."""
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"(?i)\ncontent-length: *(\d+)", head)
            request = head + await reader.readexactly(int(length[1]) if length else 0)
            if random.random() < self.rejects:
                writer.write(self.rejection())
            else:
                yield request

    async def carry(self, data: AsyncIterator[bytes], to: asyncio.StreamWriter, answers_of: int) -> None:
        """One way of a connection. It reads on while bytes are late, so that the next ones are not later."""
        waiting: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()
        delivery = asyncio.ensure_future(self.send(waiting, to, bool(answers_of)))
        try:
            async for part in data:
                waiting.put_nowait((time.monotonic() + self.late_s.get(answers_of, 0), part))
        except BROKEN:
            pass
        waiting.put_nowait((time.monotonic(), b""))
        await delivery

    async def send(self, waiting: asyncio.Queue[tuple[float, bytes]], to: asyncio.StreamWriter, are_answers: bool) -> None:
        age = self.age
        while True:
            due, data = await waiting.get()
            await asyncio.sleep(due - time.monotonic())
            while (self.mode == HANG or age != self.age) and not to.is_closing():
                await asyncio.sleep(POLL_S)
            if to.is_closing():
                return
            if not data:
                hides_close = self.mode == LOSE_BOTH or (self.mode == HOLD_REQUESTS and not are_answers)
                if not hides_close:
                    to.close()
                return
            if self.intercept(data, to, are_answers):
                continue

            self.passed += len(data)
            for begin in range(0, len(data), PIECE if self.bytes_per_s else len(data)):
                part = data[begin : begin + PIECE] if self.bytes_per_s else data
                await self.turn(len(part), are_answers)
                if to.is_closing():
                    return
                to.write(part)

    def intercept(self, data: bytes, to: asyncio.StreamWriter, are_answers: bool) -> bool:
        """Returns whether these bytes are lost or held."""
        if are_answers:
            return self.mode in (LOSE_ANSWERS, LOSE_BOTH)

        before, self.client_sent_at = self.client_sent_at, time.monotonic()
        if self.mode == LOSE_FROM_NEXT_REQUEST and self.client_sent_at > before + PAUSE_S:
            self.mode = LOSE_BOTH
        if self.mode == HOLD_REQUESTS:
            self.held.append((to, data))
        return self.mode in (HOLD_REQUESTS, LOSE_BOTH)

    async def turn(self, size: int, are_answers: bool) -> None:
        """Waits until the line has carried so many bytes."""
        if self.bytes_per_s:
            free_at = self.free_at[are_answers] = max(self.free_at[are_answers], time.monotonic()) + size / self.bytes_per_s
            await asyncio.sleep(free_at - time.monotonic())


async def pieces(reader: asyncio.StreamReader) -> AsyncIterator[bytes]:
    while data := await reader.read(SIZE):
        yield data
