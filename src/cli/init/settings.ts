/** The settings of a new cluster: their defaults, and what is refused. */
import {
  globMatches,
  globsOverlap,
  isFolderGlob,
  isId,
  isSystemPath,
  parseDuration,
  parseGlob,
  type LoginReaders,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import {
  analyserId,
  detectorOf,
  readPublicKeyFile,
  reporterId,
  type KeyRequest,
  type PlannedNode,
} from '../../tasks/provisioning/index.js'
import { copyKeyDescription, shortCode, type KeyDescription } from '../../core/signing/index.js'

export interface FounderSetting extends KeyDescription {
  readonly id: string
  readonly accounts?: readonly string[]
  /** The key's short code, to compare with the one that its owner sees. */
  readonly keyCode: string
  /** The key request file, as the user typed it. Absent if the person joined by invitation. */
  readonly file?: string
}

export interface MemberSettings {
  readonly places: readonly PlannedNode[]
  readonly founders: readonly FounderSetting[]
}

export type InitSettings = MemberSettings & RuleSettings

export interface RuleSettings {
  readonly name: string
  /** Required approvals, not counting the author. */
  readonly approvals: number
  readonly coolOff: string
  /** Globs of the paths that people may change. */
  readonly paths: readonly string[]
  /** Globs of the paths where one approval is enough. */
  readonly lowRisk: readonly string[]
  /** False if a pipeline needs two humans on those paths too. See {@link hasLowRiskPipelines}. */
  readonly lowRiskPipelines?: boolean
  /** Changes to `paths` go out in stages, which wait for the reports of replicas. If absent, see {@link hasStages}. */
  readonly stages?: boolean
  /** Pipelines may propose under /deployments/, as `countersign gate` does. */
  readonly pipelines: boolean
  /** Two people may change `paths` at once, and others ratify it later. If absent, see {@link hasEmergencies}. */
  readonly emergencies?: boolean
  /** Only members read, and services only their scope. The default is true. */
  readonly private?: boolean
  /** Only with `private`. */
  readonly login?: LoginReaders
}

export const defaults = {
  name: 'production',
  approvals: 2,
  coolOff: '24h',
  paths: ['/prod/**'],
  lowRisk: [],
  pipelines: false,
} as const

/** The lowest value that genesis accepts (approval/genesis.ts). */
export const approvalsMin = 2

/** `file` is the resolved path, `typed` the path as entered. */
export async function readFounder(file: string, typed: string): Promise<FounderSetting> {
  const { request, keyId, ...key } = await readPublicKeyFile(file)
  if (request === undefined) {
    throw badInput(
      `${typed} does not say whose key it is.`,
      'Use the key request that `countersign key new` wrote, or name the owner in a genesis file.',
    )
  }
  return { ...founderOf({ ...key, keyId, ...request }), file: typed }
}

export function founderOf(request: Omit<KeyRequest, 'format' | 'proof'>): FounderSetting {
  const { person, keyId, uses, accounts } = request
  if (!isId(person)) throw badInput(`"${person}" is not a valid id.`)
  if (!uses.includes('approve')) {
    throw badInput(
      `The key of ${person} cannot approve. A founder needs a key that can.`,
      'Add pipelines, AI agents and services when the cluster is running: `countersign invite`.',
    )
  }
  if (person === analyserId || person.startsWith(detectorOf(''))) {
    throw badInput(`${person} is reserved for a service of the nodes.`, 'Choose another id.')
  }
  return {
    id: person,
    ...copyKeyDescription(request),
    ...(accounts && { accounts }),
    keyCode: shortCode(keyId),
  }
}

export function refuseDuplicates(founders: readonly FounderSetting[]): void {
  for (const [at, { id, publicKey }] of founders.entries()) {
    const before = founders.slice(0, at)
    if (before.some((one) => one.id === id)) throw badInput(`${id} is named twice.`)
    const same = before.find((one) => one.publicKey === publicKey)
    if (same !== undefined) throw badInput(`${id} and ${same.id} have the same key.`)
  }
}

export function refuseUnfit(settings: InitSettings): void {
  refuseDuplicates(settings.founders)
  refuseTooFew(settings.founders, settings.approvals)
  if (settings.founders.some(({ id }) => id === reporterId)) {
    throw badInput(`${reporterId} is reserved for the service that reports.`, 'Choose another id.')
  }
  refuseUnfitRules(settings)
}

/** All rules that match a path apply together, so an overlap would undo what the user asked for. */
export function refuseUnfitRules(rules: RuleSettings): void {
  const { lowRisk, pipelines, emergencies } = rules
  const paths = ordinaryPaths(rules)
  for (const low of lowRisk) {
    const top = ['sys', 'admission'].find((name) => mayReach(low, name))
    if (top !== undefined) {
      throw badInput(
        `${low} includes /${top}/, where one approval must not be enough.`,
        'Name paths such as /staging/**.',
      )
    }
    const wider = paths.find((glob) => overlap(glob, low))
    if (wider === undefined) continue
    throw badInput(
      `${low} overlaps ${wider}, whose rule would still ask for more than one approval.`,
      'Name paths that do not overlap, such as /prod/** and /staging/**.',
    )
  }
  const taken = [...paths, ...lowRisk].find((glob) => mayReach(glob, 'deployments'))
  if (pipelines && taken !== undefined) {
    throw badInput(
      `${taken} includes /deployments/, and its rule would not let a pipeline propose.`,
      'Name paths such as /prod/**. /deployments/** gets its own rule.',
    )
  }
  if (paths.length === 0 && (emergencies === true || rules.stages)) {
    throw badInput(
      'Stages and emergencies are for the paths that need several approvals, and there are none.',
      'Name such paths too, e.g. /prod/**.',
    )
  }
  if (rules.stages) refuseUnfitForStages(paths)
}

/** Returns the paths that need the usual approvals. A path that is also named as low-risk is low-risk. */
export function ordinaryPaths({ paths, lowRisk }: RuleSettings): readonly string[] {
  return paths.filter((glob) => !lowRisk.includes(glob))
}

/** Founders who name no paths of their own get staging too, with the usual approvals and without stages. */
export function stagingPaths({ paths, lowRisk }: RuleSettings): readonly string[] {
  return lowRisk.length === 0 && paths.join() === defaults.paths.join() ? ['/staging/**'] : []
}

/** Unless the founders say otherwise, a cluster gets the rule wherever it can have one. */
export function hasEmergencies(rules: RuleSettings): boolean {
  return rules.emergencies ?? ordinaryPaths(rules).length > 0
}

/** Unless the founders say otherwise, a cluster gets stages wherever it can have them. */
export function hasStages(rules: RuleSettings): boolean {
  const paths = ordinaryPaths(rules)
  return rules.stages ?? (paths.length > 0 && !paths.some((glob) => mayReach(glob, 'admission')))
}

export function isPrivate(rules: Pick<RuleSettings, 'private'>): boolean {
  return rules.private !== false
}

export function hasHotfixes(rules: RuleSettings): boolean {
  return rules.pipelines && hasEmergencies(rules)
}

/** Reports whether a standing approval may let a pipeline's changes to the low-risk paths through with one human. */
export function hasLowRiskPipelines({ lowRiskPipelines = true, lowRisk }: RuleSettings): boolean {
  return lowRiskPipelines && lowRisk.length > 0
}

/** Returns the low-risk paths with their deployments: `/staging/**` brings `/deployments/staging/**`. */
export function lowRiskGlobs(rules: RuleSettings): readonly string[] {
  const { lowRisk, pipelines } = rules
  const deployed = pipelines && hasLowRiskPipelines(rules) ? lowRisk.filter(isFolderGlob) : []
  return [...lowRisk, ...deployed.map((glob) => `/deployments${glob}`)].sort()
}

/** A pipeline that carries artifacts from staging to production may propose settings too, such as image tags. */
export function proposesSettings(rules: RuleSettings): boolean {
  return rules.pipelines && hasLowRiskPipelines(rules)
}

function overlap(one: string, other: string): boolean {
  const a = parseGlob(one)
  const b = parseGlob(other)
  return a !== null && b !== null && globsOverlap(a, b)
}

/** Reports whether the glob can match a path whose first segment is `top`. */
export function mayReach(glob: string, top: string): boolean {
  const [, first = ''] = glob.split('/')
  return globMatches(`/${first}`, `/${top}`)
}

/** Stages need a rollback of every path that they apply to. */
function refuseUnfitForStages(paths: readonly string[]): void {
  const wide = paths.find((glob) => mayReach(glob, 'admission'))
  if (wide === undefined) return
  throw badInput(
    `${wide} includes /admission/, whose changes have no rollback and so cannot go out in stages.`,
    'Name paths such as /prod/**. To add other rules, write a genesis file with --draft.',
  )
}

/** A change needs its author plus `approvals` other people. */
export function refuseTooFew(founders: readonly FounderSetting[], approvals: number): void {
  if (founders.length > approvals) return
  const have = counted(founders.length, 'person', 'people')
  throw badInput(
    `Too few people: a change needs its author and ${approvals} others, and you named ${have}.`,
    `Name ${approvals + 1} people or more. With ${approvals + 2}, the cluster survives a lost key.`,
  )
}

export function parseName(text: string): string {
  if (text.length <= 253 && text.split('.').every(isId)) return text
  throw badInput(
    `"${text}" is not a valid cluster name.`,
    'Write an id or a DNS name in lower case: production, or payments.example.com.',
  )
}

export function parseApprovals(text: string): number {
  const count = /^\d{1,2}$/.test(text) ? Number(text) : 0
  if (count >= approvalsMin && count <= 16) return count
  throw badInput(
    `"${text}" is not a valid number of approvals.`,
    `Use a whole number from ${approvalsMin} to 16.`,
  )
}

export function parseCoolOff(text: string): string {
  if (parseDuration(text) !== null) return text
  throw badInput(`"${text}" is not a duration.`, 'Write it as 0s, 30m, 24h or 1d12h.')
}

export function parsePaths(given: readonly string[]): string[] {
  const texts = given.map((text) => (/[^/*]\/$/.test(text) ? `${text}**` : text))
  for (const text of texts) {
    if (parseGlob(text) === null) {
      throw badInput(
        `"${text}" is not a path pattern.`,
        'Write /prod/** for everything under /prod.',
      )
    }
    if (isSystemPath(text)) {
      throw badInput(`${text} gets its own policy automatically.`, 'Name only paths outside /sys/.')
    }
  }
  return [...new Set(texts)].sort()
}
