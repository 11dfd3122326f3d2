import { DURATION } from '../grammar/durations.ts';
import { nearest } from '../grammar/suggest.ts';
import { wordsIn } from './intent.ts';
import type { Known } from './known.ts';
import { findNamed, identify, identifyMistyped, type Target } from './names.ts';
import { AUXILIARIES, CHANGES, FILLERS, NEGATIONS, PAIRS, QUESTIONS, READS } from './vocabulary.ts';

const WHEN =
  /\b(?:(?:at|in|to|before|yesterday) \d+(?::\d\d| ?(?:[ap]m|m|mins?|minutes?|h|hours?))|tonight|tomorrow)\b/i;

/** What somebody typed, sorted by the kind of word. */
export interface Sentence {
  /** The words of the vocabulary in typing order, each with its forms: `restarted` is also `restart`. */
  keywords: string[][];
  /** For each name, all that it may refer to. */
  names: Target[][];
  time?: string;
  tag?: string;
  isQuestion: boolean;
  /** It says what not to do, or what to leave out. */
  isNegated: boolean;
  /** It says when: "at 02:30", "in 10m", "tomorrow". */
  isTimed: boolean;
  hasTypo: boolean;
  hasUnknownWord: boolean;
}

const INTENT_WORDS = [...PAIRS, ...CHANGES, ...READS].flatMap((one) => [...wordsIn(one.words), ...wordsIn(one.with)]);
const VOCABULARY = new Set([...INTENT_WORDS, ...wordsIn(FILLERS)]);

/** A version or a commit. */
const TAG = /^(?:v\d[\w.-]*|\d+\.\d+(?:\.\d+)?(?:-[\w.-]+)?|(?=.*\d)[\da-f]{7,40})$/i;
/** What other programs take, as in `tail -n 100`. */
const OPTION = /^(?:-[a-z]{1,3}|\d+)$/;
/** As in "k8s worker 3". */
const PHRASE_WORDS_MAX = 3;
/** Too many shorter words are one letter apart. */
const TYPO_LENGTH_MIN = 5;
const LONG_READ_WORDS = READS.flatMap(({ words }) => wordsIn(words)).filter(({ length }) => length > TYPO_LENGTH_MIN);

/** The words without punctuation, and durations in the grammar's form. */
function splitSentence(text: string): string[] {
  return text
    .replace(/\b(?:an|one) hour\b/gi, '1h')
    .replace(/(?<!\S)(\d+) ?(?:(m)in(?:ute)?|(h)(?:ou)?r|(d)ay)s?\b/gi, '$1$2$3$4')
    .replace(/'(?:s|m|re|ll|ve)\b|\b(?:deploy|deployment|pod)\//gi, ' ')
    .split(/[\s,;:=]+/)
    .map((word) => word.replace(/^(?:--|["'(#]+)|["').?!%]+$/g, ''))
    .filter((word) => word !== '');
}

/** The forms of a word that the vocabulary has. */
export function findKeyword(word: string, { verbs }: Pick<Known, 'verbs'>): string[] {
  const stem = word.replace(/(?<=...)(?:ing|ed|es)$/, '');
  const forms = new Set([word, word.replace(/(?<=..)s$/, ''), stem, ...(stem === word ? [] : [`${stem}e`])]);
  return [...forms].filter((form) => VOCABULARY.has(form) || verbs.some(({ name }) => name === form));
}

/** True if the first word is in the vocabulary, and so is no typo. */
export function startsWithKeyword(text: string, known: Pick<Known, 'verbs'>): boolean {
  const [first = ''] = splitSentence(text.toLowerCase());
  return findKeyword(first, known).length > 0;
}

/** Joins the words that belong together: "fail over", "redis 2". */
function joinPhrases(words: readonly string[], known: Known): string[] {
  for (let length = Math.min(PHRASE_WORDS_MAX, words.length); length > 0; length -= 1) {
    const phrase = words.slice(0, length).join('-');
    const lower = phrase.toLowerCase();
    // In "redis redis-02", the host's name is whole already.
    const isName = !/\D\d+$/.test(words[length - 1] ?? '') && findNamed(lower, known).length > 0;
    if (length === 1 || isName || VOCABULARY.has(lower)) {
      return [phrase, ...joinPhrases(words.slice(length), known)];
    }
  }
  return [];
}

/** Adds a word that is neither a name nor in the vocabulary, as what it is a typo of. */
function addMistyped(sentence: Sentence, word: string, known: Known): void {
  const mayBeTypo = word.length >= TYPO_LENGTH_MIN && /^[\w-]+$/.test(word);
  const targets = mayBeTypo ? identifyMistyped(word, known) : [];
  const keyword = mayBeTypo ? nearest(word, [...known.verbs.map(({ name }) => name), ...LONG_READ_WORDS]) : undefined;
  if (targets.length > 0) sentence.names.push(targets);
  else if (keyword !== undefined) sentence.keywords.push([keyword]);
  else sentence.hasUnknownWord = true;
  sentence.hasTypo ||= targets.length > 0 || keyword !== undefined;
}

/** A plain "not" mostly describes the problem, as in "not responding". Before a name, it excludes that. */
function hasNegation(words: readonly string[], known: Known): boolean {
  const lower = words.map((word) => word.toLowerCase());
  return lower.some(
    (word, at) => wordsIn(NEGATIONS).includes(word) || (lower[at - 1] === 'not' && findNamed(word, known).length > 0),
  );
}

/** Reads any text, in any word order. */
export function readSentence(text: string, known: Known): Sentence {
  const splitUnlessName = (word: string) =>
    TAG.test(word) || findNamed(word.toLowerCase(), known).length > 0 ? word : word.split(/(?<=[a-z])_(?=[a-z])/);
  const words = joinPhrases(splitSentence(text).flatMap(splitUnlessName), known);
  const [opening = ''] = findKeyword(words[0]?.toLowerCase() ?? '', known).slice(-1);
  const isQuestion = opening !== 'status' && wordsIn(`${QUESTIONS} ${AUXILIARIES}`).includes(opening);
  const keywords = isQuestion ? [['status']] : [];
  const isNegated = hasNegation(words, known);
  const sentence: Sentence = {
    keywords,
    names: [],
    isQuestion,
    isNegated,
    isTimed: WHEN.test(text),
    hasTypo: false,
    hasUnknownWord: false,
  };
  for (const typed of words) {
    const word = typed.toLowerCase();
    const forms = findKeyword(word, known);
    const targets = forms.length > 0 ? [] : identify(word, known);
    if (forms.length > 0) keywords.push(forms);
    else if (DURATION.test(word)) sentence.time = word;
    else if (TAG.test(word)) sentence.tag = typed;
    else if (OPTION.test(word)) continue;
    else if (targets.length > 0) sentence.names.push(targets);
    else addMistyped(sentence, word, known);
  }
  return sentence;
}
