import type { InjectedFault, Fixture, FaultTable } from '../injected.ts';
import { CANARIES } from './cluster.ts';

const ctl = (command: string): string => `rabbitmqctl -q ${command}`;
const evaluate = (erlang: string): string => ctl(`eval '${erlang}.' >/dev/null`);

/** Erlang that declares a quorum queue with this many copies, led by the host's node. */
const declared = (name: string, copies: number): string =>
  `rabbit_amqqueue:declare(rabbit_misc:r(<<"keybuzz">>, queue, <<"${name}">>), true, false, [{<<"x-queue-type">>, longstr, <<"quorum">>}, {<<"x-quorum-initial-group-size">>, long, ${copies}}, {<<"x-queue-leader-locator">>, longstr, <<"client-local">>}], none, <<"keybuzz">>)`;

const deleted = (name: string): string =>
  `{ok, _} = rabbit_amqqueue:with(rabbit_misc:r(<<"keybuzz">>, queue, <<"${name}">>), fun(Q) -> rabbit_amqqueue:delete(Q, false, false, <<"keybuzz">>) end)`;

const LED = ['fault-1', 'fault-2', 'fault-3'];

/** The AMQP listener, by its name in Erlang. */
const listener = (action: 'suspend' | 'resume'): string =>
  evaluate(`[ok] = [ranch:${action}_listener(Ref) || {acceptor, _, 5672} = Ref <- maps:keys(ranch:info())]`);

/** Its supervisor restarts it a few times, so this kills it until it stays down. */
const KILLED = `(fun Kill(0) -> gone; Kill(Left) -> timer:sleep(100), case rabbit_vhost_sup_sup:get_vhost_sup(<<"spare">>) of {ok, Sup} -> exit(Sup, kill), Kill(5); _ -> Kill(Left - 1) end end)(5)`;

/** Every 30 s, each node starts the virtual hosts that are down anywhere in the cluster. */
const reconciles = (does: boolean): string =>
  `rpc:multicall(rabbit_nodes:list_running(), application, set_env, [rabbit, vhost_process_reconciliation_enabled, ${does}])`;

/** The checks that need a reply from the node, or see it through the others. */
const NODE_DOWN: InjectedFault['turns'] = {
  'nodes-agree': 'fail',
  partitions: 'fail',
  'in-service': 'fail',
  alarms: 'fail',
  backlog: 'fail',
  'virtual-hosts': 'fail',
  'quorum-critical': 'fail',
  'queue-members': 'fail',
  'leader-spread': 'fail',
  'default-type': 'fail',
  'feature-flags': 'fail',
  entry: 'fail',
};

/** A small file system of 100 blocks in place of the data, of which this many are used. */
const filled = (blocks: number): string =>
  `mount -t tmpfs -o size=400k tmpfs /opt/keybuzz/rabbitmq/data && dd if=/dev/zero of=/opt/keybuzz/rabbitmq/data/x bs=4k count=${blocks} status=none`;

/** A queue with a single copy, on the host's node. */
export const SINGLE_COPY = { make: evaluate(declared('fault-1', 1)), undo: evaluate(deleted('fault-1')) };

/** Faults of RabbitMQ, each injected as root on a host; `follower` leads no queue. */
const FAULTS: readonly InjectedFault[] = [
  {
    title: 'a node stopped',
    on: 'follower',
    turns: NODE_DOWN,
    make: 'systemctl stop rabbitmq-server',
    undo: 'systemctl start rabbitmq-server',
  },
  {
    // A node that runs would write into the small file system.
    title: 'a node stopped whose disk is full',
    on: 'follower',
    turns: { ...NODE_DOWN, disk: 'fail' },
    make: `systemctl stop rabbitmq-server && ${filled(99)}`,
    undo: 'umount /opt/keybuzz/rabbitmq/data && systemctl start rabbitmq-server',
  },
  {
    title: 'a node that no longer accepts AMQP connections',
    on: 'queue-02',
    make: listener('suspend'),
    undo: listener('resume'),
    turns: { 'in-service': 'fail', entry: 'fail' },
  },
  {
    title: 'a node out of memory',
    on: 'queue-02',
    turns: { alarms: 'fail' },
    make: ctl('set_vm_memory_high_watermark 0.00001'),
    undo: ctl('set_vm_memory_high_watermark 0.4'),
  },
  {
    title: 'a virtual host that does not run on a node',
    on: 'queue-02',
    turns: { 'virtual-hosts': 'fail' },
    make: `${ctl('add_vhost spare')} && ${evaluate(reconciles(false))} && ${evaluate(KILLED)}`,
    undo: `${evaluate(reconciles(true))} && ${ctl('delete_vhost spare')}`,
  },
  {
    title: 'a queue with one copy',
    on: 'follower',
    turns: { 'quorum-critical': 'fail', 'queue-members': 'warn' },
    ...SINGLE_COPY,
  },
  {
    title: 'most queues led by one node',
    on: 'follower',
    turns: { 'leader-spread': 'warn' },
    make: evaluate(LED.map((name) => declared(name, 3)).join(', ')),
    undo: evaluate(LED.map(deleted).join(', ')),
  },
  {
    title: 'new queues that are classic by default',
    on: 'queue-03',
    turns: { 'default-type': 'fail' },
    make: ctl('update_vhost_metadata keybuzz --default-queue-type classic'),
    undo: ctl('update_vhost_metadata keybuzz --default-queue-type quorum'),
  },
  {
    title: 'a HAProxy stopped',
    on: 'haproxy-01',
    turns: { entry: 'fail' },
    make: 'systemctl stop haproxy',
    undo: 'systemctl start haproxy',
  },
  {
    title: "a wrong password for the applications' user",
    on: 'queue-03',
    turns: { entry: 'unknown' },
    make: ctl('change_password keybuzz something-else'),
    undo: ctl(`change_password keybuzz ${CANARIES.APP_PASSWORD}`),
  },
];

const test = 'test/modules/rabbitmq/assess.test.ts';

const FIXTURES: readonly Fixture[] = [
  { check: 'partitions', test, because: 'nodes take a minute to notice a cut' },
  {
    check: 'current-settings',
    test,
    because: 'only a deploy makes it warn, which test/fleet/rabbitmq/rabbitmq.test.ts shows',
  },
  { check: 'feature-flags', test, because: 'a flag that is on stays on' },
];

export const RABBITMQ_TABLE: FaultTable = {
  module: 'rabbitmq',
  unusual: { 'cluster-ports': 'warn' },
  faults: FAULTS,
  fixtures: FIXTURES,
};
