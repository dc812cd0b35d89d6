/** The choices of a standing approval take effect without another review, so each is tried as a change of its own. */
import {
  allowsValue,
  spelledValues,
  standingWrittenBy,
  withShare,
  type AllowedValues,
  type Op,
  type Path,
} from '../../core/approval/index.js'
import { firstFew } from '../../base/wording.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import { wordFor } from '../flags/index.js'
import { fitted } from './fitted.js'
import { withoutPlainSecrets } from './security/plain-secrets.js'
import type { Finding, Subject, TriedChoice, TriedChoices } from './subject.js'

/** Combinations of values that are tried for one standing approval. Exceeded: the top risk tier applies, and a runner fails its check. See docs/reference/limits.md#review-of-services. */
export const triedChoicesMax = 128

/** Returns undefined unless the ops write a standing approval with choices. Steps are tried on the flags that `valueAt` gives. */
export function choicesToTry(
  ops: readonly Op[],
  valueAt: (path: Path) => Json | undefined,
): TriedChoices | undefined {
  const choices = standingWrittenBy(ops)?.choices
  if (choices === undefined) return undefined
  const tried: TriedChoice[] = []
  const untried = new Set<Path>()
  // The choices take turns, so that a large one cannot use up the limit.
  const queue = choices.map((choice) => combinationsOf(choice.map((one) => asListed(one, valueAt))))
  for (const combinations of queue) {
    const { done, value: next } = combinations.next()
    if (done === true) continue
    if (tried.length < triedChoicesMax) {
      tried.push(next)
      queue.push(combinations)
    } else for (const { path } of next) untried.add(path)
  }
  return { tried, untried: [...untried] }
}

/** A flag that is not there yet has no steps to try. Its own change is reviewed with its rules. */
function asListed(
  allowed: AllowedValues,
  valueAt: (path: Path) => Json | undefined,
): AllowedValues {
  if (!('percents' in allowed)) return allowed
  const { path, variant, percents } = allowed
  const flag = valueAt(path) ?? null
  const steps = percents.map((percent) => withShare(flag, variant, percent))
  return { path, values: steps.filter((step) => step !== undefined) }
}

function* combinationsOf([first, ...rest]: readonly AllowedValues[]): Generator<TriedChoice, void> {
  if (first === undefined) {
    yield []
    return
  }
  // Zero often means "none" or "no limit", which the ends of a range do not show.
  const zero = [0, '0'].filter((value) => allowsValue(first, value))
  const values = new Set([...spelledValues(first), ...zero])
  for (const others of combinationsOf(rest))
    for (const value of values) yield [{ action: 'put', path: first.path, value }, ...others]
}

/** Returns a short name, such as `the choice /prod/shop/replicas=2`. It is not escaped. */
export function choiceName(choice: TriedChoice): string {
  const texts = choice.map(({ path, value }) => {
    const shown = withoutPlainSecrets(path, value)
    // The steps of a flag all begin with the same JSON.
    return `${path}=${fitted(wordFor(path, shown) ?? canonicalText(shown), 40)}`
  })
  return `the choice ${fitted(firstFew(texts, 4), 200)}`
}

/** Returns each choice as a change of the current values. What is open or baking now will be over when it is used. */
export function choiceSubjects({ choices, ...change }: Subject): readonly Subject[] {
  const { approvals: _approvals, undeliverable: _undeliverable, ...rest } = change
  return (choices?.tried ?? []).map((choice) => ({
    ...rest,
    edits: choice.map(({ path, value }) => ({
      path,
      before: change.configuration.valueAt(path),
      after: value,
    })),
    dependsOn: [],
    open: [],
    baking: [],
  }))
}

/** `found` has the findings of each choice. One that several choices share is listed for the first. */
export function choiceFindings(
  { choices }: Subject,
  found: readonly (readonly Finding[])[],
): readonly Finding[] {
  const listed = new Map<string, Finding>()
  for (const [at, choice] of choices?.tried.entries() ?? []) {
    for (const finding of found[at] ?? []) {
      const key = JSON.stringify(finding)
      const message = `with ${choiceName(choice)}: ${finding.message}`
      if (!listed.has(key)) listed.set(key, { ...finding, message })
    }
  }
  return [...listed.values()]
}

/** These get the highest severity, so that hiding a choice among many cannot lower the tier. */
export function findUnratedChoices({ choices }: Subject): readonly Finding[] {
  const { untried = [], restricted = [] } = choices ?? {}
  const gaps = [
    {
      paths: untried,
      why: `only ${triedChoicesMax} combinations of values are tried`,
      advice: 'Split it into several standing approvals, or list fewer values.',
    },
    {
      paths: restricted,
      why: 'the current values are restricted, and everybody may read this report',
      advice: 'Compare the alternatives with the current values yourself.',
    },
  ]
  return gaps
    .filter(({ paths }) => paths.length > 0)
    .map(({ paths, why, advice }) => ({
      ruleId: 'values.unrated-choices',
      severity: 'high',
      message: `The alternatives for ${firstFew(paths, 3)} are not fully rated, because ${why}.`,
      advice,
    }))
}
