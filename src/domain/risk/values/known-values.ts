import { groupedBy } from '../../../base/grouped-by.js'
import { memoized } from '../memoized.js'
import { describesSwitch, type RiskSetting } from './setting.js'
import { fits, type ValueForm } from './forms.js'
import { wordsOf } from './names.js'
import { isBoolean, readValue, type ValueReading } from './read-value.js'

/** Knowledge learned from previously accepted values. The order of the examples does not matter. */
export interface KnownValues {
  names(): Iterable<string>
  accepted(name: string): readonly string[]
  /** Infers a key's form from its values, its name, and similarly named keys. */
  formOf(setting: RiskSetting): ValueForm | undefined
}

export function learnValues(examples: readonly RiskSetting[]): KnownValues {
  const byName = groupedBy(examples, ({ name }) => name)
  let bySubject: ReadonlyMap<string, readonly RiskSetting[]> | undefined
  /** Cached, because an import has hundreds of similarly named keys. */
  const forms = new Map<string, ValueForm | undefined>()
  const accepted = (name: string): readonly string[] =>
    byName.get(name)?.map(({ text }) => text) ?? []

  return {
    names: () => byName.keys(),
    accepted,
    formOf(setting) {
      const { name, text } = setting
      const suggested = suggestedForm(setting)
      const own = accepted(name)
      if (own.length > 0) {
        if (suggested !== undefined && own.every((value) => fits(suggested, value)))
          return suggested
        const form = formByValues(own)
        return isNumeric(form) ? numericForm(name, form) : form
      }
      // A structured value is deliberate, whatever the key's name suggests.
      if (/[=\n]/.test(text) || beginsWithWord(text)) return undefined
      if (suggested === undefined && !sharesKindWithOthers(name)) return undefined
      const key = `${subjectOf(name)} ${suggested ?? ''}`
      if (!forms.has(key)) {
        bySubject ??= groupedBy(examples, (one) => subjectOf(one.name))
        forms.set(key, formByAlike(bySubject.get(subjectOf(name)) ?? [], suggested))
      }
      return forms.get(key)
    },
  }
}

/** Returns the form that the key's description or name suggests. */
export function suggestedForm({ name, text, note = '' }: RiskSetting): ValueForm | undefined {
  if (dualSubjects.has(subjectOf(name)) && isBoolean(text)) return undefined
  return describesSwitch(note) ? 'switch' : formByName(name)
}

const isNumeric = (form: ValueForm | undefined): form is ValueForm =>
  form === 'count' || form === 'number'

/** A number does not show all that its key takes: a CPU limit may be `500m`, and an image's tag any text. */
function numericForm(name: string, form: ValueForm): ValueForm | undefined {
  if (isFreeText(name)) return undefined
  return wordsOf(name).slice(-2).includes('cpu') ? 'amount' : form
}

/** Infers a form from keys with the same subject. `suggested` is the form that the key's own name suggests. */
function formByAlike(
  alike: readonly RiskSetting[],
  suggested: ValueForm | undefined,
): ValueForm | undefined {
  if (suggested === undefined) {
    const names = new Set(alike.map(({ name }) => name))
    return names.size < alikeMin ? undefined : formByValues(alike.map(({ text }) => text))
  }
  const against = alike.filter(({ text }) => !fits(suggested, text)).length
  return against * 4 > alike.length ? undefined : suggested
}

/**
 * Returns true for a word followed by more text, such as `client 1m`, but not for a list of numbers or one with commas.
 */
function beginsWithWord(text: string): boolean {
  // A single pattern for this would take quadratic time on a long word.
  const word = /^(\S+)\s+[^\s,]/.exec(text)?.[1] ?? ''
  return !word.endsWith(',') && /[^\d,]/.test(word.slice(0, -1))
}

/** Similarly named keys needed to infer a form. */
const alikeMin = 3

/** Returns the narrowest form that fits all the values. */
export function formByValues(texts: readonly string[]): ValueForm | undefined {
  const kinds = new Set(texts.map((text) => readValue(text).kind))
  kinds.delete('empty')
  kinds.delete('reference')
  if (kinds.size === 0) return undefined
  if (texts.every((text) => /^0o?[0-7]{2,3}$/.test(text))) return 'permissions'
  return byKinds.find(([, allowed]) => [...kinds].every((kind) => allowed.includes(kind)))?.[0]
}

const byKinds: readonly (readonly [ValueForm, readonly ValueReading['kind'][]])[] = [
  ['switch', ['bool']],
  ['count', ['int']],
  ['number', ['int', 'fraction', 'percentage']],
  ['amount', ['int', 'fraction', 'percentage', 'measure', 'clock']],
  ['host', ['ip']],
  ['url', ['url']],
  ['path', ['path']],
  ['full class', ['class']],
]

/** `.port` holds a port and `-timeout-ms` a duration, in any system. Returns undefined if the name gives no hint. */
export const formByName = memoized((name): ValueForm | undefined => {
  const words = headOf(wordsOf(name))
  const phrase = words.join(' ')
  const suggested = byPhrase.find(([pattern]) => pattern.test(phrase))?.[1]
  if (suggested !== undefined) return suggested
  const lastPart = name.slice(Math.max(name.lastIndexOf('.'), name.lastIndexOf('/')) + 1)
  if (switching.has(wordsOf(lastPart)[0] ?? '')) return 'switch'
  const subject = subjectOf(name)
  const form = bySubject.get(subject) ?? bySuffix.find(([suffix]) => suffix.test(subject))?.[1]
  if (form !== undefined && quantities.has(form)) return form
  // `openFileLimit` is a number, not a path.
  if (bounds.has(words.at(-1) ?? '')) return boundedForm(subject)
  if (words.some((word) => switching.has(word))) return 'switch'
  return form ?? (words.some((word) => bounds.has(word)) ? boundedForm(subject) : undefined)
})

/** Returns the form of a minimum or maximum. A bound on countable things, such as `max.files`, is a whole number. */
function boundedForm(subject: string): ValueForm | undefined {
  if (free.has(subject)) return undefined
  return /[^s]s$/.test(subject) ? 'extent' : 'amount'
}

/** Returns the main word of a name: `threads` for `pool.threads.max`. Names with the same subject count as similar. */
const subjectOf = memoized((name): string => {
  const words = headOf(wordsOf(name))
  const isSubject = (word: string) => !isQualifier(word)
  return words.findLast(isSubject) ?? words.at(-1) ?? ''
})

/** Returns true for a word that only qualifies the subject of a name, such as `max` or `default`. */
export function isQualifier(word: string): boolean {
  return bounds.has(word) || grades.has(word) || /^\d+$/.test(word)
}

/** Drops prepositional phrases: `connections.per.host` is a number of connections, not a host. */
function headOf(words: readonly string[]): readonly string[] {
  const head = words.filter(
    (_, at) => !joining.has(words[at] ?? '') && !joining.has(words[at - 1] ?? ''),
  )
  return head.length === 0 ? words : head
}

const byPhrase: readonly (readonly [RegExp, ValueForm])[] = [
  [/\blog(ger|ging)? ?level$/, 'log level'],
  [/\b(tls|ssl)\b.*\bprotocols?$/, 'tls version'],
  [/\bumask\b/, 'permissions'],
  [/\bno ?delay$/, 'switch'],
  [/\bnum$/, 'extent'],
  [/\b(target|service|ports|http get|tcp socket) port$/, 'named port'],
  [/\bports$/, 'port mappings'],
]

const list = (words: string): ReadonlySet<string> => new Set(words.split(' '))

/** Prepositions that start a phrase to drop. `in` and `of` are not listed: `in.ms` and `of.threads` name the unit. */
const joining = list('per as for by with before after from')

/** Words that mark the value as a number without saying what it counts. */
const bounds = list('max maximum min minimum limit softlimit hardlimit num number')

/** Qualifiers that are never the subject. `gb` means a size only after another size word, unlike in `en-GB`. */
const grades = list('low high lower upper soft hard initial default total time gb')

/** Words that mark a switch anywhere in a name, unless the name ends with a quantity. */
const switching = list(
  'enable enabled disable disabled enforce allow is use skip show verify validate',
)

/** Subjects that can be a duration or a switch, as in `lazy-expire no`. */
const dualSubjects = list('expire')

/** Returns true if keys with the same subject take the same kind of value. Ports do, and names do not. */
const sharesKindWithOthers = (name: string): boolean => !free.has(subjectOf(name))

/** Subjects that take any text, even with a bound as in `minimum.version`. */
const free = list('version name type mode policy user group')

/** Returns true if the key names or describes something, so that its earlier values say nothing about the next. */
export function isFreeText(name: string): boolean {
  const subject = subjectOf(name)
  return labels.has(subject) || prose.has(subject)
}

/** Returns true if the key holds text for people, in which a changed letter is no fault. */
export const isProse = (name: string): boolean => prose.has(subjectOf(name))

const labels = list('name id tag version revision commit sha ref branch prefix suffix')
const prose = list('title description label message text comment note summary')

const bySubject: ReadonlyMap<string, ValueForm> = new Map(
  (
    [
      ['switch', 'allowed enforced recursive startup shutdown'],
      ['count', 'count counts threads retries attempts connections conns workers replicas'],
      ['count', 'entries cores vcores instances partitions concurrency'],
      [
        'duration',
        'timeout interval ttl delay period wait sleep duration expiry expire lifetime age idle retention',
      ],
      ['duration', 'ms millis milliseconds secs sec seconds mins minutes hours days latency'],
      ['size', 'bytes kb mb size memory mem'],
      ['extent', 'capacity length len depth backlog'],
      ['number', 'ratio factor percent percentage fraction multiplier cost weight'],
      ['amount', 'threshold'],
      ['host', 'host hosts hostname ip address addresses addr bind'],
      ['url', 'url urls uri uris'],
      ['path', 'dir dirs directory directories path paths file folder home keytab'],
      ['permissions', 'perm perms chmod'],
      ['class', 'class classes'],
    ] as const
  ).flatMap(([form, words]) => words.split(' ').map((word) => [word, form] as const)),
)

/** Suffixes of names that are written as one word: `clientport`, `rootdir`, `pidfile`. */
const bySuffix: readonly (readonly [RegExp, ValueForm])[] = [
  [/^(?!.*(sup|im|ex|re|trans|view|pass)port)\w*ports?$/, 'port'],
  [/(dir|file)$/, 'path'],
  [/timeout$/, 'duration'],
  [/size$/, 'size'],
  [/perms?$/, 'permissions'],
]

const quantities: ReadonlySet<ValueForm> = new Set<ValueForm>([
  ...(['count', 'duration', 'size', 'extent', 'number', 'amount', 'port'] as const),
])
