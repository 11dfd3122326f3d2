"""Finds port 6379 in a configuration of HAProxy, in order to judge or repair its backend."""

import re
import sys

HEADER = re.compile(
    r"(global|defaults|frontend|backend|listen|resolvers|userlist|peers|mailers|cache|program|ring|http-errors"
    r"|log-forward)(?: (\S+))?(?: from (\S+))?"
)
# The lines of a backend that ours replace.
REPLACED = (
    r"\s*(balance|retries|filter\s+trace|option\s+(tcp|redis)-check|tcp-check|timeout\s+check|(default-)?server)\s"
)
CLOSES_SESSIONS = r" on-marked-down shutdown-sessions( |$)"


class Section:
    """`lines` are as written. `rules` are without comments and extra spaces, and come after those of its defaults."""

    def __init__(self, path, kind=None, name=None, inherited=()):
        self.path = path
        self.kind = kind
        self.name = name
        self.lines = []
        self.rules = list(inherited)

    def find(self, pattern):
        """The matches of the rules that start with this pattern."""
        return list(filter(None, map(re.compile(pattern).match, self.rules)))


def read_lines(path):
    with open(path, errors="surrogateescape", newline="\n") as file:
        return [line.removesuffix("\n") + "\n" for line in file]


def parse(paths):
    # The rules of each defaults section by its name, and of the latest by None.
    sections, defaults = [], {}
    for path in paths:
        sections.append(Section(path))
        for line in read_lines(path):
            rule = " ".join(re.sub(r"(?<!\\)#.*", "", line).split())
            if header := HEADER.fullmatch(rule):
                kind, name, parent = header.groups()
                inherited = [] if kind == "defaults" and not parent else defaults.get(parent, [])
                sections.append(Section(path, kind, name, inherited))
                if kind == "defaults":
                    defaults[None] = defaults[name] = sections[-1].rules
            sections[-1].lines.append(line)
            sections[-1].rules.append(rule)
    return sections


def find_entry(sections):
    """Returns the frontend and the backend, which are one section for `listen`.

    Raises LookupError unless the port has exactly one backend, which doesn't depend on conditions.
    """
    frontends = [section for section in sections if section.find(r"bind \S*:6379\b")]
    if len(frontends) != 1 or frontends[0].find("use_backend "):
        raise LookupError("port 6379 has no single backend")
    frontend = frontends[0]
    named = frontend.find(r"default_backend (\S+)")
    name = named[-1][1] if named else frontend.name
    backends = [section for section in sections if section.kind in ("backend", "listen") and section.name == name]
    if not backends or backends[0].find("(use-server|server-template|external-check) "):
        raise LookupError("port 6379 has no single backend")
    return frontend, backends[0]


def has_member(servers, member):
    name, address = map(re.escape, member.split("=", 1))
    return any(re.match(rf"({address}|{name}(\.\S+)?)(:6379)?( |$)", server) for server in servers)


def all_have(option, servers, backend):
    """Whether each server has the option, itself or by default."""
    return backend.find(f"default-server.*{option}") or all(re.search(option, server) for server in servers)


def checks_role(servers, backend):
    return (
        all_have(" check( |$)", servers, backend)
        and not any("no-check" in server.split() for server in servers)
        and backend.find("option tcp-check$")
        and backend.find("tcp-check expect ([^!]*role:master|.*! .*role:slave)")
    )


def find_defect(backend, members):
    servers = [match[1] for match in backend.find(r"server \S+ (.*)") if not re.search(r" disabled\b", match[1])]
    if not all(has_member(servers, member) for member in members):
        return "lacks-nodes"
    if not checks_role(servers, backend):
        return "ignores-role"
    if not backend.find(r"tcp-check expect ([^!]*connected_slaves:\[?[1-9]|.*! .*connected_slaves:0)"):
        return "ignores-replicas"
    if not all_have(CLOSES_SESSIONS, servers, backend) or not backend.find("filter trace( |$)"):
        return "keeps-sessions"
    return None


def judge(members, paths):
    """Returns `follows` or the first defect, and the file with the backend. `members` are `name=address` of each node.

    Raises OSError or LookupError if the configuration can't be read or understood.
    """
    _, backend = find_entry(parse(paths))
    return find_defect(backend, members) or "follows", backend.path


def repair(path):
    """Prints the file with the servers and the health check on stdin in its backend."""
    sections = parse([path])
    frontend, backend = find_entry(sections)
    kept = [line for line in backend.lines if not re.match(REPLACED, line)]
    # Comments at the end belong to the next section.
    end = max(index for index, line in enumerate(kept) if line.partition("#")[0].strip()) + 1
    backend.lines = [*kept[:end], "    timeout check 2s\n", *sys.stdin, *kept[end:]]
    reject = f"    tcp-request connection reject if {{ nbsrv({backend.name}) gt 1 }}\n"
    if not any(line.endswith(reject) for line in frontend.lines):
        frontend.lines.insert(1, reject)
    sys.stdout.writelines(line for section in sections for line in section.lines)
