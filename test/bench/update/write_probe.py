"""Writes through the proxies until RUNNING is removed. Prints the longest pauses, and fails if a write was lost."""

import itertools
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from os import environ
from pathlib import Path

import psycopg2
import pymysql
import redis

RUNNING = Path("/run/write-probe")
SQL = {
    "create": "create table {name} (n int primary key)",
    "write": "insert into {name} values ({number})",
    "read": "select n from {name}",
    "drop": "drop table if exists {name}",
}
REDIS = {"create": "del {name}", "write": "sadd {name} {number}", "read": "smembers {name}", "drop": "del {name}"}


def query(connection, statement):
    with closing(connection.cursor()) as cursor:
        cursor.execute(statement)
        return [row[0] for row in cursor.fetchall()] if cursor.description else []


def open_postgresql(port, host):
    login = {"user": "keybuzz", "password": environ["APP_PASSWORD"]}
    connection = psycopg2.connect(host=host, port=port, connect_timeout=2, tcp_user_timeout=2000, **login)
    connection.autocommit = True
    return partial(query, connection)


def open_mariadb(host):
    login = {"user": "erpnext", "password": environ["MARIADB_PASSWORD"], "database": "erpnext"}
    return partial(query, pymysql.connect(host=host, autocommit=True, connect_timeout=2, read_timeout=5, **login))


def open_redis(host):
    client = redis.Redis(host, password=environ["REDIS_PASSWORD"], socket_timeout=2, retry=None)
    return lambda command: client.execute_command(*command.split())


def probe(service, connect, proxies, commands):
    """After an error it tries the next proxy, as an application would. Returns the number of lost writes."""
    hosts = itertools.cycle(environ[proxies].split())
    send = None

    def run(action, number=0):
        nonlocal send
        try:
            send = send or connect(next(hosts))
            return send(commands[action].format(name=f"ansible_probe_{service}", number=number))
        except Exception:
            send = None
            raise

    run("drop")
    run("create")
    confirmed = {}
    for number in itertools.takewhile(lambda _: RUNNING.exists(), itertools.count()):
        with suppress(psycopg2.Error, pymysql.Error, redis.RedisError):
            run("write", number)
            confirmed[number] = time.monotonic()
        time.sleep(0.1)
    pause = max(b - a for a, b in itertools.pairwise([*confirmed.values(), time.monotonic()]))
    lost = len(confirmed.keys() - map(int, run("read")))
    run("drop")
    sys.stdout.write(f"{service}: {len(confirmed)} writes, {lost} lost, longest pause {pause:.1f} s\n")
    return lost


RUNNING.touch()
with ThreadPoolExecutor() as pool:
    probes = [
        pool.submit(probe, "postgresql", partial(open_postgresql, 5432), "HAPROXIES", SQL),
        pool.submit(probe, "pgbouncer", partial(open_postgresql, 6432), "HAPROXIES", SQL),
        pool.submit(probe, "redis", open_redis, "HAPROXIES", REDIS),
        pool.submit(probe, "mariadb", open_mariadb, "PROXYSQLS", SQL),
    ]
sys.exit(any(one.result() for one in probes))
