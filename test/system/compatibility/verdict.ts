/** Holds what the release's tests have found against the list of known differences. */
import { seenByChance } from './renamed.js'

interface Place {
  /** The path in the release. */
  readonly file: string
  /** It is empty outside any test. */
  readonly test: string
}

export interface Finding extends Place {
  /** `exits` and `fields` describe all commands of a test, whatever it asserts. */
  readonly kind: 'failure' | 'cut short' | 'wording' | 'exits' | 'fields'
  /** It is 0 for a finding about the whole test. */
  readonly line: number
  readonly text: string
}

export type Difference = {
  readonly file: string
  /** For each test, the line of each assertion that fails, as often as it fails. */
  readonly tests: Readonly<Record<string, readonly number[]>>
} & (
  | {
      /** A quote from the changelog, which says what was wrong or what is right. */
      readonly corrected: string
    }
  | {
      /** Why the assertion says nothing about a user's program. */
      readonly notComparable: string
    }
)

export const nameOf = ({ file, test }: Place): string => `${file}: ${test}`

export const isFailure = ({ kind }: Finding): boolean => kind === 'failure' || kind === 'cut short'

/** Finds what no assertion looks at. Many tests know a refusal only by its words, and most name only a few fields. */
export function compareRuns(own: readonly Finding[], released: readonly Finding[]): Finding[] {
  const textOf = (all: readonly Finding[], { file, test }: Place, kind: Finding['kind']): string =>
    all
      .flatMap((one) =>
        one.kind === kind && one.file === file && one.test === test ? one.text : [],
      )
      .join('\n')
  return released.flatMap((one) => {
    const failure = (text: string): Finding => ({ ...one, kind: 'failure', line: 0, text })
    if (one.kind === 'cut short') return failure(`It fails against the release itself: ${one.text}`)
    if (textOf(own, one, 'cut short') !== '') return []
    const before = textOf(released, one, one.kind)
    const now = textOf(own, one, one.kind)
    if (one.kind === 'exits' && before !== now)
      return failure(`The exit codes differ.\nrelease:    ${before}\nthis build: ${now}`)
    const printed = new Set(['', ...now.split('\n')])
    const isLost = (field: string): boolean =>
      !printed.has(field) &&
      !seenByChance[one.file]?.some((top) => `${field}.`.startsWith(`${top}.`))
    const lost = one.kind === 'fields' ? before.split('\n').filter(isLost) : []
    return lost.length > 0 ? failure(`--json has lost fields.\n${lost.join('\n')}`) : []
  })
}

/** Returns a text for each reason to fail. */
export function problemsOf(
  findings: readonly Finding[],
  differences: readonly Difference[],
  changelog: string,
): string[] {
  const known = differences.flatMap((one) =>
    Object.entries(one.tests).map(([test, lines]) => ({ ...one, test, lines })),
  )
  const failures = findings.filter(isFailure)
  const places = new Map([...failures, ...known].map((one) => [nameOf(one), one]))
  return [...places].flatMap(([name, { file, test }]) => {
    const own = failures.filter((one) => nameOf(one) === name)
    const entries = known.filter((one) => nameOf(one) === name)
    if (own.length === 0) return `${name}\nThis no longer differs. Remove its entry from ${list}.`
    const lines = sorted(own.map(({ line }) => line))
    if (lines === sorted(entries.flatMap((entry) => entry.lines))) {
      return entries
        .filter((entry) => 'corrected' in entry && !quotes(entry.corrected, changelog))
        .map(() => `${name}\nIts entry in ${list} must quote the first section of CHANGELOG.md.`)
    }
    return [
      name,
      ...own.map(
        ({ line, kind, text }) =>
          `  line ${line}, ${kind}: ${text.trim().slice(0, 3000).replaceAll('\n', '\n    ')}`,
      ),
      `Fix the product. Only if the release's result was wrong, ${entries.length > 0 ? 'replace the entry in' : 'add this to'} ${list}:`,
      `  { file: '${file}', tests: { ${JSON.stringify(test)}: [${lines}] }, corrected: 'A QUOTE FROM CHANGELOG.md' },`,
      "If the test depends on internals or on wording, write `notComparable: 'WHY'` for `corrected`.",
    ].join('\n')
  })
}

const list = 'test/system/compatibility/differences.ts'

const sorted = (lines: readonly number[]): string => lines.toSorted((a, b) => a - b).join(', ')

const quotes = (words: string, text: string): boolean =>
  words !== '' && text.replace(/\s+/g, ' ').includes(words)
