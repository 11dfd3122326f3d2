import { ExternalError } from '../core/errors.ts';
import { redactText } from '../core/secret-shapes.ts';

interface FailedRequest {
  /** HTTP status; 0 without a response. */
  status: number;
  /** Hetzner's error code, such as `locked`; our own `no_answer` or `no_json` if there is none. */
  reason: string;
  /** For Hetzner's support; empty without a response. */
  correlationId: string;
  /** `GET /load_balancers`: never a token, never a body. */
  request: string;
}

/** A request to Hetzner's API failed, or its outcome is unknown. */
export class HetznerError extends ExternalError {
  readonly status: number;
  readonly reason: string;

  constructor(message: string, parts: FailedRequest & { fix: string; cause?: unknown }) {
    const id = parts.correlationId === '' ? '' : `, correlation id ${parts.correlationId}`;
    super(
      `${redactText(message)} (${parts.request}${parts.status === 0 ? '' : `: ${parts.status} ${parts.reason}`}${id}).`,
      {
        code: 'KEYBUZZ_HETZNER',
        fix: parts.fix,
        cause: parts.cause,
      },
    );
    this.status = parts.status;
    this.reason = parts.reason;
  }
}

/** The resource is busy, or our view was outdated: the change was already made, or something it needs isn't ready yet. */
const TRANSIENT: readonly string[] = [
  'conflict',
  'locked',
  'uniqueness_error',
  'service_error',
  'no_subnet_available',
  'target_already_defined',
  'source_port_already_used',
  'load_balancer_already_attached',
  'load_balancer_not_attached_to_network',
  'load_balancer_target_not_found',
  'targets_without_use_private_ip',
];

/** True if the request may have succeeded all the same: there was no response, or only an error of a proxy. */
export function isLost(error: HetznerError): boolean {
  return error.status === 0 || error.status >= 500;
}

/** True if a retry may succeed. Read the current state first. */
export function isTransient(error: HetznerError): boolean {
  return isLost(error) || error.status === 429 || TRANSIENT.includes(error.reason);
}

const FIXES: Readonly<Record<string, string>> = {
  unauthorized: "Set the worker's HCLOUD_TOKEN to a valid token of the Hetzner Cloud project.",
  token_readonly: "Set the worker's HCLOUD_TOKEN to a token with read and write permission.",
  forbidden: "Set the worker's HCLOUD_TOKEN to a token with the permission for this.",
  resource_limit_exceeded: 'Request a higher limit from Hetzner, or use a larger load balancer type.',
  ip_not_available: 'Release the address. The plan shows what uses it.',
  protected: "Remove the load balancer's protection in the Hetzner Console.",
  deprecated_api_endpoint: 'Update KeyBuzz: Hetzner has removed a part of the API that it uses.',
};

/** What to do about one of Hetzner's error codes. */
export function suggestFix(reason: string): string {
  return FIXES[reason] ?? 'Check the project in the Hetzner Console, then try again.';
}
