"""Calls a function in one of a script's Python files, which come in a bundle instead of from the disk.

Arguments: the path of the bundle, `file.function`, then the function's arguments.
The bundle holds the name and value of each file, secret and input, all terminated by NUL. The names of secrets are in
upper case.
"""

import sys
from importlib.machinery import ModuleSpec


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
        exec(compile(self.bundle[name], name, "exec"), vars(module))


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
    script = __import__("script")
    for name, value in bundle.items():
        (script.SECRETS if name.isupper() else script.INPUTS)[name] = value
    module, function = target.split(".")
    getattr(__import__(module), function)(*arguments)


main(*sys.argv[1:])
