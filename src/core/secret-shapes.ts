// Secrets whose value we don't know. The text is hostile: each repetition is bounded, or can't fail once it has begun, or
// starts only at the beginning of a word. See docs/decisions/0078.

export const PLACEHOLDER = '[REDACTED]';

export const KEY_BEGIN = /-----BEGIN [A-Z ]{0,30}PRIVATE KEY(?: BLOCK)?-----/;
export const KEY_END = /-----END [A-Z ]{0,30}PRIVATE KEY(?: BLOCK)?-----/;

const anyOf = (...patterns: RegExp[]): string => `(?:${patterns.map(({ source }) => source).join('|')})`;

const PREFIXED_TOKEN = anyOf(
  /eyJ[\w-]{8,}\.[\w-]{2,}\.[\w-]*/, // JWT
  /hv[sbr]\.[\w-]{12,}/, // Vault
  /(?:[sr]k_(?:live|test)|whsec)_\w{8,}/, // Stripe
  /(?:gh[pousr]|npm|hf|gsk|ntn|shp(?:at|ca|pa|ss))_[A-Za-z0-9]{30,}/, // GitHub, npm, Hugging Face, Groq, Notion, Shopify
  /(?:github_pat_|glpat-|dckr_pat_|glsa_|lin_api_)[\w-]{20,}/, // GitHub, GitLab, Docker Hub, Grafana, Linear
  /sk-(?:(?:proj|svcacct|admin|ant)-[\w-]{40,}|[A-Za-z0-9]{32,})/, // OpenAI, Anthropic
  /A[KS]IA[A-Z0-9]{16}\b/, // AWS
  /AIza[\w-]{35}/, // Google
  /SG\.[\w-]{16,}\.[\w-]{16,}/, // SendGrid
  /K10[0-9a-f]{64}::[\w:.]+/, // K3s
  /AGE-SECRET-KEY-1[A-Z0-9]+/,
);

/** An escape of JSON or of a URL also ends a word. */
const WORD_START = anyOf(/(?<![\w-])/, /(?<=\\[nrt]|%[0-9A-F]{2})/);

const TOKEN = new RegExp(
  [
    WORD_START + PREFIXED_TOKEN,
    /\b(?:xox[abeoprs]|xapp)-[A-Za-z0-9-]{8,}/.source,
    /hooks\.slack\.com\\?\/(?:services|workflows|triggers)(?:\\?\/[\w-]+)+/.source,
    `${KEY_BEGIN.source}[^]*?(?:${KEY_END.source}|$)`,
  ].join('|'),
  'g',
);

/** Replaces what can only be a token or a private key. Safe for data, too. */
export function redactTokens(text: string): string {
  return text.replace(TOKEN, PLACEHOLDER);
}

/** The names of values that may contain spaces, and of those that don't. */
const PHRASE_NAME = anyOf(/pass(?:word|wd|phrase)?|pwd|secret|cookie|authorization/);
const WORD_NAME = anyOf(
  /token|(?:_|\b)auth|session|[-?&]sig(?:nature)?/,
  /_credentials|secret_id|sess(?:ion)?id/,
  /(?:api|access|account|master|secret|private|encryption|[_-]|unseal )key(?: \d|_base)?/,
);

/** After a name, the colon of `shop/session: stopped` or of `session:1.2` and `auth:8080` assigns nothing. */
const OTHER_COLON = anyOf(
  /:(?<=\/[\w.-]{1,80}:)(?<!password:)/,
  /:(?:v?\d{1,4}\.\d|v\d{1,4}\b|latest\b)(?<!password:.{1,7})/,
  /:(?<=(?:auth|session):)\d{2,5}(?![\w-])/,
);
const ASSIGNS = String.raw`(?!${OTHER_COLON})\\{0,7}["']?[ \t]{0,40}(?:=>|=(?!>)|:|%3D)[ \t]{0,40}`;

/** Between two arguments of a command, which may be printed as a list. */
const GAP = /(?:["']?,?[ \t]{1,40}|["'],(?=["']))/.source;

const QUOTED = anyOf(/"(?:\\.|[^"\\\n])*"?/, /'(?:''|[^'\n])*'?/);
const WORD = /\S+/;
/** Up to the next `name=`, or the end of the line. */
const PHRASE = /\S(?:(?! [\w.-]{1,40}=)[^\n])*/;

/** Our placeholders, MariaDB's "(using password: YES)", and why a secret could not be read. */
const NO_SECRET = anyOf(
  /["']?(?:\[REDACTED[:\w]{0,100}\]|<\w{1,100}>)(?!\w)/,
  /(?:YES|NO)\)/,
  /no such file|permission denied|connection refused|context deadline exceeded/,
);

const after = (label: string, value: RegExp, flags = 'gi'): RegExp =>
  new RegExp(`(${label})(?!${NO_SECRET})(?:${QUOTED}|${value.source})`, flags);

/** The value of an option of a program. */
const afterOption = (program: string, option: string): RegExp =>
  after(String.raw`\b(?:${program})[^\n]{0,200}?[ "'](?:${option})`, WORD, 'g');

/** In each, the first group is the label, and the rest is the secret. */
const LABELLED = [
  /(:\\?\/\\?\/[^\s:/]{0,100}:)(?!(?:\[REDACTED[:\w]{0,100}\]|<\w{1,100}>)@|\d{2,5}\/[\w/.-]{0,200}\?)\S{1,200}(?=@(?!sha256:))/g,
  /(https?:\/\/)[\w-]{20,200}(?=@)/g,
  // The address of a MySQL database in Go.
  /(\w:)(?!\[REDACTED)[^\s:]{1,100}(?=@(?:tcp|unix)\()/g,
  // The whole line, even if it begins with a quote or a placeholder.
  /((?<![\w./])cookie:[ \t]{0,40})\S[^\n]*/gi,
  after(`(?:cookie|authorization)${ASSIGNS}`, /\S[^\n]*/),
  after(`${PHRASE_NAME}${ASSIGNS}`, PHRASE),
  after(`${WORD_NAME}${ASSIGNS}`, /(?:bearer |basic |\[ )?\S+/),
  after('(?:PASSWORD|SECRET|TOKEN)_(?!FILE|PATH|NAME|URL|TTL)[A-Z0-9_]{1,40}=', WORD, 'g'),
  after(`(?:${PHRASE_NAME}|${WORD_NAME})["'], ?["']?value${ASSIGNS}`, WORD),
  /(<(?:password|secret|token)>)[^<\n]+(?=<\/)/gi,
  after(String.raw`--[\w-]{0,40}(?:${PHRASE_NAME}|${WORD_NAME})${GAP}`, WORD),
  after(
    anyOf(
      /requirepass|masterauth|sentinel-pass|auth-pass \S{1,80}|auth_pass|stats auth/,
      /bearer|authorization\W{1,4}basic/,
    ) + GAP,
    WORD,
  ),
  after(/(?:password|identified (?:with \w{1,40} )?by)[ (](?=["'])/.source, WORD),
  // As Redis's MONITOR and the errors of its clients show it, with or without a user.
  /(["']auth["'](?:,? |, ?"?args"?: ?\[ ?))["'][^\n]*/gi,
  /(\bsetuser\b[^\n]{0,200}?[ "']>)[^\n]+/gi,
  afterOption('redis-cli|valkey-cli', `(?:-a|AUTH)${GAP}`),
  afterOption('mysql|mariadb|mariabackup', '-p'),
  afterOption('sshpass|docker login', `-p${GAP}|-p(?!${GAP})`),
  afterOption('curl|etcdctl', `(?:-[a-zA-Z]{0,5}u|--user)${GAP}|-[a-zA-Z]{0,5}u(?!${GAP})|--user=`),
  afterOption('rabbitmqctl', String.raw`(?:add_user|change_password|authenticate_user) \S{1,80} `),
  afterOption('mc alias', String.raw`http\S{1,200} \S{1,80} `),
  // The last line of a key in a string of JSON.
  new RegExp(String.raw`(\\n)[A-Za-z0-9+/=]+(?=\\n${KEY_END.source})`, 'g'),
];

/** A line of a private key has 64 or 70 characters, a token of Hetzner 64. A public SSH key follows its type. */
const BASE64 = /(?<![A-Za-z0-9+/]|(?:ssh-(?:rsa|ed25519)|nistp\d{3}) )[A-Za-z0-9+/]{60,}={0,2}/g;

/** Hashes and IDs in hex are not. */
const isMixedCase = (word: string): boolean => /[a-z]/.test(word) && /[A-Z]/.test(word);

// oxlint-disable-next-line no-control-regex -- a colour begins with ESC
const COLOUR = /\x1b\[[0-9;]*m/g;

/** Replaces whatever looks like a secret in text from outside. Only for text that people read: it may break data. */
export function redactText(text: string): string {
  // A colour may separate a secret from its label.
  const plain = text.replace(COLOUR, '');
  const unlabelled = LABELLED.reduce((rest, pattern) => rest.replace(pattern, `$1${PLACEHOLDER}`), redactTokens(plain));
  const redacted = unlabelled.replace(BASE64, (word) => (isMixedCase(word) ? PLACEHOLDER : word));
  return redacted === plain ? text : redacted;
}

/** Replaces the short last line of a run of base64 lines, which only the line before it gives away. */
export function redactBase64End(line: string, previous: string): string {
  if (previous.match(BASE64)?.some(isMixedCase) !== true) return line;
  return line.replace(/(?<![^\s|])[A-Za-z0-9+/]{2,59}={0,2}$/, (word) =>
    word.endsWith('=') || isMixedCase(word) ? PLACEHOLDER : word,
  );
}
