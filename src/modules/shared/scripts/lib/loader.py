"""Calls a function in one of a script's Python files, which come in a bundle instead of from the disk.

Arguments: the path of the bundle, `file.function`, then the function's arguments.
The bundle holds the name and value of each file, secret and input, all terminated by NUL. The names of secrets are in
upper case.

The function's result goes to the shell. True and False become the exit statuses 0 and 1. A list is printed with one
item on each line, None prints nothing, and any other result is printed as one line.
"""

import marshal
import os
import sys
from importlib.machinery import ModuleSpec

# Python starts with -S, which is faster, and which leaves out this directory of the libraries that apt installs.
LIBRARIES = "/usr/lib/python3/dist-packages"


def compile_once(name, source, cache):
    """Returns the compiled file. The directory `cache` keeps the result, and only root can write to that directory."""
    path = f"{cache}/{name}.{len(source)}.{sys.hexversion}"
    try:
        with open(path, "rb") as file:
            cached_source, code = marshal.loads(file.read())
        if cached_source == source:
            return code
    except (OSError, EOFError, ValueError):
        pass
    code = compile(source, name, "exec")
    try:
        os.makedirs(cache, 0o700, exist_ok=True)
        with open(f"{path}.{os.getpid()}", "wb") as file:
            marshal.dump((source, code), file)
        os.replace(file.name, path)
    except OSError:
        # The cache only saves time.
        pass
    return code


class Importer:
    """Imports the files of a bundle."""

    def __init__(self, bundle):
        self.bundle = bundle

    def find_spec(self, name, path, target=None):
        return ModuleSpec(name, self) if f"{name}.py" in self.bundle else None

    def create_module(self, spec):
        return None

    def exec_module(self, module):
        name = f"{module.__name__}.py"
        exec(compile_once(name, self.bundle[name], self.bundle["cache"]), vars(module))


def show_error(*error):
    """Indents the traceback: it may quote a reply, which must not start a line of our protocol."""
    import traceback

    for line in "".join(traceback.format_exception(*error)).splitlines():
        print("", line, file=sys.stderr)


def main(path, target, *arguments):
    sys.excepthook = show_error
    with open(path, errors="surrogateescape", newline="") as file:
        words = file.read().split("\0")[:-1]
    bundle = dict(zip(words[::2], words[1::2], strict=True))
    sys.meta_path.insert(0, Importer(bundle))
    sys.path.append(LIBRARIES)
    script = __import__("script")
    for name, value in bundle.items():
        (script.SECRETS if name.isupper() else script.INPUTS)[name] = value
    module, function = target.split(".")
    result = getattr(__import__(module), function)(*arguments)
    if isinstance(result, bool):
        sys.exit(not result)
    if result is not None:
        for line in result if isinstance(result, list) else [result]:
            print(line)


main(*sys.argv[1:])
