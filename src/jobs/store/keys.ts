/** All our Redis keys; BullMQ's queues have the same prefix. */
export interface Keys {
  /** Stream: the run's log. */
  log(runId: string): string;
  /** Sorted set of run ids by request time (epoch ms). */
  runs: string;
  /** The same for runs that are meant to change something, which never expire. */
  changes: string;
  /** String: the ID of the very first run, once any has expired. Backups tell an emptied Redis by it. */
  firstRun: string;
  /** Sorted set of the ids of one verb's runs on one module, by request time (epoch ms). */
  runsByCommand(verb: string, module: string): string;
  /** Sorted set of unfinished run ids by the time (epoch ms) from which the sweep looks after them. */
  open: string;
  /** Hash: run id -> newest unreported sequence number. */
  outbox: string;
  /** String with expiry: the worker that is advancing the run. */
  lease(runId: string): string;
  /** List with expiry: commands that bots have sent to the workers, as JSON. */
  commands: string;
  /** String with expiry: a bot still waits for the command with this SHA-256. */
  commandWanted(hash: string): string;
  /** Pub/Sub channel: the SHA-256 of such a command, followed by its reply once there is one. */
  replies: string;
  /** Pub/Sub channel: who typed `hello` with the code that has this SHA-256. */
  hello(hash: string): string;
  /** Set: the installation IDs that workers have in their files. */
  installationIds: string;
  /** String: exists from when a worker notices that Redis has lost its data until the change freeze ends. */
  dataLoss: string;
  /** String with expiry: the worker that swept last. */
  sweep: string;
  /** String with expiry: the text of a previewed script, by its SHA-256; it contains no secrets. */
  script(hash: string): string;
  /** Hash: `<step>.<host>` -> output of the newest attempt. */
  output(runId: string): string;
  /** Hash with expiry: the same for steps that print logs of services or apps. */
  serviceLogs(runId: string): string;
  /** Hash: what the bot posted for the run. */
  messageRefs(runId: string): string;
  /** Sorted set with expiry: calls counted against a rate limit that several processes share, by time (epoch ms of Redis). */
  rateLimit(name: string): string;
  /** Hash: lock name -> holder as JSON. */
  locks: string;
  /** Hash: lock name -> newest fencing number. */
  fences: string;
  /** Sorted set: runs that wait for this lock, by the time they first asked for it. */
  lockQueue(lock: string): string;
  /** Stream: what people decided outside of runs, and how runs ended, each entry with the hash of the one before. */
  auditLog: string;
  /** String: the hash and the accounts of the policy that was last entered into the audit log, as JSON. */
  policy: string;
  /** Set: `<run> <sequence> <hash> [<expiry>]` of an ended run's newest event, until it is in the audit log. */
  ends: string;
  /** Sorted set of ended runs by when (epoch ms) they are compressed or deleted. */
  retention: string;
  /** String with expiry: an interaction that changed something outside of the logs of runs, or was refused. */
  idempotency(interaction: string): string;
  /** String: the active change freeze, as JSON. */
  freeze: string;
  /** Hash: person -> the encrypted secret of their one-time codes. */
  totp: string;
  /** String with expiry: an encrypted secret that is not confirmed yet. */
  totpPending(person: string): string;
  /** Hash with expiry: the time step of the last used code, and the interaction it came with. */
  totpUsed(person: string): string;
  /** Hash: `slack` or `terminal` -> tries there since the last valid code. */
  totpTries(person: string): string;
  /** String with expiry: the person's codes are refused in Slack, or in the terminal. */
  totpLock(person: string, via: string): string;
  /** Number with expiry: the person's refused commands within a day. */
  refusals(person: string): string;
  /** Sorted set: ids of break-glass runs that need a review, by request time (epoch ms). */
  unreviewed: string;
  /** Set: names of the adopted modules. */
  adopted: string;
  /** String: the names that a module's checks have found, with spaces between them. */
  knownNames(module: string): string;
  /** String: what the monitor last saw of the Hetzner project, as JSON. */
  hetznerCursor: string;
  /** Sorted set, bounded: the actions that runs have requested from Hetzner, as JSON, by time (epoch ms). */
  hetznerRequests: string;
  /** Hash: module -> the services or apps that the monitor expects to see again, as JSON. */
  seen: string;
  /** Hash: module -> when its adoption was undone (epoch ms). */
  released: string;
  /** Set: names of the modules that are known to be deployed by KeyBuzz. */
  deployed: string;
  /** Hash: module -> every check's newest answer, as JSON. */
  latestResults: string;
  /** Hash: monitored module -> interval, ms. */
  monitored: string;
  /** String with expiry: the worker that is checking this module for the monitor. */
  monitorLease(module: string): string;
  /** Hash: subject of alerts -> its state, as JSON. */
  alertSubjects: string;
  /** Hash: subject of alerts -> its version, one higher with each write. */
  alertVersions: string;
  /** String: an alert as JSON; with expiry once it is resolved. */
  alert(id: string): string;
  /** Stream, bounded: every change of every alert. */
  alertLog: string;
  /** Hash: alert id -> its newest unreported version. */
  alertOutbox: string;
  /** Hash: variable of a paging URL -> why its last POST failed, or empty. */
  alertPager: string;
  /** Never exists: an attempt to overwrite it shows whether Redis accepts writes. */
  alertProbe: string;
  /** Hash with expiry: what the bot posted for an alert. */
  alertMessageRefs(id: string): string;
  /** Hash with expiry: what the bot posted as the digest of a day. */
  digestMessageRefs(day: string): string;
}

/** Keys under a prefix; `{}` keeps them in one cluster slot, so that a script can use several. */
export function createKeys(prefix: string): Keys {
  const at = (...parts: string[]) => [`{${prefix}}`, ...parts].join(':');
  return {
    log: (runId) => at('run', runId, 'log'),
    runs: at('runs'),
    changes: at('changes'),
    firstRun: at('first-run'),
    runsByCommand: (verb, module) => at('runs', verb, module),
    open: at('open'),
    outbox: at('outbox'),
    lease: (runId) => at('run', runId, 'lease'),
    commands: at('interaction', 'commands'),
    commandWanted: (hash) => at('interaction', 'wanted', hash),
    replies: at('replies'),
    hello: (hash) => at('hello', hash),
    installationIds: at('installation-ids'),
    dataLoss: at('data-loss'),
    sweep: at('sweep'),
    script: (hash) => at('script', hash),
    output: (runId) => at('run', runId, 'output'),
    serviceLogs: (runId) => at('run', runId, 'service-logs'),
    messageRefs: (runId) => at('run', runId, 'message-refs'),
    rateLimit: (name) => at('rate-limit', name),
    locks: at('locks'),
    fences: at('fences'),
    lockQueue: (lock) => at('lock', lock, 'queue'),
    auditLog: at('audit'),
    policy: at('policy'),
    ends: at('ends'),
    retention: at('retention'),
    idempotency: (interaction) => at('idempotency', interaction),
    freeze: at('freeze'),
    totp: at('totp'),
    totpPending: (person) => at('totp', person, 'pending'),
    totpUsed: (person) => at('totp', person, 'used'),
    totpTries: (person) => at('totp', person, 'tries'),
    totpLock: (person, via) => at('totp', person, 'lock', via),
    refusals: (person) => at('refusals', person),
    unreviewed: at('unreviewed'),
    adopted: at('adopted'),
    knownNames: (module) => at(`known-${module}`),
    hetznerCursor: at('hetzner', 'snapshot'),
    hetznerRequests: at('hetzner', 'intents'),
    seen: at('seen'),
    released: at('released'),
    deployed: at('deployed'),
    latestResults: at('latest-results'),
    monitored: at('monitored'),
    monitorLease: (module) => at('asking', module),
    alertSubjects: at('alert-subjects'),
    alertVersions: at('alert-versions'),
    alert: (id) => at('alert', id),
    alertLog: at('alert-log'),
    alertOutbox: at('alert-outbox'),
    alertPager: at('alert-pager'),
    alertProbe: at('alert-probe'),
    alertMessageRefs: (id) => at('alert', id, 'message-refs'),
    digestMessageRefs: (day) => at('digest', day, 'message-refs'),
  };
}
