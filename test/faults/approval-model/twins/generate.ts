/** Plays one random history. Readers work with restricted values, and others send all that could test a guess at them. */
import type { Rule } from '../../../../src/core/approval/index.js'
import type { SeededRandom } from '../../../support/random.js'
import { json } from '../../../support/state-machine/harness.js'
import { keyDocument } from '../driver/keys.js'
import type { Founding, Message } from '../history.js'
import { matches, type Content, type Contents, type Proposal } from '../model/terms.js'
import { detectors, scopedService } from '../world.js'
import { guessed, guessers, readers, secret } from './history.js'
import type { Run } from './run.js'

type Draft = Pick<Proposal, 'kind' | 'set'> & Partial<Extract<Message, Proposal>>

const everywhere = ['/prod/**', '/staging/**']
const stages = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
  { share: 100, bake: '5m' },
]
const operators = (count: number): NonNullable<Rule['need']> => [{ count, group: 'operators' }]
const document = (path: string, value: unknown): Contents => ({
  [`/sys/${path}`]: { value: json(value) },
})

export function randomFounding(random: SeededRandom, level: number): Founding {
  const hasDetectors = random.chance(0.2)
  const by = [...operators(1), ...(hasDetectors ? [{ count: 2, group: 'detectors' }] : [])]
  const base: Omit<Rule, 'id'> = {
    paths: everywhere,
    propose: { groups: ['operators'], agents: 'sponsored' },
    need: operators(2),
    bake: { for: '15m', overlap: 'allow', ...(hasDetectors && { watch: ['errors'] }) },
    rollback: { plan: 'inverse', by },
  }
  const ratify = { need: operators(2), within: '10m', else: 'inverse' } as const
  return {
    level,
    machines: ['pipeline', 'runner', ...(hasDetectors ? detectors : [])],
    scope: everywhere,
    lowRisk: [],
    rules: [
      {
        ...base,
        id: 'all',
        ...(random.chance(0.2) && { checks: [{ name: 'lint', by: ['runner'] }] }),
      },
      {
        ...base,
        id: 'glass',
        kind: 'emergency',
        propose: { groups: ['operators'] },
        need: operators(1),
        ttl: '30m',
        ratify,
      },
    ],
    hasDevices: false,
    isAudited: true,
  }
}

/** Each makes some check look at a value. They come later, so that there are values which they would have refused. */
const demands: readonly Partial<Rule>[] = [
  { secrets: 'sealed' },
  { stages },
  { promote: { from: '/staging/', to: '/prod/', stood: '0s' } },
]

const statements = [
  'approve',
  'reject',
  'revoke',
  'ratify',
  'withdraw',
  'activate',
  'rollback',
  'comment',
  'stage',
] as const

export class Player {
  readonly #random: SeededRandom
  readonly #run: Run
  readonly #restricted: readonly string[]
  readonly #names: readonly string[]
  /** The accepted proposals of values, oldest first. */
  readonly #proposals: Proposal[] = []
  #changes = 0
  #secrets = 0

  constructor(random: SeededRandom, run: Run) {
    this.#random = random
    this.#run = run
    this.#restricted = random.pick([
      ['/prod/vault/**'],
      ['/*/vault/**'],
      ['/*/vault/**'],
      ['/staging/vault/**'],
    ])
    this.#names = ['password', ...random.sample(['db', 'discount'], random.int(0, 1))]
  }

  async play(entries: number): Promise<void> {
    const random = this.#random
    await this.#inviteService()
    await this.#propose({
      kind: 'policy',
      set: document('readers/vault', {
        paths: this.#restricted,
        people: ['runner'],
        groups: ['leads'],
      }),
    })
    await this.#write()
    if (random.chance(0.5)) await this.#write()
    if (random.chance(0.6)) await this.#demandMore()
    const moves: readonly (readonly [weight: number, play: () => Promise<unknown>])[] = [
      [4, () => this.#write()],
      [
        1,
        () =>
          this.#propose({
            kind: 'config',
            set: { '/prod/shop/timeout': { value: random.int(1, 9) } },
          }),
      ],
      [1, () => this.#demandMore()],
      [3, () => this.#run.take({ word: 'stamp', after: random.pick(['1s', '6m', '20m']) })],
      [2, () => this.#rollBack()],
      [1, () => this.#say(random.pick(statements), random.pick(readers))],
      [4, () => this.#say(random.pick(statements), random.pick(['mallory', ...guessers]))],
      [14, () => this.#guess()],
    ]
    const weighted = moves.flatMap(([weight, play]) => Array.from({ length: weight }, () => play))
    while (this.#run.steps.length < entries) await random.pick(weighted)()
  }

  async #inviteService(): Promise<void> {
    const id = scopedService
    const key = keyDocument(scopedService)
    const scope = ['/prod/shop/**']
    const set = {
      ...document(`keys/${key.keyId}`, key),
      ...document(`people/${id}`, {
        id,
        displayName: id,
        kind: 'service',
        status: 'active',
        scope,
      }),
      ...document(`services/${id}`, { name: id, reads: scope, calls: [] }),
    }
    await this.#propose({ kind: 'identity', set })
  }

  #demandMore(): Promise<void> {
    const rules = [{ id: 'more', paths: ['/prod/**'], ...this.#random.pick(demands) }]
    return this.#propose({ kind: 'policy', set: document('policies/more', { format: 1, rules }) })
  }

  #newSecrets(paths: readonly string[]): Contents {
    const contentAt = (path: string): Content => {
      const value = secret(++this.#secrets)
      return { value: path.endsWith('/db') ? { host: 'db-1', password: value } : value }
    }
    return Object.fromEntries(paths.map((path) => [path, contentAt(path)]))
  }

  #write(): Promise<void> {
    const random = this.#random
    const folder = random.pick(
      ['/prod/vault', '/prod/vault', '/staging/vault'].filter((one) =>
        matches(this.#restricted, one),
      ),
    )
    const paths = random.sample(this.#names, random.int(1, 2)).map((name) => `${folder}/${name}`)
    const variants: readonly Partial<Draft>[] = [
      {},
      {},
      { stages },
      { kind: 'emergency' },
      { plan: this.#newSecrets(paths) },
      { activate: 'manual' },
      { schedule: { notBefore: this.#run.now + 1 } },
    ]
    return this.#propose({
      kind: 'config',
      set: this.#newSecrets(paths),
      ...random.pick(variants),
      ...(random.chance(0.2) && { isDetached: true }),
    })
  }

  /** Prefers the latest. */
  #recent(): Proposal | undefined {
    return this.#proposals.findLast(() => this.#random.chance(0.6)) ?? this.#proposals[0]
  }

  #inverseOf({ change, set }: Proposal): Draft {
    const earlier = this.#proposals.filter(
      (one) => one.change < change && this.#run.stateOf(one.change) === 'ACTIVE',
    )
    const before = (path: string): Content =>
      earlier.findLast((one) => path in one.set)?.set[path] ?? null
    return {
      kind: 'rollback',
      target: change,
      set: Object.fromEntries(Object.keys(set).map((path) => [path, before(path)])),
    }
  }

  async #rollBack(): Promise<void> {
    const target = this.#recent()
    if (target === undefined) return
    const { change } = target
    if (this.#random.chance(0.3)) await this.#propose(this.#inverseOf(target))
    else if (this.#run.founding.machines.includes('detector-1')) {
      for (const by of detectors.slice(1))
        await this.#run.take({ word: 'detect', by, change, action: 'rollback' })
    } else await this.#run.take({ word: 'rollback', by: 'alice', change })
  }

  async #guess(): Promise<void> {
    const random = this.#random
    const aim = this.#recent()
    if (aim === undefined) return
    const { change } = aim
    const paths = Object.keys(aim.set)
    const wrong = this.#newSecrets(paths)
    const inverse = this.#inverseOf(aim)
    const set = random.pick([aim.set, aim.set, aim.set, inverse.set, wrong])
    const promoted = Object.fromEntries(
      Object.entries(set).map(([path, content]) => [path.replace('/staging/', '/prod/'), content]),
    )
    const values = Object.values(set).map((content) =>
      content && 'value' in content ? content.value : null,
    )
    const draft = random.pick<Draft>([
      inverse,
      {
        ...inverse,
        set: random.pick([
          wrong,
          inverse.set,
          Object.fromEntries(Object.entries(inverse.set).slice(0, 1)),
        ]),
      },
      { kind: random.pick(['config', 'emergency']), set },
      { kind: 'config', set: promoted, ...(random.chance(0.3) && { dependsOn: change }) },
      // A rewrite has this plan, and so has a change that undoes a rollback.
      { kind: 'config', set, rollback: { plan: 'none' } },
      { kind: 'config', set, rollback: { plan: 'none' } },
      {
        kind: 'config',
        ...random.pick([
          { set: wrong, plan: set },
          { set, stages, replaces: change },
          { set, change },
        ]),
      },
      {
        kind: 'schema',
        set: document('schemas/guess', { paths, schema: { enum: [...new Set(values)] } }),
      },
    ])
    const author = random.chance(0.8) ? { by: 'mallory' } : { by: 'pipeline', sponsor: 'mallory' }
    await this.#propose({ ...guessed(draft), ...author }, 0.25)
  }

  async #say(word: (typeof statements)[number], by: string): Promise<void> {
    const change = this.#recent()?.change ?? 0
    await this.#run.take({ word, by, change, ...(word === 'stage' && { action: 'pause' }) })
  }

  async #propose(draft: Draft, approvedShare = 0.85): Promise<void> {
    const run = this.#run
    const proposal = { word: 'propose' as const, by: 'alice', change: ++this.#changes, ...draft }
    const { change, kind } = proposal
    if ((await run.take(proposal)) !== 'accepted') return
    if (['config', 'emergency', 'rollback'].includes(kind)) {
      const isApproved = this.#random.chance(approvedShare)
      if (isApproved || proposal.by === 'alice') this.#proposals.push(proposal)
      if (!isApproved) return
      if (run.founding.rules.some(({ checks }) => checks))
        await run.take({
          word: 'check',
          by: 'runner',
          change,
          name: 'lint',
          outcome: 'pass',
          reads: ['/prod', '/staging'],
        })
    }
    for (const by of ['bob', 'carol'])
      if (run.stateOf(change) === 'OPEN') await run.take({ word: 'approve', by, change })
  }
}
