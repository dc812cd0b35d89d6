/**
 * The template language of the file agent (docs/file-agent.md). Parsing finds every path that a
 * template reads, so the agent fetches nothing else. This file does no I/O.
 */
import { isPath } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { isObject } from '../../base/unknown-json.js'
import type { SealedContent } from '../../client/index.js'
import { compareCodeUnits, type Json } from '../../signing/index.js'
import { badInput } from '../../base/failures.js'

export interface Template {
  /** The paths and prefixes (ending in "/") that the template reads. */
  readonly reads: readonly string[]
  /**
   * Prefixes that the author may have meant instead of a path. Their content distinguishes a typo from an empty list.
   */
  readonly mayMean: readonly string[]
  /** Throws UNKNOWN_PATH for a path that is not set, and INPUT_INVALID for a value of the wrong type. */
  readonly render: (values: ReadonlyMap<string, Json>) => string
}

type Node = (scope: Scope) => string
type Form = 'line' | 'text' | 'json'

interface Tag {
  readonly words: string
  readonly line: number
}

/** `name` identifies the template in error messages. */
export function parseTemplate(text: string, name: string): Template {
  const parts = split(text, fault)
  const reads = new Set<string>()
  const mayMean = new Set<string>()
  let at = 0
  let loops = 0
  let depth = 0
  const whole = sequence(null)
  return {
    reads: [...reads],
    mayMean: [...mayMean],
    render: (values) => whole({ values, prefixes: new Map(), iterations: { count: 0 } }),
  }

  /** Parses up to the `end` or `else` of the block that `opened` began, or to the end of the text. */
  function sequence(opened: Tag | null): Node {
    const nodes: Node[] = []
    for (;;) {
      const part = parts[at]
      if (part === undefined) {
        if (opened !== null) throw fault(opened, `{{ ${opened.words} }} has no {{ end }}`)
        break
      }
      if (typeof part === 'string') nodes.push(() => part)
      else if (part.words === 'end' || part.words === 'else') {
        if (opened === null) throw fault(part, `{{ ${part.words} }} has no {{ if }} or {{ each }}`)
        break
      } else nodes.push(nodeOf(part))
      at += 1
    }
    return (scope) => nodes.map((node) => node(scope)).join('')
  }

  function nodeOf(tag: Tag): Node {
    const [, word, rest = ''] = /^(each|if)\b(.*)$/.exec(tag.words) ?? []
    if (word === 'each' || word === 'if') return block(tag, word, rest.trim())
    if (tag.words.startsWith('"')) {
      const literal = jsonOf(tag, tag.words) as string
      return () => literal
    }
    const match = /^(?:(text|json)\s+)?(\S+)(?:\s+or\s+(.+))?$/.exec(tag.words)
    if (match === null) throw fault(tag, `{{ ${tag.words} }} is not a valid tag`, knownTags)
    const [, form = 'line', reference = '', otherwise] = match
    const from = referenceOf(tag, reference)
    const instead = otherwise === undefined ? undefined : jsonOf(tag, otherwise)
    // Print the default as typed, so that version 1.10 does not become 1.1 and a long number keeps all its digits.
    const isAsTyped = form === 'json' || typeof instead === 'number'
    return (scope) => {
      const found = lookUp(scope, from)
      if (found === undefined && form === 'json') refuseWrongSlash(tag, from, scope)
      const value = found ?? instead
      if (value === undefined || value === null) throw missing(tag, from)
      if (value !== found && isAsTyped) return otherwise ?? ''
      const shown = inForm(value, form as Form)
      if (shown === undefined) throw wrongType(tag, value)
      return shown
    }
  }

  function block(tag: Tag, word: 'each' | 'if', reference: string): Node {
    const from = referenceOf(tag, reference)
    if (word === 'each' && from.from.startsWith('/') && !from.from.endsWith('/')) {
      mayMean.add(`${from.from}/`)
    }
    depth += 1
    if (depth > depthMax) throw fault(tag, `blocks are nested deeper than ${depthMax}`)
    at += 1
    if (word === 'each') loops += 1
    const body = sequence(tag)
    if (word === 'each') loops -= 1
    let otherwise: Node = () => ''
    if (isTag(parts[at], 'else')) {
      at += 1
      otherwise = sequence(tag)
      if (isTag(parts[at], 'else')) throw fault(tag, `{{ ${tag.words} }} has two {{ else }}`)
    }
    depth -= 1
    const valueOf = (scope: Scope): Json | undefined => {
      const found = lookUp(scope, from)
      if (found === undefined) refuseWrongSlash(tag, from, scope)
      return found
    }
    if (word === 'if') {
      return (scope) => (isSet(valueOf(scope)) ? body(scope) : otherwise(scope))
    }
    return (scope) => {
      const found = valueOf(scope) ?? []
      if (typeof found !== 'object')
        throw fault(tag, `${reference} is neither a list nor an object`)
      if (sealedIn(found) !== null) throw wrongType(tag, found)
      const items = Object.entries(found as Readonly<Record<string, Json>>)
      if (items.length === 0) return otherwise(scope)
      scope.iterations.count += items.length
      if (scope.iterations.count > iterationsMax) {
        const many = `the loops repeat more than ${iterationsMax} times`
        throw fault(tag, many, 'Nest fewer {{ each }} in each other.')
      }
      return items.map(([key, value]) => body({ ...scope, item: { name: key, value } })).join('')
    }
  }

  function referenceOf(tag: Tag, text: string): Reference {
    const [from = '', ...inside] = text.split('#')
    const keys = inside.length === 0 ? [] : inside.join('#').split('.')
    if (keys.includes('')) throw fault(tag, `"${text}" needs a name after # or a dot`)
    if (from === 'name' || from === 'value') {
      // Fail while parsing. At render time, `or` and `if` would treat this as a value that is not set.
      if (loops === 0)
        throw missing(tag, { from, keys }, 'Use it only between {{ each ... }} and {{ end }}.')
    } else {
      if (!isPath(from.replace(/(.)\/$/, '$1'))) {
        throw fault(tag, `"${text}" is not a path`, knownTags)
      }
      reads.add(from)
    }
    return { from, keys }
  }

  /** Refuses a missing or extra trailing slash. Treating it as "not set" would give the service an incomplete file. */
  function refuseWrongSlash(tag: Tag, { from, keys }: Reference, scope: Scope): void {
    if (!from.startsWith('/') || keys.length > 0) return
    if (from.endsWith('/')) {
      const value = from.slice(0, -1)
      if (!scope.values.has(value)) return
      throw fault(
        tag,
        `nothing is under ${from}, but ${value} is a value`,
        `Write ${value} without the trailing /.`,
      )
    }
    if (below(scope, `${from}/`) === undefined) return
    throw fault(
      tag,
      `${from} is not set, but there are paths under it`,
      `Write ${from}/ with a trailing slash to read them.`,
    )
  }

  function jsonOf(tag: Tag, text: string): Json {
    try {
      return JSON.parse(text) as Json
    } catch {
      throw fault(tag, `${text} is not JSON: put a string in double quotes`)
    }
  }

  function missing(
    tag: Tag,
    { from, keys }: Reference,
    next = 'Propose a value for it, or give a default: {{ ... or <value> }}.',
  ) {
    const what = [from, ...(keys.length === 0 ? [] : [keys.join('.')])].join('#')
    const { message } = fault(tag, `${what} is not set`)
    return new CountersignError('UNKNOWN_PATH', message, { details: { next } })
  }

  function wrongType(tag: Tag, value: Json) {
    const sealed = sealedIn(value)
    if (sealed !== null) {
      const why = `the value is sealed (${sealed.keyReference})`
      return fault(tag, why, 'Add the identity file of the service to the plan: identity: <file>.')
    }
    return typeof value === 'string'
      ? fault(tag, 'the value has more than one line', 'Write {{ text ... }} to allow that.')
      : fault(tag, 'the value is a list or an object', 'Write {{ json ... }}, or {{ each ... }}.')
  }

  function fault({ line }: Pick<Tag, 'line'>, message: string, next?: string) {
    return badInput(`${name}, line ${line}: ${message}.`, next)
  }
}

const depthMax = 32
/** Nested loops multiply, so without a limit a few lines could keep the agent busy indefinitely. */
const iterationsMax = 5_000_000

const knownTags =
  'A tag begins with a path, or with text, json, each, if, else or end. For two literal braces, write {{ "{{" }}.'

type Fault = (at: Pick<Tag, 'line'>, message: string, next?: string) => CountersignError

/**
 * Splits a template into text and tags. A tag cannot span lines. A block tag alone on its line leaves no empty line.
 */
function split(text: string, fault: Fault): readonly (string | Tag)[] {
  const parts: (string | Tag)[] = []
  for (const [index, whole] of text.split(/(?<=\n|\r(?!\n))/).entries()) {
    const found = splitLine(whole, index + 1, fault)
    const tags = found.filter((part) => typeof part === 'object')
    const around = found.filter((part) => typeof part === 'string').join('')
    const isAlone = tags.length === 1 && /^(each|if|else|end)\b/.test(tags[0]?.words ?? '')
    for (const part of isAlone && around.trim() === '' ? tags : found) {
      const last = parts.at(-1)
      if (typeof part === 'string' && typeof last === 'string') parts.splice(-1, 1, last + part)
      else parts.push(part)
    }
  }
  return parts
}

/** Returns alternating text and tags, starting and ending with text. */
function splitLine(text: string, line: number, fault: Fault): readonly (string | Tag)[] {
  const parts: (string | Tag)[] = []
  let from = 0
  for (;;) {
    const open = text.indexOf('{{', from)
    const before = text.slice(from, open === -1 ? undefined : open)
    const slip = mistypedTag.exec(before)?.[0]
    if (slip !== undefined) {
      throw fault(
        { line },
        `${slip} looks like a tag, but does not begin with {{`,
        'Begin the tag with {{. If this is literal text, write {{ "{" }} for its first brace.',
      )
    }
    parts.push(before)
    if (open === -1) return parts
    const close = endOfTag(text, open + 2)
    if (close === null) {
      const shown = text.slice(open, open + 60).trimEnd()
      throw fault(
        { line },
        `${shown} is not closed`,
        'A tag ends with }} on the same line. For two literal braces, write {{ "{{" }}.',
      )
    }
    parts.push({ words: text.slice(open + 2, close).trim(), line })
    from = close + 2
  }
}

/** Matches a mistyped tag: one opening brace, or the full-width braces of a Chinese or Japanese keyboard. */
const mistypedTag = (() => {
  // The pattern is narrow because other text in braces is common: `{ matchLabels: { name: web }}`, `{ /srv/a: /a }}`.
  const item = String.raw`(?:name|value)(?:#[^\s{}]*)?`
  const path = String.raw`\/[^\s{}]*`
  const reference = String.raw`[ \t]+(?:(?:text|json|each|if)[ \t]+)?(?:${path}|${item})`
  const close = String.raw`[ \t]*\}\}`
  const end = String.raw`(?:[ \t]+or[ \t][^{}]*\}\}|${close})`
  const tag = String.raw`(?:${reference}|\/[\w.~-]+\/[^\s{}]*)${end}|[ \t]+(?:else|end)${close}`
  return new RegExp(String.raw`(?<!\{)\{(?:${tag})|｛｛[^｛｝]*｝｝`)
})()

/** Returns the position of the tag's `}}`, or null. JSON inside the tag may have its own braces and strings. */
function endOfTag(line: string, from: number): number | null {
  let depth = 0
  for (let at = from; at < line.length; at += 1) {
    const sign = line[at]
    if (sign === '"') {
      jsonText.lastIndex = at
      if (!jsonText.test(line)) return null
      at = jsonText.lastIndex - 1
    } else if (sign === '{') depth += 1
    else if (sign === '}' && depth > 0) depth -= 1
    else if (sign === '}') return line[at + 1] === '}' ? at : null
  }
  return null
}

const jsonText = /"(?:[^"\\]|\\.)*"/y

function isTag(part: string | Tag | undefined, words: string): boolean {
  return typeof part === 'object' && part.words === words
}

function isSet(value: Json | undefined): boolean {
  return value !== undefined && value !== null && value !== false
}

/** Formats a value, or returns undefined if it does not fit the form. A line break could inject lines into the file. */
function inForm(value: Json, form: Form): string | undefined {
  if (form === 'json') return JSON.stringify(value)
  if (typeof value === 'string') {
    return form === 'text' || !/[\u0000-\u001f\u007f]/.test(value) ? value : undefined
  }
  return typeof value === 'object' ? undefined : String(value)
}

/** A reference in a template: a path, a prefix or the item of a loop, optionally followed by keys into its value. */
interface Reference {
  /** A path, a prefix that ends in "/", or `name` or `value` of the innermost loop. */
  readonly from: string
  /** Object keys and list indexes, outermost first. */
  readonly keys: readonly string[]
}

interface Scope {
  readonly values: ReadonlyMap<string, Json>
  /** Cached results by prefix, because a loop looks up the same prefix many times. */
  readonly prefixes: Map<string, Json | undefined>
  /** The number of iterations of all loops together. */
  readonly iterations: { count: number }
  readonly item?: { readonly name: string; readonly value: Json }
}

function lookUp(scope: Scope, { from, keys }: Reference): Json | undefined {
  let found: Json | undefined
  if (from === 'name' || from === 'value') found = scope.item?.[from]
  else if (from.endsWith('/')) found = below(scope, from)
  else found = scope.values.get(from)
  for (const key of keys) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, key)) return undefined
    found = (found as Readonly<Record<string, Json>>)[key]
  }
  return found
}

/**
 * Returns the values under a prefix, keyed by the rest of their path (numbers first), or undefined if there are none.
 */
function below({ values, prefixes }: Scope, prefix: string): Json | undefined {
  if (!prefixes.has(prefix)) {
    const found = [...values].filter(([path]) => path.startsWith(prefix))
    found.sort(([a], [b]) => compareCodeUnits(a, b))
    const names = found.map(([path, value]) => [path.slice(prefix.length), value] as const)
    prefixes.set(prefix, names.length === 0 ? undefined : Object.fromEntries(names))
  }
  return prefixes.get(prefix)
}

/** Recognises a sealed value in the form that `follow` yields. */
export function sealedIn(value: Json): SealedContent | null {
  if (!isObject(value)) return null
  const { ciphertext, keyReference } = value
  return typeof ciphertext === 'string' && typeof keyReference === 'string'
    ? { ciphertext, keyReference }
    : null
}
