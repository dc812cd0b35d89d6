/** What the rules let a person do, and what keeps their key from doing it now. The nodes check each message again. */
import {
  checkAuthorByRules,
  effectiveRules,
  decideGrantTerms,
  isKeyAdmitted,
  isMember,
  type EffectiveRule,
  type Governed,
  type Line,
  type Person,
  type PersonKey,
} from '../../core/approval/index.js'
import { pushAll } from '../../base/lists.js'
import { timeText } from '../../base/time-text.js'
import type { KeyStanding } from '../../domain/queries/index.js'

export const acts = ['propose', 'approve', 'veto', 'rollback', 'emergency', 'ratify'] as const
export type GovernedAct = (typeof acts)[number]

interface Obstacle {
  readonly stops: readonly GovernedAct[]
  /** What is wrong, and the next step. Not escaped. */
  readonly text: string
}

export interface PathRights {
  /** A glob of a rule, or of an AI agent's scope. */
  readonly paths: string
  readonly may: readonly GovernedAct[]
  /** What the rules allow, but an obstacle stops. */
  readonly notYet: readonly GovernedAct[]
}

export interface Holder {
  readonly id: string
  /** Each is undefined if the cluster does not know it. */
  readonly person: Person | undefined
  readonly key: PersonKey | undefined
  readonly standing: KeyStanding | undefined
  readonly hasKey: boolean
}

const deciding: readonly GovernedAct[] = ['approve', 'veto', 'rollback', 'ratify']
const approving: readonly GovernedAct[] = ['approve', 'ratify']

/** Returns one row for each glob, with all rules that cover it taken together. */
export function rightsOf(
  governed: Governed,
  holder: Holder,
): { readonly rights: readonly PathRights[]; readonly obstacles: readonly Obstacle[] } {
  const { person, key } = holder
  const obstacles = obstaclesOf(holder)
  if (person === undefined) return { rights: [], obstacles }
  const ofRules = [...governed.policies()].flatMap(({ document }) =>
    document.rules.flatMap(({ paths }) => paths),
  )
  const needDevice: string[] = []
  const rights = [...new Set([...ofRules, ...(person.scope ?? [])])].sort().map((paths) => {
    // A path that the glob matches, and that no narrower glob is likely to match.
    const path = paths.replace(/\*+/g, 'any_0_name')
    const [rules = [], urgent = []] = (['config', 'emergency'] as const).map((kind) =>
      effectiveRules(governed, { kind, paths: [path] }),
    )
    const allowed = allowedActs(governed, person, path, rules, urgent)
    const stopped = new Set(obstacles.flatMap(({ stops }) => stops))
    if (key !== undefined && allowed.includes('approve') && !isKeyAdmitted(key, rules)) {
      needDevice.push(paths)
      stopped.add('approve')
    }
    const may = allowed.filter((act) => !stopped.has(act))
    return { paths, may, notYet: allowed.filter((act) => stopped.has(act)) }
  })
  if (needDevice.length === 0) return { rights, obstacles }
  const text = `To approve under ${needDevice.join(', ')} you need a key that cannot be copied: a security key or a device-bound passkey.`
  return { rights, obstacles: [...obstacles, { stops: ['approve'], text }] }
}

/** Returns a warning if the person is an AI agent or a pipeline that no rule lets propose anything in its scope. */
export function idleAgentWarning(governed: Governed, person: Person): string | undefined {
  if (person.kind !== 'agent') return undefined
  const { id } = person
  const { rights } = rightsOf(governed, {
    id,
    person,
    key: undefined,
    standing: undefined,
    hasKey: false,
  })
  if (rights.some(({ notYet }) => notYet.includes('propose'))) return undefined
  return `no rule lets ${id} propose anything yet. A rule for the paths of its --scope needs \`propose: {agents: sponsored}\`, and a group of its sponsor.`
}

function allowedActs(
  governed: Governed,
  person: Person,
  path: string,
  rules: readonly EffectiveRule[],
  urgent: readonly EffectiveRule[],
): readonly GovernedAct[] {
  const author = {
    author: person,
    ...(person.sponsor !== undefined && { sponsor: person.sponsor }),
  }
  const proposes = (under: readonly EffectiveRule[]): boolean =>
    checkAuthorByRules({ ...author, rules: under, paths: [path], governed }) === null
  const isIn = (lines: readonly Line[]): boolean =>
    person.kind === 'human' && lines.some(({ group }) => isMember(governed, group, person.id))
  const grant = decideGrantTerms(rules, {})
  const approve = rules.some(({ rule }) =>
    [rule, rule.risk?.medium, rule.risk?.high].some((tier) => isIn(tier?.need ?? [])),
  )
  const allowed: Readonly<Record<GovernedAct, boolean>> = {
    propose: proposes(rules),
    approve,
    veto: rules.some(({ rule }) => isIn(rule.veto ?? [])),
    rollback: grant.kind === 'granted' && grant.terms.by.some(({ lines }) => isIn(lines)),
    emergency: proposes(urgent),
    ratify: urgent.some(({ rule }) => approve || isIn(rule.ratify?.need ?? [])),
  }
  return acts.filter((act) => allowed[act])
}

function obstaclesOf({ id, person, key, standing, hasKey }: Holder): readonly Obstacle[] {
  const all = (text: string): readonly Obstacle[] => [{ stops: acts, text }]
  if (person === undefined) {
    return all(
      `There is no person ${id} in this cluster. Ask a member for \`countersign invite ${id}\`. If you have joined already, the change that adds you is not active yet.`,
    )
  }
  if (person.status !== 'active') {
    return all(`${id} is ${person.status}. Ask a colleague who manages people.`)
  }
  if (!hasKey) return all(`There is no key of ${id} here. Name it with --key.`)
  const another = `Ask a member for \`countersign invite ${id}\`.`
  if (key === undefined) return all(`This key is not registered. ${another}`)
  if (key.person !== id) return all(`This key is registered for ${key.person}, not for ${id}.`)
  if (key.status !== 'active') return all(`This key is revoked. For a new one: ${another}`)
  const found: Obstacle[] = []
  if (standing?.state === 'pending') {
    pushAll(found, all('This key cannot sign until you run `countersign key ack`.'))
  }
  if (standing?.state === 'waiting' && key.uses.includes('approve')) {
    const { countsFrom } = standing
    const from = countsFrom === undefined ? 'after its cool-off' : `from ${timeText(countsFrom)}`
    found.push({
      stops: approving,
      text: `This key is new. It can approve changes that are proposed ${from}.`,
    })
  }
  if (person.kind !== 'service' && !key.uses.includes('propose')) {
    found.push({ stops: ['propose', 'emergency'], text: 'This key is not registered to propose.' })
  }
  if (person.kind === 'human' && !key.uses.includes('approve')) {
    found.push({ stops: deciding, text: 'This key is not registered to approve.' })
  }
  return found
}
