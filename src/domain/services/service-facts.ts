/** The sentences of a cell in the view of services. The terminal prints them, and the page adds links. */
import { truncate } from '../../base/wording.js'
import type {
  NamedChange,
  ServiceCell,
  ServiceDeployment,
  ServiceRow,
  ServiceSwitch,
  ServiceReplica,
  ServiceWait,
  UpdateProgress,
} from '../queries/index.js'
import { shortCommit, shortDigest } from '../deployments/index.js'
import { flagSummaryOfJson } from '../flags/words/index.js'
import {
  changeMark,
  escapeJson,
  escapeLine,
  joinPhrases,
  phrase,
  type Mark,
  type Phrase,
  type TimeText,
} from '../wording/index.js'
import { artifactText, runningPhrases } from './running-artifacts.js'
import { quotedText } from '../rollouts/words/index.js'
import {
  comparisonText,
  environmentText,
  serviceRolloutText,
  shareText,
  uncomparedText,
} from './service-texts.js'
import { endText, switchWarning } from '../changes/index.js'

export interface CellFact {
  readonly label:
    | 'version'
    | 'deployed'
    | 'running'
    | 'rolling out'
    | 'waiting'
    | 'temporary'
    | 'settings'
    | 'switches'
    | 'restricted'
  /** A mark `name` holds the name of a switch. */
  readonly lines: readonly Phrase[]
  /** Counts what is left out, as in `and 2 more`. */
  readonly more?: string
}

interface Manner {
  /** True in the table of all services. */
  readonly isBrief: boolean
  readonly nowMs: number
  readonly time: TimeText
}

const briefMax = { lines: 3, title: 60, value: 30, flag: 100 }

export function cellFacts(
  { cells }: Pick<ServiceRow, 'cells'>,
  cell: ServiceCell,
  manner: Manner,
): readonly CellFact[] {
  const { deployments = [], waiting, temporary, switches, counts, source } = cell
  const { isBrief, time } = manner
  const fact = (label: CellFact['label'], all: readonly Phrase[], total = all.length): CellFact => {
    const lines = isBrief ? all.slice(0, briefMax.lines) : all
    return {
      label,
      lines,
      ...(total > lines.length && { more: `and ${total - lines.length} more` }),
    }
  }
  const updates = updatesOf(cell).map((one) => updatePhrase(one, isBrief))
  const running = fact('running', updates, counts.updates)
  const versions = deployments.map((one) => deploymentPhrase(one, cell, isBrief))
  const stages = rolloutPhrases(cell, isBrief)
  const waits = waitPhrases(cells, cell, manner)
  const ends = temporary.map((one) => phrase`${titleOf(one, isBrief)} ${endText(one.end, time)}`)
  const compared = source && [comparisonText(source), !isBrief && uncomparedText(source)]
  const positions = switches.map((one) => switchPhrase(one, cell.folder, manner))
  const isPartial = cell.isPartial && cell.health !== 'restricted'
  return [
    fact('version', versions, counts.deployments),
    { label: 'deployed' as const, ...runningPhrases(cell, isBrief) },
    { ...running, lines: [...caveatsOf(cell), ...running.lines] },
    fact('rolling out', stages, counts.rollouts),
    fact('waiting', waits, counts.waiting - waiting.length + waits.length),
    fact('temporary', ends, counts.temporary),
    fact('settings', compared ? [compared.filter(Boolean).join('; ')] : []),
    fact('switches', positions, counts.switches),
    fact('restricted', isPartial ? ['settings that you may not read are left out'] : []),
  ].filter(({ lines }) => lines.length > 0)
}

/** Returns a phrase such as `lacks "A larger pool"`. It is empty if the replica does not say what it runs. */
export function replicaValuesPhrase({
  state,
  runs,
  lacks = [],
  lacksTotal = 0,
  unread = [],
}: ServiceReplica): Phrase {
  if (runs === undefined) return ''
  const gaps: Phrase[] = [
    ...unread.map((prefix) => `needs ${restartText(prefix)}`),
    ...lacks.map(
      (one) =>
        phrase`lacks ${one.of === 'change' ? '' : 'the values from before '}${titleOf(one, true)}`,
    ),
    ...(lacksTotal > lacks.length ? [`and ${lacksTotal - lacks.length} more`] : []),
    ...(runs.isDrifted === true ? ['has edited files'] : []),
  ]
  const latest = state === 'died' || state === 'silent' ? 'had the latest values' : 'up to date'
  if (gaps.length === 0) gaps.push(runs.isLatest ? latest : 'not up to date')
  return joinPhrases(runs.isOnlyWritten === true ? [...gaps, onlyWrittenText] : gaps)
}

const onlyWrittenText = 'files are written, but may not be loaded'
const restartText = (prefix: string): string => `a restart to read ${escapeLine(prefix)}`
const warning = (text: string): Mark => ({ as: 'warning', text })

function titleOf({ changeId, title }: NamedChange, isBrief: boolean): Phrase {
  if (changeId === '') return 'the initial values'
  return changeMark(changeId, quotedText(isBrief ? truncate(title, briefMax.title) : title))
}

const have = (count: number): string => (count === 1 ? 'has' : 'have')

/** Without any update, the largest group of replicas with the same values stands in. */
function updatesOf({ updates, running, units }: ServiceCell): readonly UpdateProgress[] {
  return updates ?? running.slice(0, 1).map((one) => ({ ...one, readers: units }))
}

function updatePhrase(update: UpdateProgress, isBrief: boolean): Phrase {
  const { of, units, readers } = update
  const share = shareText(units, readers)
  const title = titleOf(update, isBrief)
  if (of === 'change') return phrase`${share} ${have(units)} ${title}`
  // The count includes replicas that never had the change.
  const undone = of === 'end' ? 'has ended' : 'is rolled back'
  return phrase`${title} ${undone}, and ${share} ${have(units)} the earlier values`
}

/** The title is not repeated if the only change in the lines above is the one that rolls out. */
function rolloutPhrases(
  { rollouts, updates = [] }: ServiceCell,
  isBrief: boolean,
): readonly Phrase[] {
  return rollouts.map((one, at) => {
    const isNamed = at === 0 && updates.length === 1 && updates[0]?.changeId === one.changeId
    const stage = serviceRolloutText(one)
    return phrase`${isNamed ? 'it' : titleOf(one, isBrief)} is ${one.state === 'running' ? stage : warning(stage)}`
  })
}

/** Says why programs may run other values than their replicas have got. */
function caveatsOf({ unread = [], running, units: all }: ServiceCell): readonly Phrase[] {
  const edited = running.reduce((sum, one) => sum + (one.isDrifted === true ? one.units : 0), 0)
  return [
    ...unread.map(({ prefix, units }) =>
      warning(`${shareText(units, all)} ${units === 1 ? 'needs' : 'need'} ${restartText(prefix)}`),
    ),
    ...(edited > 0 ? [warning(`${shareText(edited, all)} ${have(edited)} edited files`)] : []),
    ...(running.some(({ isOnlyWritten }) => isOnlyWritten) ? [onlyWrittenText] : []),
  ]
}

const approvalStates: Readonly<Record<ServiceDeployment['state'], Phrase>> = {
  approved: 'is approved',
  revoked: warning('was revoked'),
  'rolled-back': warning('was rolled back'),
  ended: warning('is no longer approved'),
}

function deploymentPhrase(one: ServiceDeployment, cell: ServiceCell, isBrief: boolean): Phrase {
  const { kind, name, digest, target, state, changeId } = one
  const text =
    kind === 'release'
      ? `release ${escapeLine(shortCommit(name) || shortDigest(digest))}`
      : artifactText(one, cell, isBrief)
  const isOnlyTarget = cell.deployments?.every((other) => other.target === target) === true
  const where = isBrief && isOnlyTarget ? '' : ` for ${escapeLine(target)}`
  return phrase`${changeId === '' ? text : changeMark(changeId, text)} ${approvalStates[state]}${where}`
}

/** While linked changes wait for the same thing, they are one line in the cell of the first. */
function waitPhrases(
  cells: readonly ServiceCell[],
  cell: ServiceCell,
  { isBrief, time }: Manner,
): readonly Phrase[] {
  const goesWith = (second: ServiceWait, first: ServiceWait): boolean =>
    second.after === first.changeId &&
    first.after === undefined &&
    second.state === first.state &&
    second.hasFailedTrial !== true &&
    second.notBefore === first.notBefore
  const others = cells.filter(({ environment }) => environment !== cell.environment)
  const shownElsewhere = others.flatMap(({ waiting }) =>
    waiting.slice(0, isBrief ? briefMax.lines : undefined),
  )
  const nameOf = (one: ServiceWait): Phrase =>
    one.deploys
      ? changeMark(one.changeId, artifactText(one.deploys, cell, isBrief))
      : titleOf(one, isBrief)
  return cell.waiting
    .filter((wait) => !shownElsewhere.some((first) => goesWith(wait, first)))
    .map((wait) => {
      const { state, after, afterEnvironment = 'another change', notBefore, deploys } = wait
      const later = others.flatMap(({ environment, waiting }) =>
        waiting
          .filter((second) => goesWith(second, wait))
          .map((second) =>
            deploys && deploys.digest === second.deploys?.digest
              ? phrase`then ${changeMark(second.changeId, `goes to ${environmentText(environment)}`)}`
              : phrase`then ${nameOf(second)} in ${environmentText(environment)}`,
          ),
      )
      return joinPhrases([
        phrase`${nameOf(wait)} ${state === 'OPEN' ? 'needs approval' : 'waits to take effect'}`,
        ...(wait.hasFailedTrial === true ? [warning('failed a trial')] : []),
        ...(after === undefined ? [] : [`follows ${escapeLine(afterEnvironment)}`]),
        ...(notBefore === undefined ? [] : [`not before ${time(notBefore)}`]),
        ...later,
      ])
    })
}

function switchPhrase(
  one: ServiceSwitch,
  folder: string,
  { isBrief, nowMs, time }: Manner,
): Phrase {
  const { name, state, text, until, positions = [], positionsTotal = 0 } = one
  const isUsable = state === 'in-force'
  const trouble = [
    ...(state === 'used-up' || state === 'frozen' ? [`is ${state.replace('-', ' ')}`] : []),
    switchWarning(one, nowMs) ?? [],
  ].flat()
  const settings = positions.map(({ path, value, end }) => {
    const setting = escapeLine(path.startsWith(folder) ? path.slice(folder.length) : path)
    const ending = end ? ` (${endText(end, time)})` : ''
    const flag = value === undefined ? undefined : flagSummaryOfJson(path, value)
    if (flag !== undefined)
      return `${setting} (${isBrief ? truncate(flag, briefMax.flag) : flag})${ending}`
    const shown: Phrase =
      value === undefined
        ? 'not set'
        : { as: 'code', text: escapeJson(isBrief ? truncate(value, briefMax.value) : value) }
    return phrase`${setting} is ${shown}${ending}`
  })
  return [
    { as: 'name', text: escapeLine(name) },
    trouble.length > 0 ? [' ', warning(trouble.join(' and '))] : '',
    settings.length > 0 ? [': ', joinPhrases(settings)] : '',
    positionsTotal > settings.length ? ` and ${positionsTotal - settings.length} more` : '',
    isBrief ? '' : `; ${escapeLine(text)}, ${isUsable ? `until ${time(until)}` : 'but not now'}`,
  ]
}
