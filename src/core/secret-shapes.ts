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

const TOKEN = new RegExp(
  [
    String.raw`(?<![\w-])${PREFIXED_TOKEN}`,
    /\b(?:xox[abeoprs]|xapp)-[A-Za-z0-9-]{8,}/.source,
    /hooks\.slack\.com\/(?:services|workflows|triggers)\/[\w/-]+/.source,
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
  /(?:api|access|secret|private|encryption|[_-]|unseal )key(?: \d|_base)?/,
);

/** After a name, the colon of `shop/session: stopped` or of the image `session:1.2` assigns nothing. */
const OTHER_COLON = anyOf(
  /:(?<=\/[\w.-]{1,80}:)(?<!password:)/,
  /:(?:v?\d{1,4}\.\d|v\d{1,4}\b|latest\b)(?<!password:.{1,7})/,
);
const ASSIGNS = String.raw`(?!${OTHER_COLON})\\?["']?[ \t]{0,40}(?:=>|=(?!>)|:)[ \t]{0,40}`;

const QUOTED = anyOf(/"(?:\\.|[^"\\\n])*"?/, /'[^'\n]*'?/);
const WORD = /\S+/;
/** Up to the next `name=`, or the end of the line. */
const PHRASE = /\S(?:(?! [\w.-]{1,40}=)[^\n])*/;

/** Our placeholders, and MariaDB's "(using password: YES)". */
const NO_SECRET = anyOf(/["']?(?:\[REDACTED[:\w]{0,100}\]|<\w{1,100}>)(?!\w)/, /(?:YES|NO)\)/);

const after = (label: string, value: RegExp, flags = 'gi'): RegExp =>
  new RegExp(`(${label})(?!${NO_SECRET})(?:${QUOTED}|${value.source})`, flags);

/** In each, the first group is the label, and the rest is the secret. */
const LABELLED = [
  /(:\/\/[^\s:/]{0,100}:)(?!(?:\[REDACTED[:\w]{0,100}\]|<\w{1,100}>)@)\S{1,200}(?=@(?!sha256:))/g,
  after(`(?:cookie|authorization)${ASSIGNS}`, /\S[^\n]*/),
  after(`${PHRASE_NAME}${ASSIGNS}`, PHRASE),
  after(`${WORD_NAME}${ASSIGNS}`, /(?:bearer )?\S+/),
  after(String.raw`--[\w-]{0,40}(?:${PHRASE_NAME}|${WORD_NAME})["',]{0,2} `, WORD),
  after(
    /(?:requirepass|masterauth|sentinel-pass|auth-pass \S{1,80}|bearer|authorization\W{1,4}basic)["',]{0,2} /.source,
    WORD,
  ),
  after(/(?:password|identified by)[ (](?=["'])/.source, WORD),
  // As Redis's MONITOR shows it, with or without a user.
  /("auth",? )"[^\n]*/gi,
  after(
    anyOf(
      /\b(?:redis|valkey)-cli\b[^\n]{0,200}? (?:-a|AUTH) /,
      /\b(?:mysql|mariadb|mariabackup)[^\n]{0,200}? -p/,
      /\b(?:sshpass|docker login)\b[^\n]{0,200}? -p ?/,
      /\b(?:curl|etcdctl)\b[^\n]{0,200}? (?:-[a-zA-Z]{0,5}u ?|--user[ =])/,
    ),
    WORD,
    'g',
  ),
];

/** A line of a private key has 64 or 70 characters, a token of Hetzner 64. A public SSH key follows its type. */
const BASE64 = /(?<![A-Za-z0-9+/]|(?:ssh-(?:rsa|ed25519)|nistp\d{3}) )[A-Za-z0-9+/]{60,}={0,2}/g;

/** Hashes and IDs in hex are not. */
const isMixedCase = (word: string): boolean => /[a-z]/.test(word) && /[A-Z]/.test(word);

/** Replaces whatever looks like a secret in text from outside. Only for text that people read: it may break data. */
export function redactText(text: string): string {
  const unlabelled = LABELLED.reduce((rest, pattern) => rest.replace(pattern, `$1${PLACEHOLDER}`), redactTokens(text));
  return unlabelled.replace(BASE64, (word) => (isMixedCase(word) ? PLACEHOLDER : word));
}

/** Replaces the short last line of a run of base64 lines, which only the line before it gives away. */
export function redactBase64End(line: string, previous: string): string {
  if (previous.match(BASE64)?.some(isMixedCase) !== true) return line;
  return line.replace(/(?<![^\s|])[A-Za-z0-9+/]{2,59}={0,2}$/, (word) =>
    word.endsWith('=') || isMixedCase(word) ? PLACEHOLDER : word,
  );
}
