"""Writes, reads and deletes a key through this host's HAProxy."""

import os

from resp import ERRORS, QUESTION_SECONDS, ask_redis, first
from script import check, fail, progress, refuse
from sentinels import find_majority, find_master_name

SEVERAL_NODES = "See status redis: HAProxy may route to several nodes."


def ask(name, address, *words):
    """Returns the first value of the reply. `name` says for people whom we ask."""
    try:
        return first(ask_redis(address, *words))
    except ERRORS as error:
        fail(
            f"{words[0]} {name} failed: {error}.", "See status redis: there may be no primary, or none with a replica."
        )


def test(host, proxy, *members):
    key, value = f"keybuzz:probe:{host}:{os.urandom(16).hex()}", os.urandom(16).hex()
    if not (primary := find_majority(find_master_name(members), members, QUESTION_SECONDS)):
        refuse("Too few Sentinels agree on the primary of Redis.", "See status redis.")

    progress("1/4", "writing a key")
    if (reply := ask("through HAProxy", proxy, "SET", key, value, "EX", 60)) != "OK":
        fail(f"The write returned {reply}, not OK.", "See status redis.")

    progress("2/4", "reading the key")
    if ask("through HAProxy", proxy, "GET", key) != value:
        fail("The key has another value than was written.", SEVERAL_NODES)

    progress("3/4", "reading the key from the primary")
    if ask(f"on {primary}", primary, "GET", key) != value or ask(f"on {primary}", primary, "ROLE") != "master":
        fail(f"HAProxy wrote to another node than the primary {primary}.", "See status redis.")

    progress("4/4", "deleting the key")
    if ask("through HAProxy", proxy, "DEL", key) != "1":
        fail("The key was gone before it was deleted.", SEVERAL_NODES)
    check("probe", "pass", primary, f"wrote, read and deleted a key through HAProxy; it was on the primary {primary}")
