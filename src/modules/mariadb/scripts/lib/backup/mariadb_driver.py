"""Backs up a Galera cluster: dumps, and between them the binlog, if it has one."""

import fcntl
import time
from contextlib import suppress
from dataclasses import dataclass

from dumps import LISTED_MAX, DumpDriver, find_last_filled
from maria_copy import ADMIN, Copy
from maria_dump import dump_node
from maria_relay import is_damaged
from maria_series import find_live, list_chains, list_series, list_windows, remove_unneeded
from maria_stream import await_stream, list_dumpable, read_state, stream
from snapshots import Snapshot
from store import BackupError, count, format_flag, format_time, is_running, list_names, locked

# A change of the schema during a dump may keep its binlog from being replayed. An earlier dump gets past it.
STARTS_MAX = 3

# A dump puts load on its node, so one that failed is not repeated at once.
RETRY_SECONDS = 600


@dataclass(frozen=True)
class Target(Snapshot):
    """A dump that is rolled forward to the time `at`. Each of its `chains` leads there; the first is its own."""

    moment: int | None
    chains: list


def aim(chains, moment):
    first = chains[0].snapshot
    return Target(first.id, moment or max(first.at, chains[0].until), first.size, first.notes, moment, chains)


def explain_gap(windows, moment):
    before = [until for _, until in windows if until < moment][-1:]
    after = [start for start, _ in windows if start > moment][:1]
    fix = f"Use {' or '.join(map(format_flag, before + after))}."
    return BackupError(f"No dump or binlog of mariadb covers {format_time(moment)}.", fix)


def require_whole(chain):
    if not chain.is_whole:
        last = chain.until if chain.covers(chain.until) else chain.snapshot.at
        fix = f"Use {format_flag(last)}. If MariaDB still has its data, type `backup mariadb`."
        raise BackupError(f"The binlog is missing after {format_time(last)}.", fix)


def require_filled(snapshots, chains):
    """After a data loss, raises BackupError with the binlog's time range, which ends later than the last good dump."""
    filled = find_last_filled(snapshots)
    for chain in chains:
        if chain.snapshot == filled and chain.covers(chain.until):
            first, last = filled.notes["ended"], min(chain.until, snapshots[snapshots.index(filled) + 1].at)
            fix = f"Choose the last second before the loss, from {format_flag(first)} to {format_flag(last)}."
            raise BackupError("The newest backup of mariadb is empty or almost empty.", fix)


def list_latest(newest, chains):
    """Returns the chains to the last write; none if that is in the newest dump."""
    last = chains[-1]
    if last.snapshot != newest and last.series.until < newest.at:
        return []
    require_whole(last)
    if last.series.index["confirmed"] < last.snapshot.notes["position"]:
        return [last]
    return [chain for chain in chains if chain.series is last.series and chain.is_whole]


def describe_gap(chains, newest):
    """The time between two series doesn't count as a gap, or each node restart would cause a warning."""
    if newest and not (chains and chains[-1].series.name == newest.name):
        return "newest"
    if all(chain.is_whole for chain in chains):
        return "none"
    return "older" if chains[-1].is_whole else "newest"


def needs_dump(source, snapshots, live):
    """True after a gap, or some time after a dump that has failed on the streamed node."""
    last = source.read_result("backup") or {"at": 0}
    is_elsewhere = snapshots and "series" not in snapshots[-1].notes and snapshots[-1].at > live.index["since"]
    if ("reason" in last or is_elsewhere) and time.time() - last["at"] < RETRY_SECONDS:
        return False
    return describe_gap(list_chains(source, snapshots), live) == "newest"


class MariadbDriver(DumpDriver):
    stream = staticmethod(stream)

    def dump(self, source, directory):
        """Starts over on the next node if one dies, or a change of the schema aborts its dump."""
        synced = list_dumpable(source)
        streamed = await_stream(source, synced)
        *nodes, last = [*streamed, *sorted(synced, key=lambda node: node not in streamed)]
        for node in nodes:
            try:
                return dump_node(node, directory, streamed.get(node))
            except BackupError as error:
                print(error.reason)
        return dump_node(last, directory, streamed.get(last))

    def keep_up(self, source):
        if is_running(source.unit("backup")):
            return
        snapshots, live = self.open_repository(source).list_snapshots(), find_live(source)
        with suppress(BlockingIOError), locked(f"{source.name}.retention", fcntl.LOCK_EX | fcntl.LOCK_NB):
            if snapshots:
                remove_unneeded(source, snapshots)
        if live and needs_dump(source, snapshots, live):
            source.start_job("backup")

    def estimate_room(self, snapshots):
        """A copy also has indexes, and is dumped again."""
        return 2 * super().estimate_room(snapshots)

    def choose(self, source, moment):
        """The time of a dump gives that dump alone, so no binlog can stand in its way."""
        if live := find_live(source):
            live.catch_up(min(moment or time.time(), time.time()))
        snapshots = self.open_repository(source).list_snapshots()
        chains = list_chains(source, snapshots)
        if not chains or any(snapshot.at == moment for snapshot in snapshots):
            return super().choose(source, moment)
        if moment is None:
            require_filled(snapshots, chains)
            newest = super().choose(source, None)
            if not (chosen := list_latest(newest, chains)):
                return newest
        elif not (chosen := [chain for chain in chains if chain.covers(moment)]):
            raise explain_gap(list_windows(snapshots, chains), moment)
        return aim(sorted(chosen[::-1][:STARTS_MAX], key=lambda one: one.snapshot.notes["haveUsersChanged"]), moment)

    def plan_restore(self, source, moment, _is_copy):
        target = self.choose(source, moment)
        self.check_needs(source, target)
        is_live = moment is None and isinstance(target, Target) and target.chains[0].series.is_live
        return None if is_live else target.at

    def test_restore(self, source):
        """Also verifies all other binlogs. A damaged one is renamed, so that it shows as a gap."""
        result = super().test_restore(source)
        with locked(f"{source.name}.retention", fcntl.LOCK_SH):
            for series in list_series(source):
                for path in filter(is_damaged, series.list_files().values()):
                    path.rename(f"{path}.damaged")
        return result

    def make_copy(self, scratch, snapshot):
        if scratch.purpose == "test" and (chains := list_chains(scratch.source, [snapshot])):
            require_whole(chains[0])
            snapshot = aim(chains, None)
        if not isinstance(snapshot, Target):
            return super().make_copy(scratch, snapshot)
        errors = []
        with locked(f"{scratch.source.name}.retention", fcntl.LOCK_SH):
            for chain in snapshot.chains:
                try:
                    return super().make_copy(scratch, aim([chain], snapshot.moment))
                except BackupError as error:
                    errors.append(error)
        raise errors[0]

    def check_copy(self, scratch, snapshot):
        copy, dump, replayed = Copy(scratch), snapshot, ""
        if isinstance(snapshot, Target):
            dump = snapshot.chains[0].snapshot
            copy.add_binlog(snapshot.chains[0], snapshot.moment)
            replayed = f", and replays {count(copy.relay.transactions, 'later transaction')}"
        reworded = copy.load()
        copy.replay(f"Use an earlier time, or {format_flag(dump.at)} for the dump alone.")
        reworded |= copy.list_skipped()
        if scratch.purpose == "restore":
            copy.close()
        size = f"{count(len(copy.contents['tables']), 'table')} with {count(dump.notes['items'], 'row')}"
        return {
            "text": f"the copy has the same users and {size} as the dump of {format_time(dump.at)}{replayed}",
            "notCompared": list_names(reworded),
            "notBackedUp": copy.contents["missed"],
            "command": f"mariadb --local-infile=0 --skip-ssl -S {copy.socket} -u {ADMIN}",
        }

    def describe(self, source):
        snapshots, state = self.open_repository(source).list_snapshots(), read_state(source)
        chains = list_chains(source, snapshots)
        until = max((series.until for series in list_series(source)), default=0) or None
        # A series that ended without a dump can't be restored either.
        later = [series for series in list_series(source) if snapshots and series.until > snapshots[-1].at]
        gap = describe_gap(chains, later[-1] if later else find_live(source))
        return {
            **super().describe(source),
            "windows": list_windows(snapshots, chains)[-LISTED_MAX:],
            "stream": None if state.pop("isOff") else {**state, "until": until, "gap": gap},
        }


DRIVER = MariadbDriver()
