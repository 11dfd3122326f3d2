"""Each source has its own passwords, so that a hacked host can't read the data or software of another."""

import hashlib
import hmac
from base64 import b64encode
from urllib.parse import quote

from script import SECRETS

# restic.readthedocs.io, "Preparing a new repository"
LOGIN_VARIABLES = {
    "s3": ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"),
    "b2": ("B2_ACCOUNT_ID", "B2_ACCOUNT_KEY"),
    "azure": ("AZURE_ACCOUNT_NAME", "AZURE_ACCOUNT_KEY"),
}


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


def print_repository(name, address, login, key):
    backend = address.partition(":")[0]
    if backend == "rest" and login[0]:
        address = address.replace("//", f"//{':'.join(quote(part, safe='') for part in login)}@", 1)
    variables = (f"{name}={value}" for name, value in zip(LOGIN_VARIABLES.get(backend, ()), login, strict=False))
    print(f"[{name}]", f"RESTIC_REPOSITORY={address}", f"RESTIC_PASSWORD={SECRETS[key]}", *variables, "", sep="\n")


def print_repositories(off_site, user, backup_address):
    """For remote.py. One without an address is left out."""
    if backup_address:
        login = ("keybuzz", derive("TRANSFER_PASSWORD", "keybuzz"))
        print_repository("keybuzz", f"rest:http://{backup_address}:8000/keybuzz", login, "RECOVERY_KEY")
    if off_site:
        print_repository("off-site", off_site, (user, SECRETS["OFF_SITE_PASSWORD"]), "OFF_SITE_KEY")
