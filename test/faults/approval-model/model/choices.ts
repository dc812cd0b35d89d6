/** Which values the words of a standing approval spell out. */
import { isSame, type Allowed, type Content, type Contents, type Form } from './terms.js'
import type { Json, Standing } from './terms.js'

export const standingFolder = '/sys/standing/'

const isTarget = (path: string): boolean => path.startsWith('/deployments/')

export const plain = (content: Content | undefined): Json | undefined =>
  content && 'value' in content ? content.value : undefined

/** Returns the standing approval that the writes put. */
export function standingIn(written: Contents): Standing | undefined {
  const path = Object.keys(written).find((one) => one.startsWith(standingFolder) && written[one])
  return plain(written[path ?? '']) as Standing | undefined
}

/** One digest stands for all that a deployment target can get. */
export function pathsOf({ choices = [], forms = [] }: Standing): readonly string[] {
  return [
    ...choices.flat().map(({ path }) => path),
    ...forms.map(({ path }) => (isTarget(path) ? `${path}/sha256-${'ab'.repeat(32)}` : path)),
  ]
}

function isAllowed(allowed: Allowed, value: Json | undefined): boolean {
  if ('values' in allowed) return allowed.values.some((one) => isSame(one, value))
  if ('percents' in allowed) {
    const { rules } = (value ?? {}) as { rules?: Json }
    return allowed.percents.some((percent) =>
      isSame(rules, [{ percent, variant: allowed.variant }]),
    )
  }
  const { min, max, type } = allowed
  const number = Number(value)
  return (
    value === (type === 'text' ? String(number) : number) &&
    (type === 'number' || Number.isInteger(number)) &&
    number >= min &&
    number <= max
  )
}

function hasForm({ path, prefix }: Form, at: string, value: Json | undefined): boolean {
  const follows = (text: unknown, start: string, rest: RegExp): boolean =>
    typeof text === 'string' && text.startsWith(start) && rest.test(text.slice(start.length))
  if (!isTarget(path)) return at === path && follows(value, prefix, /^[\w.-]{1,128}$/)
  const artifact = (value as { artifact?: Json } | null | undefined)?.artifact
  return follows(at, path, /^\/sha256-[0-9a-f]{64}$/) && follows(artifact, prefix, /^(:[\w.-]+)?$/)
}

/** The writes are one whole choice, or each of them has one of the forms. */
export function spellsOut({ choices = [], forms = [] }: Standing, written: Contents): boolean {
  const paths = Object.keys(written)
  const isChosen = (choice: readonly Allowed[]): boolean =>
    choice.length === paths.length &&
    choice.every((allowed) => isAllowed(allowed, plain(written[allowed.path])))
  return (
    choices.some(isChosen) ||
    paths.every((path) => forms.some((form) => hasForm(form, path, plain(written[path]))))
  )
}
