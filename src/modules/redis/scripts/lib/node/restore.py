"""This host's share of a restore in place. backups.ts has the order of the steps, and each step can be repeated.

`own` is this node's address. `members` are the addresses of all nodes, and the first of them becomes the primary.
"""

import json
import os
import re

from discovery import find_process, recall_service
from files import flush, format_now, read_regular_file, remove_file, replace_file
from resp import ERRORS, REDIS_PORT, SENTINEL_PORT, ask_redis
from roles import join_restored
from script import INPUTS, SECRETS, applying, change, fact, fail, refuse, wait_for
from settings import (
    DATA_FILES,
    HOLD_FILE,
    find_config_on_host,
    find_data_directory,
    find_monitor,
    find_redis,
    find_sentinel,
    is_deployed,
    list_data_files,
    read_settings,
    save_primary,
    save_role,
    split_words,
)
from survey import describe_error
from system import listens, read_text
from volumes import MIB, require_durable, require_space

# For `redis` and `sentinel`, the journal has the service's identity, its file and its data directory. Nothing else
# leads back to a stopped container that is not adopted. The key `kept` has the directory for the old data.
JOURNAL = "/var/lib/keybuzz/redis.restore.json"


def read_journal():
    return json.loads(read_text(JOURNAL) or "{}")


def note(key, value):
    replace_file(JOURNAL, json.dumps(read_journal() | {key: value}))


class Program:
    """This host's `redis` or `sentinel`. `config` and `directory` are paths on the host, and may be None.

    After the step that fetches the data, and while the program is held, the journal says where the program is.
    """

    def __init__(self, name, is_fetched=False):
        self.hold_file = f"{HOLD_FILE}.{name}"
        if (is_fetched or os.path.exists(self.hold_file)) and (saved := read_journal().get(name)):
            identity, self.config, self.directory = saved
            self.service = recall_service(identity)
            return
        self.service = find_redis() if name == "redis" else find_sentinel()
        if not self.service.command_line.strip():
            refuse(
                f"Can't find {name.capitalize()} on {INPUTS['host']}.",
                "Deploy it or start its container, even without data, then try again.",
            )
        self.config = find_config_on_host(self.service)
        self.directory = find_data_directory(self.service, read_settings(self.service))

    def hold(self):
        """Stops the program, and keeps it stopped across reboots."""
        self.service.require_startable()
        replace_file(self.hold_file, read_text(self.hold_file))
        self.service.hold(self.hold_file)
        self.service.stop()

    def release(self):
        self.service.require_startable()
        self.service.release(self.hold_file)
        self.service.start()
        remove_file(self.hold_file)
        flush(os.path.dirname(self.hold_file))


def require_directory(redis):
    """Refuses unless we are sure where the data directory is."""
    pid = find_process(REDIS_PORT)
    is_found = redis.directory and os.path.isdir(redis.directory)
    if not is_deployed() and not (is_found and (not pid or os.path.samefile(f"/proc/{pid}/cwd", redis.directory))):
        refuse(
            f"Can't find the data directory of {redis.service.name} on {INPUTS['host']}.",
            "Set dir in its configuration file or arguments. In a container, it must be on a volume. Then try again.",
        )


def require_usual_files(settings):
    for setting, name in DATA_FILES.items():
        if settings.get(setting, name) != name:
            refuse(f"Redis on {INPUTS['host']} has its own {setting}.", f"Set it to {name}, then try again.")


def prepare():
    """Refuses unless this host can take restored data, and saves in the journal where its programs are."""
    programs = {name: Program(name) for name in ("sentinel", "redis")}
    redis = programs["redis"]
    require_usual_files(read_settings(redis.service) or {})
    require_directory(redis)
    require_durable(redis.directory)
    require_space(redis.directory, 64 * MIB)
    for name, program in programs.items():
        program.service.require_restartable()
        if applying():
            note(name, [program.service.identity, program.config, program.directory])


def get_directory():
    return Program("redis", applying()).directory


def read_version(identity):
    """Returns the version of Redis, such as 7.4, even for a stopped container. Returns None if it is unknown."""
    version = re.search(
        r" v=(\d{1,3}\.\d{1,3})", recall_service(identity).execute_aside(["redis-server", "--version"])[1]
    )
    return version and version[1]


def parse_numbers(text):
    return list(map(int, re.findall(r"\d{1,9}", text)))


def require_fit(version, megabytes, databases):
    """Refuses a backup that this Redis can't load. Otherwise it chooses the directory for the old data."""
    redis, host = Program("redis", True), INPUTS["host"]
    if (own := read_version(redis.service.identity)) and parse_numbers(own) < parse_numbers(version):
        refuse(
            f"The backup is of Redis {version}, and {host} has {own}.",
            "Install that version or a later one, then try again.",
        )
    if parse_numbers((read_settings(redis.service) or {}).get("databases", "16")) < parse_numbers(databases):
        refuse(
            f"Redis on {host} has too few databases for this backup.", f"Set databases to {databases}, then try again."
        )
    # A replica also needs room for its copy from the primary, and for the append-only file that it makes of that.
    require_space(redis.directory, 3 * int(megabytes) * MIB)
    note("kept", f"{redis.directory}/before-restore-{format_now()}")


def require_password(own):
    try:
        ask_redis(own, "PING")
        is_wrong = False
    except ERRORS as error:
        is_wrong = describe_error(error) == "wrong-password"
    if is_wrong or not SECRETS["REDIS_PASSWORD"]:
        refuse(
            f"Wrong password for Redis on {INPUTS['host']}.",
            "Correct REDIS_PASSWORD in redis.env on the worker's machine, then try again.",
        )


def move_files(source, target):
    for path in list_data_files(source):
        os.rename(path, f"{target}/{os.path.basename(path)}")


def swap_data(directory):
    """Moves the old data files aside, and moves the fetched files in.

    Between these steps, `.restore` becomes `.restoring`, so that a retry doesn't take restored files for old files.
    """
    kept, fetched, moving = read_journal()["kept"], f"{directory}/.restore", f"{directory}/.restoring"
    has_data = os.path.isfile(f"{fetched}/dump.rdb") or os.path.isdir(kept)
    if not has_data or any(map(os.path.islink, (kept, fetched, moving))):
        fail(f"The restored data is no longer on {INPUTS['host']}.", "Abandon the run, and restore again.")
    if os.path.isdir(fetched):
        os.makedirs(kept, exist_ok=True)
        move_files(directory, kept)
        os.rename(fetched, moving)
    if os.path.isdir(moving):
        move_files(moving, directory)
        os.rmdir(moving)
    flush(directory)
    fact("kept-data", kept)


def stop(seed, own, *members):
    """Stops Sentinel and Redis, puts the fetched data in place, and names `seed` as the primary in their files."""
    require_password(own)
    sentinel, redis = Program("sentinel", applying()), Program("redis", applying())
    lines = read_regular_file(sentinel.config).splitlines() if sentinel.config else []
    if not find_monitor(map(split_words, lines), members)[0]:
        refuse(
            f"Can't find a configuration file of Sentinel on {INPUTS['host']} that monitors one of the nodes.",
            "Start Sentinel with such a file, then try again.",
        )
    for program in (sentinel, redis):
        change("service", program.service.name, "stopped")
        if program.config:
            change("file", program.config, f"with {seed} as the primary")
    change("directory", redis.directory, "its files are kept in before-restore-<date> there")
    if not applying():
        return
    sentinel.hold()
    redis.hold()
    if redis.config:
        save_role(redis.config, own, members[0])
    swap_data(redis.directory)
    save_primary(sentinel.config, members[0], *members)


def start(name, own, primary):
    """Starts `redis` with the restored data, or starts `sentinel`."""
    program = Program(name, applying())
    change("service", program.service.name, "start")
    if not applying():
        return
    program.release()
    if name == "redis":
        join_restored(own, primary)
    elif not wait_for(lambda: listens(SENTINEL_PORT), 60):
        program.service.fail("start")
