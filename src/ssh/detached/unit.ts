import { quote } from '../../core/quote.ts';
import { formatDirectoryName, formatUnitName, type Fence, type Inputs, type RunKey } from '../protocol/target.ts';
import { buildAssignments } from '../protocol/transport.ts';

/** On the host, accessible only to root; one directory per piece of detached work. */
const RUNS_DIRECTORY = '/var/lib/keybuzz/runs';

/** On the host, in memory: start.sh passes secrets to the unit here. */
const HANDOVER_DIRECTORY = '/run/keybuzz';

/** Shell variables for the control scripts. */
export function buildKeyVariables(key: RunKey): string {
  const directory = `${RUNS_DIRECTORY}/${formatDirectoryName(key)}`;
  return `DIR=${quote(directory)}\nUNIT=${quote(formatUnitName(key))}\n`;
}

/** Arguments for start.sh: `lock number lock number ...`. */
export function buildFenceArguments(fences: readonly Fence[]): string[] {
  return fences.flatMap(({ lock, number }) => [lock, String(number)]);
}

/**
 * The script a unit runs, with three commands: `begin` (ExecCondition) makes sure with an atomic mkdir that the work
 * starts only once; `run` (ExecStart) loads and deletes the secrets, then runs the script; `end` (ExecStopPost) stores
 * the result.
 */
export function buildWork(key: RunKey, inputs: Inputs, hasSecrets: boolean, removals: readonly string[] = []): string {
  const name = formatDirectoryName(key);
  const directory = `${RUNS_DIRECTORY}/${name}`;
  const secrets = `${HANDOVER_DIRECTORY}/${name}`;
  const takeSecrets = `
    if [ -L ${secrets} ] || [ ! -O ${secrets} ] || ! . ${secrets} || ! rm -f -- ${secrets}; then
      echo '::fact reason The credentials for this step did not reach the host.'
      echo '::fact fix Try again.'
      exit 69
    fi`;
  return `# Written by KeyBuzz: what the unit of a step runs before, during and after it.
case "$1" in
  begin)
    umask 077
    mkdir -- ${directory}/started 2>/dev/null && sync -- ${directory}
    ;;
  run)
    export KEYBUZZ_MODE=apply
    KEYBUZZ_REMOVALS=${quote(removals.join(' '))}
    set --${hasSecrets ? takeSecrets : ''}
${buildAssignments(inputs)}
    . ${directory}/script
    ;;
  end)
    umask 077
    rm -f -- ${secrets}
    [ "$SERVICE_RESULT" != exec-condition ] || exit 0
    system=$(timeout 5 systemctl is-system-running 2>/dev/null)
    printf '%s %s %s %s\\n' "$SERVICE_RESULT" "\${EXIT_CODE:-none}" "\${EXIT_STATUS:-none}" "\${system:-none}" \\
      >${directory}/result.$$ && sync -- ${directory}/result.$$ &&
      ln --no-target-directory -- ${directory}/result.$$ ${directory}/result
    rm -f -- ${directory}/result.$$
    sync -- ${directory}
    ;;
esac
`;
}
