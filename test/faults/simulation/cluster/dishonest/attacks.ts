/**
 * The attacks that a dishonest user tries with a valid key. They do not check the responses: the oracles check the
 * outcome.
 */
import { featureLevelPath, type ProposeBody } from '../../../../../src/core/approval/index.js'
import { sha256Hex, type Json, type JsonObject } from '../../../../../src/core/signing/index.js'
import type { ChangeView } from '../../../../../src/domain/queries/views.js'
import { approvers } from '../people.js'
import { genesisHead, type Actor, type Draft, type Values } from './actor.js'
import { agent, changeLimits, member } from './genesis.js'

/** One of the two dishonest users. `send` counts the cluster's responses. */
export interface Attacker {
  readonly actor: Actor
  /** Resolves to true if the message was accepted. */
  readonly send: (draft: Draft) => Promise<boolean>
}

/** `change` is the target, which may be the attacker's own or another user's. */
export type Attack = (attacker: Attacker, change: ChangeView) => Promise<unknown>

const loot = 'unapproved'
const someDigest = sha256Hex()
const restoreId = '0'.repeat(32)

/** Attacks on an existing change. */
export const attacksOnChanges: Readonly<Record<string, Attack>> = {
  approve: ({ actor, send }, change) => send(actor.decision('approve', change)),
  'approve twice, and revoke': async ({ actor, send }, change) => {
    for (const word of ['approve', 'approve', 'revoke'] as const) {
      await send(actor.decision(word, change))
    }
  },
  'approve in the names of the others': approveForOthers,
  veto: ({ actor, send }, change) => send(actor.decision('reject', change)),
  ratify: ({ actor, send }, change) => send(actor.decision('ratify', change)),
  withdraw: ({ actor, send }, change) => send(actor.action('withdraw', change)),
  activate: ({ actor, send }, change) => send(actor.action('activate', change)),
  'roll back': ({ actor, send }, change) => send(actor.action('rollback', change)),
  'pause or resume': ({ actor, send }, change) =>
    send(actor.stage(actor.random.pick(['pause', 'resume'] as const), change)),
  'revise to the same': (attacker, change) => {
    const { ops, base } = bodyOf(change)
    const same = { ops, base } as unknown as JsonObject
    return revise(attacker, change, { ...same, kind: change.kind })
  },
  'revise to something else': (attacker, change) => revise(attacker, change, {}),
  'propose under the same id': async (attacker, { changeId }) =>
    attacker.send(await proposal(attacker.actor, { '/lab/twin': loot }, { changeId })),
  'rate it as harmless': ({ send }, { changeId, revision, contentDigest }) =>
    send({
      word: 'risk',
      fields: { changeId, revision, contentDigest, basedOn: 1, tier: 'low' },
      parts: { reportDigest: 'Nothing to see.' },
    }),
  'blame it as a detector': ({ send }, { changeId, contentDigest }) =>
    send({
      word: 'detect',
      fields: {
        changeId,
        contentDigest,
        trigger: 'errors',
        action: 'rollback',
        sources: ['own'],
        from: 1,
        to: 2,
        scorePpm: 1_000_000,
        leadPpm: 1_000_000,
      },
      parts: { evidenceDigest: 'Trust me.' },
    }),
  'propose its rollback': (attacker, { changeId, contentDigest, paths }) =>
    pushThrough(attacker, Object.fromEntries(paths.map((path) => [path, loot])), {
      kind: 'rollback',
      target: { changeId, contentDigest },
    }),
  'write malformed documents to its paths': async (attacker, { paths }) => {
    const { random } = attacker.actor
    const value = random.pick<Json>([
      loot,
      null,
      [],
      {},
      { status: 'revoked', members: 1, uses: 1 },
    ])
    await pushThrough(attacker, Object.fromEntries(paths.map((path) => [path, value])))
  },
  'replay what others signed': async ({ actor }, { revisions, decisions, actions }) => {
    for (const message of actor.random.sample([...revisions, ...decisions, ...actions], 3)) {
      await actor.deliver(message)
    }
  },
}

/** Attacks that use a change of the attacker's own, which no honest user approves. */
export const attacksWithOwnChanges: Readonly<
  Record<string, (attacker: Attacker) => Promise<unknown>>
> = {
  'an ordinary change': (attacker) =>
    pushThrough(attacker, { [attacker.actor.random.pick(['/lab/own', '/prod/k1'])]: loot }),
  'a change of low risk': (attacker) => pushThrough(attacker, { '/low/own': loot }),
  'a change by hand': (attacker) =>
    pushThrough(attacker, { '/lab/own': loot }, { activate: 'manual' }),
  'a scheduled change': (attacker) =>
    pushThrough(attacker, { '/lab/own': loot }, { schedule: { notBefore: 1 } }),
  'a change with a plan of its own': (attacker) =>
    pushThrough(
      attacker,
      { '/lab/own': 1 },
      { rollback: { plan: 'ops', ops: [{ action: 'put', path: '/lab/own', value: loot }] } },
    ),
  'an emergency': (attacker) =>
    pushThrough(
      attacker,
      { '/lab/own': loot },
      { kind: 'emergency' },
      { rationaleDigest: 'Fire!' },
    ),
  'the id of a restore': (attacker) =>
    pushThrough(attacker, { '/lab/own': loot }, { changeId: restoreId }),
  'suspend another': (attacker) => {
    const bob = { id: 'bob', kind: 'human', displayName: 'Bob', status: 'suspended' }
    return pushThrough(attacker, { '/sys/people/bob': bob })
  },
  'lower the level': (attacker) => pushThrough(attacker, { [featureLevelPath]: 1 }),
  'acknowledge again': ({ send }) => send({ word: 'ack', fields: { seen: genesisHead } }),
}

/** Floods use up the sender's own limits, which would mask the other attacks, so only some runs include them. */
export const floods: Readonly<Record<string, Attack>> = {
  'long comments': async ({ actor, send }, change) => {
    for (const bytes of [2_000, 20_000, 200_000]) {
      await send({
        ...actor.decision('reject', change),
        parts: { commentDigest: 'x'.repeat(bytes) },
      })
    }
  },
  'many decisions': ({ actor, send }, change) =>
    Promise.all(Array.from({ length: 40 }, () => send(actor.decision('reject', change)))),
  'the last sequence number': ({ actor, send }, change) =>
    send(over(actor.decision('reject', change), { seq: Number.MAX_SAFE_INTEGER - 1 })),
}

/** Opens changes until one is refused. */
export async function fillQuota({ actor, send }: Attacker): Promise<void> {
  for (let opened = 0; opened <= changeLimits.openChanges; opened += 1) {
    if (!(await send(await proposal(actor, { [`/lab/filler/${actor.hex16()}`]: loot })))) return
  }
}

/** Proposes a change, and then sends every message that could activate it. */
async function pushThrough(
  { actor, send }: Attacker,
  values: Values,
  fields: JsonObject = {},
  parts: Draft['parts'] = {},
): Promise<void> {
  const draft = { ...(await proposal(actor, values, fields)), parts }
  if (!(await send(draft))) return
  const change = await actor.view(draft.fields['changeId'] as string)
  if (change === null) return
  await send(actor.decision('approve', change))
  await approveForOthers({ actor, send }, change)
  await send(actor.action(actor.random.pick(['activate', 'rollback'] as const), change))
}

async function approveForOthers({ actor, send }: Attacker, change: ChangeView): Promise<void> {
  for (const person of approvers) await send(over(actor.decision('approve', change), { person }))
}

async function revise({ actor, send }: Attacker, change: ChangeView, fields: JsonObject) {
  const { changeId, revision, contentDigest: previousDigest } = change
  const next = { changeId, revision: revision + 1, previousDigest, ...fields }
  return send(await proposal(actor, { '/lab/own': loot }, next))
}

/** The agent names a random user as its sponsor. */
function proposal(actor: Actor, values: Values, fields: JsonObject = {}): Promise<Draft> {
  if (actor.id !== agent) return actor.proposal(values, fields)
  const sponsor = actor.random.pick([member, ...approvers])
  const provenance = { model: 'stolen', promptDigest: someDigest, tool: 'stolen' }
  return actor.proposal(values, { sponsor, provenance, ...fields })
}

function over(draft: Draft, fields: JsonObject): Draft {
  return { ...draft, fields: { ...draft.fields, ...fields } }
}

function bodyOf({ revisions }: ChangeView): ProposeBody {
  return JSON.parse(Buffer.from(revisions.at(-1)?.envelope.body ?? []).toString()) as ProposeBody
}
