// A background job of the login shell shares the script's stdout. So the script's output travels in frames, and whatever
// is between them is dropped. A frame is the nonce, a length of four digits and that many bytes; an empty one is the last.

const LENGTH_DIGITS = 4;

/** Directly before the start marker: frames follow. */
export const FRAMED = 'FRAMED ';

/**
 * Each frame is one write below PIPE_BUF, which nothing can interrupt. It forks so that a script's `wait` doesn't wait for
 * it, and survives SIGTERM to pass on the last words of a script that has timed out.
 */
const FRAMER = [
  '$SIG{TERM} = "IGNORE"; $nonce = $ENV{NONCE}; $0 = "keybuzz-frames"; exit if fork;',
  'do { $size = sysread(STDIN, $data, 4000) // exit;',
  `syswrite(STDOUT, sprintf("%s%0${LENGTH_DIGITS}d%s", $nonce, $size, $data)) or exit } while $size`,
].join(' ');

/**
 * Shell that prints the start marker, and frames all further output unless read.sh has found that the login started no
 * process. Perl is an essential package of Debian and Ubuntu.
 */
export function buildStart(nonce: string): string {
  return [
    `test -z "$KEYBUZZ_ALONE" && hash perl 2>/dev/null && KEYBUZZ_FRAMED='${FRAMED}'`,
    `printf '%sKEYBUZZ %s\\n' "$KEYBUZZ_FRAMED" ${nonce}`,
    `test -z "$KEYBUZZ_FRAMED" || exec > >(NONCE=${nonce} exec perl -e '${FRAMER}')`,
  ].join('\n');
}

export interface FrameReader {
  push(chunk: Buffer): void;
  /** True once the last frame has arrived. */
  isComplete(): boolean;
}

/** Passes on the content of the frames with this nonce. */
export function createFrameReader(nonce: string, onData: (data: Buffer) => void): FrameReader {
  let pending: Buffer = Buffer.alloc(0);
  let isComplete = false;
  return {
    push(chunk) {
      pending = Buffer.concat([pending, chunk]);
      for (let at = pending.indexOf(nonce); at !== -1; at = pending.indexOf(nonce)) {
        const start = at + nonce.length + LENGTH_DIGITS;
        const digits = pending.toString('latin1', start - LENGTH_DIGITS, start);
        const end = start + (/^\d+$/.test(digits) ? Number(digits) : 0);
        if (end > pending.length) return;
        if (end > start) onData(pending.subarray(start, end));
        isComplete = /^0+$/.test(digits);
        pending = pending.subarray(end);
      }
      pending = pending.subarray(-nonce.length);
    },
    isComplete: () => isComplete,
  };
}
