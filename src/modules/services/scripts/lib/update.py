"""Finds out which services an update has to restart, or why it has to reboot the host, and restarts those services.

update-host.sh describes the inputs `restarts`, `node_ports` and `approved`.
"""

import os
import re
from concurrent.futures import ThreadPoolExecutor

import old_code
from container import inspect_all
from files import replace_file
from listing import find_listed
from restart import require_start, stop_if_raft_node
from running import (
    RUNNING_NOTE,
    fail_with_log,
    find_all,
    list_containers,
    list_running,
    note_running,
    read_notes,
    start_noted,
    write_note,
)
from script import INPUTS, change, check, fact, fact_if_set, fail, refuse
from service import Unit
from system import (
    ask_docker,
    docker_runs,
    execute,
    list_names,
    list_open_ports,
    list_processes,
    read_age,
    read_text,
    show_unit,
    try_change,
)

# This file has the kernel and the boot ID from before the last reboot for a new kernel.
KERNEL_NOTE = "/var/lib/keybuzz/update.kernel"
BOOT_ID = "/proc/sys/kernel/random/boot_id"


def remark(text):
    """Reports something that the update leaves undone."""
    check("remark", "warn", "-", text)


def is_approved(*change):
    """Everything counts as approved until there is a plan."""
    return not INPUTS["approved"] or " ".join(change) in INPUTS["approved"].splitlines()


def find_new_kernel():
    """Returns the newest installed kernel. The text is empty if the host runs that kernel."""
    installed = [name.removeprefix("vmlinuz-") for name in list_names("/boot") if name.startswith("vmlinuz-")]
    newest = execute(["sort", "-V"], "\n".join([*installed, os.uname().release]))[1].split()[-1]
    return "" if newest == os.uname().release else newest


def find_reboot_cause(pending):
    """Returns the kernel or the package that needs a reboot, or None. `pending` are the packages to be updated."""
    if kernel := find_new_kernel():
        tried, _, boot = read_text(KERNEL_NOTE).partition(" ")
        if tried != kernel or boot == read_text(BOOT_ID):
            return f"kernel {kernel}"
        remark(f"Kernel {kernel} is installed, but {os.uname().release} was booted: check the boot loader")
    if packages := [name for name in pending if name.startswith("linux-image-") or name.endswith("-microcode")]:
        return packages[-1]
    if os.path.exists("/run/reboot-required"):
        return read_text("/run/reboot-required.pkgs").partition("\n")[0] or "a package"
    return None


def list_dependents(unit, running):
    """Returns the services that a restart of the unit takes with it."""
    shown = show_unit(unit, "RequiredBy", "BoundBy", "ConsistsOf", "ExecStart")
    is_compose = re.search("docker[- ]compose", shown.pop("ExecStart"))
    names = [name for name in " ".join(shown.values()).split() if name.endswith(".service") and Unit(name).is_up()]
    # Each container has a process of containerd.
    if docker_runs() and unit == "containerd.service":
        names.append("docker.service")
    # Nothing tells which containers belong to a unit that runs Compose.
    return names + list_containers(running) if unit == "docker.service" or is_compose else names


def with_dependents(names, running, found=None):
    """Returns these services, each followed by the services that depend on it."""
    found = [] if found is None else found
    for name in names:
        if name not in found:
            found.append(name)
            with_dependents(list_dependents(name, running) if name.endswith(".service") else [], running, found)
    return found


def find_outdated(pending, running):
    """Returns the services to restart, and the cause of a reboot or None, for the time after the pending updates."""
    remedies = old_code.find(pending)
    cause = find_reboot_cause(pending) or max(remedies["reboot"], default=None)
    if not cause and remedies["stray"]:
        remark(f"Old code keeps running outside of any service: {' '.join(remedies['stray'])}")
    return with_dependents(remedies["restart"], running), cause


def find_node(running):
    # A word may also be a range such as 2379:2380, or a port such as 8472/udp, which no TCP listener has.
    ports = set(map(int, re.findall(r"(?<!\S)(\d+)(?![\d/])", INPUTS["node_ports"])))
    names = [one.name for one in running if ports.intersection(one.ports) and one.name != "containerd.service"]
    return with_dependents(names, running) or refuse(
        f"No node is running on {INPUTS['host']}.", f"See services {INPUTS['host']}."
    )


def must_spare_vault():
    """Vault and its fork OpenBao start sealed, and stay sealed until a person unseals them. An agent doesn't."""
    return INPUTS["restarts"] == "unless-vault" and list_processes(r"(\S*/)?(vault|bao) server ")


def report_outdated(outdated, cause, when=""):
    if cause:
        remark(f"A reboot is still needed for {cause}: type update {INPUTS['host']}{when}")
    elif outdated:
        remark(f"Old code keeps running in {' '.join(outdated)}: type update {INPUTS['host']}{when}")


def report_images():
    images = {(one["Config"]["Image"], one["Image"]) for one in inspect_all() or [] if one["State"]["Running"]}
    for name, image in sorted(images):
        if created := (ask_docker(f"/images/{image}/json") or {}).get("Created"):
            days = int(read_age(created) / 86400)
            age = {0: "less than a day", 1: "1 day"}.get(days, f"{days} days")
            remark(f"Containers keep the packages of their image: pull or rebuild {name} ({age} old) to update them")


def require_return(names):
    """Refuses unless these services can be started again once they have stopped."""
    for service in find_all(names):
        # We skip this test for units. Unlike `restart`, an update may restart units that the whole host depends on.
        if service.runtime == "docker":
            service.require_stoppable()
        require_start(service)


def plan_interruptions(outdated, cause, running):
    """Prints the restarts or the fact `reboots`, and the ports that are interrupted."""
    if cause and is_approved("host", INPUTS["host"], "rebooted"):
        require_return(list_containers(running))
        fact("reboots", cause)
        fact_if_set("interrupts", list_open_ports())
        return
    names = with_dependents([name for name in outdated if is_approved("service", name, "restart")], running)
    require_return(names)
    for name in names:
        if not is_approved("service", name, "restart"):
            refuse(f"{name} would be restarted, which was not approved.", "Try again for a new plan.")
        change("service", name, "restart")
    if interrupted := [one for one in running if one.name in names]:
        fact("interrupts", ",".join(str(port) for one in interrupted for port in one.ports) or "-")


def plan(*pending):
    """Prints what happens to the services. `pending` are the names of the packages that are about to be updated."""
    running = list_running()
    outdated, cause = (find_node(running), None) if INPUTS["restarts"] == "node" else find_outdated(pending, running)
    if INPUTS["restarts"] == "none":
        report_outdated(outdated, cause)
    elif must_spare_vault():
        report_outdated(outdated, cause, " when you are ready to unseal Vault")
    else:
        plan_interruptions(outdated, cause, running)
    if os.path.exists(RUNNING_NOTE):
        change("rejoin", INPUTS["host"], "brought back after an unfinished run")
    for service in find_all(read_notes(RUNNING_NOTE)):
        if not service.is_up():
            change("service", service.name, "start")


def try_stop_all(containers):
    """Stops the containers in parallel. An adopted container gets STOP_SECONDS to save its data.

    Other containers keep their own timeout, because they may ignore the stop signal.
    """
    with ThreadPoolExecutor(len(containers) or 1) as pool:
        return all(list(pool.map(lambda service: service.try_stop(None, service.is_adopted), containers)))


def restart_services(running):
    names = re.findall(r"(?m)^service (\S+) restart$", INPUTS["approved"])
    for name in names:
        change("service", name, "restart")
    results = ["systemd" not in names or try_change("systemctl", "daemon-reexec")]
    services = list(find_all(names))
    for listed in running:
        if listed.name in names and (service := find_listed(listed.name)):
            stop_if_raft_node(service, listed.ports)
    containers = [service for service in services if service.runtime == "docker"]
    results.append(try_stop_all(containers))
    # One call restarts all units, so that a unit which depends on another unit restarts only once.
    if units := [service.name for service in services if service not in containers]:
        write_note(RUNNING_NOTE, [*read_notes(RUNNING_NOTE), *units])
        results.append(try_change("systemctl", "restart", "--", *units))
    results += [service.try_start() for service in containers]
    if not all(results):
        for service in services:
            if not service.is_up():
                fail_with_log(service, "restart")
        fail(f"Could not restart all of {' '.join(names)}.", "See the log for the cause, then resume the run.")


def prepare_reboot(running):
    replace_file(KERNEL_NOTE, f"{find_new_kernel()} {read_text(BOOT_ID)}", mode=0o644)
    for listed in running:
        if service := find_listed(listed.name):
            stop_if_raft_node(service, listed.ports)
    # The shutdown would kill a database that takes more than Docker's 10 s to save its data.
    nodes = [one for one in find_all(list_containers(running)) if one.runtime == "docker" and one.is_adopted]
    if not try_stop_all(nodes):
        fail("Could not stop the adopted containers.", "See the log for the cause, then resume the run.")


def restart():
    """Restarts the approved services, or prepares them for the approved reboot."""
    note_running()
    (prepare_reboot if is_approved("host", INPUTS["host"], "rebooted") else restart_services)(list_running())


def finish():
    """Starts what ran before the update, and reports what still runs old code."""
    start_noted()
    if INPUTS["restarts"] not in ("none", "node") and not must_spare_vault():
        report_outdated(*find_outdated([], []))
