/** Applies each step to the real state machine, and has the model judge what came of it. */
import type { Genesis } from '../../../../src/core/approval/index.js'
import { CountersignError, refusal, type Refusal } from '../../../../src/base/errors.js'
import type { Viewer } from '../../../../src/domain/queries/views.js'
import type { Activation, MachineEvent } from '../../../../src/core/state-machine/events.js'
import type { Coverage } from '../coverage.js'
import type { Founding, Message, Outcome, Report, Step } from '../history.js'
import { anyMember } from '../model/government.js'
import { otherPaths, scopedService, shopPaths } from '../world.js'
import { Ledger } from '../model/ledger.js'
import { Model } from '../model/model.js'
import {
  isSame,
  isSystem,
  ms,
  type Contents,
  type Deed,
  type Login,
  type Sheet,
} from '../model/terms.js'
import { Cluster, insideOf } from './cluster.js'
import { idOf, messageCommand, tickCommand, replica } from './commands.js'
import { keyDocument } from './keys.js'
import { realReaders } from './readers.js'
import { detectionsAfter } from './reports.js'
import { ask, routeNames } from './routes.js'
import { sheetFor } from './sheets.js'
import { SignedCluster } from './signed-cluster.js'
import { fromStored } from './stored.js'

const deedOfMode: Readonly<Record<Activation['mode'], Deed['what']>> = {
  auto: 'activate',
  manual: 'activate',
  tick: 'activate',
  rollback: 'roll back',
  freeze: 'freeze',
  isolated: 'heal',
  released: 'heal',
  replaced: 'heal',
}

/** An end that writes has two events, which make one deed. */
function deedsIn(events: readonly MachineEvent[]): readonly Deed[] {
  const deeds = events.flatMap(deedsOf)
  const has = (what: Deed['what'], { change }: Deed): boolean =>
    deeds.some((one) => one.what === what && one.change === change)
  return deeds
    .filter((deed) => deed.what !== 'end' || !has('lapse', deed))
    .map((deed) => (deed.what === 'lapse' && has('end', deed) ? { ...deed, what: 'end' } : deed))
}

function deedsOf(event: MachineEvent): readonly Deed[] {
  if (event.kind === 'ended')
    return [{ what: 'end', change: Number.parseInt(event.changeId, 16), written: {} }]
  if (event.kind === 'activated') {
    const { mode, counted, changeId } = event.activation
    const what = mode === 'rollback' && counted.length === 0 ? 'lapse' : deedOfMode[mode]
    return [{ what, change: Number.parseInt(changeId, 16), written: fromStored(event.written) }]
  }
  if (event.kind === 'staged' || event.kind === 'selected') {
    return [
      {
        what: 'widen',
        change: Number.parseInt(event.changeId, 16),
        stage: event.stage,
        written: fromStored(event.written),
      },
    ]
  }
  if (event.kind !== 'ratified' && event.kind !== 'unratified') return []
  return [
    {
      what: event.kind === 'ratified' ? 'ratify' : 'alarm',
      change: Number.parseInt(event.changeId, 16),
      written: {},
    },
  ]
}

export class Run {
  readonly founding: Founding
  readonly model: Model
  readonly steps: Step[] = []
  readonly outcomes: Outcome[] = []
  readonly #cluster: Cluster
  readonly #coverage: Coverage | undefined
  /** The paths outside /sys/ that anybody has proposed. */
  readonly #paths = new Set<string>()
  /** People who sign between the same two writes see the same. */
  readonly #sheets = new Map<object, Sheet>()

  constructor(founding: Founding, genesis: Genesis, coverage?: Coverage) {
    this.founding = founding
    this.#coverage = coverage
    this.#cluster =
      founding.isSigned === true
        ? new SignedCluster(genesis)
        : new Cluster(genesis, founding.isAudited)
    this.model = new Model(
      new Ledger(this.#everything(), genesis, [...shopPaths, ...otherPaths]),
      realReaders,
    )
  }

  stateOf(change: number): string | undefined {
    return insideOf(this.#cluster).state.changes.get(idOf(change))?.state
  }

  isOpen(change: number): boolean {
    return ['OPEN', 'APPROVED'].includes(this.stateOf(change) ?? '')
  }

  async take(step: Step): Promise<Refusal | null> {
    this.steps.push(step)
    const outcome = step.word === 'report' ? await this.#report(step) : await this.#enter(step)
    this.outcomes.push(outcome)
    this.#coverage?.noteStep(step, outcome, this.model.ledger)
    // The routes take turns, because all of them together cost as much as twenty entries.
    const turn = this.steps.length % routeNames.length
    await this.#pry(routeNames.slice(turn, turn + 1))
    return outcome.refusal
  }

  async #report(report: Report): Promise<Outcome> {
    const deeds: Deed[] = []
    for (const message of detectionsAfter(this.#cluster, this.model.ledger.government, report))
      deeds.push(...(await this.#enter(message)).deeds)
    return { deeds, refusal: null }
  }

  async #enter(step: Exclude<Step, Report>): Promise<Outcome> {
    const outcome = step.word === 'recover' ? this.#restore(step.by) : await this.#apply(step)
    if (outcome.deeds.length > 0) this.#sheets.clear()
    await this.model.follow(outcome)
    this.model.compare(outcome, {
      first: this.#values('tree'),
      last: this.#values(),
      unit: this.#values(replica),
    })
    await this.#verify(outcome.deeds.map(({ change }) => change))
    return outcome
  }

  async #verify(changes: Iterable<number>): Promise<void> {
    if (!(this.#cluster instanceof SignedCluster)) return
    for (const change of new Set(changes)) {
      const { writes } = this.model.ledger.changes.get(change) ?? {}
      if ([...(writes?.keys() ?? [])].some((path) => !isSystem(path)))
        this.model.object(await this.#cluster.checkReceipt(change))
    }
  }

  async finish(): Promise<void> {
    await this.#pry(routeNames)
    const entries = [...this.#paths].flatMap((path) => this.#cluster.machine.reads.get(path) ?? [])
    await this.#verify(entries.map(({ changeId }) => Number.parseInt(changeId, 16)))
    const changed = this.#unexplained()
    this.model.object(
      Object.keys(changed).map((path) => ['value without authority', `nothing wrote ${path}`]),
    )
  }

  async #apply(step: Exclude<Step, { word: 'recover' | 'report' }>): Promise<Outcome> {
    const cluster = this.#cluster
    if (step.word === 'propose')
      for (const path of Object.keys(step.set)) if (!isSystem(path)) this.#paths.add(path)
    const command =
      step.word === 'stamp'
        ? tickCommand(cluster, cluster.machine.logTime + ms(step.after))
        : messageCommand(cluster, step)
    const { result, events } = cluster.apply(command)
    const deeds = deedsIn(events).map((deed) => this.#withExtended(deed))
    if (result?.kind === 'refused') return { deeds, refusal: result.refusal }
    if (step.word === 'stamp') return { deeds, refusal: null, tickTo: cluster.machine.logTime }
    if (step.word === 'propose' && command.kind === 'submit')
      this.#coverage?.noteProposal(command.envelope.body)
    return {
      deeds,
      refusal: null,
      accepted: {
        message: step,
        keyId: keyDocument(step.by, step.key).keyId,
        sheet: await this.#sheetOf(step),
      },
    }
  }

  /** An extension has no event of its own. */
  #withExtended(deed: Deed): Deed {
    const { changes } = this.model.ledger
    if (deed.what !== 'activate') return deed
    const rows = insideOf(this.#cluster).state.changes
    const extended = [...changes.keys()].find(
      (one) => rows.get(idOf(one))?.end?.over?.extendedBy === idOf(deed.change),
    )
    return extended === undefined ? deed : { ...deed, extended }
  }

  async #sheetOf({ word, change }: Message): Promise<Sheet> {
    const { ledger } = this.model
    const proposal = ledger.changes.get(change)?.proposal
    if (word !== 'approve' || proposal === undefined) return () => false
    // A replacement is shown against the values from before its rollout.
    const values = new Map(Object.entries(ledger.values('first')))
    for (const [path, { previous }] of ledger.changes.get(proposal.replaces ?? 0)?.writes ?? []) {
      if (previous?.content) values.set(path, previous.content)
      else values.delete(path)
    }
    const sheet =
      this.#sheets.get(proposal) ?? (await sheetFor(proposal, Object.fromEntries(values)))
    this.#sheets.set(proposal, sheet)
    return sheet
  }

  #restore(by: readonly string[]): Outcome {
    let index: number
    try {
      index = this.#cluster.restore(by)
    } catch (error) {
      if (!(error instanceof CountersignError)) throw error
      return { deeds: [], refusal: refusal(error.code, error.message) }
    }
    // A rollback may write what is there already, so the revisions say what was written.
    const { state } = insideOf(this.#cluster)
    const all = this.#everything()
    const rewritten = [...this.#paths].filter(
      (path) => state.writeIndex.lastRevision(path) === index,
    )
    const written = {
      ...Object.fromEntries(rewritten.map((path) => [path, all[path] ?? null])),
      ...this.#unexplained(),
    }
    return { deeds: [{ what: 'restore', change: 0, written }], restoredBy: by, refusal: null }
  }

  #everything(): Contents {
    return fromStored(this.#cluster.machine.reads.list('/', { limit: 1000 }, 'tree'))
  }

  /** Returns what the state has at the paths where the model expects something else. */
  #unexplained(): Contents {
    const all = this.#everything()
    const { writes } = this.model.ledger
    const paths = [...new Set([...Object.keys(all), ...writes.keys()])]
    return Object.fromEntries(
      paths
        .map((path) => [path, all[path] ?? null] as const)
        .filter(([path, content]) => !isSame(content, writes.get(path)?.content ?? null)),
    )
  }

  #values(viewer?: Viewer): Contents {
    return fromStored(
      [...this.#paths].flatMap((path) => this.#cluster.machine.reads.get(path, viewer) ?? []),
    )
  }

  /** The service or mallory asks if anything is hidden from them, and otherwise a caller without a key. So does one of those who can log in. */
  async #pry(routes: typeof routeNames): Promise<void> {
    const { secrecy, ledger } = this.model
    if (ledger.government.all('readers').length === 0) return
    const member = ledger.government.one('people', scopedService) ? scopedService : 'mallory'
    const caller = secrecy.hiddenFrom(ledger.government, member).length > 0 ? member : null
    await this.#pryAs(routes, caller)
    const { logins } = ledger.government
    if (logins.length > 0)
      await this.#pryAs(routes, null, logins[this.steps.length % logins.length])
  }

  async #pryAs(routes: typeof routeNames, caller: string | null, login?: Login): Promise<void> {
    const { secrecy, ledger } = this.model
    const hidden = secrecy.hiddenFrom(ledger.government, caller, login)
    if (hidden.length === 0) return
    const paths = [...this.#paths].filter((path) => !hidden.some((name) => path.includes(name)))
    // The notifications of a private cluster are for its members.
    const fromMembers = new Set(secrecy.hiddenFrom(ledger.government, anyMember))
    const unsent = hidden.filter((name) => fromMembers.has(name))
    for (const route of routes) {
      const answer = await ask(
        this.#cluster,
        caller,
        route,
        {
          paths,
          changes: [...ledger.changes.keys()],
        },
        login,
      )
      this.model.object(secrecy.checkAnswer(route === 'notices' ? unsent : hidden, route, answer))
    }
  }
}
