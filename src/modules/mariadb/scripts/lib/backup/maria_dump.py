"""Dumps a node. system.sql has its users and grants, data.sql its databases, contents.json the rest."""

import math
import re
import time

from maria_compare import summarize
from maria_stream import identify, parse_position
from store import BackupError, list_names, write_json

# Without one of them, mariadb-dump leaves things out and still succeeds.
PRIVILEGES = {"SELECT", "EXECUTE", "SHOW VIEW", "TRIGGER", "EVENT"}

# They shape the files of the copy, which become those of the cluster.
SETTINGS = (
    "lower_case_table_names",
    "innodb_page_size",
    "innodb_ft_min_token_size",
    "innodb_ft_enable_stopword",
    "ft_min_word_len",
    "server_id",
)

# Tables of the database mysql that a server fills by itself.
GENERATED = re.compile(
    r"proc|event|user|(help|wsrep)_.*|(innodb_)?(table|index|column)_stats|(general|slow)_log"
    r"|transaction_registry|gtid_slave_pos"
)

USERS = "use mysql; checksum table global_priv, db, tables_priv, columns_priv, procs_priv, roles_mapping"

SYSTEM = ("mysql", "sys", "information_schema", "performance_schema")


def require_privileges(node):
    grants = node.execute("show grants").decode(errors="replace")
    granted = set(", ".join(re.findall(r"^GRANT (.*?) ON \*\.\*", grants, re.MULTILINE)).split(", "))
    if "ALL PRIVILEGES" not in granted and (missing := PRIVILEGES - granted):
        raise BackupError(f"keybuzz_backup lacks the privilege {list_names(missing)}.", "Type `deploy backup`.")


def can_dump_history(node):
    """mariadb-dump fails on system-versioned tables with transaction-precise history."""
    starts = "from information_schema.columns where generation_expression = 'ROW START'"
    return ("bigint",) not in node.select("data_type", starts)


def describe_missed(node, tables, broken):
    """Galera only replicates the rows of InnoDB, and enables an event only on the node that has created it."""
    floats = "from information_schema.columns where data_type = 'float' and numeric_scale is null"
    events = "from information_schema.events where status <> 'DISABLED'"
    versioned = [table for table in tables if table[3] == "SYSTEM VERSIONED"]
    missed = {
        "other nodes' rows of {} (not InnoDB)": [table for table in tables if table[2] not in ("InnoDB", None)],
        "invalid views ({})": broken,
        "FLOAT digits after the sixth in {}": node.select("table_schema, table_name", floats),
        "which node runs the event {}": node.select("event_schema, event_name", events),
        "the history of {}": [] if can_dump_history(node) else versioned,
    }
    return "; ".join(text.format(list_names(names)) for text, rows in missed.items() if (names := name_own(rows)))


def name_own(rows):
    """Returns `database.name` of those that don't belong to MariaDB itself."""
    return {f"{database}.{name}" for database, name, *_ in rows if database not in SYSTEM}


def select_files(node, tables, broken):
    """Returns the arguments of mariadb-dump for each file. MariaDB takes lost+found for a database."""
    strays = node.select("schema_name", "from information_schema.schemata where schema_name like '#mysql50#%'")
    system = sorted(name for database, name, *_ in tables if database == "mysql" and not GENERATED.fullmatch(name))
    return {
        "data.sql": [
            "--all-databases",
            *(["--dump-history"] if can_dump_history(node) else []),
            *(f"--ignore-database={name}" for name in (*SYSTEM, *(name for (name,) in strays))),
            *(f"--ignore-table={name}" for name in name_own(broken)),
        ],
        "system.sql": ["--", "mysql", *system],
    }


def read_position(path):
    with open(path, "rb") as file:
        head = file.read(65536).decode(errors="replace")
    found = re.search(r"^-- CHANGE MASTER TO MASTER_LOG_FILE='(.*)', MASTER_LOG_POS=(\d+)", head, re.MULTILINE)
    return parse_position(*(found.groups() if found else ("", "")))


def dump_files(node, files, directory, series):
    """Returns the notes that tie them to the series. Users are outside the transaction, so they may not fit it."""
    users = node.execute(USERS)
    node.dump(files["system.sql"], directory / "system.sql")
    notes = {"at": int(time.time())}
    node.dump([*(["--master-data=2"] if series else []), *files["data.sql"]], directory / "data.sql")
    if series and identify(node) == series.index["identity"]:
        notes.update(series=series.name, position=read_position(directory / "data.sql"), ended=math.ceil(time.time()))
        notes.update(haveUsersChanged=node.execute(USERS) != users)
    return notes


def dump_node(node, directory, series):
    """Returns the snapshot's notes. `series` is None unless this node is streamed."""
    require_privileges(node)
    # Returns once the node has applied all that the cluster has committed.
    node.execute("set wsrep_sync_wait = 1; select count(*) from mysql.db")
    [(version, *values)] = node.select(", ".join(["version()", *(f"@@{name} + 0" for name in SETTINGS)]))
    tables = node.list_tables()
    # One view of a dropped table would fail the whole dump. Such a view has no columns.
    valid = set(
        node.select(
            "table_schema, table_name",
            "from information_schema.columns group by binary table_schema, binary table_name",
        )
    )
    broken = [table for table in tables if table[3] == "VIEW" and table[:2] not in valid]
    files = select_files(node, tables, broken)
    notes = dump_files(node, files, directory, series)
    contents = {
        "version": ".".join(re.findall(r"\d+", version)[:2]),
        "settings": dict(zip(SETTINGS, map(int, values), strict=True)),
        "files": files,
        "tables": sorted((name_own(tables) & name_own(node.list_tables())) - name_own(broken)),
        "missed": describe_missed(node, tables, broken),
    }
    write_json(directory / "contents.json", contents)
    rows = sum(part.rows for part in summarize(directory / "data.sql").values())
    return {**notes, "items": rows, "software": f"mariadb-{contents['version']}"}
