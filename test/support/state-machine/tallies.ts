/** A cluster whose stages under `/prod/` wait for reports of replicas, and the tallies of its three detectors. */
import type { Rule, Selection, Stage } from '../../../src/core/approval/index.js'
import { payloadType, signBody, type JsonObject } from '../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../src/core/state-machine/index.js'
import {
  group,
  person,
  signerOf,
  type HarnessOptions,
  StateMachineHarness,
  minute,
  policy,
  rule,
} from './harness.js'
import { promoted } from './required-rollouts.js'
import { detectors } from './watched-changes.js'

export const reported = {
  bake: { for: '15m', reports: { from: ['operators'] } },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 1, group: 'operators' },
      { count: 2, group: 'detectors' },
    ],
  },
} as const satisfies Partial<Rule>

export const stages: readonly Stage[] = [
  { share: 10, bake: '5m' },
  { share: 50, bake: '5m' },
  { share: 100, bake: '15m' },
]

export function withDetectors(prod: Partial<Rule> = reported): HarnessOptions {
  const humans = ['alice', 'bob', 'carol']
  const beside = detectors.map((id) =>
    person(id, { kind: 'service', node: id.replace('detector', 'node') }),
  )
  const people = [...humans.map((id) => person(id)), ...beside]
  return { humans, people, groups: [group('detectors', detectors)], prod }
}

export const selecting = (units: readonly string[], cutPpm = 0): JsonObject => ({
  verdict: 'select',
  selection: { cutPpm, units } satisfies Selection,
})

/** Returns the tally of the detector on a node. Without `fields`, it passes the current stage. */
export function tallyCommand(
  harness: StateMachineHarness,
  node: number,
  changeId: string,
  fields: JsonObject = {},
): Command {
  const by = `detector-${node}`
  const signer = signerOf(by)
  const { contentDigest, rollout } = harness.change(changeId)
  const body = {
    v: 1,
    clusterId: harness.clusterId,
    person: by,
    keyId: signer.keyId,
    // The index makes each tally a new message.
    notAfter: harness.now + 3_600_000 + harness.index,
    changeId,
    contentDigest,
    stage: rollout?.stage ?? 0,
    verdict: 'pass',
    counts: { reached: 2, applied: 2, failed: 0 },
    since: harness.now,
    ...fields,
  }
  return { kind: 'submit', envelope: signBody(payloadType('tally'), body, signer), detached: [] }
}

export function tally(...given: Parameters<typeof tallyCommand>): Applied {
  return given[0].apply(tallyCommand(...given))
}

/** A cluster at feature level 15 with these fields in its rules for `/staging/` and `/live/`. */
export function promotionHarness(
  staging: Partial<Rule> = reported,
  live: Partial<Rule> = promoted,
): StateMachineHarness {
  const document = policy(
    rule('staging', ['/staging/**'], staging),
    rule('live', ['/live/**'], live),
  )
  const harness = new StateMachineHarness({
    ...withDetectors(),
    genesis: { featureLevel: 15 },
    policies: [{ name: 'environments', document }],
  })
  harness.tick(minute)
  return harness
}

/** Returns the fields of a node's record about the activation of a change. */
export function stood(
  harness: StateMachineHarness,
  changeId: string,
  wellMs: number,
  units: 'well' | 'unwell' = 'well',
): JsonObject {
  const revision = harness.change(changeId).activatedIndex ?? 0
  return {
    verdict: 'stood',
    since: harness.now + harness.index,
    record: { revision, units, wellMs, unwellMs: 0 },
  }
}
