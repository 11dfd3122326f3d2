/**
 * Returns all our Redis keys. BullMQ's queues have the same prefix. The braces are a hash tag, which keeps all keys in one slot
 * of a Redis Cluster, so that a Lua script can use several keys. Each comment below begins with the key's type.
 */
// oxlint-disable-next-line max-lines-per-function -- It is one table, with a comment for each key.
export function createKeys(prefix: string) {
  const at = (...parts: string[]) => [`{${prefix}}`, ...parts].join(':');
  return {
    /** Stream with the events of one run, which is the run log. */
    log: (runId: string) => at('run', runId, 'log'),
    /** Sorted set of run IDs. The score is the time of the request (epoch ms). */
    runs: at('runs'),
    /** Sorted set like `runs`, but only with the runs that are meant to change something. These runs never expire. */
    changes: at('changes'),
    /** String with the ID of the very first run. It is set once a run has expired. Backups use it to recognise an emptied Redis. */
    firstRun: at('first-run'),
    /** Sorted set of the IDs of one verb's runs on one module. The score is the time of the request (epoch ms). */
    runsByCommand: (verb: string, module: string) => at('runs', verb, module),
    /** Sorted set of the IDs of open runs. The score is the time (epoch ms) from which the sweep enqueues the run. */
    open: at('open'),
    /** Hash from a run's ID to the sequence number of its newest event that no bot has reported yet. */
    outbox: at('outbox'),
    /** String with expiry. It names the worker that is advancing the run. */
    lease: (runId: string) => at('run', runId, 'lease'),
    /** List with expiry. It has the commands that bots have sent to the workers, as JSON. */
    commands: at('interaction', 'commands'),
    /** String with expiry. It exists while a bot waits for the reply to the command with this SHA-256. */
    commandWanted: (hash: string) => at('interaction', 'wanted', hash),
    /** Pub/Sub channel for replies to bots. A message has the SHA-256 of a command, followed by the reply once there is one. */
    replies: at('replies'),
    /** Pub/Sub channel that announces who has typed `hello` with the code that has this SHA-256. */
    hello: (hash: string) => at('hello', hash),
    /** Set of the installation IDs that workers have in their files. */
    installationIds: at('installation-ids'),
    /** String that a worker sets when it notices that Redis has lost its data. It exists until the change freeze ends. */
    dataLoss: at('data-loss'),
    /** String with expiry. It names the worker that did the last sweep. */
    sweep: at('sweep'),
    /** String with expiry. It has the text of the previewed script with this SHA-256. The text contains no secrets. */
    script: (hash: string) => at('script', hash),
    /** Hash from `<step>.<host>` to the output of the newest attempt. */
    output: (runId: string) => at('run', runId, 'output'),
    /** Hash with expiry. It replaces `output` for the steps that print logs of services or apps. */
    serviceLogs: (runId: string) => at('run', runId, 'service-logs'),
    /** Hash that records which Slack messages the bots have posted for the run. */
    messageRefs: (runId: string) => at('run', runId, 'message-refs'),
    /**
     * Sorted set with expiry. It has the calls that count against a rate limit which several processes share. The score is the
     * time of the call by Redis's clock (epoch ms).
     */
    rateLimit: (name: string) => at('rate-limit', name),
    /** Hash from a lock's name to its holder, as JSON. */
    locks: at('locks'),
    /** Hash from a lock's name to its newest fencing number. */
    fences: at('fences'),
    /** Sorted set of the runs that wait for this lock. The score is the time when the run first asked for the lock. */
    lockQueue: (lock: string) => at('lock', lock, 'queue'),
    /** Stream that records what people decided outside of runs, and how runs ended. Each entry has the previous entry's hash. */
    auditLog: at('audit'),
    /** String with the hash and the accounts of the policy that was last entered into the audit log, as JSON. */
    policy: at('policy'),
    /** Set of the ended runs whose newest event is not in the audit log yet. A member is `<run> <sequence> <hash> [<expiry>]`. */
    ends: at('ends'),
    /** Sorted set of ended runs. The score is the time (epoch ms) when the run will be compressed or deleted. */
    retention: at('retention'),
    /** String with expiry. It marks an interaction that was refused, or that changed something outside of the run logs. */
    idempotency: (interaction: string) => at('idempotency', interaction),
    /** String with the active change freeze, as JSON. */
    freeze: at('freeze'),
    /** Hash from a person to the encrypted secret of their one-time codes. */
    totp: at('totp'),
    /** String with expiry. It has the person's new encrypted secret until the person confirms that secret. */
    totpPending: (person: string) => at('totp', person, 'pending'),
    /** Hash with expiry. It has the time step of the person's last used code, and the interaction that contained the code. */
    totpUsed: (person: string) => at('totp', person, 'used'),
    /** Hash from `slack` or `terminal` to the number of codes that the person has tried there since their last valid code. */
    totpTries: (person: string) => at('totp', person, 'tries'),
    /** String with expiry. While it exists, the person's codes are refused in the place `via`, which is Slack or the terminal. */
    totpLock: (person: string, via: string) => at('totp', person, 'lock', via),
    /** Number with expiry. It counts the person's refused commands within a day. */
    refusals: (person: string) => at('refusals', person),
    /** Sorted set of the IDs of break-glass runs that need a review. The score is the time of the request (epoch ms). */
    unreviewed: at('unreviewed'),
    /** Set of the names of the adopted modules. */
    adopted: at('adopted'),
    /** String with the names that a module's checks have found, such as `shop/api`, separated by spaces. */
    knownNames: (module: string) => at(`known-${module}`),
    /** String that records what the monitor last saw of the Hetzner project, as JSON. */
    hetznerCursor: at('hetzner', 'snapshot'),
    /**
     * Sorted set of limited size with the actions that runs have requested from Hetzner, as JSON. The score is a time (epoch ms).
     */
    hetznerRequests: at('hetzner', 'intents'),
    /** Hash from a module to the services or apps that the monitor expects to see again, as JSON. */
    seen: at('seen'),
    /** Hash from a module to the time (epoch ms) when its adoption was undone. */
    released: at('released'),
    /** Set of the names of the modules that KeyBuzz is known to have deployed. */
    deployed: at('deployed'),
    /** Hash from a module to the newest result of each of its checks, as JSON. */
    latestResults: at('latest-results'),
    /** Hash from each monitored module to the interval of its checks in ms. */
    monitored: at('monitored'),
    /** String with expiry. It names the worker that is checking this module for the monitor. */
    monitorLease: (module: string) => at('asking', module),
    /** Hash from an alert subject, such as `redis` or `disk`, to the subject's state as JSON. */
    alertSubjects: at('alert-subjects'),
    /** Hash from an alert subject to the version of its state. Each write raises the version by one. */
    alertVersions: at('alert-versions'),
    /** String with one alert as JSON. The key gets an expiry when the alert is resolved. */
    alert: (id: string) => at('alert', id),
    /** Stream of limited length with the changes of all alerts. */
    alertLog: at('alert-log'),
    /** Hash from an alert's ID to its newest version that no bot has reported yet. */
    alertOutbox: at('alert-outbox'),
    /**
     * Hash from the variable that holds a paging URL to the reason why the last POST failed. The reason is empty after a success.
     */
    alertPager: at('alert-pager'),
    /** This key never exists. An attempt to overwrite it shows whether Redis accepts writes. */
    alertProbe: at('alert-probe'),
    /** Hash with expiry. It records which Slack messages the bots have posted for an alert. */
    alertMessageRefs: (id: string) => at('alert', id, 'message-refs'),
    /** Hash with expiry. It records which Slack messages the bots have posted as the digest of a day. */
    digestMessageRefs: (day: string) => at('digest', day, 'message-refs'),
  };
}

export type Keys = ReturnType<typeof createKeys>;
