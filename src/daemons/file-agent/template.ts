/**
 * The template language of the file agent (docs/guides/file-agent.md). Parsing finds every path that a
 * template reads, so the agent fetches nothing else. This file does no I/O.
 */
import { isAtOrBelow, isPath, listOfPart, type FileInput } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { withAdvice } from '../../base/failures.js'
import { shellWord } from '../../base/shell-word.js'
import { sealedIn } from '../../client/api/secrets/sealed-mark.js'
import type { FindingPlace } from '../../domain/checks/index.js'
import { quotedFor, quotedTreeFor } from '../../domain/formats/index.js'
import {
  deliver,
  refuseHiddenLines,
  requireText,
  Undeliverable,
  type Secrets,
} from '../../domain/formats/settings/deliver.js'
import type { Json } from '../../core/signing/index.js'
import { badInput, failure } from '../../base/failures.js'
import { escapeNames } from './escape-names.js'
import { isMisread, openQuote, syntaxOf } from './template-misreading.js'
import {
  isPrefix,
  itemsOf,
  lookUp,
  pathOf,
  type FoundInScope,
  type TemplateReference,
  type TemplateScope,
  type TemplateValues,
} from './template-scope.js'
import { split, type Tag } from './template-tags.js'

export interface Template<Content = string | Uint8Array> {
  /** The paths and prefixes (ending in "/") that the template reads. */
  readonly reads: readonly string[]
  /** The folders below those that it does not show. */
  readonly leftOut?: readonly string[]
  /** What it demands of them, for the review of a change. */
  readonly inputs: readonly FileInput[]
  /**
   * Prefixes that the author may have meant instead of a path. Their content distinguishes a typo from an empty list.
   */
  readonly mayMean: readonly string[]
  /** Those of `reads` whose output depends on a layout, which may lie in a prefix above them. */
  readonly laidOut: readonly string[]
  /** True if it has the tag `{{ stamp }}`. */
  readonly hasStamp?: boolean
  /**
   * Throws UNKNOWN_PATH for a path that is not set, and INPUT_INVALID for a value of the wrong type. A warning never
   * quotes a value, which may be secret.
   */
  readonly render: (
    values: TemplateValues,
    warn?: (text: string) => void,
    secrets?: Secrets,
    stamp?: string,
  ) => Content
  /** Returns what each rendered line shows. Only a file without a template knows that. */
  readonly locateLines?: (values: TemplateValues) => readonly FindingPlace[]
}

type Node = (scope: TemplateScope) => string
type Form = 'line' | 'text' | 'json'
/** The tags of a format, such as `{{ yaml PATH }}`. `tree` is nested JSON. */
type Escape = 'tree' | 'env' | 'shell' | 'yaml' | 'toml' | 'properties' | 'ini'

/** `name` identifies the template in messages. `to` is the file that it is for. */
export function parseTemplate(text: string, name: string, to = ''): Template<string> {
  const syntax = syntaxOf(to)
  const parts = split(text, fault)
  const reads = new Set<string>()
  const mayMean = new Set<string>()
  const laidOut = new Set<string>()
  const inputs: FileInput[] = []
  let at = 0
  let loops = 0
  let depth = 0
  const whole = sequence(null)
  const hasIni = parts.some((part) => typeof part === 'object' && /^ini\s/.test(part.words))
  const demanded = new Set(inputs.map(({ from }) => from))
  for (const from of reads)
    if (!demanded.has(from)) inputs.push({ from, as: 'any', isOptional: true })
  return {
    reads: [...reads],
    inputs,
    mayMean: [...mayMean],
    laidOut: [...laidOut],
    hasStamp: parts.some((part) => isTag(part, 'stamp')),
    render(values, warn = () => undefined, secrets = new Map(), stamp = '') {
      // `json` may pass on a value that is sealed for others, but not one that failed to open.
      for (const [path, secret] of secrets) {
        if (secret.kind !== 'closed' || secret.why.code === 'CANNOT_OPEN') requireText(path, secret)
      }
      const text = whole({
        values,
        secrets,
        stamp,
        warn,
        cache: new Map(),
        iterations: { count: 0 },
      })
      if (hasIni)
        for (const path of secrets.keys()) refuseHiddenLines({ file: to, text }, path, values)
      return text
    },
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
    if (tag.words === 'stamp') return ({ stamp }) => stamp
    if (tag.words.startsWith('"')) {
      const literal = jsonOf(tag, tag.words) as string
      return () => literal
    }
    const match =
      /^(?:(text|json|tree|env|shell|yaml|toml|properties|ini)\s+)?(\S+)(?:\s+or\s+(.+))?$/.exec(
        tag.words,
      )
    if (match === null) throw fault(tag, `{{ ${tag.words} }} is not a valid tag`, knownTags)
    const [, form = 'line', reference = '', otherwise] = match
    const from = referenceOf(tag, reference)
    const instead = otherwise === undefined ? undefined : jsonOf(tag, otherwise)
    // A tag in a block may never be rendered, so it demands nothing.
    if (depth === 0) {
      inputs.push({ from: from.from, as: demandOf(form, from), isOptional: instead !== undefined })
    }
    if (form !== 'line' && form !== 'text' && form !== 'json') {
      return blaming(from, escaped(tag, form as Escape, from, otherwise))
    }
    // Print the default as typed, so that version 1.10 does not become 1.1 and a long number keeps all its digits.
    const isAsTyped = form === 'json' || typeof instead === 'number'
    return blaming(from, (scope) => {
      const found = lookUp(scope, from)?.value
      if (found === undefined && form === 'json') refuseWrongSlash(tag, from, scope)
      const value = found ?? instead
      if (value === undefined || value === null) throw missing(tag, from)
      if (value !== found && isAsTyped) return otherwise ?? ''
      const shown = inForm(value, form)
      if (shown === undefined) throw wrongType(tag, value)
      if (form === 'json' && losesNesting(from, found)) {
        warn(
          scope,
          tag,
          `{{ json ${reference} }} writes flat names with slashes`,
          `For nested JSON, write {{ tree ${reference} }}.`,
        )
      }
      const isText = form === 'line' && typeof found === 'string'
      if (isText && syntax !== undefined && isMisread(syntax, found, tag.around)) {
        throw misread(
          tag,
          `the value of ${reference} is not escaped, and a reader of ${syntax} files would get another one`,
          `Write {{ ${syntax} ${reference} }} as the whole value, without quotes around it. To insert it as it is, write {{ text ${reference} }}.`,
        )
      }
      return shown
    })
  }

  function escaped(
    tag: Tag,
    form: Escape,
    from: TemplateReference,
    otherwise: string | undefined,
  ): Node {
    const instead = otherwise === undefined ? undefined : { value: jsonOf(tag, otherwise) }
    if (from.from.startsWith('/')) laidOut.add(from.from)
    const isQuoted =
      ['env', 'shell', 'yaml', 'toml'].includes(form) &&
      /["']$/.test(tag.around.before) &&
      openQuote(tag.around.before) !== undefined
    return (scope) => {
      const found = lookUp(scope, from)
      if (found === undefined) refuseWrongSlash(tag, from, scope)
      const shown = found?.value === null ? (instead ?? found) : (found ?? instead)
      if (shown === undefined) throw missing(tag, from)
      if (shown === instead && typeof instead.value === 'number') return otherwise ?? ''
      const isWhole = shown === found && isPrefix(from)
      const parts = isWhole
        ? itemsOf(scope, shown, from)
        : [{ ...shown, path: pathOf(scope, from) }]
      const sealed = parts.find(({ value }) => sealedIn(value) !== null)
      if (sealed !== undefined) throw blamed(wrongType(tag, sealed.value), sealed.path, scope)
      let text: string
      try {
        text = isWhole ? prefixIn(form, from.from, scope) : valueIn(form, shown)
      } catch (thrown) {
        if (!(thrown instanceof CountersignError)) throw thrown
        const error = fault(
          tag,
          thrown.message.replace(/\.$/, ''),
          thrown.details['next'] as string | undefined,
        )
        throw thrown instanceof Undeliverable ? new Undeliverable(error, thrown.blame) : error
      }
      if (isQuoted && /["'\\]/.test(text))
        throw misread(tag, `{{ ${form} ... }} writes its own quotes`, 'Remove those around it.')
      return text
    }
  }

  function block(tag: Tag, word: 'each' | 'if', words: string): Node {
    const reference = word === 'if' ? words.replace(/^on\s+/, '') : words
    const from = referenceOf(tag, reference)
    if (from.from.startsWith('/')) laidOut.add(from.from)
    if (word === 'each' && from.from.startsWith('/') && !from.from.endsWith('/')) {
      mayMean.add(`${from.from}/`)
    }
    depth += 1
    if (depth > depthMax) throw fault(tag, `blocks are nested deeper than ${depthMax}`)
    at += 1
    if (word === 'each') loops += 1
    const body = sequence(tag)
    if (word === 'each') loops -= 1
    let otherwise: Node | undefined
    if (isTag(parts[at], 'else')) {
      at += 1
      otherwise = sequence(tag)
      if (isTag(parts[at], 'else')) throw fault(tag, `{{ ${tag.words} }} has two {{ else }}`)
    }
    depth -= 1
    const valueOf = (scope: TemplateScope): FoundInScope | undefined => {
      const found = lookUp(scope, from)
      if (found === undefined) refuseWrongSlash(tag, from, scope)
      return found
    }
    if (word === 'if') {
      return blaming(from, (scope) =>
        isOn(valueOf(scope)) ? body(scope) : (otherwise?.(scope) ?? ''),
      )
    }
    return blaming(from, (scope) => {
      const found = valueOf(scope)
      const value = found?.value ?? []
      if (typeof value !== 'object')
        throw fault(tag, `${reference} is neither a list nor an object`)
      if (sealedIn(value) !== null) throw wrongType(tag, value)
      if (found === undefined && otherwise === undefined && from.from.startsWith('/')) {
        warn(
          scope,
          tag,
          `{{ each }} finds nothing at ${reference}`,
          'Check the path. If that is expected, add {{ else }} before {{ end }}.',
        )
      }
      const items = found === undefined ? [] : itemsOf(scope, found, from)
      if (items.length === 0) return otherwise?.(scope) ?? ''
      if (new Set(items.map((item) => item.name)).size < items.length) {
        throw fault(
          tag,
          `two values under ${reference} have one name`,
          'Rename or delete one of the two.',
        )
      }
      scope.iterations.count += items.length
      if (scope.iterations.count > iterationsMax) {
        const many = `the loops repeat more than ${iterationsMax} times`
        throw fault(tag, many, 'Nest fewer {{ each }} in each other.')
      }
      try {
        return items.map((item) => body({ ...scope, item })).join('')
      } catch (thrown) {
        throw thrown instanceof Undeliverable ? keepingItems(thrown, from, scope) : thrown
      }
    })
  }

  function referenceOf(tag: Tag, text: string): TemplateReference {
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
      // The first key into a prefix is the rest of a path.
      if (from.endsWith('/') && keys[0] !== undefined) keys[0] = escapeNames(`/${keys[0]}`).slice(1)
    }
    return { from, keys }
  }

  /** Refuses a missing or extra trailing slash. Treating it as "not set" would give the service an incomplete file. */
  function refuseWrongSlash(
    tag: Tag,
    { from, keys }: TemplateReference,
    scope: TemplateScope,
  ): void {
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
    if (lookUp(scope, { from: `${from}/`, keys }) === undefined) return
    const error = fault(
      tag,
      `${from} is not set, but there are paths under it`,
      `Write ${from}/ with a trailing slash to read them.`,
    )
    throw new Undeliverable(error, { paths: [from], mustKeep: from })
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
    { from, keys }: TemplateReference,
    next = 'Propose a value for it, or give a default: {{ ... or <value> }}.',
  ) {
    const what = [from, ...(keys.length === 0 ? [] : [keys.join('.')])].join('#')
    const { message } = fault(tag, `${what} is not set`)
    return failure('UNKNOWN_PATH', message, next)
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

  /** The code lets a service start with the files that it has. */
  function misread(tag: Tag, why: string, next: string) {
    return failure('VALUES_REFUSED', fault(tag, why).message, next)
  }

  function warn(scope: TemplateScope, { line }: Tag, message: string, next: string): void {
    scope.warn(`${name}, line ${line}: ${message}. ${next}`)
  }

  function fault({ line }: Pick<Tag, 'line'>, message: string, next?: string) {
    return badInput(`${name}, line ${line}: ${message}.`, next)
  }
}

const depthMax = 32
/** Nested loops multiply, so without a limit a few lines could keep the agent busy indefinitely. */
const iterationsMax = 5_000_000

const knownTags =
  'A tag begins with a path, or with text, json, tree, env, shell, yaml, toml, properties, ini, stamp, each, if, else or end. Put a name with spaces or signs in quotes: /shop/"my name". For two literal braces, write {{ "{{" }}.'

/** Blames the value of the innermost tag for its failure, so that the agent can hold back just that value's change. */
function blaming(from: TemplateReference, node: Node): Node {
  return (scope) => {
    try {
      return node(scope)
    } catch (thrown) {
      if (thrown instanceof Undeliverable || !(thrown instanceof CountersignError)) throw thrown
      throw blamed(thrown, pathOf(scope, from), scope)
    }
  }
}

function blamed(error: CountersignError, path: string, { secrets }: TemplateScope): Undeliverable {
  const secret =
    secrets.get(path) ??
    [...secrets].find(([at, { kind }]) => kind === 'closed' && listOfPart(at) === path)?.[1]
  const mayLackIdentity = secret?.kind === 'closed' && secret.mayLackIdentity
  return new Undeliverable(error, { paths: [path], mayLackIdentity })
}

/** A loop that can read none of its items must not pass as an empty one. A closed secret says nothing about the loop. */
function keepingItems(
  error: Undeliverable,
  { from }: TemplateReference,
  { secrets }: TemplateScope,
): Undeliverable {
  const item = error.blame.paths.find(
    (path) => isAtOrBelow(path, from) && secrets.get(path)?.kind !== 'closed',
  )
  if (item === undefined) return error
  const blame = { ...error.blame, mustKeep: from }
  // An inner tag has given its own advice.
  if (error.blame.mustKeep !== undefined) return new Undeliverable(error, blame)
  const { next } = error.details
  const orValue = `If the template is right, see which change wrote the item: countersign history ${shellWord(item)}`
  const advice = typeof next === 'string' ? `${next} ${orValue}` : orValue
  return new Undeliverable(withAdvice(error, advice), blame)
}

function demandOf(form: string, from: TemplateReference): FileInput['as'] {
  if (from.keys.length > 0) return 'any'
  if (isPrefix(from)) {
    if (form === 'line' || form === 'text' || form === 'json') return 'any'
    return form === 'tree' ? 'json' : form === 'shell' ? 'env' : form
  }
  if (form === 'line') return form
  if (form === 'text') return 'scalar'
  return form === 'tree' || form === 'yaml' ? 'any' : 'value'
}

function losesNesting(from: TemplateReference, value: Json | undefined): boolean {
  return isPrefix(from) && Object.keys(value ?? {}).some((name) => name.includes('/'))
}

function isTag(part: string | Tag | undefined, words: string): boolean {
  return typeof part === 'object' && part.words === words
}

/** Formats a value, or returns undefined if it does not fit the form. A line break could inject lines into the file. */
function inForm(value: Json, form: Form): string | undefined {
  if (form === 'json') return JSON.stringify(value)
  if (typeof value === 'string') {
    return form === 'text' || !/[\u0000-\u001f\u007f]/.test(value) ? value : undefined
  }
  return typeof value === 'object' ? undefined : String(value)
}

/** Returns one value on one line, unless the format quotes a line break as itself. */
function valueIn(form: Escape, { value, tree }: FoundInScope): string {
  const format = form === 'tree' ? 'json' : form
  return tree === undefined ? quotedFor(format, value) : quotedTreeFor(format, tree)
}

/** Returns a whole file without its last line break, which the tag's own line has. */
function prefixIn(form: Escape, prefix: string, { values, secrets }: TemplateScope): string {
  const format = form === 'tree' ? 'json' : form === 'shell' ? 'env' : form
  return String(deliver({ from: prefix, as: format }, values, secrets)).replace(/\n$/, '')
}

/** The rule of `{{ if PATH }}`. A setting that came from a `.env` file or a prompt is a text, also if it says "false". */
function isOn(found: FoundInScope | undefined): boolean {
  const value = found?.value ?? null
  if (typeof value === 'object') return Object.keys(value ?? {}).length > 0
  return !/^(?:false|no?|off|none|null|disabled?|0+(?:\.0+)?|)$/i.test(String(value).trim())
}
