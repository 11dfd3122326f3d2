"""What lib.sh is to shell: the script's secrets, and its output for the worker."""

import os
import sys
import time

# Those of SECRET_NAMES, by name; an optional one may be empty. Names of users and databases are no secrets.
SECRETS: dict[str, str] = {}
# The values of PYTHON_INPUTS in python.sh, and the text of each of the script's Python files, by name.
INPUTS: dict[str, str] = {}


def applying():
    """True if the script makes its changes, and false if it only prints them for a plan."""
    return os.environ.get("KEYBUZZ_MODE") == "apply"


def protocol_line(*words):
    """Prints one line. A line break in a reply would otherwise start another that the worker takes for ours."""
    print("::" + " ".join(map(str, words)).replace("\n", " "), flush=True)


def fact(key, value):
    protocol_line("fact", key, value)


def fact_if_set(key, value):
    if value not in (None, ""):
        fact(key, value)


def change(kind, target, detail):
    protocol_line("change", kind, target, detail)


def progress(step, text):
    """`step` is such as `1/4`."""
    protocol_line("progress", step, text)


def check(check_id, answer, value, text):
    """`answer` is pass, warn, fail or unknown."""
    protocol_line("check", check_id, answer, one_word(value), text)


def fail(reason, fix, exit_code=1):
    """Exits because something did not work."""
    fact("reason", reason)
    fact("fix", fix)
    sys.exit(exit_code)


def refuse(reason, fix):
    """Exits before any change."""
    fail(reason, fix, 69)


def refuse_run(reason, fix):
    """Like `refuse`, if another command has to come first. The run ends, instead of being paused."""
    fact("final", "true")
    refuse(reason, fix)


def show_reply(text):
    """Puts a program's words in the run log. The indentation keeps the program from printing a line of our protocol."""
    if text:
        print("", text.removesuffix("\n").replace("\n", "\n "), flush=True)


def one_word(value):
    return "_".join(str(value).split()) or "-"


def uptime():
    """Seconds since boot, as in /proc/uptime. Setting the clock doesn't affect it."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


def wait_for(find, seconds, interval=0.2):
    """Polls `find`, and returns its first true result. Returns None if there is none within that many seconds."""
    deadline = uptime() + seconds
    while not (result := find()):
        if uptime() >= deadline:
            return None
        time.sleep(interval)
    return result


def call_within(seconds, function, *arguments):
    """Returns the function's result, or raises TimeoutError. Only for the main thread, and not within itself.

    A socket's timeout limits each wait, which a server that sends a byte now and then would outlast.
    """
    import signal

    def give_up(*_):
        raise TimeoutError(f"no answer within {seconds} s")

    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(seconds)
    try:
        return function(*arguments)
    finally:
        signal.alarm(0)


def parse_pairs(words):
    """Makes a dict of words such as `name=address`."""
    return dict(word.split("=", 1) for word in words)
