import { groupedBy } from '../../base/grouped-by.js'
import { remembered } from '../remembered.js'
import { describesSwitch, type Setting } from './setting.js'
import { misfitOf, type Form } from './forms.js'
import { wordsOf } from './names.js'
import { readSwitch, readValue, type Reading } from './read-value.js'

/** What was learned from values that were accepted before. The order of the examples does not matter. */
export interface KnownValues {
  names(): Iterable<string>
  /** Every accepted value of a key, with repetitions. */
  accepted(name: string): readonly string[]
  /** What the key holds, as far as its values, its name and keys that are named alike tell. */
  formOf(setting: Setting): Form | undefined
}

/** `isAsked`: of other names the accepted values are not kept; they tell only of keys that are named alike. */
export function learnValues(
  examples: readonly Setting[],
  isAsked: (name: string) => boolean = () => true,
): KnownValues {
  const asked = examples.filter(({ name }) => isAsked(name))
  const byName = groupedBy(asked, ({ name }) => name)
  let bySubject: ReadonlyMap<string, readonly Setting[]> | undefined
  /** An import brings hundreds of keys that are named alike. */
  const forms = new Map<string, Form | undefined>()
  const accepted = (name: string): readonly string[] =>
    byName.get(name)?.map(({ text }) => text) ?? []

  return {
    names: () => byName.keys(),
    accepted,
    formOf({ name, text, note = '' }) {
      const byName = describesSwitch(note) ? 'switch' : formByName(name)
      const isDeed = deeds.has(subjectOf(name)) && readSwitch(text) !== undefined
      const said = isDeed ? undefined : byName
      const own = accepted(name)
      if (own.length > 0) {
        const isRight = said !== undefined && own.every((value) => fits(said, value))
        return isRight ? said : formByValues(own)
      }
      // A value with an inner structure is no slip of the pen, whatever the name makes one expect.
      if (/[=\n]/.test(text) || beginsWithWord(text)) return undefined
      if (said === undefined && !sharesKindWithOthers(name)) return undefined
      const key = `${subjectOf(name)} ${said ?? ''}`
      if (!forms.has(key)) {
        bySubject ??= groupedBy(examples, (one) => subjectOf(one.name))
        forms.set(key, formByAlike(bySubject.get(subjectOf(name)) ?? [], said))
      }
      return forms.get(key)
    },
  }
}

/** What the values of keys with the same subject tell. `said`: what the name of the key says. */
function formByAlike(alike: readonly Setting[], said: Form | undefined): Form | undefined {
  if (said === undefined) {
    const names = new Set(alike.map(({ name }) => name))
    return names.size < alikeMin ? undefined : formByValues(alike.map(({ text }) => text))
  }
  const against = alike.filter(({ text }) => !fits(said, text)).length
  return against * 4 > alike.length ? undefined : said
}

/** And goes on behind it: `client 1m`, but no list of numbers or with commas. */
function beginsWithWord(text: string): boolean {
  // One pattern for all of this takes time with the square of a long word.
  const word = /^(\S+)\s+[^\s,]/.exec(text)?.[1] ?? ''
  return !word.endsWith(',') && /[^\d,]/.test(word.slice(0, -1))
}

/** The values of fewer other keys do not tell what a key holds. */
const alikeMin = 3

const fits = (form: Form, text: string): boolean => misfitOf(form, text) === undefined

/** The narrowest form that all of the values have. */
function formByValues(texts: readonly string[]): Form | undefined {
  const kinds = new Set(texts.map((text) => readValue(text).kind))
  kinds.delete('empty')
  kinds.delete('reference')
  if (kinds.size === 0) return undefined
  if (texts.every((text) => /^0o?[0-7]{2,3}$/.test(text))) return 'permissions'
  return byKinds.find(([, allowed]) => [...kinds].every((kind) => allowed.includes(kind)))?.[0]
}

const byKinds: readonly (readonly [Form, readonly Reading['kind'][]])[] = [
  ['switch', ['bool']],
  ['count', ['int']],
  ['number', ['int', 'fraction', 'percentage']],
  ['amount', ['int', 'fraction', 'percentage', 'measure', 'clock']],
  ['host', ['ip']],
  ['url', ['url']],
  ['path', ['path']],
  ['full class', ['class']],
]

/**
 * What a name says about its value, in any system: `.port` holds a port, `-timeout-ms` a time, whatever
 * comes before it. Undefined when the name says nothing, which is often.
 */
export function formByName(name: string): Form | undefined {
  const words = headOf(wordsOf(name))
  const phrase = words.join(' ')
  const said = byPhrase.find(([pattern]) => pattern.test(phrase))?.[1]
  if (said !== undefined) return said
  const lastPart = name.slice(Math.max(name.lastIndexOf('.'), name.lastIndexOf('/')) + 1)
  if (switching.has(wordsOf(lastPart)[0] ?? '')) return 'switch'
  const subject = subjectOf(name)
  const form = bySubject.get(subject) ?? bySuffix.find(([suffix]) => suffix.test(subject))?.[1]
  if (form !== undefined && quantities.has(form)) return form
  // `openFileLimit` holds no path.
  if (bounds.has(words.at(-1) ?? '')) return boundedForm(subject)
  if (words.some((word) => switching.has(word))) return 'switch'
  return form ?? (words.some((word) => bounds.has(word)) ? boundedForm(subject) : undefined)
}

/** The most or least of something; of things that can be counted (`max.files`) in whole ones. */
function boundedForm(subject: string): Form | undefined {
  if (free.has(subject)) return undefined
  return /[^s]s$/.test(subject) ? 'extent' : 'amount'
}

/** The word that a name is about: `threads` in `pool.threads.max`. Names with the same one are alike. */
const subjectOf = remembered((name): string => {
  const words = headOf(wordsOf(name))
  const isSubject = (word: string) => !bounds.has(word) && !grades.has(word) && !/^\d+$/.test(word)
  return words.findLast(isSubject) ?? words.at(-1) ?? ''
})

/** Without what only belongs to it: `connections.per.host` counts connections, and names no host. */
function headOf(words: readonly string[]): readonly string[] {
  const head = words.filter(
    (_, at) => !joining.has(words[at] ?? '') && !joining.has(words[at - 1] ?? ''),
  )
  return head.length === 0 ? words : head
}

const byPhrase: readonly (readonly [RegExp, Form])[] = [
  [/\blog(ger|ging)? ?level$/, 'log level'],
  [/\b(tls|ssl)\b.*\bprotocols?$/, 'tls version'],
  [/\bumask\b/, 'permissions'],
  [/\bno ?delay$/, 'switch'],
  [/\bnum$/, 'extent'],
  [/\b(target|http get|tcp socket) port$/, 'named port'],
  [/\bports$/, 'port mappings'],
]

const list = (words: string): ReadonlySet<string> => new Set(words.split(' '))

/** They tie the word behind them to the one before; `in.ms` and `of.threads` say what is counted. */
const joining = list('per as for by with before after from')

/** Words that say that the value is a number, and nothing about what it counts. */
const bounds = list('max maximum min minimum limit softlimit hardlimit num number')

/** Words that tell a value from its neighbours. `gb` is a size after another word of size only: `en-GB`. */
const grades = list('low high lower upper soft hard initial default total time gb')

/** Words that make a switch, wherever they stand, unless the name ends with a quantity. */
const switching = list(
  'enable enabled disable disabled enforce allow is use skip show verify validate',
)

/** What happens after a time, and can be switched: `lazy-expire no`. */
const deeds = list('expire')

/** Whether keys that are about the same thing take values of the same kind: ports do, names do not. */
const sharesKindWithOthers = (name: string): boolean => !free.has(subjectOf(name))

/** These take any text, whatever bounds them: `minimum.version`. */
const free = list('version name type mode policy user group')

const bySubject: ReadonlyMap<string, Form> = new Map(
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

/** Names that were written together: `clientport`, `rootdir`, `pidfile`. */
const bySuffix: readonly (readonly [RegExp, Form])[] = [
  [/^(?!.*(sup|im|ex|re|trans|view|pass)port)\w*ports?$/, 'port'],
  [/(dir|file)$/, 'path'],
  [/timeout$/, 'duration'],
  [/size$/, 'size'],
  [/perms?$/, 'permissions'],
]

const quantities: ReadonlySet<Form> = new Set<Form>([
  ...(['count', 'duration', 'size', 'extent', 'number', 'amount', 'port'] as const),
])
