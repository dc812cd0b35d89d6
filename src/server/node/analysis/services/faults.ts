/** What the review finds, and how people are told. */
import type { Id, Path } from '../../../../core/approval/index.js'
import { firstFew } from '../../../../base/wording.js'
import { fitted, type Finding } from '../../../../domain/risk/index.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import type { KnownReader } from './known-readers.js'

/**
 * `likely`: the service loses something that it may need. `if-environment`: nobody knows how it reads.
 * `if-running`: the change waits to be activated, and its replicas are meant to stop before.
 * `name`: it starts, but two of its prefixes have one name. `name-note`: the same, as a usual step of sharing a value.
 * `name-choice`: they would have one name once somebody uses a standing approval.
 */
type Certainty =
  | 'certain'
  | 'likely'
  | 'if-environment'
  | 'if-running'
  | 'name'
  | 'name-note'
  | 'name-choice'

/** The deletion of one of two values that clash. */
export interface Takeover {
  readonly path: Path
  readonly heir: Path
  /** `unrelated`: their names are spelled differently, so they were never copies. */
  readonly values: 'comparable' | 'secret' | 'unrelated'
  /** What to say if replicas have held the heir back. */
  readonly why: string
}

export interface FaultCause {
  readonly path?: Path | undefined
  /** A sentence that quotes no value. */
  readonly why: string
  readonly advice: string
  /** Set if it does not depend on how the service reads. */
  readonly certainty?: Certainty
  /** A dry run has no history, so this is rated afterwards. */
  readonly takeover?: Takeover
}

export interface ServiceFault extends FaultCause {
  readonly who: string
  readonly certainty: Certainty
  readonly isInPlan?: boolean
  /** Names the pending end after which it shows. */
  readonly when?: string | undefined
  /** Names what has this fault, if that is a choice of a standing approval or a rollback. */
  readonly of?: string
  /** The service starts, but without what the change writes. */
  readonly isUnused?: true
}

export const restrictedCause: FaultCause = {
  why: 'The reason is at a restricted path.',
  advice: 'Ask somebody who may read all of its values.',
}

/** Several services may share one key, unless it has a scope. */
export function serviceNameOf(
  { person, mode }: KnownReader,
  { before }: ChangeScene,
): Id | undefined {
  const hasScope = person !== null && before.person(person)?.scope !== undefined
  return hasScope ? person : (mode?.service ?? person ?? undefined)
}

export const whoIs = (reader: KnownReader, scene: ChangeScene): string =>
  serviceNameOf(reader, scene) ?? 'A program without a name'

const findingsMax = 8
/** Advice may be a long command. A report cuts it, and the warning then has all of it. */
const adviceLengthMax = 4000

/** Returns one finding for each cause, the high ones first. */
export function findingsOf(faults: readonly ServiceFault[]): readonly Finding[] {
  const causes = new Map<string, { readonly fault: ServiceFault; readonly names: Set<string> }>()
  const unknown = new Set<string>()
  for (const fault of faults) {
    // A nested file has many names that are no variables, and its service probably does not run under exec.
    if (fault.certainty === 'if-environment') {
      if (unknown.has(fault.who)) continue
      unknown.add(fault.who)
    }
    const key = `${fault.certainty} ${fault.why}`
    const cause = causes.get(key) ?? { fault, names: new Set() }
    causes.set(key, cause)
    cause.names.add(fault.who)
  }
  return [...causes.values()]
    .map(({ fault, names }) => findingOf(fault, firstFew([...names], 3)))
    .sort((a, b) => Number(b.severity === 'high') - Number(a.severity === 'high'))
    .slice(0, findingsMax)
}

function findingOf(
  { certainty, isInPlan, when, of, isUnused, path, why, advice }: ServiceFault,
  who: string,
): Finding {
  const subject = isInPlan === true ? "this change's rollback plan" : (of ?? 'this')
  const what = when === undefined ? subject : `${subject} ${when}`
  const twice = `For ${who}, ${what} concerns a name that two prefixes have`
  const head = {
    certain: `${who} could not start with ${what}`,
    likely: `${who} might not start with ${what}`,
    'if-environment': `No replica has said how ${who} reads. If it runs under exec, it could not start with ${what}`,
    'if-running': `Replicas of ${who} still run, and must stop before this is activated`,
    name: twice,
    'name-note': twice,
    'name-choice': `For ${who}, ${what} breaks a switch`,
  }[certainty]
  return {
    ruleId: certainty.startsWith('name') ? 'service.shared-name' : 'service.cannot-start',
    severity: ['certain', 'likely', 'name', 'name-choice'].includes(certainty) ? 'high' : 'low',
    ...(path !== undefined && { path }),
    message: fitted(isUnused ? `${who} would not get this secret: ${why}` : `${head}: ${why}`),
    advice: fitted(
      certainty === 'if-environment'
        ? `With the file agent or the library, ignore this. Otherwise: ${advice}`
        : advice,
      adviceLengthMax,
    ),
  }
}
