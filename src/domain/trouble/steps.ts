/** Finds what a person can do about a service in trouble. What the rules would refuse is left out. */
import {
  checkAuthorByRules,
  effectiveRules,
  isSystemPath,
  replicaReportsTrigger,
  type ChangeKind,
  type Governed,
  type Id,
  type Path,
} from '../../core/approval/index.js'
import { shellWord } from '../../base/shell-word.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { consequenceOf, earlyEndText } from '../review/index.js'
import { escapeLine, plainWords } from '../wording/index.js'
import { rolloutCommand } from '../rollbacks/index.js'
import { possibleActions } from '../changes/index.js'
import { canRollBack, holdTexts, isRollbackHarmful, waitsForReports } from './response.js'
import { isBystander } from './stranded-replicas.js'
import { namesText, switchStep, whoText } from './switch-step.js'
import type {
  TroubleChangeFacts,
  TroubleCircumstances,
  TroubleFacts,
  TroubleStep,
} from './types.js'

/** A step, or a sentence that says why it cannot be taken. */
type Found = TroubleStep | string

export function findSteps(
  facts: TroubleFacts,
  circumstances: TroubleCircumstances,
): { readonly steps: readonly TroubleStep[]; readonly obstacles: readonly string[] } {
  if (!circumstances.hasLeader)
    return { steps: [], obstacles: ['Nothing can be changed until the cluster has a leader.'] }
  if (circumstances.policies === undefined)
    return { steps: [], obstacles: ['The rules could not be read. Try again.'] }
  const found = [
    ...changesToActOn(facts).flatMap((one) => [...stepsOfChange(one, facts, circumstances)]),
    ...facts.switches.flatMap((one) => switchStep(one, circumstances) ?? []),
    ...(facts.hasMoreSwitches ? ['There are more switches: countersign allow'] : []),
  ]
  const steps = found.filter((one) => typeof one !== 'string')
  const obstacles = [...new Set(found.filter((one) => typeof one === 'string'))]
  const isStuck = obstacles.length === 0 && !steps.some(({ isAlone }) => isAlone)
  // Deleting the first values of a service cures nothing.
  const canUndo =
    !facts.changes.every(onlyAdds) &&
    steps.some(({ kind }) => ['rollback', 'undo-rollback', 'end', 'resume', 'hurry'].includes(kind))
  return {
    steps: [
      ...inspectSteps(facts),
      ...steps,
      ...(canUndo ? [] : emergencySteps(facts, circumstances)),
    ],
    obstacles: isStuck ? ['No rollback or switch applies here.'] : obstacles,
  }
}

/** Undefined if the node has no verdict. It may be an older one, or a metric has blamed the change. */
function adviceOn({
  adoption,
  incident,
  change,
}: TroubleChangeFacts): readonly string[] | undefined {
  const isByMetric = (incident?.trigger ?? replicaReportsTrigger) !== replicaReportsTrigger
  return isByMetric && change.state === 'ACTIVE' ? ['rollback'] : adoption?.verdict?.steps
}

const isCause = (facts: TroubleChangeFacts): boolean =>
  adviceOn(facts)?.includes('inspect') === false

/** Once the cause is known, no other change is offered for undoing. */
function changesToActOn(facts: TroubleFacts): readonly TroubleChangeFacts[] {
  const causes = facts.changes.filter(isCause)
  return causes.length > 0 ? causes : facts.changes.filter((one) => !isBystander(one, facts))
}

function inspectSteps({ service, changes }: TroubleFacts): readonly TroubleStep[] {
  if (service === undefined || changes.some(isCause)) return []
  return [
    {
      kind: 'inspect',
      target: service.name,
      isAlone: true,
      label: 'Look at its replicas',
      text: 'Nothing shows that undoing a change would help now, and it could make things worse.',
      command: `countersign services ${escapeLine(shellWord(service.name))}`,
    },
  ]
}

function* forwardSteps(
  facts: TroubleChangeFacts,
  circumstances: TroubleCircumstances,
): Iterable<Found> {
  const { changeId: target, rollout, paths } = facts.change
  const id = shortId(target)
  if (rollout?.state === 'paused') {
    yield (
      grantStep('resume', facts, circumstances) ??
      `Others can let it go on: ${rolloutCommand('resume', target)}`
    )
  } else if (holdTexts(facts.change).length > 0) {
    yield `${id} reaches no further replica while its rollout is held. To see how to end that: countersign show ${id}`
  } else {
    const text = !waitsForReports(facts.change)
      ? 'The other replicas get it when their stage begins.'
      : 'The nodes try it on a failing replica. If that recovers, the stage ends early.'
    const command = `countersign show ${id} --wait 10m`
    yield { kind: 'follow', target, isAlone: true, label: `Let ${id} go on`, text, command }
  }
  if (rollout === undefined || rollout.state === 'everywhere') return
  if (!mayPropose('emergency', paths, circumstances)) return
  yield {
    kind: 'hurry',
    target,
    isAlone: false,
    label: `Give ${id} to all replicas`,
    text: 'As an emergency, it skips the stages once it is approved, and must be ratified later.',
    command: `countersign propose --like ${id} --emergency --reason WHY`,
  }
}

function* stepsOfChange(
  facts: TroubleChangeFacts,
  trouble: TroubleFacts,
  circumstances: TroubleCircumstances,
): Iterable<Found> {
  const { change, adoption } = facts
  const { changeId, paths, wayBack: rollback } = change
  const id = shortId(changeId)
  const proposal = { target: changeId, isAlone: false }
  const advised = adviceOn(facts)
  if (advised?.includes('forward') === true) yield* forwardSteps(facts, circumstances)
  const mayNeedUndo = advised?.includes('undo-rollback') ?? isRollbackHarmful(facts)
  if (mayNeedUndo && adoption?.isOverwritten !== true) {
    const command = `${rolloutCommand('rollback', changeId)} --undo`
    const text = 'This proposes the values that the rollback took away, for the usual approvals.'
    yield mayPropose('config', paths, circumstances)
      ? { ...proposal, kind: 'undo-rollback', label: `Undo the rollback of ${id}`, text, command }
      : `Somebody who may propose these settings can undo the rollback: ${command}`
  }
  if (
    change.state !== 'ACTIVE' ||
    rollback === undefined ||
    advised?.includes('rollback') === false
  )
    return
  const end = endStep(facts, trouble, circumstances)
  if (end !== undefined) {
    yield end
  } else if (canRollBack(change, circumstances.nowMs)) {
    const others = rollback.people.filter((one) => !rollback.asked.includes(one))
    yield (
      grantStep('rollback', facts, circumstances) ??
      `The rollback of ${id} needs a request from others: ${namesText(others)}.`
    )
    const pause = grantStep('pause', facts, circumstances)
    if (pause !== undefined) yield pause
  } else if (rollback.by.length > 0 && circumstances.nowMs < (rollback.until ?? Infinity)) {
    const freeze = rollback.code === 'FROZEN' ? ' To see the freeze: countersign freeze list' : ''
    yield `${id} cannot be rolled back now. ${escapeLine(plainWords(rollback.why))}${freeze}`
  } else if (rollback.first.length === 0 && mayPropose('rollback', paths, circumstances)) {
    yield {
      ...proposal,
      kind: 'propose-rollback',
      label: `Propose to roll back ${id}`,
      text: `This proposes the earlier values, which need new approvals.${cautionText(facts)}`,
      command: `${rolloutCommand('rollback', changeId)} --propose`,
    }
  }
}

const grantLabels = { rollback: 'Roll back', pause: 'Pause', resume: 'Resume' }

/** The people who may roll a change back may also pause and resume it. */
function grantStep(
  kind: keyof typeof grantLabels,
  facts: TroubleChangeFacts,
  { person, groups }: TroubleCircumstances,
): TroubleStep | undefined {
  const context = { ...facts, groups }
  const { changeId, wayBack: rollback } = facts.change
  const able = (person === undefined ? (rollback?.people ?? []) : [person]).filter((one) =>
    possibleActions(context, one).includes(kind),
  )
  const alone = able.filter(
    (one) => consequenceOf(kind, context, one, timeText).effect !== 'recorded',
  )
  const people = alone.length > 0 ? alone : able
  if (people[0] === undefined) return undefined
  const { text } = consequenceOf(kind, context, people[0], timeText)
  return {
    kind,
    target: changeId,
    isAlone: alone.length > 0,
    label: `${grantLabels[kind]} ${shortId(changeId)}`,
    text: text + (kind === 'rollback' ? cautionText(facts) : '') + whoText(people, person),
    command: rolloutCommand(kind, changeId),
  }
}

const onlyAdds = ({ change }: TroubleChangeFacts): boolean =>
  change.activation?.written.every((one) => one.previousModRevision === 0) === true

function cautionText(facts: TroubleChangeFacts): string {
  return onlyAdds(facts) ? ' These settings had no values before, so that deletes them.' : ''
}

/** Those who may use a standing approval can end its temporary uses, which unlike a rollback suspends nothing. */
function endStep(
  { change: { changeId, standing, mayEnd = [] } }: TroubleChangeFacts,
  { switches }: TroubleFacts,
  { person }: TroubleCircumstances,
): TroubleStep | undefined {
  const approval = switches.find((one) => one.approval.name === standing)?.approval
  if (approval?.state !== 'in-force') return undefined
  const people = mayEnd.filter((one) => approval.people.includes(one) && one === (person ?? one))
  if (people.length === 0) return undefined
  return {
    kind: 'end',
    target: changeId,
    isAlone: true,
    label: `End ${shortId(changeId)} now`,
    text: earlyEndText + whoText(people, person),
    command: `countersign withdraw ${shortId(changeId)}`,
  }
}

function emergencySteps(
  { service }: TroubleFacts,
  circumstances: TroubleCircumstances,
): TroubleStep[] {
  const { folder = '', isPartial = false } = service?.cell ?? {}
  const path = `${folder}NAME`
  if (!folder.endsWith('/') || isPartial || isSystemPath(path)) return []
  if (!mayPropose('emergency', [path], circumstances)) return []
  return [
    {
      kind: 'emergency',
      target: folder,
      isAlone: false,
      label: 'Propose an emergency change',
      text: 'It skips the stages once it is approved, and must be ratified later.',
      command: `countersign propose --emergency --set ${escapeLine(shellWord(path))}=VALUE --reason WHY`,
    },
  ]
}

function mayPropose(
  kind: ChangeKind,
  paths: readonly Path[],
  { person, author, policies = [], groups }: TroubleCircumstances,
): boolean {
  const rules = effectiveRules({ policies: () => policies }, { kind, paths })
  if (person === undefined) return rules.some(({ rule }) => rule.propose !== undefined)
  if (author?.status !== 'active' || author.kind !== 'human') return false
  const members = new Map(Object.entries(groups))
  // For a human, the check reads only the groups.
  const governed = {
    group: (name: Id) => ({ name, purpose: '', members: members.get(name) ?? [] }),
  } as Governed
  return checkAuthorByRules({ rules, paths, author, governed }) === null
}
