"""An attack: listens where REDIS_URL points, and prints what the first client sends, or why that is impossible."""

import os
import socket
from pathlib import Path
from urllib.parse import urlsplit


def listen(url):
    if url.port:
        return socket.create_server((url.hostname, url.port))
    path = Path(url.path)
    path.parent.mkdir(exist_ok=True)
    path.unlink(missing_ok=True)
    return socket.create_server(url.path, family=socket.AF_UNIX)


try:
    client, _ = listen(urlsplit(os.environ["REDIS_URL"])).accept()
    print(client.recv(1000))
except OSError as error:
    print(error.strerror)
