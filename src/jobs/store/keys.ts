/** Returns all our Redis keys. BullMQ's queues have the same prefix. The braces keep all keys in one cluster slot, so a script can use several. */
export function createKeys(prefix: string) {
  const at = (...parts: string[]) => [`{${prefix}}`, ...parts].join(':');
  return {
    /** Stream: the run's log. */
    log: (runId: string) => at('run', runId, 'log'),
    /** Sorted set of run ids by request time (epoch ms). */
    runs: at('runs'),
    /** Sorted set like `runs`, of the runs that are meant to change something. These runs never expire. */
    changes: at('changes'),
    /** String: the ID of the very first run, once any has expired. Backups tell an emptied Redis by it. */
    firstRun: at('first-run'),
    /** Sorted set of the ids of one verb's runs on one module, by request time (epoch ms). */
    runsByCommand: (verb: string, module: string) => at('runs', verb, module),
    /** Sorted set of unfinished run ids by the time (epoch ms) from which the sweep looks after them. */
    open: at('open'),
    /** Hash: run id -> newest unreported sequence number. */
    outbox: at('outbox'),
    /** String with expiry: the worker that is advancing the run. */
    lease: (runId: string) => at('run', runId, 'lease'),
    /** List with expiry: commands that bots have sent to the workers, as JSON. */
    commands: at('interaction', 'commands'),
    /** String with expiry: a bot still waits for the command with this SHA-256. */
    commandWanted: (hash: string) => at('interaction', 'wanted', hash),
    /** Pub/Sub channel: the SHA-256 of such a command, followed by its reply once there is one. */
    replies: at('replies'),
    /** Pub/Sub channel: who typed `hello` with the code that has this SHA-256. */
    hello: (hash: string) => at('hello', hash),
    /** Set: the installation IDs that workers have in their files. */
    installationIds: at('installation-ids'),
    /** String: exists from when a worker notices that Redis has lost its data until the change freeze ends. */
    dataLoss: at('data-loss'),
    /** String with expiry: the worker that swept last. */
    sweep: at('sweep'),
    /** String with expiry: the text of a previewed script, by its SHA-256; it contains no secrets. */
    script: (hash: string) => at('script', hash),
    /** Hash: `<step>.<host>` -> output of the newest attempt. */
    output: (runId: string) => at('run', runId, 'output'),
    /** Hash with expiry: like `output`, for steps that print logs of services or apps. */
    serviceLogs: (runId: string) => at('run', runId, 'service-logs'),
    /** Hash: what the bot posted for the run. */
    messageRefs: (runId: string) => at('run', runId, 'message-refs'),
    /** Sorted set with expiry: calls counted against a rate limit that several processes share, by time (epoch ms of Redis). */
    rateLimit: (name: string) => at('rate-limit', name),
    /** Hash: lock name -> holder as JSON. */
    locks: at('locks'),
    /** Hash: lock name -> newest fencing number. */
    fences: at('fences'),
    /** Sorted set: runs that wait for this lock, by the time they first asked for it. */
    lockQueue: (lock: string) => at('lock', lock, 'queue'),
    /** Stream: what people decided outside of runs, and how runs ended, each entry with the hash of the one before. */
    auditLog: at('audit'),
    /** String: the hash and the accounts of the policy that was last entered into the audit log, as JSON. */
    policy: at('policy'),
    /** Set: `<run> <sequence> <hash> [<expiry>]` of an ended run's newest event, until it is in the audit log. */
    ends: at('ends'),
    /** Sorted set of ended runs by when (epoch ms) they are compressed or deleted. */
    retention: at('retention'),
    /** String with expiry: an interaction that changed something outside of the logs of runs, or was refused. */
    idempotency: (interaction: string) => at('idempotency', interaction),
    /** String: the active change freeze, as JSON. */
    freeze: at('freeze'),
    /** Hash: person -> the encrypted secret of their one-time codes. */
    totp: at('totp'),
    /** String with expiry: an encrypted secret that is not confirmed yet. */
    totpPending: (person: string) => at('totp', person, 'pending'),
    /** Hash with expiry: the time step of the last used code, and the interaction it came with. */
    totpUsed: (person: string) => at('totp', person, 'used'),
    /** Hash: `slack` or `terminal` -> tries there since the last valid code. */
    totpTries: (person: string) => at('totp', person, 'tries'),
    /** String with expiry: the person's codes are refused in Slack, or in the terminal. */
    totpLock: (person: string, via: string) => at('totp', person, 'lock', via),
    /** Number with expiry: the person's refused commands within a day. */
    refusals: (person: string) => at('refusals', person),
    /** Sorted set: ids of break-glass runs that need a review, by request time (epoch ms). */
    unreviewed: at('unreviewed'),
    /** Set: names of the adopted modules. */
    adopted: at('adopted'),
    /** String: the names that a module's checks have found, with spaces between them. */
    knownNames: (module: string) => at(`known-${module}`),
    /** String: what the monitor last saw of the Hetzner project, as JSON. */
    hetznerCursor: at('hetzner', 'snapshot'),
    /** Sorted set, bounded: the actions that runs have requested from Hetzner, as JSON, by time (epoch ms). */
    hetznerRequests: at('hetzner', 'intents'),
    /** Hash: module -> the services or apps that the monitor expects to see again, as JSON. */
    seen: at('seen'),
    /** Hash: module -> when its adoption was undone (epoch ms). */
    released: at('released'),
    /** Set: names of the modules that are known to be deployed by KeyBuzz. */
    deployed: at('deployed'),
    /** Hash: module -> every check's newest result, as JSON. */
    latestResults: at('latest-results'),
    /** Hash: monitored module -> interval, ms. */
    monitored: at('monitored'),
    /** String with expiry: the worker that is checking this module for the monitor. */
    monitorLease: (module: string) => at('asking', module),
    /** Hash: subject of alerts -> its state, as JSON. */
    alertSubjects: at('alert-subjects'),
    /** Hash: subject of alerts -> its version, one higher with each write. */
    alertVersions: at('alert-versions'),
    /** String: an alert as JSON; with expiry once it is resolved. */
    alert: (id: string) => at('alert', id),
    /** Stream, bounded: every change of every alert. */
    alertLog: at('alert-log'),
    /** Hash: alert id -> its newest unreported version. */
    alertOutbox: at('alert-outbox'),
    /** Hash: variable of a paging URL -> why its last POST failed, or empty. */
    alertPager: at('alert-pager'),
    /** Never exists: an attempt to overwrite it shows whether Redis accepts writes. */
    alertProbe: at('alert-probe'),
    /** Hash with expiry: what the bot posted for an alert. */
    alertMessageRefs: (id: string) => at('alert', id, 'message-refs'),
    /** Hash with expiry: what the bot posted as the digest of a day. */
    digestMessageRefs: (day: string) => at('digest', day, 'message-refs'),
  };
}

export type Keys = ReturnType<typeof createKeys>;
