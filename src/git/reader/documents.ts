import { isScalar, parseAllDocuments, visit, type Document, type Tags } from 'yaml';

/** One document of a YAML file. */
export interface Parsed {
  document: Document;
  /** Undefined for a document that is invalid, such as a Helm template. */
  value: unknown;
}

/** kubectl reads YAML 1.1, but dates, times, `.` and `e1` are text to it. */
function asInKubectl(tag: Tags[number]): Tags {
  if (typeof tag === 'string' || tag.collection !== undefined) return [tag];
  if (tag.tag.endsWith(':timestamp') || tag.format === 'TIME') return [];
  return [
    tag.tag.endsWith(':float') ? { ...tag, test: /^[-+]?(?:\d*\.\d+|\d+\.?)(?:e[-+]?\d+)?$/i, resolve: Number } : tag,
  ];
}

/**
 * Whether a map may have the same key twice. Tools disagree about which of the two values counts, so a release could
 * edit one while the cluster gets the other. The library's own check, `uniqueKeys`, takes quadratic time.
 */
function hasAmbiguousKey(document: Document): boolean {
  let isAmbiguous = false;
  visit(document, {
    Map(_, { items }) {
      // Each merge key (`<<`) has a symbol of its own as its value.
      const keys = items.flatMap(({ key }) => (isScalar(key) ? [key.value] : []));
      isAmbiguous ||= new Set(keys).size < items.length;
    },
  });
  return isAmbiguous;
}

function readValue(document: Document): unknown {
  try {
    if (document.errors.length > 0 || hasAmbiguousKey(document)) return undefined;
    // An alias inside its own anchor makes a value circular, which no tool can apply.
    return JSON.parse(JSON.stringify(document.toJS()));
  } catch {
    return undefined;
  }
}

/** Parses the documents of a YAML file as kubectl does. A hostile text can make this take any time and memory. */
export function readDocuments(text: string): Parsed[] {
  const documents = parseAllDocuments(text, {
    version: '1.1',
    logLevel: 'silent',
    prettyErrors: false,
    uniqueKeys: false,
    customTags: (tags) => tags.flatMap(asInKubectl),
  });
  return documents.map((document) => ({ document, value: readValue(document) }));
}
