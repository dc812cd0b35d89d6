/** A cluster for the shop: its rules, a pipeline that proposes, and approvers who sign whatever they are shown. */
import path from 'node:path'
import { composeDecision, sign } from '../../../src/client/api/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import type { ProcessCluster } from '../harness/process-cluster.js'

/** The rules of these prefixes differ only in `stages`. */
export const prefixes = {
  staged: '/prod/staged/',
  atOnce: '/prod/at-once/',
  programs: '/prod/programs/',
  requests: '/prod/requests/',
} as const

/** Twenty replicas that start together can keep a small machine from the nodes for a while. */
const deadlineMs = 120_000

const watched = {
  bake: { for: '15m', overlap: 'allow', reports: { from: ['shop'], applied: 100 } },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
  },
}

const stages = [
  { share: 10, bake: '10s' },
  { share: 50, bake: '5s' },
  { share: 100, bake: '15m' },
]

/** Requests need about a minute to show harm. */
const longStages = [
  { share: 10, bake: '2m' },
  { share: 100, bake: '15m' },
]

const documents: Readonly<Record<string, Json>> = {
  '/sys/groups/shop': { name: 'shop', purpose: 'Reports for the shop', members: ['shop'] },
  '/sys/policies/shop': {
    format: 1,
    rules: [
      {
        id: 'staged',
        paths: [`${prefixes.staged}**`, `${prefixes.programs}**`],
        ...watched,
        stages,
      },
      { id: 'requests', paths: [`${prefixes.requests}**`], ...watched, stages: longStages },
      { id: 'at-once', paths: [`${prefixes.atOnce}**`], ...watched },
    ],
  },
}

/** Closes the cluster after the work, and also if this process is interrupted. */
export async function closingAfter<T>(
  harness: ProcessCluster,
  work: (harness: ProcessCluster) => Promise<T>,
): Promise<T> {
  const interrupt = (): void => void harness.close().finally(() => process.exit(130))
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    return await work(harness)
  } finally {
    await harness.close()
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  }
}

/** Runs a command and returns its result. Throws if it fails. */
export async function run(
  harness: ProcessCluster,
  ...words: readonly string[]
): Promise<Readonly<Record<string, unknown>>> {
  const outcome = await harness.countersign(...words, '--timeout', `${deadlineMs / 1000}s`)
  if (outcome.ok) return outcome.result
  throw new Error(`countersign ${words[0] ?? ''}: ${outcome.error.code}: ${outcome.error.message}`)
}

/** Registers the shop as a service and sets its rules. Returns its key file. */
export async function setUpShop(harness: ProcessCluster): Promise<string> {
  const files = path.join(harness.directory, 'people', 'shop')
  await run(harness, 'key', 'new', '--as', 'shop', '--uses', 'propose')
  const request = ['--kind', 'service', '--key-file', `${files}.key-request.json`]
  await approve(harness, await run(harness, 'person', 'add', 'shop', '--as', 'alice', ...request))
  await run(harness, 'key', 'ack', '--as', 'shop')
  for (const [at, value] of Object.entries(documents)) await harness.carry(at, { [at]: value })
  return `${files}.key.pem`
}

/** Proposes by the command line, which fills in the rule's stages, and has the change approved. Returns its id. */
export async function carry(
  harness: ProcessCluster,
  prefix: string,
  settings: object,
): Promise<string> {
  const sets = Object.entries(settings).map(
    ([name, value]) => `--set=${prefix}${name}=${JSON.stringify(value)}`,
  )
  const title = `Set ${Object.keys(settings).join(', ')}`.slice(0, 80)
  return approve(harness, await run(harness, 'propose', '--as', 'alice', '--title', title, ...sets))
}

export async function approve(
  harness: ProcessCluster,
  proposed: Readonly<Record<string, unknown>>,
): Promise<string> {
  const { client, cluster } = harness
  const changeId = String(proposed['changeId'])
  for (const person of ['bob', 'carol']) {
    const signer = await harness.signerOf(person)
    const { value: change } = await client.getChange(changeId, { asker: person, deadlineMs })
    const head = { clusterId: cluster.file.clusterId, person, keyId: signer.keyId }
    const approval = sign(composeDecision({ ...head, decision: 'approve', change }), signer)
    await client.decide(approval, { deadlineMs })
  }
  return changeId
}
