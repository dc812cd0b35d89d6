/** Proposes changes that replace a running rollout. */
import { replacesPath, type ProposeBody } from '../../../src/core/approval/index.js'
import { opsOf, type ProposeFields, type StateMachineHarness } from './harness.js'
import { plan } from './staged-changes.js'

export function replacing(
  harness: StateMachineHarness,
  rollout: string,
  set: Readonly<Record<string, number | null>> = { '/prod/a': 3 },
): ProposeFields & Pick<ProposeBody, 'base'> {
  const { written = [] } = harness.change(rollout).activation ?? {}
  const base = opsOf(set).map(({ path }) => ({
    path,
    modRevision:
      written.find((one) => one.path === path)?.previousModRevision ?? harness.modRevision(path),
  }))
  const asserts = [{ path: replacesPath(rollout), modRevision: 0 }]
  return { by: 'alice', set, base, asserts, stages: plan }
}

/** In `stagedHarness`, dave may roll back, and bob and carol may not. */
export const approversOnCall = ['bob', 'dave']

/** Proposes a change and has these people approve it. It need not become active. Returns its id. */
export function approvedBy(
  harness: StateMachineHarness,
  fields: ProposeFields,
  people: readonly string[],
): string {
  const { changeId } = harness.propose(fields)
  for (const person of people) harness.approve(person, changeId)
  return changeId
}
