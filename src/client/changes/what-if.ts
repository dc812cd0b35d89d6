/** Reads what the rules need to know about a change, and predicts what other people or policies would mean for it. */
import {
  Effect,
  flattenPath,
  isExcepted,
  isSystemPath,
  requiredPromotions,
  type Path,
  type Promotion,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import {
  predictOutlook,
  type ChangeView,
  type EntryView,
  type GovernanceSnapshot,
  type HistoryView,
  type Outlook,
} from '../../domain/queries/index.js'
import { isSuspect, plainWritesOf } from '../../domain/risk/index.js'
import { openRevision, type ChangesQuery } from '../api/index.js'
import type { ClusterReads } from '../api/internal.js'

interface Question {
  readonly clusterId: string
  readonly nowMs: number
  readonly before: GovernanceSnapshot
  readonly after: GovernanceSnapshot
}

export interface AffectedChange extends Outlook {
  readonly change: ChangeView
}

export class WhatIf {
  readonly #client: ClusterReads
  readonly #question: Question
  readonly #lists = new Map<string, readonly EntryView[]>()

  constructor(client: ClusterReads, question: Question) {
    this.#client = client
    this.#question = question
  }

  async predictAll(
    query: ChangesQuery,
    progress?: (text: string) => void,
  ): Promise<AffectedChange[]> {
    const { value: listed } = await this.#client.listChanges(query)
    const predicted: AffectedChange[] = []
    // Read one change at a time, to keep the load on the cluster low.
    for (const { changeId } of listed) {
      progress?.(`read ${predicted.length} of ${listed.length} changes`)
      const { value: change } = await this.#client.getChange(changeId)
      // It may have been closed since it was listed.
      if (change.closed === undefined) predicted.push({ change, ...(await this.predict(change)) })
    }
    return predicted
  }

  async predict(change: ChangeView): Promise<Outlook> {
    const { clusterId, nowMs, before, after } = this.#question
    const { paths, promotions } = this.#findNeeded(change)
    const sources = new Set(promotions.map(({ source }) => source))
    const page = { limit: 1, ...(change.activation && { before: change.activation.index }) }
    const entries = [
      ...(await this.#list('/sys/readers/')),
      ...(await this.#list('/sys/services/')),
    ]
    const writes: HistoryView[] = []
    const related: ChangeView[] = []
    let isComplete = true
    try {
      for (const path of new Set([...paths, ...sources])) {
        pushAll(writes, (await this.#client.history(path, page)).value)
      }
      const writers = writes.filter(({ path, changeId }) => sources.has(path) && changeId !== '')
      for (const changeId of new Set(writers.map((write) => write.changeId))) {
        related.push((await this.#client.getChange(changeId)).value)
      }
      pushAll(entries, await this.#namesakes(promotions, page.before))
    } catch (thrown) {
      if (!unreadable.has(CountersignError.from(thrown).code)) throw thrown
      isComplete = false
    }
    return predictOutlook(
      { change, clusterId, nowMs, entries, writes, related, isComplete },
      before,
      after,
    )
  }

  /** Returns the paths whose old values a rule may look at, and the promotions that may apply. */
  #findNeeded(change: ChangeView): {
    readonly paths: readonly Path[]
    readonly promotions: readonly Promotion[]
  } {
    const { clusterId, before, after } = this.#question
    const { body } = openRevision(change, { clusterId })
    const suspects = plainWritesOf(body, change.revisions.at(-1)?.detached ?? []).filter(isSuspect)
    const paths = suspects.map(({ path }) => path).filter((path) => !isSystemPath(path))
    const promotions = [before, after].flatMap(({ governed, featureLevel }) => {
      const policies = [...governed.policies()]
      const rules = policies.flatMap(({ document }) => document.rules.map((rule) => ({ rule })))
      // An effect asks for a path's members only if they matter.
      const effect = new Effect(
        change.paths,
        { featureLevel, policies: () => policies },
        (path) => {
          paths.push(path)
          return ['any']
        },
      )
      for (const { rule } of rules) effect.pathsReaching(rule.paths)
      return requiredPromotions(rules, effect)
    })
    return { paths: [...paths, ...promotions.map(({ path }) => path)], promotions }
  }

  /** Returns the older entries whose names begin like that of an excepted path. */
  async #namesakes(
    promotions: readonly Promotion[],
    index = Infinity,
  ): Promise<readonly EntryView[]> {
    const excepted = promotions.filter(({ promote, path }) => isExcepted(promote, path))
    const names = excepted.flatMap(({ path, source }) => [path, source].map(flattenPath))
    const found = new Map<Path, EntryView>()
    for (const prefix of new Set(excepted.flatMap(({ promote }) => [promote.from, promote.to]))) {
      for (const entry of await this.#list(prefix)) {
        const flat = flattenPath(entry.path)
        if (entry.createRevision < index && names.some((name) => flat.startsWith(name)))
          found.set(entry.path, entry)
      }
    }
    return [...found.values()]
  }

  async #list(prefix: string): Promise<readonly EntryView[]> {
    const entries =
      this.#lists.get(prefix) ?? (await this.#client.list(prefix, { reader: 'tree' })).value
    this.#lists.set(prefix, entries)
    return entries
  }
}

const unreadable: ReadonlySet<string> = new Set(['NOT_A_READER', 'TOKEN_NEEDED', 'UNKNOWN_CHANGE'])
