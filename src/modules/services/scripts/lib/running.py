"""Notes which services run before an update, and sees to it that they run afterwards."""

from container import Container
from files import remove_file, replace_file
from listing import find_listed, list_services
from restart import WATCH_SECONDS, require_start
from script import change, fail, show_reply, wait_for
from system import docker_runs, read_text, show_units

# This file has a service on each line. If a plan finds the file, an earlier update has not brought the host back.
RUNNING_NOTE = "/var/lib/keybuzz/update.running"
# This file has the services that did not start. A resume tries them again. The next update doesn't, because people
# may have given them up.
BROKEN_NOTE = "/var/lib/keybuzz/update.broken"
# A service may have to wait for another service after a boot.
RETURN_SECONDS = 60


def read_notes(*paths):
    return list(dict.fromkeys(name for path in paths for name in read_text(path).split()))


def write_note(path, names):
    replace_file(path, "".join(f"{name}\n" for name in names), mode=0o644)


def find_all(names):
    """Returns the services with these names, as far as they still exist. Each is looked for when its turn has come."""
    return filter(None, map(find_listed, names))


def list_running():
    """Returns the listed services that are running, in the order in which they are started again."""
    return [listed for listed in reversed(list_services()) if listed.state == "running"]


def list_containers(running):
    """Returns the names of those services that are containers, or that are units which run a container."""
    return [listed.name for listed in running if listed.image != "-"]


def note_running():
    """Adds all running services to the note, and returns the names of the containers among them."""
    units, running = show_units(["*.service"], "Id", "UnitFileState", "SubState"), list_running()
    enabled = [unit["Id"] for unit in units if (unit["UnitFileState"], unit["SubState"]) == ("enabled", "running")]
    # A getty ends with each login.
    daemons = [name for name in enabled if "getty" not in name]
    docker = ["docker.service"] if docker_runs() else []
    remove_file(BROKEN_NOTE)
    write_note(RUNNING_NOTE, [*read_notes(RUNNING_NOTE), *docker, *daemons, *(listed.name for listed in running)])
    return list_containers(running)


def forget_ended(containers):
    """Takes those of the containers out of the note that have ended by themselves, so that no job runs twice."""
    ended = [name for name in containers.split() if Container(name).is_down()]
    write_note(RUNNING_NOTE, [name for name in read_notes(RUNNING_NOTE) if name not in ended])


def fail_with_log(service, action):
    """Only use this in steps whose output is redacted like the output of `logs`."""
    show_reply(service.read_full_log(20) or "")
    fail(
        f"{service.name} did not {action}.",
        "Fix it, then resume the run. To continue without it, mask the unit or remove the container.",
    )


def stays_up(service):
    is_settled = wait_for(lambda: (service.read_uptime() or 0) >= WATCH_SECONDS or service.is_down(), RETURN_SECONDS)
    return is_settled and service.is_up()


def start_noted():
    """Starts all noted services, and only then fails for a service that doesn't stay up."""
    names = read_notes(RUNNING_NOTE, BROKEN_NOTE)
    for service in find_all(names):
        if not service.is_up():
            require_start(service)
            change("service", service.name, "start")
            service.try_start()
    broken = [service for service in find_all(names) if not stays_up(service)]
    write_note(BROKEN_NOTE, [service.name for service in broken])
    remove_file(RUNNING_NOTE)
    if broken:
        fail_with_log(broken[0], "stay up")
