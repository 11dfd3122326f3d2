import type { Intent } from './intent.ts';

/** They ask about something. With them, the word for a change is a noun: "deploy status". */
export const QUESTIONS = 'status why what when where which who how any anything show list';

/** They only ask at the start of a sentence. */
export const AUXILIARIES = 'is are was were did does has have';

export const HELP = 'help man docs';

export const PRIMARY = 'primary master leader writer';
export const REPLICA = 'replica slave standby secondary follower';
export const DRY_RUN = 'dry-run dryrun preview';

/** They rule out a change, or a part of it. */
export const NEGATIONS = `don't dont do-not never shouldn't should-not must-not no-need no-restart no-reboot no-failover
  except excluding without all-but everything-but but-not`;

/** They say nothing about which command is meant. */
export const FILLERS = `
  ${AUXILIARIES} ${NEGATIONS}
  a an the this that these those it its there here i me my we us our you your
  on in at of for to from with about by and or so too very not no be been being do can could would should will need want
  let go going get give tell see look make take put got please pls plz thanks hey now right asap just still again yet
  currently current today tonight yesterday night morning ago since all every everything whole each one some much many
  prod production platform fleet infra system cluster keybuzz sudo kubectl systemctl new old next out left keep
  isn't aren't won't can't cant doesn't didn't how-do how-to how-can anyone someone something security critical
  really quick quickly immediately then also ahead like think seem`;

const END = 'end lift remove release clear delete drop break stop cancel off disable undo';
const DEPLOYS = 'run job deploy deployment rollout release';
const RUNS = `${DEPLOYS} failover drill update upgrade restart reboot restore rollback migration`;
const ALERTS = 'alert alarm page pager paging notification incident';
const BACKUPS = 'backup back-up backed-up snapshot dump';
const FREEZE = 'freeze frozen';
const DISK = 'disk df du space full inode filesystem volume';

const STATUS = {
  module: ['status {module}'],
  host: ['status {host}'],
  app: ['status {app}'],
  run: ['runs {run}'],
};

const LOGS: Intent = {
  words: 'logs log tail grep journal journalctl syslog output line stacktrace',
  alone: ['logs {host} {service}', 'logs {run}', 'logs {app}'],
  module: ['logs {host} {service}', 'logs {app}'],
  host: ['logs {host} {service}', 'services {host}'],
  service: ['logs {host} {service}'],
  app: ['logs {app}'],
  run: ['logs {run}'],
  showsFirstNode: true,
};

const CANCEL: Intent = {
  words: 'cancel abort interrupt nevermind never-mind',
  any: ['cancel {run}', 'abandon {run}'],
  states: ['previewing', 'waiting-approval', 'waiting-locks', 'running', 'paused'],
  ifNone: 'Found no run to cancel.',
};

const SILENCE: Intent = {
  words: 'silence mute snooze quiet hush suppress shut-up',
  module: ['silence {module} {time}', 'silence {module} 1h'],
  host: ['silence {alert} {time}', 'silence {module} {time}', 'silence {alert} 1h', 'silence {module} 1h'],
  any: ['silence {alert} {time}', 'silence {alert} 1h'],
  ifNone: 'Found no alert to silence.',
};

const UNSILENCE: Intent = { words: 'unsilence unmute unsnooze', any: ['unsilence {alert}'] };
const UNLOCK: Intent = { words: 'unlock', any: ['unlock {lock}', 'lock'] };
const UNFREEZE: Intent = { words: 'unfreeze thaw', any: ['unfreeze'] };
const START_FREEZE: Intent = { words: 'freeze', any: ['freeze'] };

const PLAN: Intent = {
  words: `plan diff drift would-change ${DRY_RUN}`,
  alone: ['plan all', 'plan {module}'],
  run: ['runs {run}'],
  any: ['plan {module}'],
};

const FAILOVER: Intent = {
  words: 'failover fail-over switchover switch-over switch promote demote step-down',
  any: ['failover {module}'],
  limit: "A failover moves the whole cluster's work, and you can't choose where to.",
  limitFor: ['host', 'service'],
};

const RESTART: Intent = {
  words: 'restart bounce reload recycle kick start',
  alone: ['restart {host} {service}', 'restart {module}'],
  module: ['restart {module}', 'restart {host} {service}', 'restart {app}'],
  host: ['restart {host} {service}', 'reboot {host}', 'services {host}'],
  service: ['restart {host} {service}'],
  app: ['restart {app}'],
};

const RESET: Intent = {
  words: 'reset power-cycle powercycle power-on turn-on boot',
  host: ['reboot {host} --hard', 'reboot {host}'],
};

const RESTORE: Intent = {
  words: 'restore recover pitr',
  alone: ['status backup', 'restore {module}'],
  // A restore would replace the data of the healthy nodes too.
  host: ['repair {module} {host}', 'status backup {module}'],
  any: ['status backup {module}', 'restore {module} --at {time}', 'restore {module} --copy', 'restore {module}'],
};

const ROLLBACK: Intent = {
  words: 'rollback roll-back revert undo downgrade',
  module: ['rollback {app}', 'status backup {module}', 'plan {module}'],
  app: ['release {app} {tag}', 'rollback {app}'],
  any: ['rollback {app}'],
  limit: 'KeyBuzz rolls back apps only. For data there is `restore`, for settings `deploy`.',
  limitFor: ['alone', 'module', 'host', 'service', 'run'],
};

const PROGRESS = {
  app: ['status {app}', 'runs {run}'],
  host: ['status {host}', 'runs {run}'],
  run: STATUS.run,
  any: ['runs {run}', 'runs'],
};

/** Two words that mean something else together. The first that matches wins. */
export const PAIRS: readonly Intent[] = [
  { words: `${FREEZE} lock`, with: `${QUESTIONS} active`, any: ['lock'] },
  { ...UNFREEZE, words: FREEZE, with: `${END} is-over` },
  { ...UNLOCK, words: 'lock maintenance', with: END },
  { ...UNSILENCE, words: 'silence mute', with: END },
  { ...SILENCE, words: ALERTS, with: 'stop disable pause off turn-off ignore' },
  { words: 'silence mute ack', with: QUESTIONS, any: ['alerts'] },
  { words: ALERTS, with: 'test', any: ['alerts --test'] },
  { ...START_FREEZE, words: 'deploys deployments changes releases', with: 'stop block pause hold lock no' },
  { ...CANCEL, words: `${RUNS} ${BACKUPS}`, with: 'stop kill halt pause' },
  { ...LOGS, with: DEPLOYS, alone: ['logs {run}'], module: ['logs {run}'] },
  { ...RESET, words: 'reboot restart', with: 'hard force', any: ['restart {module}', 'restart {app}'] },
  { ...RESTART, words: 'bring', with: 'back back-up up online' },
  { ...FAILOVER, words: PRIMARY, with: 'move change make swap' },
  { words: FAILOVER.words, with: 'test simulate practice', any: ['drill {module}'] },
  {
    words: `${BACKUPS} restore`,
    with: 'test verify validate',
    alone: ['validate backup'],
    any: ['validate backup {module}'],
  },
  { ...RESTORE, with: BACKUPS },
  {
    ...RESTORE,
    with: `${REPLICA} replication quorum`,
    alone: ['repair {module}'],
    any: ['repair {module}', 'status {module}'],
  },
  {
    words: BACKUPS,
    with: `${QUESTIONS} backups last latest recent check ok fail age`,
    alone: ['status backup'],
    host: ['status {host}'],
    any: ['status backup {module}'],
  },
  {
    words: 'update upgrade patch',
    with: `${QUESTIONS} ${PLAN.words} updates pending available check install apply`,
    alone: ['plan update all', 'update all'],
    module: ['plan update {module}', 'update {module}'],
    host: ['plan update {host}', 'update {host}'],
  },
  { ...PLAN, with: 'deploy' },
  { ...STATUS, words: 'drill', with: 'down into' },
  { words: 'reboot', with: 'required pending needs which', host: STATUS.host, any: ['status base'] },
  { words: `${RUNS} change approve did touch`, with: 'who', module: ['audit --module {module}'], any: ['audit'] },
  { ...STATUS, words: 'restarting restarts rebooting', with: `${QUESTIONS} keep`, alone: ['services', 'apps'] },
  { words: 'approve', with: QUESTIONS, any: ['runs --open'] },
  { ...PROGRESS, words: RUNS, with: `${QUESTIONS} history progress` },
  { ...PROGRESS, words: DEPLOYS, with: 'last latest recent stuck fail finish done' },
];

/** The one whose word comes first in the sentence wins. */
export const CHANGES: readonly Intent[] = [
  RESTART,
  { words: 'reboot', module: ['reboot {host}', 'restart {module}'], app: ['restart {app}'], any: ['reboot {host}'] },
  {
    words: 'deploy redeploy install reinstall apply configure release ship push roll-out set-image',
    alone: ['deploy all', 'deploy {module}'],
    app: ['release {app} {tag}', 'status {app}', 'help release'],
    any: ['deploy {module}'],
  },
  {
    words: 'update upgrade patch apt bump',
    alone: ['plan update all', 'update all'],
    module: ['update {module}'],
    host: ['update {host}', 'update {module}'],
    app: ['release {app} {tag}', 'status {app}', 'help release'],
  },
  {
    words: 'repair fix heal resync rejoin reinit rebuild',
    alone: ['alerts', 'repair {module}'],
    module: ['repair {module}', 'deploy {module}', 'status {module}'],
    host: ['repair {module} {host}', 'restart {host} {service}', 'status {host}'],
    app: ['restart {app}', 'rollback {app}', 'status {app}'],
  },
  { words: BACKUPS, alone: ['status backup', 'backup all', 'backup {module}'], any: ['backup {module}'] },
  {
    words: 'approve lgtm yes confirm accept go-ahead',
    any: ['approve {run} {approval}', 'runs {run}'],
    states: ['waiting-approval'],
    ifNone: 'Found no run to approve.',
  },
  {
    words: 'reject deny decline veto',
    any: ['reject {run} <reason>', 'cancel {run}'],
    states: ['waiting-approval'],
    ifNone: 'Found no run to reject.',
  },
  {
    words: 'resume continue retry rerun proceed unpause try-again',
    any: ['resume {run}'],
    states: ['paused'],
    ifNone: 'Found no run to resume.',
  },
  { words: 'abandon give-up', any: ['abandon {run}'], states: ['paused'], ifNone: 'Found no run to abandon.' },
  {
    words: 'ack acknowledge on-it resolve dismiss',
    any: ['ack {alert}'],
    ifNone: 'Found no alert to acknowledge.',
  },
  { words: 'lock maintenance', alone: ['lock', 'freeze'], any: ['lock {module} maintenance', 'silence {module} 1h'] },
  {
    words: 'stop kill halt pause shutdown shut-down poweroff power-off turn-off disable drain cordon uncordon evict',
    alone: ['cancel {run}', 'freeze'],
    module: ['cancel {run}', 'status {module}', 'restart {module}', 'failover {module}', 'help {module}'],
    host: ['status {host}', 'reboot {host}'],
    service: ['logs {host} {service}', 'restart {host} {service}'],
    app: ['cancel {run}', 'status {app}', 'restart {app}', 'rollback {app}'],
    run: ['cancel {run}'],
    states: ['previewing', 'waiting-approval', 'waiting-locks', 'running'],
    limit: 'KeyBuzz can stop a run, but takes a host or service out only to restart it.',
  },
  {
    ...STATUS,
    words: 'flush flushall purge clear clean cleanup free-up delete drop truncate wipe vacuum',
    limit: "KeyBuzz doesn't delete data, files or pods.",
  },
  { ...STATUS, words: 'scale resize', limit: "KeyBuzz doesn't scale apps or clusters." },
  { words: 'ssh shell exec', any: ['inventory {host}'], limit: "KeyBuzz doesn't open a shell." },
  CANCEL,
  FAILOVER,
  RESET,
  RESTORE,
  ROLLBACK,
  SILENCE,
  START_FREEZE,
  UNFREEZE,
  UNLOCK,
  UNSILENCE,
];

/** Also what a name alone asks for. */
export const CHECK: Intent = {
  ...STATUS,
  words: `${QUESTIONS} state health healthy healthcheck check ping info describe inspect details overview summary sitrep
    dashboard stats up ok okay fine good alive work reachable respond doing`,
  alone: ['status'],
  any: ['alerts'],
};

/** The first that matches wins. */
export const READS: readonly Intent[] = [
  { words: 'whoami who-am-i access permission rights allowed', any: ['access'] },
  { words: 'on-call oncall', limit: "KeyBuzz doesn't know who is on call." },
  { words: 'audit', module: ['audit --module {module}'], any: ['audit'] },
  LOGS,
  PLAN,
  { ...STATUS, words: DISK, alone: ['disk'], module: ['disk', 'status {host}'] },
  { words: 'locks locked frozen', host: STATUS.host, any: ['lock'] },
  { words: `alerts ${ALERTS} firing silences silenced muted`, any: ['alerts'] },
  { words: 'cert certificate tls ssl expire expiry', any: ['status apps', 'status lb', 'status k3s'] },
  { ...STATUS, words: 'pod crashloop crashloopbackoff', module: ['apps'], alone: ['apps'] },
  { ...STATUS, words: 'approval pending waiting paused open progress ongoing queued', alone: ['runs --open'] },
  { words: 'history change happened activity event job last-failover last-restart', run: STATUS.run, any: ['runs'] },
  {
    ...STATUS,
    words: 'memory mem ram swap oom cpu load top htop free uptime usage',
    alone: ['status base'],
    module: ['status {module}', 'status {host}'],
  },
  {
    ...STATUS,
    words: `${PRIMARY} ${REPLICA} replication lag sync behind quorum split-brain connection`,
    alone: ['status postgresql', 'status redis', 'status mariadb'],
    host: ['status {module}', 'status {host}'],
  },
  { ...STATUS, words: 'apps app application deployments releases version image deployed', alone: ['apps'] },
  {
    ...STATUS,
    words: 'services service container docker ps process unit port',
    module: ['status {module}', 'services {host}'],
    host: ['services {host}'],
    alone: ['services'],
  },
  { ...STATUS, words: 'runs', module: ['runs {run}', 'runs'], host: ['services {host}'], alone: ['runs'] },
  { ...STATUS, words: 'running', host: ['services {host}'], alone: ['runs --open', 'services'] },
  { ...STATUS, words: 'down unreachable offline dead unhealthy degraded', alone: ['status'] },
  { words: 'inventory ip address', alone: ['inventory'], any: ['inventory {host}'] },
  {
    ...STATUS,
    words: 'error exception crash 500 502 503 504 5xx',
    alone: ['alerts', 'status apps'],
    app: ['status {app}', 'logs {app}'],
    module: ['status {module}', 'logs {host} {service}'],
  },
  {
    ...STATUS,
    words: 'why wrong broken broke problem issue fail failure outage fire red wtf slow stuck hung hang timeout',
    any: ['alerts'],
  },
  { ...STATUS, words: 'host server machine box node vm ls', alone: ['inventory', 'status base', 'status k3s'] },
  // Late, since "help, redis is down" needs no manual.
  { words: `${HELP} commands hi hello what-can`, module: ['help {module}'], any: ['help'] },
  CHECK,
];
