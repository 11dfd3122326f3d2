"""Test writes to RabbitMQ: persistent messages in a quorum queue for each endpoint.

A message is confirmed once a majority has it on disk.
Settings: port, user, vhost, and leader (the name of the node that is to lead the queues).
"""

from collections import defaultdict
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

import pika

from script import SECRETS, fail
from writes import Ack, BaseDriver

WRITE_SECONDS = 1
LOGIN_SECONDS = 3
REQUEST_SECONDS = 10
READ_SECONDS = 120
PERSISTENT = pika.BasicProperties(delivery_mode=2)
# A queue is led by the node that declares it, and expires an hour after its last use.
QUEUE_ARGUMENTS = {"x-queue-type": "quorum", "x-queue-leader-locator": "client-local", "x-expires": 3_600_000}


@contextmanager
def time_limit(connection, seconds):
    """Drops the connection when the time is up, so that a call that still waits raises TimeoutError.

    pika's blocking calls have no timeout and hold back its public timers. This is how it ends a blocked connection.
    """
    inner = connection._impl
    timer = inner.ioloop.call_later(seconds, lambda: inner._terminate_stream(TimeoutError()))
    try:
        yield
    finally:
        if connection.is_open:
            inner.ioloop.remove_timeout(timer)


@dataclass
class Driver(BaseDriver):
    # The numbers of each endpoint. They have left the queue, so a second attempt to count would miss them.
    consumed: dict = field(default_factory=lambda: defaultdict(set))

    def prepare(self):
        address = self.servers[self.settings["leader"]]
        try:
            with self.open_channel(address) as channel, time_limit(channel.connection, REQUEST_SECONDS):
                for endpoint in self.endpoints:
                    self.declare_queue(channel, endpoint)
        except Exception as error:
            reason = f"Could not create queues for test writes on {address}: {error!r}."
            fail(reason, "See quorum-critical in status rabbitmq.")

    @contextmanager
    def connect(self, endpoint):
        def write(number):
            with time_limit(channel.connection, WRITE_SECONDS):
                channel.basic_publish("", self.name_queue(endpoint), str(number), PERSISTENT, mandatory=True)
            return Ack()

        with self.open_channel(self.endpoints[endpoint], WRITE_SECONDS) as channel:
            yield write

    def kept(self, endpoint, numbers):
        self.use_any_server(READ_SECONDS, lambda channel: self.consume(channel, endpoint, numbers))
        return numbers & self.consumed[endpoint]

    def clean_up(self):
        def delete_queues(channel):
            for endpoint in self.endpoints:
                channel.queue_delete(self.name_queue(endpoint))

        self.use_any_server(REQUEST_SECONDS, delete_queues)

    def consume(self, channel, endpoint, numbers):
        """Reads the endpoint's queue until all these numbers have come, or nothing has for a while."""
        # A queue that has been lost comes back empty, so that its messages count as lost.
        with time_limit(channel.connection, REQUEST_SECONDS):
            self.declare_queue(channel, endpoint)
        messages = channel.consume(self.name_queue(endpoint), inactivity_timeout=REQUEST_SECONDS)
        while not numbers <= self.consumed[endpoint]:
            delivery, _, body = next(messages)
            if delivery is None:
                return
            self.consumed[endpoint].add(int(body))
            channel.basic_ack(delivery.delivery_tag)

    def name_queue(self, endpoint):
        return f"keybuzz-probe-{self.token}-{endpoint}"

    def declare_queue(self, channel, endpoint):
        channel.queue_declare(self.name_queue(endpoint), durable=True, arguments=QUEUE_ARGUMENTS)

    def use_any_server(self, seconds, action):
        """Calls `action(channel)` on one server after another until it succeeds. Raises the error of the last."""
        for address in self.servers.values():
            try:
                with self.open_channel(address) as channel, time_limit(channel.connection, seconds):
                    return action(channel)
            except Exception as error:
                last_error = error
        raise last_error

    @contextmanager
    def open_channel(self, address, seconds=LOGIN_SECONDS):
        """Yields a channel that waits for each message to be confirmed."""
        parameters = pika.ConnectionParameters(
            address,
            int(self.settings["port"]),
            self.settings["vhost"],
            pika.PlainCredentials(self.settings["user"], SECRETS["APP_PASSWORD"]),
            connection_attempts=1,
            heartbeat=0,
            socket_timeout=seconds,
            # For connecting and logging in together.
            stack_timeout=2 * seconds,
        )
        connection = pika.BlockingConnection(parameters)
        try:
            with time_limit(connection, seconds):
                channel = connection.channel()
                channel.confirm_delivery()
            yield channel
        finally:
            if connection.is_open:
                with suppress(Exception), time_limit(connection, seconds):
                    connection.close()
