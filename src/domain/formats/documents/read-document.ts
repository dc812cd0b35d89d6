import { isAlias, isMap, isNode, isScalar, parseDocument, visit } from 'yaml'
import type { Document, Scalar, YAMLMap } from 'yaml'
import { isYamlTooDeep } from '../../../base/yaml-depth.js'
import { messageOf } from '../../../base/errors.js'
import { isWellFormed, type Json } from '../../../core/signing/index.js'
import { badInput } from '../../../base/failures.js'
import { findOpeningFence, findPasteFault } from '../../../base/pasted-text.js'
import { readJson } from '../settings/read-json.js'
import { depthMax, readTextFile } from './read-text.js'
import { inPlainWords } from '../settings/read-yaml.js'
import { inFormat, ParseError } from '../settings/raw-value.js'
import { findLookAlike } from '../settings/look-alikes.js'

/** Edits a parsed document in place, before it is checked to be I-JSON. */
type Adjust = (value: unknown) => void

export async function readDocument(file: string, adjust?: Adjust): Promise<Json> {
  return parseDocumentText(await readTextFile(file), file, adjust)
}

export function parseDocumentText(text: string, file: string, adjust?: Adjust): Json {
  const parsed = parseYaml(text, adjust)
  if (parsed.kind === 'ok') return parsed.value
  const where = parsed.line === undefined ? file : `${file}, line ${parsed.line}`
  throw badInput(
    `${where}: ${parsed.message}.`,
    'Correct the file. docs/reference/file-formats.md#yaml-profile says which YAML is accepted.',
  )
}

type YamlResult =
  | { readonly kind: 'ok'; readonly value: Json }
  | {
      readonly kind: 'error'
      readonly message: string
      readonly line?: number
      readonly namesSpace?: true
    }

/**
 * Parses a hand-written document under a strict YAML profile: YAML 1.2 core schema, one document, unique keys, no
 * aliases, no merge keys, no unknown tags. Parser warnings count as errors. JSON is a subset, so it passes too.
 */
export function parseYaml(text: string, adjust?: Adjust): YamlResult {
  const parsed = parseEither(text, adjust)
  const isUnexplained = parsed.kind === 'error' && parsed.namesSpace !== true
  const fault = isUnexplained ? findPasteFault(text, parseOrThrow) : findOpeningFence(text)
  return fault === undefined ? parsed : { kind: 'error', message: fault.why, line: fault.line }
}

function parseOrThrow(text: string): void {
  const parsed = parseEither(text)
  if (parsed.kind === 'error') throw new ParseError(parsed.message)
}

function parseEither(text: string, adjust?: Adjust): YamlResult {
  return looksLikeJson(text) ? parseJson(text, adjust) : parseStrict(text, adjust)
}

export const looksLikeJson = (text: string): boolean => /^\s*([{[]|\/[/*])/.test(text)

/** Text in braces may be YAML too. If neither parser accepts it, the JSON error is reported. */
function parseJson(text: string, adjust?: Adjust): YamlResult {
  try {
    return checked(inFormat(readJson(text)), adjust)
  } catch (error) {
    if (!(error instanceof ParseError)) throw error
    const parsed = parseStrict(text, adjust)
    if (parsed.kind === 'ok') return parsed
    const { message, line } = error
    return { kind: 'error', message, ...(line !== undefined && { line }) }
  }
}

function parseStrict(text: string, adjust?: Adjust): YamlResult {
  if (isYamlTooDeep(text)) return { kind: 'error', message: `it is nested deeper than ${depthMax}` }
  const document = parseDocument(text, {
    version: '1.2',
    schema: 'core',
    strict: true,
    // The parser's own check is quadratic. `findForbidden` checks instead.
    uniqueKeys: false,
    merge: false,
    prettyErrors: false,
    // 'silent' would hide the error about a second document.
    logLevel: 'error',
  })
  const problem =
    findLookAlike(document) ?? document.errors[0] ?? document.warnings[0] ?? findForbidden(document)
  if (problem !== undefined) {
    return {
      kind: 'error',
      message: inPlainWords(problem),
      line: lineAt(text, problem.pos[0]),
      ...(problem.code === 'SPECIAL_SPACE' && { namesSpace: true }),
    }
  }
  let value: unknown
  try {
    value = document.toJS({ maxAliasCount: 0 })
  } catch (error) {
    return { kind: 'error', message: messageOf(error) }
  }
  return checked(value, adjust)
}

function checked(value: unknown, adjust?: Adjust): YamlResult {
  adjust?.(value)
  const fault = findFault(value, '')
  if (fault !== undefined) return { kind: 'error', message: fault }
  return { kind: 'ok', value: value as Json }
}

interface Problem {
  readonly code: string
  readonly message: string
  readonly pos: readonly [number, number]
}

/** Finds what the parser accepts but the profile forbids: other versions, tags, aliases, odd or repeated keys. */
function findForbidden(document: Document.Parsed): Problem | undefined {
  // A `%YAML` directive can change the version, despite its declared type.
  const version: string = document.directives.yaml.version
  if (version !== '1.2') {
    return { code: 'VERSION', message: 'only YAML 1.2 is supported', pos: [0, 0] }
  }
  let found: Problem | undefined
  const refuse = (node: unknown, message: string): symbol => {
    const start = isNode(node) ? (node.range?.[0] ?? 0) : 0
    found = { code: 'PROFILE', message, pos: [start, start] }
    return visit.BREAK
  }
  visit(document, {
    Pair(_, { key }) {
      if (isScalar(key) && typeof key.value === 'string') return undefined
      return refuse(key, 'a key is not a string: put it in quotes')
    },
    Node(_, node) {
      if (isAlias(node)) {
        return refuse(node, `aliases are not allowed here: replace *${node.source} with its value`)
      }
      if (isScalar(node) && node.type === 'PLAIN' && /^\/[/*](\s|$)/.test(node.source ?? '')) {
        return refuse(node, 'a comment begins with # in YAML, not with //')
      }
      if (isMap(node)) {
        const twice = repeatedKey(node)
        if (twice !== undefined) {
          return refuse(twice, `"${String(twice.value)}" appears twice: keys must be unique`)
        }
      }
      if (node.tag === undefined || plainTags.has(node.tag)) return undefined
      return refuse(node, `the tag ${node.tag} is not allowed`)
    },
  })
  return found
}

function repeatedKey({ items }: YAMLMap): Scalar | undefined {
  const seen = new Set<unknown>()
  for (const { key } of items) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) return key
    seen.add(key.value)
  }
  return undefined
}

const plainTags: ReadonlySet<string> = new Set(
  ['str', 'int', 'float', 'bool', 'null', 'map', 'seq'].map((name) => `tag:yaml.org,2002:${name}`),
)

/** Finds values that YAML allows but I-JSON does not, such as unsafe numbers, binary data and non-string keys. */
function findFault(value: unknown, at: string, depth = 0): string | undefined {
  const where = at === '' ? 'the document' : at
  if (depth > depthMax) return `${where} is nested deeper than ${depthMax}`
  switch (typeof value) {
    case 'string':
      return isWellFormed(value) ? undefined : `${where} has a lone surrogate (invalid Unicode)`
    case 'boolean':
      return undefined
    case 'number':
      return Number.isFinite(value) && Math.abs(value) <= Number.MAX_SAFE_INTEGER
        ? undefined
        : `${where} is a number outside of ±(2^53-1): write it as a string`
    case 'object':
      break
    default:
      return `${where} is of a type that JSON does not have`
  }
  if (value === null) return undefined
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      const fault = findFault(item, `${at}[${index}]`, depth + 1)
      if (fault !== undefined) return fault
    }
    return undefined
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    return `${where} is of a type that JSON does not have`
  }
  for (const [name, item] of Object.entries(value)) {
    if (!isWellFormed(name)) return `a name in ${where} has a lone surrogate (invalid Unicode)`
    const fault = findFault(item, at === '' ? name : `${at}.${name}`, depth + 1)
    if (fault !== undefined) return fault
  }
  return undefined
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length
}
