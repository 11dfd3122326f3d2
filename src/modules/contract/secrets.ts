/** The credentials that a script, or the node.sh in it, names: `# Secrets: REDIS_PASSWORD SENTINEL_PASSWORD?`. It gets no others. */
export function listSecrets(script: string): { name: string; isOptional: boolean }[] {
  const words = /^# Secrets: (.+)$/m.exec(script)?.[1]?.split(' ') ?? [];
  return words.map((word) => ({ name: word.replace(/\?$/, ''), isOptional: word.endsWith('?') }));
}
