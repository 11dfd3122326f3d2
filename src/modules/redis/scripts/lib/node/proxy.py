"""Reports the state of this host's HAProxy and of the timer that updates it. proxy-checks.ts judges the facts."""

import os
import re
from contextlib import suppress
from glob import escape, glob
from itertools import pairwise

from diagnosis import report_start_error
from discovery import find_process, find_service
from entry import judge
from resp import ERRORS, REDIS_PORT, ReplyError, ask_redis, parse_info
from script import call_within, fact, fact_if_set, uptime
from system import is_ours, read_arguments, read_parent, read_start_time, read_text, run

OWN_FRAGMENT = "/etc/haproxy/conf.d/40-redis.cfg"
STATS_PORT = 8404
UPDATER = "keybuzz-redis-update-master"


class Entry:
    """The port 6379 of the running HAProxy. Raises OSError or LookupError if its configuration is not understood.

    `files` are the configuration files, and `file` is the one with the backend. Both are paths as HAProxy sees them.
    """

    def __init__(self, members):
        self.pid = self.main_pid = find_process(REDIS_PORT)
        parent = read_parent(self.pid)
        # A worker of HAProxy may be in a chroot, so the files are read through its master process.
        with suppress(OSError):
            if os.path.samefile(f"/proc/{parent}/exe", f"/proc/{self.pid}/exe"):
                self.main_pid = parent
        self.root = f"/proc/{self.main_pid}/root"
        named = [self.root + word for option, word in pairwise(read_arguments(self.pid)) if option == "-f"]
        paths = [path for one in named for path in (one, *sorted(glob(f"{escape(one)}/*.cfg"))) if os.path.isfile(path)]
        self.verdict, path = judge(members, paths)
        self.file, *self.files = (one.removeprefix(self.root) for one in (path, *paths))

    def is_stale(self):
        """True if the file has changed since HAProxy loaded it, or if the host has replaced the mounted file."""
        is_replaced = f"//deleted {self.file} " in read_text(f"/proc/{self.main_pid}/mountinfo")
        return is_replaced or os.path.getmtime(self.root + self.file) > read_start_time(self.pid) + 1

    def judge(self):
        return "stale" if self.verdict == "follows" and self.is_stale() else self.verdict


def report_servers():
    """Reports which nodes HAProxy marks as up.

    HAProxy closes connections unless exactly one node is up. The list shows whether that is why Redis is silent.
    """
    from web import request

    with suppress(OSError):
        _, text = call_within(3, request, "127.0.0.1", STATS_PORT, "GET", "/stats;csv")
        # The 18th column has a server's state.
        names = re.findall(
            r"^be_redis_master,(?!BACKEND,)([^,]*),(?:[^,]*,){15}UP", text.decode(errors="replace"), re.M
        )
        fact("proxy.up", ",".join(names))


def report_route(address):
    try:
        info = parse_info(ask_redis(address, "INFO", "server"))
    except ConnectionRefusedError:
        fact("proxy", "stopped")
        report_start_error("proxy", find_service(REDIS_PORT, "haproxy.service"), r"ALERT.*(parsing \[|cannot bind)")
    except ERRORS as error:
        is_rejected = isinstance(error, ReplyError) and error.is_about_password
        fact("proxy", "wrong-password" if is_rejected else "silent")
        if not is_rejected:
            report_servers()
    else:
        fact("proxy", "answers")
        fact("proxy.run_id", info.get("run_id", ""))


def report_updater():
    """Reports the state of the timer and its last result. The result's uptimes become ages in seconds."""
    if not os.path.exists(f"/etc/systemd/system/{UPDATER}.timer"):
        fact("updater.timer", "absent")
    else:
        fact("updater.timer", "stopped" if run("systemctl", "is-active", f"{UPDATER}.timer") is None else "active")
    for key, value in re.findall(r"^(\S+) (.*)", read_text(f"/run/{UPDATER}/result"), re.M):
        if key not in ("at", "since"):
            fact_if_set(f"updater.{key}", value.strip())
        elif moment := re.match(r"\d{1,18}", value):
            fact("updater.age" if key == "at" else "updater.since", int(uptime()) - int(moment[0]))


def report(address, *members):
    report_route(address)
    is_deployed = is_ours(OWN_FRAGMENT)
    fact("proxy.ours", "yes" if is_deployed else "no")
    with suppress(OSError, LookupError):
        entry = Entry(members)
        # For our own HAProxy, a deploy keeps track of a pending reload.
        fact("proxy.entry", entry.verdict if is_deployed else entry.judge())
    report_updater()
