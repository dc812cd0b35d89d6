/** A harness in which changes under `/prod/` need the check `nginx` from the service `runner` or `spare`. */
import type { CheckOutcome, Rule } from '../../../src/core/approval/index.js'
import { composeCheck, sign, type CheckInput } from '../../../src/client/api/messages.js'
import {
  encodeDetached,
  payloadType,
  signBody,
  type Json,
  type JsonObject,
  type Signer,
} from '../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../src/core/state-machine/index.js'
import { AuditHarness, quorum } from './audit-harness.js'
import { breakGlass } from './emergencies.js'
import {
  day,
  group,
  keyOf,
  minute,
  person,
  signerOf,
  type HarnessOptions,
  type ProposeFields,
  type StateMachineHarness,
} from './harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']
const runners = ['runner', 'spare', 'stranger']
const one = [{ count: 1, group: 'operators' }]

export const nginx = { checks: [{ name: 'nginx', by: ['runner', 'spare'] }] } as const
export const baked = { bake: { for: '15m' }, rollback: { plan: 'inverse', by: one } } as const

export function withChecks(prod: Partial<Rule> = nginx, more: HarnessOptions = {}): HarnessOptions {
  return {
    humans,
    people: [
      ...humans.map((id) => person(id)),
      ...[...runners, 'analyser'].map((id) => person(id, { kind: 'service' })),
    ],
    keys: [
      ...humans.map((id) => keyOf(id)),
      ...runners.map((id) => keyOf(id, { uses: ['check'] })),
      keyOf('analyser', { uses: ['analyse', 'detect'] }),
    ],
    groups: [group('oncall', ['alice', 'bob']), group('leads', humans)],
    prod,
    ...more,
    policies: [{ name: 'break-glass', document: breakGlass }, ...(more.policies ?? [])],
  }
}

export function checkedHarness(...options: Parameters<typeof withChecks>): AuditHarness {
  const harness = new AuditHarness(withChecks(...options), 12)
  harness.tick(minute)
  return harness
}

/** Has alice propose these values and two others approve them. Returns the change's id. */
export function approved(
  harness: StateMachineHarness,
  set: Readonly<Record<string, Json>> = { '/prod/a': 1 },
  fields: Partial<ProposeFields> = {},
): string {
  const { changeId } = harness.propose({ by: 'alice', set, ...fields })
  for (const by of quorum) harness.approve(by, changeId)
  return changeId
}

export interface CheckFields extends Pick<
  CheckInput,
  'text' | 'link' | 'reads' | 'program' | 'awaits' | 'interim' | 'choicesChecked'
> {
  readonly by?: string
  readonly signer?: Signer
  readonly name?: string
  readonly basedOn?: number
  /** Replaces fields of the signed body. */
  readonly body?: JsonObject
  /** Replaces the text and the link. */
  readonly report?: Json
}

/** Returns the service's next result, as the client library composes it, with a fixed salt. */
export function checkCommand(
  harness: StateMachineHarness,
  changeId: string,
  outcome: CheckOutcome,
  { by = 'runner', signer = signerOf(by), text, link, body, report, ...input }: CheckFields = {},
): Extract<Command, { kind: 'submit' }> {
  const composed = composeCheck({
    clusterId: harness.clusterId,
    person: by,
    keyId: signer.keyId,
    notAfter: harness.machine.logTime + day,
    change: harness.change(changeId),
    name: 'nginx',
    outcome,
    basedOn: harness.index,
    ...input,
  })
  const value = report ?? ((text ?? link) && { ...(text && { text }), ...(link && { link }) })
  if (value === undefined && body === undefined)
    return { kind: 'submit', ...sign(composed, signer) }
  const part = value === undefined ? undefined : encodeDetached(value, '00'.repeat(16))
  const signed = { ...composed.body, ...(part && { reportDigest: part.digest }), ...body }
  return {
    kind: 'submit',
    envelope: signBody(payloadType('check'), signed, signer),
    detached: part === undefined ? [] : [part.bytes],
  }
}

export function check(...given: Parameters<typeof checkCommand>): Applied {
  return given[0].apply(checkCommand(...given))
}

/** Returns the states of the change's checks. */
export function statesOf(harness: StateMachineHarness, changeId: string): string {
  return (harness.change(changeId).checks ?? []).map(({ state }) => state).join()
}
