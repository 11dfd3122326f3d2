"""SCRAM-SHA-256 (RFC 5802), as PostgreSQL uses it to log in and to store passwords."""

import hashlib
import hmac
import json
import os
import sys
from base64 import b64decode, b64encode

from script import SECRETS, parse_pairs

ROUNDS = 4096
# The server chooses their number, and no deadline can interrupt them.
ROUNDS_MAX = 5_000_000


def derive_keys(password, salt, rounds):
    """Returns the client key, the stored key and the server key. The password and the salt are bytes."""
    if rounds > ROUNDS_MAX:
        raise ValueError("too many rounds")
    salted = hashlib.pbkdf2_hmac("sha256", password, salt, rounds)
    client_key = hmac.digest(salted, b"Client Key", "sha256")
    return client_key, hashlib.sha256(client_key).digest(), hmac.digest(salted, b"Server Key", "sha256")


def answer_challenge(password, first, challenge):
    """Returns the client's final message, from its first (without the header) and the server's reply to that."""
    nonce, salt, rounds = (part[2:] for part in challenge.split(b","))
    client_key, stored_key, _ = derive_keys(password, b64decode(salt), int(rounds))
    final = b"c=biws,r=" + nonce
    signature = hmac.digest(stored_key, b",".join((first, challenge, final)), "sha256")
    return final + b",p=" + b64encode(bytes(a ^ b for a, b in zip(client_key, signature, strict=True)))


def make_verifier(password, salt, rounds):
    _, stored_key, server_key = derive_keys(password, salt, rounds)
    return (b"SCRAM-SHA-256$%d:%s$%s:%s" % (rounds, *map(b64encode, (salt, stored_key, server_key)))).decode()


def is_verifier_for(password, verifier):
    try:
        rounds, salt = verifier.split("$")[1].split(":")
        return verifier == make_verifier(password, b64decode(salt), int(rounds))
    except (IndexError, ValueError):
        return False


def renew_verifier(secret):
    """Prints a new verifier for the secret of this name, unless the one on stdin matches it."""
    password = os.fsencode(SECRETS[secret])
    if not is_verifier_for(password, sys.stdin.read().strip()):
        print(make_verifier(password, os.urandom(16), ROUNDS))


def print_resets(*pairs):
    """Prints SQL for each `role=name of its secret` whose verifier, in the JSON on stdin, is for another password."""
    verifiers = json.load(sys.stdin)
    for role, secret in parse_pairs(pairs).items():
        password, stored = os.fsencode(SECRETS[secret]), verifiers.get(role) or ""
        old_style = "md5" + hashlib.md5(password + role.encode()).hexdigest()
        if password and role in verifiers and stored != old_style and not is_verifier_for(password, stored):
            name = role.replace('"', '""')
            print(f"alter role \"{name}\" password '{make_verifier(password, os.urandom(16), ROUNDS)}'")
