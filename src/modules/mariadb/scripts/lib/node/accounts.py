"""Manages the cluster's users as root on one node. Galera replicates the changes."""

import hashlib
import os

from node import DATA, find_node
from script import INPUTS, SECRETS, applying, change, fail, refuse
from system import read_text

BACKUP_USER = "keybuzz_backup"
# A script only gets the credentials of one module, so MariaDB's scripts can't read BACKUP_PASSWORD. An earlier script
# of the backup writes the password's hash to HASH_FILE.
HASH_FILE = "/var/lib/keybuzz/mariadb.backup-hash"
# The order is that of `show grants`. A view that calls a function can't be dumped without EXECUTE.
BACKUP_PRIVILEGES = "SELECT, EXECUTE, REPLICATION SLAVE, BINLOG MONITOR, SHOW VIEW, EVENT, TRIGGER"
# A node that is joining its cluster admits clients, but returns this error for every query that reads a table.
NOT_READY = "1047"


def hash_password(password):
    """Returns the hash of the plugin mysql_native_password."""
    once = hashlib.sha1(password.encode(errors="surrogateescape")).digest()
    return "*" + hashlib.sha1(once).hexdigest().upper()


def print_hash(secret):
    print(hash_password(SECRETS[secret]))


def log_in():
    """Returns the node if root can read its accounts.

    Only a preview may get None, because earlier steps of the same run start the node and wait until it is in sync.
    """
    node = find_node()
    if (reply := node.ask_root("select 1 from mysql.user limit 1")).is_ok:
        return node
    if reply.number.startswith("1") and reply.number != NOT_READY:
        refuse(f"MariaDB on this host refuses root: {reply.error}.", "See status mariadb.")
    if applying():
        fail(
            "MariaDB does not accept queries on this host.",
            "See status mariadb, and journalctl -u mariadb on the host.",
        )
    return None


def ensure_account(node, user, network, secret):
    """Creates the user, or gives the user the password in this secret. Returns True if that is a change."""
    hashed, account = hash_password(SECRETS[secret]), f"'{user}'@'{network}'"
    sql = f"select authentication_string = '{hashed}' from mysql.user where user = '{user}' and host = '{network}'"
    if (has_password := node.run_as_root(sql).value) == "1":
        return False
    change("account", user, "with the password of the credentials file" if has_password else "created")
    if applying():
        node.run_as_root(f"create user if not exists {account} identified by password '{hashed}'")
        node.run_as_root(f"alter user {account} identified by password '{hashed}'")
    return True


def ensure_monitor(user, network):
    """Creates ProxySQL's user for health checks, which has no privileges."""
    if node := log_in():
        ensure_account(node, user, network, "MONITOR_PASSWORD")
    else:
        change("account", user, "predicted")


def ensure_application(network, first_node):
    """Creates the applications' database and user. `first_node` is empty unless this deploy bootstraps the cluster."""
    name = INPUTS["database"]
    if not (node := log_in()):
        # A node that joins a running cluster gets its database from that cluster.
        if first_node and not os.path.isdir(f"{DATA}/{name}"):
            change("database", name, "predicted")
        change("account", name, "predicted")
        return
    if not node.run_as_root(f"select 1 from information_schema.schemata where schema_name = '{name}'").rows:
        change("database", name, "utf8mb4")
        if applying():
            node.run_as_root(f"create database `{name}` character set utf8mb4 collate utf8mb4_unicode_ci")
    # In a grant, `_` stands for any character.
    pattern = name.replace("_", "\\_")
    grants_sql = f"""select 1 from information_schema.schema_privileges where table_schema = '{pattern}'
        and grantee = '''{name}''@''{network}''' and privilege_type = 'DROP'"""
    if not ensure_account(node, name, network, "APP_PASSWORD"):
        if node.run_as_root(grants_sql).rows:
            return
        change("account", name, f"all privileges on {name}.*")
    if applying():
        node.run_as_root(f"grant all privileges on `{pattern}`.* to '{name}'@'{network}'")


def ensure_backup_user(address):
    """Lets the backup host at this address read all databases."""
    node = log_in() or refuse(
        f"MariaDB does not accept queries on {INPUTS['host']}.",
        "See status mariadb, or add mariadb to backup.exclude in platform.yaml.",
    )
    account, hashed = f"'{BACKUP_USER}'@'{address}'", read_text(HASH_FILE).strip()
    grants = [row[0] for row in node.ask_root(f"show grants for {account}").rows]
    if any(grant.startswith(f"GRANT {BACKUP_PRIVILEGES} ON *.* TO ") and f"'{hashed}'" in grant for grant in grants):
        return
    change("account", BACKUP_USER, "can read all data")
    if not applying():
        return
    # With an empty hash, the user would need no password.
    if not hashed:
        fail(f"{HASH_FILE} is missing on {INPUTS['host']}.", "Abandon the run, and type deploy backup again.")
    node.run_as_root(f"create or replace user {account} identified by password '{hashed}'")
    node.run_as_root(f"grant {BACKUP_PRIVILEGES} on *.* to {account}")
