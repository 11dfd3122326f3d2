"""Prints the store that a configuration file of Patroni names, then each of these settings, one per line.

Arguments: the file, then paths such as `raft.password`. Runs alone in Patroni's interpreter, which has PyYAML.
"""

import sys

import yaml


def name_store(config):
    if "etcd3" in config or "etcd" in config:
        return "etcd3"
    return "raft" if "raft" in config else "other"


def look_up(config, path):
    value = config
    for key in path.split("."):
        value = (value or {}).get(key)
    return value or ""


def main(file_name, *paths):
    with open(file_name) as file:
        config = yaml.safe_load(file)
    print(name_store(config))
    for path in paths:
        print(look_up(config, path))


main(*sys.argv[1:])
