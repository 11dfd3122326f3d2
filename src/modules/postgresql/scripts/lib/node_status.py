"""The facts about a node's Patroni, PostgreSQL and etcd."""

import json
from urllib.parse import urlsplit

from json_values import look_up
from rest_api import fetch, read_quota
from script import fact, parse_pairs
from sql_status import report_postgresql


def report_patroni(address, port):
    """Its own state and that of the cluster, as JSON."""
    try:
        for path in ("patroni", "cluster"):
            _, text = fetch(address, port, f"/{path}")
            fact(f"patroni.{path}", text)
    except (OSError, ValueError):
        fact("patroni", "silent")
    else:
        fact("patroni", "answers")


def ask_etcd(address, port, path):
    status, text = fetch(address, port, path, body="{}")
    if status != 200:
        raise ValueError(f"HTTP status {status}")
    return json.loads(text)


def name_member(member):
    """One that has never started has no name yet."""
    return member.get("name") or member["ID"]


def describe_member(member):
    address = urlsplit(member["peerURLs"][0]).hostname
    return f"name={name_member(member)},address={address},voter={'no' if member.get('isLearner') else 'yes'}"


def read_health(address, port):
    try:
        _, text = fetch(address, port, "/health")
    except OSError:
        return ""
    return look_up(text, "health")


def report_etcd(address, port):
    """The cluster as seen by this etcd."""
    try:
        status = ask_etcd(address, port, "/v3/maintenance/status")
        members = ask_etcd(address, port, "/v3/cluster/member/list")["members"]
        names = {member["ID"]: name_member(member) for member in members}
        fact("etcd.members", " ".join(map(describe_member, members)))
        fact("etcd.leader", names.get(status.get("leader"), "none"))
        fact("etcd.health", read_health(address, port))
        fact("etcd.size", status.get("dbSize"))
        fact("etcd.quota", read_quota(address, port))
        if errors := status.get("errors"):
            fact("etcd.alarms", " ".join(errors))
    except (OSError, ValueError, LookupError, TypeError, AttributeError):
        fact("etcd", "silent")
    else:
        fact("etcd", "answers")


def report(address, user, secret, database, *services):
    """Each service that listens is given as `name=port`. The login and the database are for report_postgresql."""
    ports = parse_pairs(services)
    if "patroni" in ports:
        report_patroni(address, ports["patroni"])
    if "postgresql" in ports:
        report_postgresql(address, ports["postgresql"], user, secret, database)
    if "etcd" in ports:
        report_etcd(address, ports["etcd"])
