"""What a module's driver.py implements, so that write_probe.py can write to its service."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field

from script import uptime


@dataclass
class Ack:
    """A write that the service acknowledged."""

    # Which node did, in one word; only needed where there is a primary.
    node: str = "-"
    # Whether the nodes of `safe_by` have it. Losing a safe write is a failure, any other a warning.
    is_safe: bool = True
    at: float = field(default_factory=uptime)


class RefusedError(Exception):
    """The service answered a write with an error, and the connection is still open."""


@dataclass
class BaseDriver(ABC):
    """Writes numbers through the endpoints of a service, and finds out later which of them it has kept.

    Each action of the probe makes a new driver with the same fields.
    """

    # Random hex digits that identify the data of this probe.
    token: str
    # The address of each, by name.
    endpoints: dict[str, str]
    servers: dict[str, str]
    # PROBE_SETTINGS of the module's write-probe.sh.
    settings: dict[str, str]

    # Who must have a write for it to be safe.
    safe_by = "a majority"
    # Whether only one node may accept writes.
    has_primary = False
    # Whether the clients of an endpoint that has closed its connections move to another.
    clients_move = False

    @property
    def is_slow(self):
        """Whether to write less often: an update can take many minutes, and every write is read back afterwards."""
        return self.settings.get("pace") == "slow"

    @property
    def interval(self):
        """Seconds between two writes through one endpoint."""
        return 0.1 if self.is_slow else 0.025

    @abstractmethod
    def prepare(self) -> None:
        """Creates the table, or the like, to write to. Calls `fail` if it can't."""

    @abstractmethod
    def connect(self, endpoint: str) -> AbstractContextManager[Callable[[int], Ack]]:
        """Opens a connection to the endpoint of this name, and yields `write(number)`.

        Like an application, the probe keeps the connection until `write` raises anything but RefusedError.
        """

    @abstractmethod
    def kept(self, endpoint: str, numbers: set[int]) -> set[int]:
        """Returns those of the endpoint's acknowledged numbers that the service has. Is called again when it raises."""

    @abstractmethod
    def clean_up(self) -> None:
        """Removes what `prepare` created. Is called again when it raises."""
