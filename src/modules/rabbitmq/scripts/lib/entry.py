"""Uses RabbitMQ through a HAProxy, as the applications' user."""

from contextlib import suppress

from amqp_client import AmqpError, Connection
from script import SECRETS, check, fact, fail, progress, uptime

QUEUE_ARGUMENTS = {"x-queue-type": "quorum", "x-expires": 60_000}


def log_in(address, port, user, vhost, seconds=3):
    return Connection(address, int(port), user, SECRETS["APP_PASSWORD"], vhost, float(seconds))


def report(*login):
    """Prints whether the user can log in, and to which cluster. Takes the arguments of `log_in`."""
    try:
        connection = log_in(*login)
    except AmqpError as error:
        fact("entry", error)
        return
    fact("entry", "answers")
    if connection.cluster is not None:
        fact("entry.cluster", connection.cluster)
    connection.close()


def test(queue, address, *login):
    """Passes a message through a new queue of this name. The other arguments are those of `log_in`."""
    start = uptime()
    action, connection = "log in", None

    def begin(step, name):
        nonlocal action
        action = name
        progress(f"{step}/4", name)

    try:
        connection = log_in(address, *login)
        connection.seconds = 10
        begin(1, "create a quorum queue")
        connection.declare(queue, QUEUE_ARGUMENTS)
        begin(2, "publish a message")
        connection.publish(queue, queue.encode(), seconds=5)
        begin(3, "consume the message")
        consume_only(connection, queue, queue.encode())
        took = uptime() - start
        begin(4, "delete the queue")
        connection.delete(queue)
    except AmqpError as error:
        if connection:
            with suppress(AmqpError):
                connection.delete(queue)
        fail(f"Could not {action} through HAProxy at {address}: {error}.", "See status rabbitmq.")
    finally:
        if connection:
            connection.close()
    check("probe", "pass", f"{took:.2f}s", "published and consumed a message through HAProxy, in a quorum queue")


def consume_only(connection, queue, body):
    """Raises unless the queue has this message and no other."""
    if connection.take(queue) != body:
        raise AmqpError("another-message")
    if connection.declare(queue, QUEUE_ARGUMENTS) > 0:
        raise AmqpError("not-empty")
