/** Tells people how a deployment that waits becomes an emergency, and how their cluster gets the rule for that. */
import { deploymentsPrefix, openStates, type Governed } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure, withAdvice } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { findWaitingBeside } from '../../tasks/pipeline-gate/index.js'
import {
  deploymentRules,
  hasEmergencyRule,
  hotfixAllowance,
  noHotfixRuleText,
} from '../../domain/deployments/index.js'
import { groupLinked } from '../../domain/promotions/index.js'
import { hotfixPolicy, hotfixPolicyName } from '../../tasks/provisioning/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { createLog } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord } from '../terminal-text.js'

const hotfixCommand = (id: string): string =>
  `countersign propose --like ${id} --emergency --reason "..."`

/** Advice for a list of deployments. */
export async function hotfixLines(session: Session, isWaiting: boolean): Promise<string[]> {
  const governed = await readGoverned(session)
  if (governed === undefined) return []
  const allowance = hotfixAllowance(governed)
  if (allowance === 'allowed')
    return isWaiting ? [`If one cannot wait: ${hotfixCommand('CHANGE')}`] : []
  if (allowance === 'unwanted') return []
  return [`${noHotfixRuleText} ${ruleAdvice(governed)}`]
}

/** Rethrows the refusal of an emergency. If a deployment lacks the rule for it, the error says how to add one. */
export async function throwWithRuleAdvice(session: Session, thrown: unknown): Promise<never> {
  if (!(thrown instanceof CountersignError) || thrown.code !== 'AUTHOR_NOT_ALLOWED') throw thrown
  const { path } = thrown.details
  if (typeof path !== 'string' || !path.startsWith(deploymentsPrefix)) throw thrown
  const governed = await readGoverned(session)
  if (governed === undefined || hasEmergencyRule(governed, path)) throw thrown
  throw withAdvice(thrown, ruleAdvice(governed), 'No rule allows an emergency for this deployment.')
}

/** A job passes its targets in order, and an emergency covers only one of them. */
export async function linkedLines(session: Session, copied: ChangeSummary): Promise<string[]> {
  const client = await session.client()
  const open = (await client.listChanges({ states: openStates }).catch(ignoreFailure))?.value ?? []
  const others = open.filter(({ changeId }) => changeId !== copied.changeId)
  const urgent = new Set(open.flatMap(({ kind, paths }) => (kind === 'emergency' ? paths : [])))
  const [group = []] = groupLinked([copied, ...others])
  return group
    .filter((one) => one !== copied && !one.paths.every((path) => urgent.has(path)))
    .map(
      ({ changeId, title }) =>
        `The linked change "${escapeLine(title)}" still waits. To make it an emergency too: ${hotfixCommand(shortId(changeId))}`,
    )
}

/** A job that still waits can deploy over the hotfix. */
export async function warnOfWaiting(session: Session, { paths }: ChangeSummary): Promise<void> {
  const context = { client: await session.client(), clusterId: (await session.cluster()).clusterId }
  for (const text of await findWaitingBeside(context, paths[0] ?? ''))
    createLog(session).warn(escapeLine(text))
}

/** The command comes last, so that it can be copied. */
function ruleAdvice(governed: Governed): string {
  const rules = deploymentRules(governed)
  const isTaken =
    rules.some(({ kind }) => kind === 'emergency') ||
    [...governed.policies()].some(({ name }) => name === hotfixPolicyName)
  const policy = isTaken ? undefined : hotfixPolicy(rules)
  if (policy === undefined)
    return 'Write one that fits your rules: docs/guides/deployments.md#the-rule-for-hotfixes'
  const setting = shellWord(`/sys/policies/${hotfixPolicyName}=${JSON.stringify(policy)}`)
  return `Adding one needs the usual approvals: countersign propose --title "Allow hotfixes" --set ${escapeLine(setting)}`
}

async function readGoverned({ client, cluster }: Session): Promise<Governed | undefined> {
  const { genesis } = await cluster()
  const read = readGovernance(await client(), genesis, { local: true })
  return (await read.catch(ignoreFailure))?.governed
}
