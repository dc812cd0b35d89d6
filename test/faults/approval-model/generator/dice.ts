/** The choices of one history. Each history has a few paths and some of the features, and uses those a lot. */
import { SeededRandom } from '../../../support/random.js'
import { mark } from '../model/secrecy.js'
import { matches } from '../model/terms.js'
import { deployment, globs, layoutFolders, otherPaths, shopPaths } from '../world.js'

/** The share of histories that have each feature. */
const shares = {
  grants: 0.7,
  rollbacks: 0.45,
  emergencies: 0.4,
  freezes: 0.4,
  layouts: 0.35,
  plans: 0.4,
  stages: 0.3,
  policies: 0.3,
  pipeline: 0.2,
  holds: 0.2,
  delays: 0.2,
  objections: 0.12,
  readers: 0.2,
  access: 0.1,
  dependencies: 0.1,
  reports: 0.04,
  newKeys: 0.05,
  requiredStages: 0.03,
  narrowRights: 0.02,
  rotations: 0.02,
  removals: 0.01,
  deployments: 0.01,
  oneWay: 0.02,
  secondThoughts: 0.02,
  overlaps: 0.01,
  lateLayouts: 0.01,
  sealed: 0.15,
  checks: 0.15,
  detectors: 0.15,
  risk: 0.12,
  people: 0.12,
  promotion: 0.1,
  deadlines: 0.1,
  paperwork: 0.1,
  services: 0.15,
  federation: 0.05,
  devices: 0.05,
  autopilot: 0.04,
  restores: 0.02,
}

/** The histories of `--standing` have these shares instead. They have standing approvals, temporary changes, or both. */
const standingShares = {
  ...shares,
  temporary: 0.6,
  standing: 0.4,
  forms: 0.12,
  clockResets: 0.1,
  receipts: 0.22,
  sealed: 0.08,
  restores: 0.06,
  deployments: 0.05,
  requiredStages: 0.08,
  people: 0.2,
  layouts: 0.1,
  holds: 0.06,
  federation: 0.01,
  autopilot: 0,
}

/** The histories of `--trials` have these shares. */
const trialShares = {
  ...standingShares,
  trials: 1,
  temporary: 0.1,
  standing: 0.2,
  forms: 0,
  clockResets: 0,
  receipts: 0,
  layouts: 0.25,
  restores: 0.04,
}

/** The histories of `--readers` have these shares. They have logins, redactions, or both. */
const readerShares = { ...shares, access: 1, logins: 0.5, redactions: 0.5, autopilot: 0 }

export type Feature = keyof typeof trialShares | keyof typeof readerShares | 'flags'

/** Each variant has seeds of its own. */
export type Variant = 'standing' | 'trials' | 'readers'

/** These features show nothing without the others. They take many steps, so some histories have one as their theme, and little else. */
const needs: Partial<Record<string, readonly Feature[]>> = {
  access: ['readers', 'people', 'grants'],
  dependencies: ['grants'],
  reports: ['detectors'],
  requiredStages: ['stages'],
  narrowRights: ['emergencies', 'layouts', 'pipeline'],
  newKeys: [],
  removals: ['objections', 'people', 'grants'],
  deployments: ['dependencies', 'grants'],
  secondThoughts: ['objections', 'risk'],
  overlaps: ['emergencies', 'stages', 'rollbacks'],
  lateLayouts: ['layouts', 'grants'],
  oneWay: ['emergencies', 'services'],
  rotations: ['sealed', 'grants'],
}

export class Dice extends SeededRandom {
  readonly paths: readonly string[]
  readonly layouts: readonly string[]
  readonly #features: readonly string[]
  readonly #nearGlobs: readonly string[]
  #marks = 0
  /** The feature level of the founding. Rules have no later fields. */
  level = 0

  constructor(seed: number, variant?: Variant) {
    super(seed)
    if (variant === 'trials') this.#features = this.#draw(trialShares)
    else if (variant === 'readers') this.#features = this.#readerFeatures()
    else
      this.#features = variant === 'standing' ? this.#standingFeatures(seed) : this.#usualFeatures()
    const needsTwo = (['layouts', 'dependencies', 'requiredStages', 'overlaps'] as const).some(
      (one) => this.has(one),
    )
    this.paths = [
      ...this.sample(
        shopPaths,
        this.has('reports') || this.has('narrowRights') ? 4 : this.int(needsTwo ? 2 : 1, 3),
      ),
      ...(this.has('deployments') ? [deployment] : this.sample(otherPaths, this.int(0, 1))),
    ]
    this.layouts = this.sample(layoutFolders, this.has('layouts') ? this.int(1, 2) : 0).map(
      (folder) => `${folder}/~layout`,
    )
    this.#nearGlobs = globs.filter((glob) => this.paths.some((path) => matches([glob], path)))
  }

  #usualFeatures(): readonly string[] {
    const theme = this.chance(0.4) ? this.pick(Object.keys(needs)) : undefined
    const richness = theme !== undefined ? 0.25 : this.pick([0.7, 1, 1, 1, 2])
    return Object.entries(shares).flatMap(([name, share]) =>
      name === theme || this.chance(share * richness) ? [name, ...(needs[name] ?? [])] : [],
    )
  }

  #draw(from: Readonly<Record<string, number>>): string[] {
    return Object.entries(from).flatMap(([name, share]) =>
      this.chance(share) ? [name, ...(needs[name] ?? [])] : [],
    )
  }

  #standingFeatures(seed: number): readonly string[] {
    // Among many features, a change is seldom rolled back beneath a switch while receipts are checked.
    if (seed % 8 === 7)
      return ['standing', 'grants', 'receipts', ...this.#draw({ rollbacks: 0.5, plans: 0.3 })]
    const drawn = this.#draw(standingShares)
    if (seed % 4 === 0) drawn.push('flags', 'standing')
    if (drawn.includes('forms')) drawn.push('pipeline', 'standing')
    if (!drawn.includes('temporary')) drawn.push('standing')
    // Only first keys have real signatures.
    const hasOtherKeys = drawn.includes('devices') || drawn.includes('newKeys')
    return drawn.filter((name) => name !== 'receipts' || !hasOtherKeys)
  }

  #readerFeatures(): readonly string[] {
    const drawn = this.#draw(readerShares)
    return drawn.includes('redactions') ? drawn : [...drawn, 'logins']
  }

  has(feature: Feature): boolean {
    return this.#features.includes(feature)
  }

  uses(feature: Feature, probability = 0.5): boolean {
    return this.has(feature) && this.chance(probability)
  }

  some<T>(items: readonly T[]): T[] {
    return this.sample(items, this.int(1, items.length))
  }

  /** Prefers the end of the list. */
  recent<T>(items: readonly T[]): T | undefined {
    return items.findLast(() => this.chance(0.65)) ?? items.at(-1)
  }

  weighted<T>(choices: readonly (readonly [weight: number, choice: T])[]): T {
    return this.pick(choices.flatMap(([weight, choice]) => Array<T>(weight).fill(choice)))
  }

  globs(): string[] {
    return this.sample(this.chance(0.6) ? this.#nearGlobs : globs, this.pick([1, 1, 2])).sort()
  }

  newMark(): string {
    return mark(++this.#marks)
  }
}
