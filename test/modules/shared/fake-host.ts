import type { RunOptions } from '../shell.ts';

/** What a test says about its host. Everything else about the host is empty. */
export interface FakeHost {
  /** The port, the program and the PID of each listener. */
  listeners?: [number, string, number][];
  /** The control group and the user ID of each process. A process that is not listed has ended. */
  processes?: Record<number, [group: string, user?: number]>;
  /** What `docker inspect` shows of each container, beyond the defaults of a stopped container. */
  containers?: Record<string, object>;
  /** The properties that systemd shows for every unit. */
  unit?: Record<string, string>;
  /** The runtime and the name of each adopted service, by port. */
  adopted?: Record<number, [string, string]>;
}

const STOPPED_CONTAINER = {
  Path: 'program',
  Args: [],
  Mounts: [],
  State: { Status: 'exited' },
  Config: { Image: 'image', AttachStdout: false },
  HostConfig: { NetworkMode: 'host', PortBindings: {} },
};

/** Replaces the Python functions that ask the host. Every change of a service is only printed, as `ran <command>`. */
export function fakeHost(host: FakeHost): NonNullable<RunOptions['python']> {
  const { listeners = [], processes = {}, containers = {}, unit = {}, adopted = {} } = host;
  const details = Object.entries(containers).map(([name, own]): [string, object] => [
    name,
    { ...STOPPED_CONTAINER, Id: name, Name: `/${name}`, ...own },
  ]);
  const data = JSON.stringify({ listeners, processes, containers: Object.fromEntries(details), unit, adopted });
  const load = `import json\nHOST = json.loads(${JSON.stringify(data)})`;
  return {
    'system.py': `${load}
list_listeners = cache(lambda: HOST["listeners"])
def read_cgroup(pid): return HOST["processes"].get(str(pid), [""])[0]
def read_user_id(pid): return HOST["processes"][str(pid)][-1]
def list_processes(pattern): return []
def docker_runs(): return True
def ask_docker(path):
    listed = [{"Id": name, "Names": [f"/{name}"], "Ports": []} for name in HOST["containers"]]
    return listed if path.startswith("/containers/json") else HOST["containers"].get(path.split("/")[2])
def show_units(units, *names): return [dict.fromkeys(names, "") | HOST["unit"]]
real_execute = execute
def execute(command, *rest, **options):
    return real_execute(command, *rest, **options) if command[0] in ("df", "du") else (0, "", "")
def try_change(*command): return print("ran", *command) is None`,
    'service.py': `${load}
RUNTIME_UNITS = "/dev/null"
def read_adoptions(): return {int(port): service for port, service in HOST["adopted"].items()}`,
    'container.py': 'def has_containers(): return False',
  };
}
