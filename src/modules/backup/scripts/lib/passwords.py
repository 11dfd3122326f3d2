"""Each source has its own passwords, so that a hacked host can't read the data or software of another."""

import hashlib
import hmac
from base64 import b64encode

from script import SECRETS


def derive(secret, source):
    """Like deriveSecret in src/core/secret.ts."""
    return "scoped" + hmac.new(SECRETS[secret].encode(), source.encode(), "sha256").hexdigest()


def print_pgpass(source):
    print(f"*:*:*:keybuzz_backup:{derive('BACKUP_PASSWORD', source)}")


def print_transfer(source):
    print(derive("TRANSFER_PASSWORD", source))


def print_htpasswd(*sources):
    """The passwords are random, so a fast hash will do."""
    for source in sources:
        digest = hashlib.sha1(derive("TRANSFER_PASSWORD", source).encode()).digest()
        print(f"{source}:{{SHA}}{b64encode(digest).decode()}")
