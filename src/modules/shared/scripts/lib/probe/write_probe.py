"""The actions of write-probe.sh. They share a directory, with the driver's fields and a log for each endpoint."""

import itertools
import json
import threading
import time
import uuid
from contextlib import ExitStack, suppress
from pathlib import Path

from driver import Driver
from outage import Write, list_acknowledged, print_report
from script import fact, one_word, parse_pairs, uptime
from writes import RefusedError

COUNT_SECONDS = 30
CLEAN_UP_SECONDS = 20


def load_driver(directory):
    return Driver(**json.loads(Path(directory, "driver.json").read_text()))


def prepare(directory, endpoints, servers, *settings):
    """`endpoints` and `servers` are `name=address`, joined by spaces. Each setting is `key=value`."""
    fields = {
        "token": uuid.uuid4().hex,
        "endpoints": parse_pairs(endpoints.split()),
        "servers": parse_pairs(servers.split()),
        "settings": parse_pairs(settings),
    }
    Driver(**fields).prepare()
    Path(directory, "driver.json").write_text(json.dumps(fields))


def write(directory):
    """Writes through all endpoints until the process is ended."""
    driver = load_driver(directory)
    for endpoint in driver.endpoints:
        threading.Thread(target=keep_writing, args=(driver, endpoint, Path(directory, f"log-{endpoint}"))).start()


def keep_writing(driver, endpoint, path):
    with path.open("a", buffering=1) as log:
        for attempt in attempt_writes(driver, endpoint):
            print(*attempt[:-1], int(attempt.is_safe), file=log)
            time.sleep(driver.interval)


def attempt_writes(driver, endpoint):
    """Yields one Write after another, and connects again whenever the connection is lost."""
    connection, send = ExitStack(), None
    for number in itertools.count():
        sent = uptime()
        try:
            send = send or connection.enter_context(driver.connect(endpoint))
            ack = send(number)
        except RefusedError:
            yield Write(number, sent, uptime(), "refused", "-", False)
        except Exception as error:
            answer = "unanswered" if send and isinstance(error, TimeoutError) else "unreached"
            yield Write(number, sent, uptime(), answer, "-", False)
            send = None
            with suppress(Exception):
                connection.close()
        else:
            yield Write(number, sent, ack.at, "ok", one_word(ack.node), ack.is_safe)


def read_log(path):
    """Leaves out a last line that the end of the writer has cut off."""
    lines = path.read_text().split("\n")[:-1] if path.exists() else []
    return [
        Write(int(number), float(sent), float(answered), answer, node, is_safe == "1")
        for number, sent, answered, answer, node, is_safe in map(str.split, lines)
    ]


def retry(seconds, function, *arguments):
    """Calls the function until it returns. Raises its last error when the time is up."""
    deadline = uptime() + seconds
    while uptime() < deadline:
        with suppress(Exception):
            return function(*arguments)
        time.sleep(0.2)
    return function(*arguments)


def list_lost(driver, logs):
    lost = []
    for endpoint, log in logs.items():
        acknowledged = list_acknowledged(log)
        kept = retry(COUNT_SECONDS, driver.kept, endpoint, {write.number for write in acknowledged})
        lost += [write for write in acknowledged if write.number not in kept]
    return lost


def report(directory, end, target):
    """Reports on a writer that was stopped at the uptime `end`, and removes what it wrote."""
    driver = load_driver(directory)
    logs = {endpoint: read_log(Path(directory, f"log-{endpoint}")) for endpoint in driver.endpoints}
    try:
        lost = list_lost(driver, logs)
    except Exception as error:
        fact("uncounted", repr(error))
        lost = None
    print_report(driver, logs, lost, float(end), float(target))
    clean_up(directory)


def clean_up(directory):
    """Removes what a stopped writer wrote."""
    try:
        retry(CLEAN_UP_SECONDS, load_driver(directory).clean_up)
    except Exception as error:
        fact("left", repr(error))
