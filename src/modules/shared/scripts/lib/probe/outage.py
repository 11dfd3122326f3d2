"""Measures a failover by its test writes. Times are seconds since boot."""

from collections import Counter
from itertools import pairwise
from typing import NamedTuple

from script import check, fact

# A longer outage than the target is a warning, up to this one.
OUTAGE_SECONDS_MAX = 60
# Answers of two nodes may cross on their way for this long.
OVERLAP_SECONDS_MAX = 1
# Changes of the node that lie further apart are failovers of their own.
TURN_SECONDS_MAX = 5


class Write(NamedTuple):
    number: int
    sent: float
    answered: float
    # ok, refused, unanswered or unreached
    answer: str
    node: str
    is_safe: bool


class Gap(NamedTuple):
    seconds: float
    start: float


def list_acknowledged(*logs):
    """The acknowledged writes of the logs, in the order of their answers."""
    return sorted((write for log in logs for write in log if write.answer == "ok"), key=lambda write: write.answered)


def find_gap(log, end):
    """The longest time without an acknowledged write, from the first write until `end`."""
    if not log:
        return Gap(0, end)
    times = [log[0].sent, *(write.answered for write in list_acknowledged(log)), end]
    return max(Gap(later - earlier, earlier) for earlier, later in pairwise(times))


def measure_outage(logs, gaps, clients_move):
    """The longest gap. Where clients move, that of the stopped node ends once they would have written to another."""
    stopped = max(gaps, key=gaps.get)
    longest, start = gaps[stopped]
    closed = next((w.answered for w in logs[stopped] if w.answer == "unreached" and w.answered > start), None)
    if not clients_move or closed is None:
        return longest
    moved = next((w.answered for w in list_acknowledged(*logs.values()) if w.sent >= closed), start + longest)
    others = [gap.seconds for name, gap in gaps.items() if name != stopped]
    return max([min(moved - start, longest), *others])


def measure_overlap(acknowledged):
    """The longest time in which two nodes answered in turn. A failover changes the node only once."""
    changes = [later.answered for earlier, later in pairwise(acknowledged) if later.node != earlier.node]
    longest, start = 0, None
    for earlier, later in pairwise(changes):
        if later - earlier >= TURN_SECONDS_MAX:
            start = None
            continue
        start = earlier if start is None else start
        longest = max(longest, later - start)
    return longest


def assess_outage(acknowledged, outage, gaps, target):
    if not acknowledged:
        return "outage", "unknown", "-", "no test write succeeded"
    answer = "pass" if outage <= target else "warn" if outage <= OUTAGE_SECONDS_MAX else "fail"
    each = ", ".join(f"{name} {gap.seconds:.2f} s" for name, gap in sorted(gaps.items()))
    text = f"longest time without an acknowledged write: {each}; target {target:g} s"
    return "outage", answer, f"{outage:.2f}s", text


def assess_losses(acknowledged, lost, driver):
    counted = (
        f"{len(acknowledged)} acknowledged through {len(driver.endpoints)} endpoints, "
        f"{count_safe(acknowledged)} of them by {driver.safe_by}"
    )
    if lost is None:
        node = "primary" if driver.has_primary else "node"
        return "lost-writes", "unknown", "-", f"no {node} was reachable to count them; {counted}"
    if not lost:
        return "lost-writes", "pass", 0, f"no write lost; {counted}"
    lost_safe = count_safe(lost)
    text = f"{len(lost)} writes lost, {lost_safe} of them acknowledged by {driver.safe_by}; {counted}"
    return "lost-writes", "fail" if lost_safe else "warn", lost_safe, text


def assess_primaries(acknowledged):
    overlap = measure_overlap(acknowledged)
    nodes = ", ".join(sorted({write.node for write in acknowledged})) or "no node"
    answer = "fail" if overlap > OVERLAP_SECONDS_MAX else "pass"
    return "two-primaries", answer, f"{overlap:.2f}s", f"longest time with two primaries; writes went to {nodes}"


def count_safe(writes):
    return sum(write.is_safe for write in writes)


def print_report(driver, logs, lost, end, target):
    """Prints the checks and facts of a probe that ran until `end`.

    `logs` has the writes of each endpoint by its name. `lost` has those that were acknowledged but not kept, and is
    None when the service could not be asked. `target` is the longest acceptable outage.
    """
    acknowledged = list_acknowledged(*logs.values())
    gaps = {name: find_gap(log, end) for name, log in logs.items()}
    outage = measure_outage(logs, gaps, driver.clients_move)
    results = [assess_outage(acknowledged, outage, gaps, target), assess_losses(acknowledged, lost, driver)]
    if driver.has_primary:
        results.append(assess_primaries(acknowledged))
    for result in results:
        check(*result)

    fact("outage-seconds", f"{outage:.2f}")
    for name, gap in sorted(gaps.items()):
        fact(f"outage-{name}", f"{gap.seconds:.2f}")
    fact("acknowledged", len(acknowledged))
    fact("acknowledged-by-all", count_safe(acknowledged))
    if lost is not None:
        fact("lost", len(lost))
        fact("lost-by-all", count_safe(lost))
    answers = Counter(write.answer for log in logs.values() for write in log)
    fact("answers", " ".join(f"{answer}={count}" for answer, count in sorted(answers.items())))
    fact("verdict", "pass" if all(answer in ("pass", "warn") for _, answer, *_ in results) else "fail")
