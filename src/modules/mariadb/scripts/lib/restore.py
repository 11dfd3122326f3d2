"""This host's share of a restore in place. backups.ts has the order of the steps.

The first node gets the restored data, and the other nodes copy the data from the first node. A journal on each host
says how far the restore has come, so that every step can be repeated after a crash or a reboot.
"""

import json
import os
import re
import time
from contextlib import suppress

from accounts import BACKUP_USER, HASH_FILE, hash_password
from client import PORT
from diagnosis import hide_secrets
from discovery import make_service
from files import flush, format_now, list_entries, move_entries, read_untrusted, replace_file, require_no_link
from galera import (
    find_first_error,
    has_quorum,
    is_copying,
    is_restoring,
    list_serving_others,
    require_network,
    simplify,
)
from node import UnitNode, find_node, is_deployed, make_node
from repair import keep_state, require_movable
from script import INPUTS, SECRETS, applying, change, fact, fail, refuse, wait_for
from system import list_names, listens, read_start_time, read_text, try_change
from volumes import MIB, contains, require_mounted, require_room

# The journal has these keys:
#   phase      `fetched` (the copy is ready), `moving` (the old data is being moved aside), `empty` (the old data has
#              been moved) or `filled` (the data directory has the restored data)
#   service    such as ["docker", "mariadb"]. Without it, we could not find a stopped container that is not adopted.
#   directory  the data directory
#   mode       the directory's permissions from before the restore locked it
#   kept       the directory for the old data
JOURNAL = "/var/lib/keybuzz/mariadb.restore.json"
NOT_DATA = ("lost+found", "grastate.dat", "*.cnf", "*.pem", "*.key", "*.crt")
USE_COPY = "Use --copy, then mariadb-dump."
SEPARATE_DIRECTORY = r"(?m)(^|--)(innodb.(data.home.dir|log.group.home.dir|undo.directory)|aria.log.dir.path)="
# This limit must stay below the step's timeout.
COPY_SECONDS = 40000

# Our scripts and the SST log in over the socket. The backup may come from containers, which lack these logins.
SOCKET_LOGINS_SQL = """insert ignore mysql.global_priv values ('localhost', 'root', '{}'), ('localhost', 'mysql', '{}');
update mysql.global_priv set priv = json_merge_patch(
    '{"plugin": "mysql_native_password", "authentication_string": "invalid"}', priv,
    '{"access": 18446744073709551615, "version_id": null, "auth_or": [{}, {"plugin": "unix_socket"}]}')
  where host = 'localhost' and user in ('root', 'mysql') and not instr(priv, 'unix_socket');
"""


def read_journal():
    return json.loads(read_text(JOURNAL) or "{}")


def note(**changes):
    replace_file(JOURNAL, json.dumps(read_journal() | changes))


def recall_node():
    """Returns the node that the journal names. The host may have booted since the fetch, and without its volume."""
    journal = read_journal() or fail(f"{JOURNAL} is missing.", "Abandon the run, and restore again with --at.")
    node = make_node(make_service(*journal["service"]))
    node.directory = journal["directory"]
    require_mounted(node.directory)
    require_no_link(node.directory, f"{node.directory}.restore")
    return node


def locate_node():
    """Returns this host's node. A node that was never adopted must be running, unless a restore has stopped it."""
    node = find_node()
    if not node.exists and not listens(PORT) and read_journal():
        node = recall_node()
    if not node.is_repairable or not os.path.isdir(node.directory) or "\n" in node.directory:
        refuse(
            f"Can't find the data directory of MariaDB on {INPUTS['host']}.",
            "Deploy it or start its container, even without data, then try again.",
        )
    node.directory = os.path.realpath(node.directory)
    return node


def print_directory():
    print(locate_node().directory)


def locate_again(directory):
    """Like `locate_node`, but fails if the data directory has changed.

    We find a container's data by searching for grastate.dat, so a compromised container could lead us elsewhere.
    """
    if (node := locate_node()).directory != directory:
        fail(f"The data directory of MariaDB on {INPUTS['host']} is no longer {directory}.", "Restore again.")
    return node


def is_needed_at_start(directory, setting, path):
    """True for a folder, key or script that would move away with the old data. `path` is relative to `directory`."""
    if "/" in path or setting.endswith(("dir", "path")):
        return os.path.isdir(f"{directory}/{path.partition('/')[0]}")
    stays = path.endswith((".pem", ".key", ".crt"))
    return bool(re.search("ssl|key|init.file", setting)) and os.path.isfile(f"{directory}/{path}") and not stays


def require_only_data(node):
    """Refuses a node whose data is in several directories, or whose data directory holds more than data."""
    host, settings = INPUTS["host"], simplify(node.settings)
    if re.search(SEPARATE_DIRECTORY, settings):
        refuse(f"MariaDB on {host} has a separate directory for InnoDB or Aria.", USE_COPY)
    for name, value in re.findall(r"([a-z][a-z_.-]{0,63})=([\w.-]*/[\w./-]*)", settings):
        path = (
            node.service.host_path(value) if value.startswith("/") else f"{node.directory}/{value.removeprefix('./')}"
        )
        inside = path.removeprefix(node.directory)[1:] if path and contains(node.directory, path) else ""
        if inside and is_needed_at_start(node.directory, name, inside):
            refuse(
                f"The setting {name} on {host} names {value}, which would move away with the old data.",
                "Move it out of the data directory, or use --copy, then mariadb-dump.",
            )


def require_room_for(directory, size):
    """Refuses unless that many bytes fit beside the old data. Galera's cache and the redo log are created again."""
    logs = [f"{directory}/galera.cache", f"{directory}/ib_logfile0"]
    size += sum(os.lstat(path).st_size for path in logs if os.path.exists(path))
    require_room(directory, size, size)


def require_restorable(seed):
    node = locate_node()
    require_movable(node, USE_COPY)
    # Only the first node may start a cluster.
    if INPUTS["host"] != seed:
        node.require_rejoin()
    require_only_data(node)
    require_room_for(node.directory, 64 * MIB)
    if applying():
        require_network()


def parse_series(text):
    """Returns a series such as 10.11 from the output of `mariadbd --version`."""
    return found[1] if (found := re.search(r" Ver (\d{1,3}\.\d{1,3})\.", text)) else "an unknown version"


def require_fit(directory, megabytes, series):
    node = locate_again(directory)
    if (own := parse_series(node.read_version())) != series:
        refuse(
            f"The backup is of MariaDB {series}, and {INPUTS['host']} has {own}.",
            "Install that version, or use --copy, then mariadb-dump.",
        )
    require_room_for(node.directory, int(megabytes) * MIB * 11 // 10)


def complete_copy(directory):
    """Adds the upgrade markers to the fetched copy, and makes MariaDB's user the owner of the copy.

    The copy must be the working directory. We use relative paths, because a container could replace the copy's path
    with a symbolic link.
    """
    node, is_flag = locate_again(directory), re.compile(r".*_upgrade_info|debian-.*\.flag").fullmatch
    # Without these files, Debian and some images would upgrade the data.
    for name in filter(is_flag, list_names(directory)):
        replace_file(f"./{name}", read_untrusted(f"{directory}/{name}"), mode=0o644)
    if not try_change("chown", "-Rh", "{}:{}".format(*node.owner), "."):
        fail(f"Could not prepare {directory}.restore.", "See the log for the cause, then try again.")


def note_fetched(directory):
    node, journal = locate_again(directory), read_journal()
    # An abandoned restore may have left the directory locked, and its data half moved.
    is_locked = is_restoring(node.directory)
    note(
        phase="moving" if is_locked and journal.get("phase") == "moving" else "fetched",
        service=[node.service.runtime, node.service.name],
        directory=node.directory,
        mode=journal.get("mode", 0o750) if is_locked else os.stat(node.directory).st_mode & 0o7777,
    )


def find_sst_login(settings):
    """Returns the user and the password in wsrep_sst_auth, with which the other nodes copy the data.

    The result is None if quotes, backslashes or `#` make the value ambiguous. The restore then keeps the password from
    the backup, which is safer than a password that we may have misread.
    """
    value = (re.findall(r"wsrep.sst.auth[ \t]*=[ \t]*(.*)", settings) or [""])[-1]
    plain = re.fullmatch(r"""(?:"([^"\\]+)"|'([^'\\]+)'|([^"'\\# ]+))(?: +(?:#|--).*| *)""", value)
    user, _, password = "".join(plain.groups("")).partition(":") if plain else ("", "", "")
    return (user, password) if password else None


def list_hashes(node):
    """Returns pairs of a user and the hash of the password that the user must have after the restore."""
    # The official image keeps the password of its health check in this file, which a restore leaves in place.
    health_check = re.findall(r"(?m)^password=(.+)", read_untrusted(f"{node.directory}/.my-healthcheck.cnf"))
    logins = [
        find_sst_login(node.settings) or ("", ""),
        *(("healthcheck", password) for password in health_check),
        (INPUTS["user"], SECRETS.get("APP_PASSWORD")),
        ("root", SECRETS.get("ROOT_PASSWORD")),
    ]
    hashes = [(user, hash_password(password)) for user, password in logins if password]
    return [*hashes, *((BACKUP_USER, hashed) for hashed in read_text(HASH_FILE).split())]


def build_reset(user, hashed):
    """If one account of that user already has the password, the user's other accounts keep their passwords."""
    name = user.encode(errors="surrogateescape").hex()
    return f"""update mysql.global_priv set priv = json_set(priv, '$.authentication_string', '{hashed}')
    where user = x'{name}' and json_value(priv, '$.plugin') = 'mysql_native_password'
    and not exists (select 1 from mysql.global_priv where user = x'{name}' and instr(priv, '{hashed}'));\n"""


def open_copy():
    """Opens the fetched copy with this node's software, and sets the current passwords. MariaDB keeps running."""
    node = recall_node()
    copy = f"{node.directory}.restore"
    sql = SOCKET_LOGINS_SQL if is_deployed() and isinstance(node, UnitNode) else ""
    sql += "".join(build_reset(*pair) for pair in list_hashes(node))
    places = "datadir tmpdir innodb-data-home-dir innodb-log-group-home-dir innodb-undo-directory aria-log-dir-path"
    options = ["--bootstrap", "--wsrep-on=0", "--wsrep-provider=none", "--skip-log-bin", "--disable-log-error"]
    options += [
        "--innodb-buffer-pool-size=128M",
        f"--pid-file={copy}/pid",
        *(f"--{one}={copy}" for one in places.split()),
    ]
    status, output, errors = node.run_server(options, sql, copy)
    if status != 0:
        try_change("rm", "-rf", "--", copy)
        fail(
            f"MariaDB on {INPUTS['host']} can't open the copy: {hide_secrets(find_first_error(output + errors))}",
            "Correct its settings, or use --copy, then mariadb-dump.",
        )
    flush(copy)


def begin_move(node, journal):
    """Locks the data directory, so that no reboot starts MariaDB on half of its files."""
    kept = journal.get("kept", "")
    # A cancelled restore may have moved all data already.
    if not os.path.isdir(kept) or list_entries(node.directory, NOT_DATA):
        os.mkdir(kept := f"{node.directory}.before-restore-{format_now()}", 0o700)
        keep_state(node, kept)
        old = os.stat(node.directory)
        os.chown(kept, old.st_uid, old.st_gid)
        os.chmod(kept, journal["mode"])
    os.chmod(node.directory, 0)
    flush(kept, node.directory)
    note(phase="moving", kept=kept)


def stop(seed):
    """Stops this node, and moves its data aside. The first node's directory stays locked until it has the new data."""
    node = recall_node() if applying() else locate_node()
    change("service", node.service.name, "stopped")
    change("directory", node.directory, f"kept as {os.path.basename(node.directory)}.before-restore-<date>")
    if not applying():
        return
    node.halt()
    require_no_link(node.directory)
    if (journal := read_journal())["phase"] == "fetched":
        begin_move(node, journal)
    if (journal := read_journal())["phase"] == "moving":
        node.write_state()
        move_entries(node.directory, journal["kept"], NOT_DATA)
        note(phase="empty")
    if INPUTS["host"] != seed:
        os.chmod(node.directory, journal["mode"])
    flush(node.directory)
    fact("kept-data", journal["kept"])


def start(seed):
    """Starts a new cluster on the first node. Another node is stopped again if a reboot has started it."""
    node, journal = recall_node(), read_journal()
    copy = f"{node.directory}.restore"
    if journal["phase"] == "filled" and has_quorum(node.read_status()):
        return
    node.halt()
    if INPUTS["host"] != seed:
        return
    require_no_link(node.directory, copy)
    if journal["phase"] == "empty":
        if not os.path.isdir(copy):
            fail(f"The restored data is no longer on {seed}.", "Abandon the run, and restore again with --at.")
        move_entries(copy, node.directory)
        note(phase="filled")
    if os.path.isdir(copy):
        os.rmdir(copy)
    if list_serving_others():
        fail("MariaDB was started again on another node.", "Stop it there, then resume the run.")
    os.chmod(node.directory, journal["mode"])
    node.start_cluster("none")


def remove_stale_pids(node, started):
    """Removes the PID files of a copy that was cut off. A container reuses its PIDs, so a new copy would hang."""
    for path in (f"{node.directory}/{name}" for name in list_names(node.directory) if name.endswith("_sst.pid")):
        with suppress(FileNotFoundError):
            if os.lstat(path).st_mtime <= started:
                os.unlink(path)


def join(seed):
    """Starts this empty node, which takes a full copy (SST) of the restored data."""
    fix = f"Resume the run once {seed} has quorum. If it gets none, abandon the run and type repair mariadb."
    if (node := recall_node()).is_in_sync():
        return
    if not wait_for(list_serving_others, 120):
        fail("The restored cluster is not running.", fix)
    # We keep gvwstate.dat, which lists the cluster's nodes. If this node has crashed while the cluster had two nodes,
    # the other node only gets its quorum back when this node returns with that file.
    if node.has_ended():
        node.halt()
        remove_stale_pids(node, time.time())
        node.service.start()
    else:
        remove_stale_pids(node, read_start_time(node.service.find_pid()))
    if not wait_for(lambda: is_copying() or has_quorum(node.read_status()) or node.has_ended(), 300):
        fail(f"{INPUTS['host']} can't join the restored cluster.", fix)
    if not node.wait_for_sync(COPY_SECONDS):
        node.service.fail("get in sync")
