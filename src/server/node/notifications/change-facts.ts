/** What every notification says about its change: the difference, the risk, and who is still needed. */
import { everyMember, type Id } from '../../../core/approval/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import {
  channelsOf,
  type ChangeSummary,
  type ChangeView,
  type TrialSummary,
  type WaitingChange,
} from '../../../domain/queries/index.js'
import { readFindings } from '../../../domain/checks/index.js'
import {
  coverageText,
  ratingOf,
  readReport,
  riskLabel,
  type Rating,
} from '../../../domain/risk/index.js'
import { decodeDetached, type Json } from '../../../core/signing/index.js'
import type { ConfigReads } from '../ports/index.js'
import { pathsListedMax } from './limits.js'

/** Code of higher layers that notices need. */
export interface NotificationSources {
  /** Returns the difference in one escaped line, or null if that could show a secret. */
  readonly difference: (reads: ConfigReads, change: ChangeSummary) => string | null
}

export interface ChangeFacts {
  readonly changeId: string
  /** Nobody knows who reads a channel, so the notification of a restricted change has no title, path, risk or text. */
  readonly isRestricted: boolean
  /** The usual title of such a change says which values it sets. */
  readonly isPreApproved: boolean
  /** The first few. */
  readonly paths: readonly string[]
  readonly pathCount: number
  /** It holds values. Null if nobody may see them. */
  readonly difference: string | null
  /** Null without a report. */
  readonly risk: RiskFacts | null
  /** The trials that have a result. Their texts are left out, because a program may quote any value. */
  readonly trials: readonly TrialFacts[]
  /** Null if the change waits for nothing. */
  readonly needed: Needed | null
  /** The channels that its rules name. */
  readonly channels: readonly Id[]
}

interface RiskFacts {
  readonly rating: Rating
  /** People read this in place of the rating. */
  readonly text: string
}

export interface TrialFacts extends TrialSummary {
  readonly required: boolean
  readonly hasWarnings: boolean
}

export interface Needed {
  readonly what: WaitingChange['needs']
  /** The missing approvals or ratifications, and the groups that must give them. */
  readonly count: number
  readonly groups: readonly Id[]
  /** The people whose signature would advance the change. */
  readonly people: readonly Id[]
}

export interface NotificationSubject {
  readonly view: ChangeView
  readonly facts: ChangeFacts
  /** The authors of the first and the latest revision, and the person responsible for an agent. */
  readonly authors: readonly Id[]
}

const secretFindings: ReadonlySet<string> = new Set([
  'security.secret',
  'security.secret-name',
  'security.random-text',
])

export function factsOf(
  reads: ConfigReads,
  sources: NotificationSources,
  changeId: string,
): NotificationSubject | undefined {
  const view = reads.change(changeId, undefined, 'latest')
  if (view === undefined) return undefined
  const isRestricted = !reads.filterFor(everyMember).seesChange(changeId)
  const { risk, hasSecret } = riskOf(view)
  const paths = isRestricted ? [] : view.paths
  const facts: ChangeFacts = {
    changeId,
    isRestricted,
    isPreApproved: view.standing !== undefined,
    paths: paths.slice(0, pathsListedMax),
    pathCount: paths.length,
    difference: isRestricted || hasSecret ? null : sources.difference(reads, view),
    risk: isRestricted ? null : risk,
    trials: isRestricted ? [] : trialsOf(reads, view),
    needed: neededFor(reads, view),
    channels: channelsOf(view.rules),
  }
  const authors = [view.author, view.revisions.at(-1)?.author, view.sponsor]
  return { view, facts, authors: authors.filter((person) => person !== undefined) }
}

/** Returns the value of a message's only detached part, or null if the view has left it out. */
export function detachedIn({ detached }: { readonly detached: readonly Uint8Array[] }): Json {
  const [part] = detached
  const decoded = part === undefined ? null : decodeDetached(part)
  return decoded?.kind === 'ok' ? decoded.value : null
}

function riskOf({ reports, revision }: ChangeView): {
  readonly risk: RiskFacts | null
  readonly hasSecret: boolean
} {
  const ofThis = reports.filter((each) => each.revision === revision)
  const shown = ofThis.find(({ counts }) => counts) ?? ofThis.at(-1)
  if (shown === undefined) return { risk: null, hasSecret: false }
  const report = readReport(detachedIn(shown))
  const hasSecret = report?.findings.some(({ ruleId }) => secretFindings.has(ruleId)) ?? false
  const rating = ratingOf(shown.tier, report?.basis)
  const label = riskLabel(shown.tier, report)
  const isWarning = rating === 'medium' || rating === 'high'
  const text = isWarning || report === null ? label : `${label}; ${coverageText(report)}`
  return { risk: { rating, text }, hasSecret }
}

function trialsOf(reads: ConfigReads, { trials = [] }: ChangeView): readonly TrialFacts[] {
  const { seesAllBelow } = reads.filterFor(everyMember)
  return trials
    .filter(({ state }) => state !== 'missing')
    .map(({ service, state, required, results, isInterim = false }) => {
      const texts = results
        .filter((result) => result.counts && result.reads.every(seesAllBelow))
        .map((result) => textOf(membersOf(detachedIn(result))['text']))
      return {
        service,
        state,
        required,
        hasWarnings: texts.some(hasWarning),
        ...(isInterim && { isInterim }),
      }
    })
}

const hasWarning = (text: string): boolean =>
  readFindings('', text).findings.some(({ level }) => level !== 'note')

function neededFor(reads: ConfigReads, view: ChangeView): Needed | null {
  const [waiting] = reads.waiting({ after: view.openedIndex - 1, limit: 1 }).changes
  if (waiting?.changeId !== view.changeId) return null
  const { seats: requiredApprovals, floor: minimum } = view.review ?? view.explanation
  const missing = requiredApprovals.filter(({ filledBy }) => filledBy === undefined)
  return {
    what: waiting.needs,
    count: Math.max(missing.length, minimum.need - minimum.have),
    groups: [...new Set(missing.map(({ group }) => group))],
    people: [...new Set(waiting.from)],
  }
}
