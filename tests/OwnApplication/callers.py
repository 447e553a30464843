"""Callers of the application, and their own record of what it has acknowledged. They share nothing with the product."""
import ctypes
import http.client
import itertools
import json
import random
import ssl
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

KINDS = ("baskets", "histories", "deadlines")
KEYS = 20
CALLERS = 2
PAUSE = 0.2
CLONE_NEWNET = 0x40000000


class NotSent(OSError):
    """The request has not left, so it may go elsewhere."""


class Callers:
    def __init__(self, network: str | None):
        """network: the file of the namespace in which the application runs; None for this one."""
        self.network, self.chance, self.numbers = network, random.Random(1), itertools.count()
        self.doors: list[tuple[str, int]] = []
        self.tls: ssl.SSLContext | None = None
        # For each grain, what its entries must be. An entry whose last call failed may be there or not.
        self.known: dict[str, dict[str, bool | None]] = {f"/{kind}/customer-{key}": {} for kind in KINDS for key in range(KEYS)}
        self.acknowledged = 0
        self.pool = ThreadPoolExecutor(CALLERS + 1, initializer=self._enter)

    def _enter(self) -> None:
        if self.network:
            with open(self.network) as namespace:
                assert ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) == 0, "it cannot enter the network: run it as root"

    def go_to(self, doors: list[tuple[str, int]], authority: str | None = None) -> None:
        self.doors, self.tls = doors, ssl.create_default_context(cafile=authority) if authority else None

    def _send(self, door: tuple[str, int], method: str, path: str) -> str:
        connection = http.client.HTTPConnection(*door, timeout=120)
        try:
            try:
                connection.connect()
                if self.tls:
                    connection.sock = self.tls.wrap_socket(connection.sock, server_hostname="orders.example")
                    if method != "GET":
                        self._require_ready(connection)
            except (OSError, http.client.HTTPException) as error:
                raise NotSent(f"{door}: {error}") from error
            connection.request(method, path, headers={"Host": "orders.example"})
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status != 200:
                raise OSError(f"{method} {path} at {door}: {answer.status} {text[:2000]}")
            return text
        except http.client.HTTPException as error:
            raise OSError(f"{method} {path} at {door}: {error!r}") from error
        finally:
            connection.close()

    @staticmethod
    def _require_ready(connection: http.client.HTTPConnection) -> None:
        """A gateway announces its stop. Like any web server, it then closes connections whose request has yet to arrive."""
        connection.request("GET", "/readyz", headers={"Host": "orders.example"})
        answer = connection.getresponse()
        text = answer.read().decode()
        if answer.status != 200 or answer.will_close:
            raise OSError(f"it is not ready: {text[:300]}")

    def _call(self, first: int, method: str, path: str) -> str:
        """As a load balancer does: a call is sent once, to the first gateway that is ready."""
        for door in self.doors[first:] + self.doors[:first]:
            try:
                return self._send(door, method, path)
            except NotSent as refused:
                last = refused
        raise last

    def get(self, path: str, door: int = 0) -> str:
        return self.pool.submit(self._send, self.doors[door], "GET", path).result()

    def put(self, path: str, door: int = 0) -> None:
        self.pool.submit(self._send, self.doors[door], "PUT", path).result()

    def _change(self, caller: int, grain: str, removes: bool) -> None:
        entries = self.known[grain]
        entry = next((name for name, is_there in entries.items() if is_there), None) if removes else None
        method, entry = ("DELETE", entry) if entry else ("PUT", f"entry-{next(self.numbers)}")
        entries[entry] = None
        self._call(caller % len(self.doors), method, f"{grain}/{entry}")
        entries[entry] = method == "PUT"
        self.acknowledged += 1

    def change_each(self, removes: bool = False, grains: slice = slice(None)) -> None:
        for number, grain in enumerate(list(self.known)[grains]):
            self.pool.submit(self._change, number, grain, removes).result()

    def work_while(self, act: Callable[[], object]) -> list[str]:
        """Changes grains until something is done, and returns the failures. The first grain of each kind is left as it is."""
        done, failures = threading.Event(), []

        def work(caller: int, chance: random.Random) -> None:
            grains = [grain for grain in self.known if not grain.endswith("-0")][caller::CALLERS]
            while not done.wait(PAUSE):
                try:
                    self._change(caller, chance.choice(grains), removes=chance.random() < 0.45)
                except OSError as failure:
                    failures.append(f"{time.strftime('%H:%M:%S')} {failure}")

        working = [self.pool.submit(work, caller, random.Random(self.chance.random())) for caller in range(CALLERS)]
        try:
            act()
        finally:
            done.set()
            for each in working:
                each.result()
        return failures

    def check(self) -> None:
        """Behind every door, each grain has exactly what was acknowledged."""
        for door, (grain, entries) in itertools.product(range(len(self.doors)), self.known.items()):
            found = set(json.loads(self.get(grain, door)))
            lost = {name for name, is_there in entries.items() if is_there} - found
            extra = {name for name in found if entries.get(name, False) is False}
            assert not lost and not extra, f"{grain} at {self.doors[door]} lacks {sorted(lost)}, and should not have {sorted(extra)}"
