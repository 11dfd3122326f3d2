import type { App, ReceiverEvent } from '@slack/bolt';
import type { Logger } from 'pino';
import { KeybuzzError } from '../../core/errors.ts';
import { code } from '../views/mrkdwn.ts';

/** An event could not be recorded: it is not acked, and Slack delivers it again. */
export const NOT_RECORDED = 'KEYBUZZ_EVENT_NOT_RECORDED';

/** Slack gives up after 3 s; acks slower than this are logged. */
const SLOW_ACK_MS = 2500;

export interface AckParts {
  logger: Logger;
  nowMs: () => number;
  /** Milliseconds from an envelope's arrival to its ack. */
  onAck?: (latencyMs: number) => void;
}

/** The envelope's body, which can be anything. */
function readBody({ body }: ReceiverEvent): Record<string, unknown> {
  return typeof body === 'object' && (body as unknown) !== null ? body : {};
}

function fallbackFor(event: ReceiverEvent): unknown {
  const { command } = readBody(event);
  if (typeof command !== 'string') return undefined;
  return {
    response_type: 'ephemeral',
    text: `Unknown command ${code(command, 60)}. Type \`/keybuzz help\`.`,
  };
}

/**
 * Wraps the one place that every envelope passes: an ack is sent once, its latency is measured, a lost socket doesn't
 * break the listener, and what no listener acked is acked when all have finished (Bolt 5.1 does none of this in Socket
 * Mode). Bolt would ack an event before its listeners run; here it is acked after them, and not if one throws
 * `NOT_RECORDED`, so that Slack delivers it again. An envelope that Bolt can't read is logged and acked; otherwise it
 * would end the process.
 */
export function guardAcks(app: App, { logger, nowMs, onAck }: AckParts): void {
  const processEvent = app.processEvent.bind(app);

  app.processEvent = async (event) => {
    const arrivedMs = nowMs();
    const send = event.ack as (response?: unknown) => Promise<void>;
    const envelope = { isAcked: false };

    const ack = async (response?: unknown): Promise<void> => {
      if (envelope.isAcked) return;
      envelope.isAcked = true;
      const latencyMs = nowMs() - arrivedMs;
      onAck?.(latencyMs);
      if (latencyMs >= SLOW_ACK_MS) logger.warn({ latencyMs }, 'slow ack');
      try {
        await send(response);
      } catch (error) {
        logger.warn({ err: error }, 'ack not sent: Slack has gone or given up');
      }
    };

    const { type, command } = readBody(event);
    const isEvent = type === 'event_callback';
    try {
      await processEvent({ ...event, ack: isEvent ? () => Promise.resolve() : ack });
    } catch (error) {
      if (error instanceof KeybuzzError && error.code === NOT_RECORDED) throw error;
      logger.error({ err: error }, "can't read an envelope");
    }
    if (isEvent) {
      await ack();
    } else if (!envelope.isAcked) {
      logger.warn({ type, command }, 'no listener acked');
      await ack(fallbackFor(event));
    }
  };
}
